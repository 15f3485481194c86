// The name of a node, which people see in lists and orders. Without --name, a new node is called
// like its machine. Its folder keeps the name, because a laptop's host name changes with the
// network. A generated name is provisional until the node has seen that its pool has no other node
// of that name (name_clash.ts).

import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { readIfThere, removeIfThere, writeDurably } from "../../../platform/disk/durable_file.ts";
import type { Config } from "../../launch/config.ts";
import { containerId } from "../../launch/machine.ts";
import { foldersIn } from "../../../platform/disk/folder_lock.ts";
import { diskNumberVariable } from "../../launch/disk_plan.ts";

const nameFile = "name";
const provisionalFile = "name-provisional";
const lengthMax = 32;
const fallback = "node";
/** Names for nodes in containers, which people can tell apart. */
const animals = ("ant badger bat bear beaver bee bison boar buck camel cat cobra cod crab crane " +
  "crow deer dingo dog dove duck eagle eel elk emu falcon ferret finch fox frog gecko goat goose " +
  "gull hare hawk heron horse hyena ibex jackal jay koala lark lemur lion llama lynx magpie mole " +
  "moose moth mouse newt orca otter owl panda puffin puma quail rabbit raven robin salmon seal " +
  "shark sheep shrew skunk sloth snail snake spider squid stork swan tapir tiger toad trout " +
  "turtle viper wasp weasel whale wolf wombat yak zebra").split(" ");

interface NameChoice {
  readonly dataRoot: string;
  readonly taken: readonly string[];
  readonly skipped: number;
}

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
  if (given !== undefined && await isNameProvisional(folder)) await confirmName(folder);
  const name = given ?? stored ?? await firstName(folder, dataRoot);
  if (name !== stored) await writeDurably(join(folder, nameFile), name);
  return name;
}

/** Whether the folder's name was generated, and not yet compared with those of its pool. */
export async function isNameProvisional(folder: string): Promise<boolean> {
  return await readIfThere(join(folder, provisionalFile)) !== undefined;
}

/** Makes the folder's name permanent. @throws disk errors */
export async function confirmName(folder: string): Promise<void> {
  await removeIfThere(join(folder, provisionalFile));
}

/**
 * Stores and returns a generated name that is not `taken`. The first `skipped` free names are left
 * to other nodes. @throws {SkyringError} disk_failed
 */
export async function replaceName(folder: string, choice: NameChoice): Promise<string> {
  const name = await freeName(folder, choice);
  await writeDurably(join(folder, nameFile), name);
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
  if (!isOld) await writeDurably(join(folder, provisionalFile), "");
  return await freeName(folder, { dataRoot, taken: [], skipped: 0 });
}

async function freeName(
  folder: string,
  { dataRoot, taken: members, skipped }: NameChoice,
): Promise<string> {
  const taken = new Set<string | undefined>(members);
  const diskNumber = Number(Deno.env.get(diskNumberVariable) ?? 1);
  // A further disk joins the pool of the first, which may be that of the nodes under data/.
  if (dirname(folder) === dataRoot || diskNumber > 1) {
    for (const other of await foldersIn(dataRoot)) taken.add(await storedName(other));
  }
  const name = nameOfHost(hostname());
  for (let count = diskNumber, free = 0;; count++) {
    const candidate = count === 1 ? name : `${name}-${count}`;
    if (!taken.has(candidate) && free++ === skipped) return candidate;
  }
}
