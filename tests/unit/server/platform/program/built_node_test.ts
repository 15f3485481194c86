import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { builtNodeOf } from "../../../../../server/platform/program/built_node.ts";
import { inFolder } from "../../../../temp_folder.ts";

Deno.test("builtNodeOf() names another script after each change of a source", () =>
  inFolder((checkout) => {
    const write = (path: string, text: string) => {
      mkdirSync(dirname(join(checkout, path)), { recursive: true });
      writeFileSync(join(checkout, path), text);
    };
    const sources = [
      "server/apps/package/bundle_main.ts",
      "shared/a/b.ts",
      "web/static/c.css",
      "deno.json",
    ];
    for (const path of [...sources, "deno.lock"]) write(path, "");
    const seen = new Set([builtNodeOf(checkout)]);
    write("docs/page.md", "no source");
    assert.ok(seen.has(builtNodeOf(checkout)));
    for (const path of [...sources, "deno.lock", "server/new.ts"]) {
      write(path, "changed");
      assert.ok(!seen.has(builtNodeOf(checkout)), path);
      seen.add(builtNodeOf(checkout));
    }
    return Promise.resolve();
  }));
