// The cost ratchet: requests and idle nodes cost what tests/golden/costs.json records.

import assert from "node:assert/strict";
import { measureCosts } from "./measure_costs.ts";
import { compareCosts, type CostTable } from "./ratchet.ts";

const path = new URL("../../golden/costs.json", import.meta.url);
const advice = "To accept this, run SKYRING_UPDATE_GOLDEN=1 deno task test tests/pool/cost. " +
  "If a figure rose, say why in the commit message.";

/** One line of figures per subject, so that a diff shows what changed. */
function format(table: CostTable): string {
  const rows = Object.entries(table).map(([subject, { figures, modules }]) =>
    `  "${subject}": {\n    "figures": ${JSON.stringify(figures)},\n` +
    `    "modules": ${JSON.stringify(modules, (_, count) => count || undefined)}\n  }`
  );
  return `{\n${rows.join(",\n")}\n}\n`;
}

Deno.test("no cost differs from the table by more than its tolerance", async () => {
  const measured = await measureCosts();
  if (Deno.env.get("SKYRING_UPDATE_GOLDEN") === "1") Deno.writeTextFileSync(path, format(measured));
  const changes = compareCosts({ recorded: JSON.parse(Deno.readTextFileSync(path)), measured });
  assert.ok(changes.length === 0, [...changes, advice].join("\n"));
});

Deno.test("compareCosts() reports rises with their modules, and falls", () => {
  const table = (a: number, fsyncs: number) => ({
    PUT: { figures: { calls: a + 500, fsyncs }, modules: { a, b: 500 } },
  });
  const recorded = table(500, 6);
  assert.deepEqual(compareCosts({ recorded, measured: table(650, 6.2) }), []);
  assert.deepEqual(compareCosts({ recorded, measured: table(651, 5) }), [
    "PUT: calls rose from 1000 to 1151. Modules that grew: a +151",
    "PUT: fsyncs fell from 6 to 5. Lower the table to keep the gain",
  ]);
  assert.match(compareCosts({ recorded, measured: {} })[0], /PUT: calls is no longer measured/);
});

Deno.test("compareCosts() allows the use of disk and network to rise by only 2%", () => {
  for (const figure of ["statements", "rows", "fsyncs", "kB written", "messages"]) {
    const table = (count: number) => ({ PUT: { figures: { [figure]: count }, modules: {} } });
    assert.equal(compareCosts({ recorded: table(100), measured: table(102) }).length, 0);
    assert.equal(compareCosts({ recorded: table(100), measured: table(103) }).length, 1);
  }
});
