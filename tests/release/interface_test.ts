// Every route, field and flag of the last release is still there, unless it is listed as a break.

import assert from "node:assert/strict";
import { needing } from "../gate/needs.ts";
import { apiOf, flagsOf, missingIn } from "./earlier_programs.ts";
import { lastRelease, presentProgram, programOf } from "./releases.ts";

/** The routes, fields and flags that this release removes. The changelog explains each. */
const breaks: readonly string[] = [
  "/paths//api/copy/{id}",
  "/paths//api/undo/{id}",
  "/components/schemas/PoolKeys/required",
  // The optional field `colocation` of a plan.
  "/components/schemas/Ordered/anyOf",
];

Deno.test({
  ...needing(["git"], "every route, field and flag of the last release is still there"),
  async fn() {
    const old = await programOf(lastRelease);
    const [document, before] = [await apiOf(old), await flagsOf(old)];
    assert.ok(Object.keys(document.paths).length > 80, "the document lacks most routes");
    assert.ok(before.length > 80, `${before.length} verbs and flags`);
    const missing = missingIn(await apiOf(presentProgram), document);
    const paths = missing.map((item) => item.split(": ")[0]);
    const now = await flagsOf(presentProgram);
    const gone = before.filter((flag) => !now.includes(flag));
    assert.deepEqual(new Set([...paths, ...gone]), new Set(breaks));
  },
});
