import assert from "node:assert/strict";
import type { NodeReport } from "../../../../../shared/cluster/membership/node_report.ts";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import { poolOf } from "./sample_pool.ts";

Deno.test("healthOf() advises to delete unreadable files only if no tab may have their blocks", () => {
  const actionWith = (tabs: NodeReport["tabs"]) => {
    const count = { blocks: [7, 0, 0, 93], short: 7 } as const;
    const pool = poolOf("attic desk shed", { count, of: { desk: { report: { tabs } } } });
    return healthOf(pool).problems.find(({ code }) => code === "blocks_unavailable")?.action ?? "";
  };
  const tab = { mark: 1, name: "anna's Firefox", blocks: 9 };
  assert.match(actionWith(undefined), /or delete them/);
  assert.match(actionWith([tab]), /^Keep the seeding tabs open(?!.*delete)/);
  assert.match(
    actionWith([{ ...tab, lastCopies: 7 }]),
    /^Keep .* in anna's Firefox.*Do not delete/,
  );
});
