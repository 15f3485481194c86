import assert from "node:assert/strict";
import process from "node:process";
import { withLazyBuiltins } from "../../../../../server/apps/package/lazy_builtins.ts";

Deno.test("a packaged script loads a built-in module on first use", async () => {
  const script = withLazyBuiltins(`
    import { spawnSync } from "node:child_process";
    import crypto2 from "node:crypto";
    import { existsSync as existsSync2, statSync } from "node:fs";
    export const isFolder = (path) => existsSync2(path) && statSync(path).isDirectory();
    export const md5 = (text) => crypto2.createHash("md5").update(text).digest("hex");`);
  assert.doesNotMatch(script, /import/);
  const loaded: string[] = [];
  const getBuiltinModule = (name: string) => (loaded.push(name), process.getBuiltinModule(name));
  Object.assign(globalThis, { process: { getBuiltinModule } });
  try {
    const { isFolder, md5 } = await import(`data:text/javascript,${encodeURIComponent(script)}`);
    assert.deepEqual(loaded, []);
    assert.equal(md5(""), "d41d8cd98f00b204e9800998ecf8427e");
    assert.deepEqual(loaded, ["node:crypto"]);
    assert.deepEqual([".", "no such folder"].map(isFolder), [true, false]);
  } finally {
    Object.assign(globalThis, { process });
  }
});

Deno.test("a packaged script keeps an import that includes a constant", () => {
  const script = 'import { closeSync, constants, openSync } from "node:fs";';
  assert.equal(withLazyBuiltins(script), script);
});
