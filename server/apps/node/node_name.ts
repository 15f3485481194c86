// The name of a node, which people see in lists and orders. Without --name, a new node is called
// like its machine. Its folder keeps the name, because a laptop's host name changes with the
// network.

import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { readIfThere, writeDurably } from "../../platform/disk/durable_file.ts";
import type { Config } from "../launch/config.ts";
import { containerId } from "../launch/machine.ts";
import { foldersIn } from "../../platform/disk/folder_lock.ts";
import { diskNumberVariable } from "../launch/disk_plan.ts";

const nameFile = "name";
const lengthMax = 32;
const fallback = "node";
/** Names for nodes in containers, which people can tell apart. */
const animals = ("ant badger bat bear beaver bee bison boar buck camel cat cobra cod crab crane " +
  "crow deer dingo dog dove duck eagle eel elk emu falcon ferret finch fox frog gecko goat goose " +
  "gull hare hawk heron horse hyena ibex jackal jay koala lark lemur lion llama lynx magpie mole " +
  "moose moth mouse newt orca otter owl panda puffin puma quail rabbit raven robin salmon seal " +
  "shark sheep shrew skunk sloth snail snake spider squid stork swan tapir tiger toad trout " +
  "turtle viper wasp weasel whale wolf wombat yak zebra").split(" ");

/**
 * The name of the node in a locked data folder, which is stored there. No other folder in
 * `dataRoot` gets the same name.
 * @throws {SkyringError} disk_failed
 */
export async function nameIn(
  folder: string,
  { name: given, dataRoot }: Pick<Config, "name" | "dataRoot">,
): Promise<string> {
  const stored = await storedName(folder);
  const name = given ?? stored ?? await firstName(folder, dataRoot);
  const path = join(folder, nameFile);
  if (name !== stored) await writeDurably(path, name);
  return name;
}

/**
 * A valid node name from a host name: its first part without strange characters, or a whole IP
 * address. The id of a container becomes an animal. @throws never
 */
export function nameOfHost(host: string): string {
  if (containerId.test(host)) return animals[parseInt(host, 16) % animals.length] ?? fallback;
  const [first = ""] = /^[\d.]+$/.test(host) ? [host] : host.split(".");
  const name = first.replaceAll(/[^A-Za-z0-9-]+/g, "-").slice(0, lengthMax)
    .replaceAll(/^-+|-+$/g, "");
  return name === "" || name === "localhost" ? fallback : name;
}

async function storedName(folder: string): Promise<string | undefined> {
  const bytes = await readIfThere(join(folder, nameFile));
  return bytes && new TextDecoder().decode(bytes).trim() || undefined;
}

async function firstName(folder: string, dataRoot: string): Promise<string> {
  // Nodes from before this file have the name of their folder.
  const isOld = await readIfThere(join(folder, "identity")) !== undefined;
  if (isOld && /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/.test(basename(folder))) {
    return basename(folder);
  }
  const taken = new Set<string | undefined>();
  if (dirname(folder) === dataRoot) {
    for (const other of await foldersIn(dataRoot)) taken.add(await storedName(other));
  }
  const name = nameOfHost(hostname());
  const number = Deno.env.get(diskNumberVariable) ?? "1";
  if (number !== "1") return `${name}-${number}`;
  for (let count = 1;; count++) {
    const candidate = count === 1 ? name : `${name}-${count}`;
    if (!taken.has(candidate)) return candidate;
  }
}
