import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { builtPathOf } from "../../../../../server/platform/program/built_node.ts";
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
