import assert from "node:assert/strict";
import { createFixture } from "./app_fixture.ts";

Deno.test("a route with a small body refuses a large Content-Length without reading", async () => {
  const { ask } = createFixture();
  const [json, form] = ["application/json", "application/x-www-form-urlencoded"];
  const routes = [
    ["POST", "/login", form],
    ["POST", "/ui/forms/files/archive", form],
    ["POST", "/api/links", json],
    ["POST", "/api/uploads", "application/octet-stream"],
    ["PUT", "/api/kv/a", json],
    ["PROPFIND", "/dav/", "application/xml"],
  ] as const;
  for (const [method, path, type] of routes) {
    const body = new ReadableStream({ pull: () => assert.fail("read") }, { highWaterMark: 0 });
    const headers = { "content-type": type, "content-length": "1000000000", depth: "0" };
    assert.equal((await ask(path, { method, headers, body })).status, 413, path);
  }
});
