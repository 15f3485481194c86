import assert from "node:assert/strict";
import { memoryLimit } from "../../../../../server/apps/launch/machine_memory.ts";

function limitIn(own: string, files: Readonly<Record<string, string>>): number {
  return memoryLimit((path) =>
    path === "/proc/self/cgroup" ? own : files[path.replace("/sys/fs/cgroup", "")] ?? ""
  );
}

Deno.test("memoryLimit() finds the limit of a container, a service or the slice above it", () => {
  assert.equal(limitIn("0::/\n", { "/memory.max": "512\n" }), 512);
  assert.equal(limitIn("0::/a/b\n", { "/a/b/memory.max": "max\n", "/a/memory.max": "9\n" }), 9);
  assert.equal(
    limitIn("5:cpu:/\n4:memory:/docker/x\n", { "/memory/memory.limit_in_bytes": "7" }),
    7,
  );
  assert.equal(limitIn("0::/a\n", { "/a/memory.max": "max\n" }), Infinity);
  assert.equal(limitIn("0::/a\n", { "/a/memory.max": "9\n", "/a/memory.high": "8\n" }), 8);
  assert.equal(limitIn("0::/\n", { "/proc/meminfo": "MemTotal:     512 kB\n" }), 524_288);
  assert.equal(limitIn("", {}), Infinity);
});
