// The client library as nodes serve it, and the size of what a page loads.

import assert from "node:assert/strict";
import { withStableNames } from "../../server/apps/package/chunk_names.ts";
import { withRealFixture } from "./real_fixture.ts";

/** Uploads and downloads, on the wire. */
const scriptBytesMax = 60_000;

Deno.test("anyone can import the client library, in less than 60 KB", () =>
  withRealFixture(async ({ askAsStranger }) => {
    const ask = (name: string, headers = {}) => askAsStranger(`/api/client/${name}`, { headers });
    const [eager, lazy] = [new Set(["skyring.js"]), new Set<string>()];
    let bytes = 0;
    for (const name of eager) {
      const packed = await ask(name, { "accept-encoding": "gzip" });
      assert.equal(packed.status, 200, name);
      assert.match(packed.headers.get("content-type") ?? "", /^text\/javascript/);
      bytes += (await packed.bytes()).length;
      const imports = (await (await ask(name)).text()).matchAll(/(?:from|import)(\(?)"\.\/(.+?)"/g);
      for (const [, call, imported = ""] of imports) (call ? lazy : eager).add(imported);
    }
    assert.ok(bytes > 10_000 && bytes < scriptBytesMax, `${bytes} bytes`);
    assert.match([...lazy].sort().join(), /encryption-.*seeded_file-/);
    for (const name of lazy) {
      const etag = (await ask(name)).headers.get("etag") ?? "";
      assert.equal((await ask(name, { "if-none-match": etag })).status, 304, name);
    }
    assert.equal((await ask("worker.js")).status, 404);
  }));

Deno.test("withStableNames() gives equal builds equal names, and others different ones", () => {
  const build = (one: string, two: string, code: string) =>
    withStableNames(
      new Map([
        ["main.js", `import("./lazy-${one}.js")`],
        [`lazy-${one}.js`, `import"./chunk-${two}.js"`],
        [`chunk-${two}.js`, code],
      ]),
    );
  const first = build("AAAAAAAA", "BBBBBBBB", "a()");
  assert.deepEqual(build("CCCCCCC2", "DDDDDDD2", "a()"), first);
  const [, lazy = "", chunk] = first.keys();
  assert.equal(first.get(lazy), `import"./${chunk}"`);
  assert.ok(!build("AAAAAAAA", "BBBBBBBB", "b()").has(lazy));
});
