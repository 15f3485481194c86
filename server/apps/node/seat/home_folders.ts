// Reads the data folders of one home: those under data/, and those that its notes name. They belong
// to one user, so a node may take its pool's secret and token from them. No other home can.

import { basename, dirname, join } from "node:path";
import type {
  NearbyFolder,
  PoolCredentials,
} from "../../../../shared/cluster/membership/pool_choice.ts";
import { hasDeparted, hasOutdatedData } from "../../../engine/cluster/membership/departed.ts";
import { readPoolToken } from "../../../engine/upkeep/admin/admin_tokens.ts";
import { remainsIn } from "../../../engine/upkeep/rescue/renewed_start.ts";
import { readIfThere, removeIfThere, writeDurably } from "../../../platform/disk/durable_file.ts";
import {
  type FolderInfo,
  foldersElsewhere,
  foldersIn,
  holderOf,
  isHeld,
} from "../../../platform/disk/folder_lock.ts";
import { readGeneratedSecret } from "../../../platform/disk/generated_secret.ts";
import { holdsDatabase } from "../../../platform/disk/renewal.ts";
import { readSecret } from "../../../platform/disk/secret_file.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { Config } from "../../launch/config.ts";
import { settingTable } from "../../launch/setting_table.ts";
import { mayBeUnmounted } from "./used_folders.ts";

const groupFile = "group";
/** A disk that hangs must not keep the nodes of other disks from starting. */
const readMsMax = 5_000;

/** Where a node starts. */
export interface HomePlace extends Pick<Config, "dataRoot" | "group"> {
  readonly folder: string;
}

/** Another data folder of the home. */
export interface HomeFolder extends NearbyFolder {
  readonly holder?: FolderInfo | undefined;
  /** A process has locked it, and has not yet said who it is. */
  readonly isUnnamed?: boolean;
  /** Its note says that it was used, but it cannot be read, or its disk may not be mounted. */
  readonly isMissing?: boolean;
}

/** The other folders of the group: those under data/ by name, and then the noted ones. */
export async function readHomeFolders(place: HomePlace): Promise<HomeFolder[]> {
  // A service may have no home folder that it can read.
  const atHome = await foldersIn(place.dataRoot).catch(() => []);
  const folders = [...new Set([...atHome, ...await foldersElsewhere(place.dataRoot)])];
  const found = await Promise.all(
    folders.filter((folder) => folder !== place.folder).map(async (folder) => {
      const read = await within(readFolder(folder, place).catch(() => undefined), readMsMax);
      return read ?? await unreadableFolder(folder, place);
    }),
  );
  return found.filter(({ group }) => group === place.group);
}

/** Whether a folder is that of a pool's member. @throws {SkyringError} disk_failed */
export async function hasBeenInPool(folder: string): Promise<boolean> {
  if (await hasOutdatedData(folder)) return false;
  if (!await holdsDatabase(folder)) return remainsIn(folder).length > 0;
  // A node that only ever waited for a pool has a database too, and a secret that nobody shares.
  const generated = await readGeneratedSecret(folder);
  return generated?.isSettled !== false || generated.members?.length !== 0;
}

/** What a folder has stored. @throws {SkyringError} disk_failed */
export async function readCredentials(folder: string): Promise<PoolCredentials> {
  const secret = await readSecret(folder, "secret");
  const tokens = [await readSecret(folder, "token"), await readPoolToken({ folder })];
  return { secrets: secret ? [secret] : [], tokens: tokens.filter((one) => one !== undefined) };
}

/** Records a node's group for the time when it is stopped. @throws {SkyringError} disk_failed */
export async function recordGroup({ folder, group }: HomePlace): Promise<void> {
  if (await readGroup(folder) === group) return;
  const path = join(folder, groupFile);
  await (group === settingTable.group.fallback ? removeIfThere(path) : writeDurably(path, group));
}

async function readGroup(folder: string): Promise<string> {
  const text = new TextDecoder().decode(await readIfThere(join(folder, groupFile)));
  return text || settingTable.group.fallback;
}

async function readFolder(
  folder: string,
  place: HomePlace,
): Promise<HomeFolder & Pick<Config, "group">> {
  const holder = await holderOf(folder);
  const isUnnamed = holder === undefined && await isHeld(folder);
  const [credentials, hasLeft] = [await readCredentials(folder), await hasDeparted(folder)];
  // An unencrypted backup has blocks and snapshots too, but neither of these.
  const isOfNode = credentials.tokens.length > 0 || await holdsDatabase(folder);
  const isUsed = isOfNode && await hasBeenInPool(folder);
  const isMissing = !isOfNode && !hasLeft && await mayBeUnmounted(place, folder);
  return {
    ...positionOf(folder, place),
    ...credentials,
    group: holder?.group ?? (isUnnamed ? place.group : await readGroup(folder)),
    p2p: holder?.p2p ?? [],
    hasPool: isUsed && !hasLeft || isMissing,
    holder,
    isUnnamed,
    isMissing,
  };
}

async function unreadableFolder(
  folder: string,
  place: HomePlace,
): Promise<HomeFolder & Pick<Config, "group">> {
  const isMissing = await mayBeUnmounted(place, folder);
  const unknown = { secrets: [], tokens: [], p2p: [], group: settingTable.group.fallback };
  return { ...positionOf(folder, place), ...unknown, hasPool: isMissing, isMissing };
}

function positionOf(
  folder: string,
  { dataRoot, folder: own }: HomePlace,
): Pick<HomeFolder, "folder" | "isBeside" | "isOfCluster"> {
  const isAtHome = dirname(folder) === dataRoot;
  return {
    folder,
    isBeside: isAtHome && dirname(own) === dataRoot,
    // A cluster names each folder after its node's port.
    isOfCluster: isAtHome && /^\d+$/.test(basename(folder)),
  };
}
