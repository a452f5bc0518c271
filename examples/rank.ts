// Ranks the timeline by replies and likes, as the feed "Conversations". docs/reference/api.md shows how to generate its types.
//
// OURSPACE_TOKEN=$(ourspace token create rank --write) node rank.ts
import createClient from "openapi-fetch";
import type { components, paths } from "./api.js";

declare const process: { env: Record<string, string | undefined> };

const client = createClient<paths>({
  baseUrl: `${process.env.OURSPACE_URL ?? "http://127.0.0.1:7878"}/api/v1`,
  headers: { Authorization: `Bearer ${process.env.OURSPACE_TOKEN}` },
});

function score({ counts, date }: components["schemas"]["item"]): number {
  const days = (Date.now() - Date.parse(date)) / 86_400_000;
  return (1 + 3 * (counts?.replies ?? 0) + (counts?.likes ?? 0)) / 2 ** days;
}

const { data, error } = await client.GET("/timeline", { params: { query: { limit: 100 } } });
if (!data) throw new Error(error?.detail);
const items = data.items.sort((a, b) => score(b) - score(a)).map((item) => item.uri);
const saved = await client.PUT("/feeds/{title}", { params: { path: { title: "Conversations" } }, body: { items, pinned: true } });
if (saved.error) throw new Error(saved.error.detail);
