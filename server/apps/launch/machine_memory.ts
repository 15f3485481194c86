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
    return Number(process.env[memoryVariable]) || Math.min(totalmem(), memoryLimit());
  } catch {
    return Infinity;
  }
}

/** The bytes for each process of a cluster with this many nodes and a gateway. */
export function clusterMemory(nodes: number): number {
  return Math.floor(nodeMemory() / (nodes + 1));
}

/** The least limit of this process's control group and of those above it, in bytes. */
export function memoryLimit(read: (path: string) => string = readSystemFile): number {
  const limits = read("/proc/self/cgroup").split("\n").flatMap((line) => {
    const [, controllers, path] = /^\d+:(|memory):(\/.*)/.exec(line) ?? [];
    if (path === undefined) return [];
    // Above memory.high, the kernel throttles a group until it has shrunk.
    const files = controllers === "" ? ["memory.max", "memory.high"] : ["memory.limit_in_bytes"];
    // A container sees its own group at the top, also where the path names it as the host does.
    return path.split("/").flatMap((_, depth, names) => {
      const folder = posix.join("/sys/fs/cgroup", controllers ?? "", ...names.slice(0, depth + 1));
      return files.map((file) => Number(read(posix.join(folder, file))));
    });
  });
  // Proxmox limits a group that its container cannot see. Only this file shows that limit.
  const total = 1_024 * Number(/^MemTotal: *(\d+) kB/m.exec(read("/proc/meminfo"))?.[1]);
  return Math.min(...[total, ...limits].map((bytes) => bytes || Infinity));
}

/** The text of a file that only some Linux systems have; empty if it cannot be read. */
export function readSystemFile(path: string): string {
  try {
    return fs.readFileSync(path, "utf8");
  } catch {
    return ""; // another system, or a group without a limit
  }
}
