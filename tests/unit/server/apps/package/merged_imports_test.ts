import assert from "node:assert/strict";
import { withMergedImports } from "../../../../../server/apps/package/merged_imports.ts";

const script = `// a.ts
import { join } from "node:path";
import path2, { basename as basename3 } from "node:path";
var first = join("a", "b");
// b.ts
import * as util from "node:util";
import {
  dirname,
  join as join2
} from "node:path";
import os from "node:os";
var text = 'import { sep } from "node:path";';
export default [first, path2.sep, basename3("a/b"), dirname("a/b"), join2("c", "d"), os.EOL,
  util.format("%d", 1), text];
`;

Deno.test("withMergedImports() leaves one import of each module, and the same bindings", async () => {
  const merged = withMergedImports(script);
  assert.deepEqual(merged.match(/(?<=^import .*")node:\w+/gm), [
    "node:path",
    "node:os",
    "node:util",
  ]);
  const run = async (text: string) =>
    (await import(`data:text/javascript,${encodeURIComponent(text)}`)).default;
  assert.deepEqual(await run(merged), await run(script));
});
