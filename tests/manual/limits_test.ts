// docs/limits.md must name the limits that the API's declarations enforce.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./pages.ts";

const folder = "shared/api/endpoints";

/** The ways in which the manual may write a number. */
function spellingsOf(limit: number): string[] {
  return Object.entries({ "": 1, " KiB": 2 ** 10, " MiB": 2 ** 20 })
    .filter(([, unit]) => limit % unit === 0)
    .map(([name, unit]) => (limit / unit).toLocaleString("en-US") + name);
}

/** The most items of each list in a schema. */
function* listLimitsIn(shape): Generator<number> {
  if (shape === undefined) return;
  const limit = shape.pipe?.find(({ type }) => type === "max_length");
  if (shape.type === "array" && limit) yield limit.requirement;
  const inner = [shape.wrapped, shape.item, ...Object.values(shape.entries ?? {})];
  for (const one of [...inner, ...shape.options ?? []]) yield* listLimitsIn(one);
}

Deno.test("the page of limits has the body size and the list lengths of each operation", async () => {
  const page = readFileSync(join(root, "docs/limits.md"), "utf8");
  const named = new Set(page.match(/\d+(,\d{3})*( [KM]iB)?/g));
  const declared: [at: string, limit: number][] = [];
  for (const file of readdirSync(join(root, folder))) {
    const exported = Object.entries(await import(`../../${folder}/${file}`));
    for (const [, api] of exported.filter(([name]) => name.endsWith("Api"))) {
      for (const { at, body, bodyBytesMax } of Object.values(api)) {
        // Only `sync` sends reports, and it cuts them to fit.
        if (body === undefined || file === "sync_endpoints.ts") continue;
        for (const limit of [bodyBytesMax, ...listLimitsIn(body)]) declared.push([at, limit]);
      }
    }
  }
  assert.ok(declared.length > 40, `only ${declared.length} limits were found`);
  const missing = declared.filter(([, limit]) => !spellingsOf(limit).some((one) => named.has(one)));
  assert.deepEqual(missing, []);
});
