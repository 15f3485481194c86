// The host name by which the pool recognizes this computer's backups and synced folders. macOS
// and many Linux laptops take their host name from the network, so the first one is saved.

import { hostname } from "node:os";
import { join } from "node:path";
import * as v from "valibot";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { homeFolder } from "../../platform/program/program.ts";
import { hostShape, isOtherHost, readHost } from "./machine_identity.ts";

const savedShape = v.pipe(v.string(), v.parseJson(), hostShape);

/** The host name that this computer had at the first call. @throws never */
export function lastingHostName(): string {
  try {
    return keepHostName(homeFolder(), readHost() ?? { name: hostname(), adapters: [] });
  } catch {
    return hostname(); // The home may be read-only, or outside a node's sandbox.
  }
}

/** The name saved in `home`, unless that was copied from another machine. @throws disk errors */
export function keepHostName(home: string, host: v.InferOutput<typeof hostShape>): string {
  const path = join(home, "host.json");
  const saved = v.safeParse(savedShape, readTextFile(path));
  const isComparable = saved.success && saved.output.adapters.length * host.adapters.length > 0;
  if (saved.success && !(isComparable && isOtherHost(saved.output, host))) return saved.output.name;
  Deno.mkdirSync(home, { recursive: true, mode: 0o700 });
  Deno.writeTextFileSync(path, JSON.stringify(host));
  return host.name;
}
