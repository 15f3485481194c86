import assert from "node:assert/strict";
import {
  fileNameIn,
  type RunningRequest,
  transfersOf,
} from "../../../../../shared/access/memory/transfer_rows.ts";

Deno.test("fileNameIn() finds a file's name, and never a link's secret", () => {
  const names = {
    "/api/files/a/b%20c": "a/b c",
    "/dav/a/b": "a/b",
    "/s/file.1.secret/b": "b",
    "/s/file.1.secret": undefined,
    "/s/parts/upload.1.secret/2": undefined,
    "/dav/a/": undefined,
    "/api/files/%ff": undefined,
  };
  for (const [path, name] of Object.entries(names)) assert.equal(fileNameIn(path), name, path);
});

Deno.test("transfersOf() joins the parts of a file, and leaves out quick lookups", () => {
  const part: RunningRequest = {
    caller: { id: "1", name: "anna" },
    name: "anna/film",
    direction: "upload",
    bytes: 8_000,
    ageMs: 5_000,
    waitedMs: 1_000,
    waitsFor: "pool",
  };
  const requests = [
    { ...part, bytes: 0, ageMs: 2_000, waitedMs: 2_000, waitsFor: "memory" as const },
    part,
    { ...part, name: undefined, ageMs: 10 },
    ...Array.from({ length: 120 }, (_, at) => ({ ...part, caller: undefined, name: `${at}` })),
  ];
  const { caller: _, ...facts } = part;
  const joined = { user: "anna", isVisitor: false, requests: 2, bytesPerSecond: 2_000 };
  assert.deepEqual(transfersOf(requests, "1"), {
    items: [{ ...facts, ...joined, waitedMs: 2_000 }],
    omitted: 0,
  });
  assert.equal(transfersOf(requests).omitted, 21);
});
