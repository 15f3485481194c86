// How much memory a node may count on: that of the machine, or less in a container or a service
// with a limit. Node.js loads this file, too.
// Source: the kernel's admin guide, "Control Group v2" and "Memory Resource Controller"

import fs from "node:fs";
import { totalmem } from "node:os";
import { posix } from "node:path";
import process from "node:process";

/** The launcher passes a node's share on in this variable, since a node may not read the limits. */
export const memoryVariable = "SKYRING_MACHINE_MEMORY";

/** The bytes for this node; Infinity if it was started without a launcher, and may not find out. */
export function nodeMemory(): number {
  try {
    return Number(process.env[memoryVariable]) || Math.min(totalmem(), groupLimit());
  } catch {
    return Infinity;
  }
}

/** The least limit of this process's control group and of those above it, in bytes. */
export function groupLimit(read: (path: string) => string = readSystemFile): number {
  const limits = read("/proc/self/cgroup").split("\n").flatMap((line) => {
    const [, controllers, path] = /^\d+:(|memory):(\/.*)/.exec(line) ?? [];
    if (path === undefined) return [];
    const file = controllers === "" ? "memory.max" : "memory.limit_in_bytes";
    // A container sees its own group at the top, also where the path names it as the host does.
    return path.split("/").map((_, depth, names) =>
      read(posix.join("/sys/fs/cgroup", controllers ?? "", ...names.slice(0, depth + 1), file))
    );
  });
  return Math.min(...limits.map((text) => Number(text) || Infinity));
}

/** The text of a file that only some Linux systems have; empty if it cannot be read. */
export function readSystemFile(path: string): string {
  try {
    return fs.readFileSync(path, "utf8");
  } catch {
    return ""; // another system, or a group without a limit
  }
}
