// The language of `commands.txt` and `routes.txt`. Each line is one call, in which `$name` stands for a value.
// `name = CALL` keeps the ID of the result, and `name.field = CALL` another field. `skip NAME...: REASON` lists what is not timed.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

// The other nodes fetch what the call before has published.
const PAUSE_MS = 30;

export function readScript(name) {
  const lines = readFileSync(new URL(name, import.meta.url), "utf8")
    .split("\n")
    .filter((line) => line && !line.startsWith("#"));
  const isSkip = (line) => line.startsWith("skip ");
  const skipped = lines.filter(isSkip).flatMap((line) => line.slice("skip ".length, line.indexOf(": ")).split(", "));
  const calls = lines
    .filter((line) => !isSkip(line))
    .map((line) => line.match(/^(?:(?<name>\w+)(?:\.(?<field>\w+))? = )?(?<call>.*)/).groups);
  return { calls, skipped };
}

// Adds the milliseconds or the error of each call to `results`. `perform` gets the call, and a function that fills in its values.
export async function runScript(calls, values, results, perform) {
  const fill = (text) => text.replace(/\$(\w+)/g, (_, name) => values[name]);
  for (const { name, field = "id", call } of calls) {
    await sleep(PAUSE_MS);
    const start = performance.now();
    const samples = (results[call] ??= []);
    try {
      const result = await perform(call, fill);
      samples.push(performance.now() - start);
      if (name) values[name] = [result].flat()[0][field];
    } catch (error) {
      samples.push(error.stdout || error.stderr || error.message);
    }
  }
}
