import assert from "node:assert/strict";
import { budgetLimitsOf, needOf } from "../../../../../shared/access/memory/request_shares.ts";
import { MiB } from "../../../../../shared/base/limits.ts";

Deno.test("budgetLimitsOf() gives the sizes that docs/limits.md lists", () => {
  const sizes = [512 * MiB, 1024 * MiB, Infinity].map((bytes) => {
    const { clients } = budgetLimitsOf(bytes);
    return [clients.bytes / MiB, clients.waitingMax];
  });
  assert.deepEqual(sizes, [[96, 256], [352, 938], [512, 1365]]);
});

Deno.test("needOf() keeps checks, long polls and pages from waiting behind transfers", () => {
  const laneOf = (request: string, bodyBytes = 0) => {
    const [method, path] = request.split(" ");
    const url = new URL(path, "http://node");
    const { lane, bytes } = needOf({ method, bodyBytes, contentType: "" }, url);
    return bytes === 0 ? "none" : lane;
  };
  const expected = {
    none: [
      "GET /health",
      "GET /api/status",
      "POST /api/callers",
      "GET /api/changes?wait=30",
      "GET /api/jobs/1?wait=1000",
      "POST /s/file.1/a?view=crowd",
    ],
    pages: ["GET /", "GET /ui/files", "POST /login", "GET /api/health", "GET /metrics"],
    clients: [
      "GET /api/changes?wait=0",
      "GET /api/files/a?wait=1",
      "GET /ui/preview/a.jpg",
      "POST /ui/forms/files/archive",
      "PUT /api/status",
      "PROPFIND /dav/",
    ],
  };
  for (const [lane, requests] of Object.entries(expected)) {
    for (const request of requests) assert.equal(laneOf(request), lane, request);
  }
  assert.equal(laneOf("POST /ui/forms/files/upload", MiB), "clients");
  const ofUser = { method: "GET", bodyBytes: 0, contentType: "", isUser: true };
  assert.deepEqual(needOf(ofUser, new URL("http://node/api/me")), { lane: "pages", bytes: 65_536 });
});
