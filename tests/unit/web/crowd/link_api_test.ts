// The requests of a crowd's page, against a replaced fetch() and clock.

import assert from "node:assert/strict";
import { KiB, MiB } from "../../../../shared/base/limits.ts";
import { LinkApi, Refusal } from "../../../../web/crowd/link_api.ts";

const api = new LinkApi({ path: "http://127.0.0.1/s/grant/file", cid: "bafy1" });
const { signal } = new AbortController();

/** `answer` may advance `clock.ms`. */
function replaceNetwork(answer: (headers: Headers) => Response, clock = { ms: 0 }): Disposable {
  const [{ fetch }, { now }] = [globalThis, performance];
  globalThis.fetch = (_: unknown, init?: RequestInit) =>
    Promise.resolve(answer(new Headers(init?.headers)));
  performance.now = () => clock.ms;
  return { [Symbol.dispose]: () => void ([globalThis.fetch, performance.now] = [fetch, now]) };
}

Deno.test("read() needs no quorum, and refuses another version", async () => {
  let etag = `W/"bafy1"`;
  using _ = replaceNetwork((headers) =>
    new Response("abc", { status: headers.has("if-match") ? 400 : 206, headers: { etag } })
  );
  const read = () => Array.fromAsync(api.read({ start: 1, end: 4 }, signal));
  assert.equal(new TextDecoder().decode((await read())[0]), "abc");
  etag = `"bafy2"`;
  await assert.rejects(read(), { status: 412 });
});

Deno.test("403 and 404 are refusals only if they come from a node", async () => {
  for (const status of [403, 404]) {
    for (const type of ["application/problem+json", "text/plain"]) {
      const headers = { "content-type": type };
      using _ = replaceNetwork(() => new Response("{}", { status, headers }));
      const error = await api.leaves(signal).catch((error) => error);
      assert.ok(error instanceof Error);
      assert.equal(error instanceof Refusal, type !== "text/plain");
    }
  }
});

Deno.test("measureRate() sees a fast connection, and spares a slow one", async () => {
  const measure = async (bytesPerMs: number, fileBytes: number) => {
    const clock = { ms: 0 };
    let bytes = 0;
    using _ = replaceNetwork((headers) => {
      const length = Number(headers.get("range")?.split("-")[1]) + 1;
      [bytes, clock.ms] = [bytes + length, clock.ms + 50 + length / bytesPerMs];
      return new Response(new Uint8Array(length), { status: 206 });
    }, clock);
    return { rate: await api.measureRate(fileBytes, signal), bytes };
  };
  const { rate } = await measure(30_000, 1_024 * MiB);
  assert.ok(rate > 24_000 && rate < 30_000, String(rate));
  assert.equal((await measure(125, 1_024 * MiB)).bytes, 128 * KiB);
  assert.equal((await measure(30_000, 4 * MiB)).bytes, 128 * KiB);
});
