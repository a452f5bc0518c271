// A Mastodon server that has only the routes that a test sets.
import { gate, serve } from "./gate.mjs";

gate(8001, 9);
await serve({ connect: ["mastodon", "localhost:8001"] }, { authorize: () => "code" });
