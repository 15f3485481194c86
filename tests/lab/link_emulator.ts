// Inserts link_main.ts between a machine and its switch, and controls it.
//
//   machine ── port ── bridge ── inner tap ══ link_main.ts ══ outer tap ── switch

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { ip } from "./ip.ts";
import { fastLink, type LinkShape } from "./link_queue.ts";

/** A running emulator. */
export interface LinkEmulator {
  /** The interface that now connects the machine to its switch. */
  readonly port: string;
  /** Changes the given properties and keeps the others. Calls must not overlap. */
  change(shape: Partial<LinkShape>): Promise<void>;
  stop(): Promise<void>;
}

/**
 * Routes the traffic of the interface `port`, in the network namespace `network`, through a new
 * link emulator. Open connections survive.
 */
export async function insertEmulator(
  { network, port }: { readonly network: string; readonly port: string },
): Promise<LinkEmulator> {
  const [inner, outer, bridge] = [`${port}in`, `${port}out`, `${port}br`];
  const main = fileURLToPath(new URL("link_main.ts", import.meta.url));
  // Run the emulator at high CPU priority, so that packet delays stay accurate on a loaded machine.
  const run = ["nice", "-n", "-10", Deno.execPath(), "run", "-qA", "--no-config", main];
  const child = new Deno.Command("ip", {
    args: ["netns", "exec", network, ...run, inner, outer],
    env: { DENO_NO_UPDATE_CHECK: "1" },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const [input, output] = [child.stdin.getWriter(), child.stdout.getReader()];
  let shape = fastLink;
  const change = async (changes: Partial<LinkShape>) => {
    shape = { ...shape, ...changes };
    await input.write(new TextEncoder().encode(`${JSON.stringify(shape)}\n`));
    assert.ok(!(await output.read()).done, "The link emulator has exited");
  };
  await change({});
  const link = (words: string) => ip(["-n", network, "link", ...words.split(" ")]);
  await link(`add ${bridge} up type bridge mcast_snooping 0`);
  await link(`set ${inner} txqueuelen 20000 master ${bridge} up`);
  await link(`set ${outer} txqueuelen 20000 master lan up`);
  await link(`set ${port} master ${bridge}`);
  const stop = async () => void await Promise.all([input.close(), output.cancel(), child.status]);
  return { port: outer, change, stop };
}
