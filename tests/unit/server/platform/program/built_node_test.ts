import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { builtPathOf, serversBuildOf } from "../../../../../server/platform/program/built_node.ts";
import { inFolder } from "../../../../temp_folder.ts";

Deno.test("builtPathOf() names another script after each change of a source", () =>
  inFolder((checkout) => {
    const write = (path: string, text: string) => {
      mkdirSync(dirname(join(checkout, path)), { recursive: true });
      writeFileSync(join(checkout, path), text);
    };
    const sources = [
      "server/apps/package/checkout_build.ts",
      "shared/a/b.ts",
      "web/static/c.css",
      "deno.json",
    ];
    for (const path of [...sources, "deno.lock"]) write(path, "");
    const seen = new Set([builtPathOf(checkout, "node")]);
    write("docs/page.md", "no source");
    assert.ok(seen.has(builtPathOf(checkout, "node")));
    for (const path of [...sources, "deno.lock", "server/new.ts"]) {
      write(path, "changed");
      assert.ok(!seen.has(builtPathOf(checkout, "node")), path);
      seen.add(builtPathOf(checkout, "node"));
    }
    return Promise.resolve();
  }));

Deno.test("serversBuildOf() trusts the running build only just after a start", () =>
  inFolder(async (folder) => {
    const checkout = realpathSync(folder);
    for (const path of ["server/apps/package", "shared", "web"]) {
      mkdirSync(join(checkout, path), { recursive: true });
    }
    for (const path of ["server/apps/package/checkout_build.ts", "deno.json", "deno.lock"]) {
      writeFileSync(join(checkout, path), "");
    }
    const running = builtPathOf(checkout, "node");
    mkdirSync(running, { recursive: true });
    const script = join(running, "built_node.ts");
    copyFileSync(
      new URL("../../../../../server/platform/program/built_node.ts", import.meta.url),
      script,
    );
    const inBuild: { serversBuildOf: typeof serversBuildOf } = await import(
      pathToFileURL(script).href
    );
    writeFileSync(join(checkout, "server/new.ts"), "");
    const current = builtPathOf(checkout, "node");
    assert.notEqual(current, running);

    const { now } = performance;
    try {
      performance.now = () => 100;
      assert.equal(inBuild.serversBuildOf(checkout), running);
      assert.equal(serversBuildOf(checkout), current, "sources have no build to trust");
      performance.now = () => 60_000;
      assert.equal(inBuild.serversBuildOf(checkout), current);
    } finally {
      performance.now = now;
    }
  }));
