// Explains why a new data folder does not start, and how to get the pool that the user meant.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { shellWord } from "../../../../shared/base/shell.ts";
import { listed } from "../../../../shared/base/words.ts";
import { usedNotePath } from "../../../platform/disk/used_notes.ts";
import type { HomeFolder, HomePlace } from "./home_folders.ts";

const separateAdvice = "To start a separate pool, add: --group NAME";

/** For a new folder whose home has a stopped pool. `commandOf` starts the nodes of some folders. */
export function stoppedPoolRefusal(
  place: HomePlace,
  { folders, commandOf }: {
    readonly folders: readonly HomeFolder[];
    readonly commandOf: (disks: readonly string[]) => string;
  },
): SkyringError {
  const used = folders.map(({ folder }) => folder);
  return refusal([
    `Cannot start: data folder ${place.folder} is new, but you have a pool in ${listed(used)}.`,
    `To start that pool, run: ${commandOf(used)}`,
    `To add the new folder to it as a disk, run: ${commandOf([...used, place.folder])}`,
    ...folders.filter(({ isMissing }) => isMissing).map(({ folder }) =>
      `Mount the disk of ${folder} first. If that folder is gone permanently, run: ` +
      `rm ${shellWord(usedNotePath(place, folder))}`
    ),
    separateAdvice,
  ]);
}

/** For a new folder that could join any of several running pools. */
export function severalPoolsRefusal(own: string, pools: readonly HomeFolder[]): SkyringError {
  return refusal([
    `Cannot start: data folder ${own} is new, and several pools are running.`,
    ...pools.map(({ folder, holder, p2p }) =>
      `To join the pool of ${folder}, add: --join ${holder?.http ?? p2p[0]}`
    ),
    separateAdvice,
  ]);
}

/** For a separate pool that mDNS would merge with the one in `other`. */
export function sharedSecretRefusal(other: string): SkyringError {
  return refusal([
    `Cannot start a separate pool: it has the same secret as the running pool of ${other}.`,
    "To join that pool, add --join and the address of one of its nodes.",
    separateAdvice,
  ]);
}

function refusal(lines: readonly string[]): SkyringError {
  return new SkyringError("bad_setting", lines.join("\n  "));
}
