// The dashboard repeats a failed upload only if a condition protects other people's changes.

import assert from "node:assert/strict";
import { mock } from "node:test";

Deno.test("the dashboard sends an unconditional replacement once, even among many files", async () => {
  const location = Object.getOwnPropertyDescriptor(globalThis, "location");
  const value = { origin: "http://127.0.0.1:1" };
  Object.defineProperty(globalThis, "location", { value, configurable: true });
  const requests: string[] = [];
  mock.method(globalThis, "fetch", (url, { method }) => {
    if (method !== "GET") requests.push(`${method} ${new URL(url).pathname}`);
    return Promise.reject(new TypeError("connection reset"));
  });
  try {
    const { sendFile } = await import("../../../web/dashboard/uploads/send.ts");
    const send = async (name: string, isUnconditional: boolean) => {
      const waiting = new AbortController();
      await sendFile({
        name,
        isUnconditional,
        isBatched: true,
        file: new File(["new"], name),
        key: "",
        wholePath: `/api/files/${name}`,
        partsPath: "/api/parts",
        query: {},
        headers: {},
        signal: waiting.signal,
        onSent: () => {},
        onWait: () => waiting.abort(),
      });
      return waiting.signal.aborted ? "would retry" : "failed";
    };
    assert.deepEqual(await Promise.all([send("a", true), send("b", true)]), ["failed", "failed"]);
    assert.deepEqual(requests.sort(), ["PUT /api/files/a", "PUT /api/files/b"]);
    assert.equal(await send("c", false), "would retry");
  } finally {
    mock.restoreAll();
    Object.defineProperty(globalThis, "location", location ?? { value: undefined });
  }
});
