import assert from "node:assert/strict";
import { pathIn, resolveOrigin } from "../../../../../../server/apps/cli/base/typed_address.ts";

Deno.test("resolveOrigin() gives a bare name HTTPS, unless only HTTP works", async () => {
  for (
    const [typed, working, expected] of [
      ["pool.test", /^http/, "https://pool.test"],
      ["pool.test/files", /^http:/, "http://pool.test"],
      ["pool.test", /^$/, "https://pool.test"],
      ["pool.test:8080", /^http/, "http://pool.test:8080"],
      ["http://pool.test", /^http/, "http://pool.test"],
    ]
  ) {
    const request = (url) =>
      Promise.resolve(
        new Response("", { headers: working.test(url) ? { "skyring-version": "1" } : {} }),
      );
    assert.equal(
      await resolveOrigin(typed, { signal: new AbortController().signal, request }),
      expected,
    );
  }
});

Deno.test("pathIn() finds a path, but never returns a query", () => {
  const typed = ["https://a/files/?token=x", "a:80/b", "https://a/", "https://a", "a/?token=x"];
  assert.deepEqual(typed.map(pathIn), ["/files/", "/b", "", "", ""]);
});
