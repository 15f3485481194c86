// `sync`: keeps a folder and the pool the same, both ways, until Ctrl-C. It looks again when either
// side changes.

import { basename, resolve } from "node:path";
import * as v from "valibot";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { formatCount } from "../../../shared/base/units.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { readShape } from "../../../web/client/answer_shape.ts";
import { CliFailure, type ExitCode, exitCodes, failureOf } from "./cli_failure.ts";
import { type Command, requireNoneFailed, type Verb } from "./command.ts";
import { startProgress } from "./progress.ts";
import { agrees, someOf } from "./question.ts";
import { checkedNewName } from "./remote_file.ts";
import {
  applyDifferences,
  type Difference,
  findDifferences,
  type SyncedFolder,
} from "./sync_round.ts";
import { readState, writeState } from "./sync_state.ts";

/** More deletions than this, and than half of all files, are done only when somebody agrees. */
const deletionsMax = 20;
/** Rounds in a row, while files keep changing. */
const roundsMax = 10;
/** Changes of the pool that no event told are found at this interval. */
const lookMs = 60_000;
/** Programs often write several files at once. */
const gatherMs = 500;
/** A file that changed within this time may still be written. */
const restMs = 2_000;

const statusShape = v.object({ roster: v.object({ lineage: v.string() }) });

/** The verb `sync`. */
export const syncVerb: Verb = {
  usage: "sync [--once] DIR [FOLDER]",
  help: "keeps a folder and the pool the same, both ways, until Ctrl-C",
  examples: ["sync Documents", "sync --once /mnt/photos Pictures"],
  operands: [1, 2],
  flags: { once: "switch", force: "switch" },
  flagHelp: {
    "--once": "ends when both sides are the same",
    "--force": "does not ask before it deletes most of a folder",
  },
  run: sync,
};

async function sync(command: Command): Promise<ExitCode | void> {
  const { args: { operands: [dir = "", name], flags }, userFolder, signal, terminal } = command;
  const root = resolve(userFolder, dir);
  const folder = checkedNewName((name ?? basename(root)).replace(/\/+$/, ""));
  const place = { root, folder, told: new Set<string>() };
  await Deno.mkdir(root, { recursive: true });
  if (flags.has("once")) {
    const isDone = !await bringInStep(command, { ...place, restMs: 0 });
    if (isDone) return exitCodes.done;
    throw new CliFailure(exitCodes.failed, "Some files kept changing; run sync again");
  }
  terminal.say(`keeps ${root} and ${folder}/ the same; press Ctrl-C to stop`);
  const changes = watch(command, place);
  let change: Promise<unknown> | undefined;
  while (!signal.aborted) {
    change ??= changes.next();
    let isRestless = false;
    try {
      isRestless = await bringInStep(command, { ...place, restMs });
    } catch (error) {
      if (signal.aborted) throw error;
      terminal.warn(`${failureOf(error).message}; trying again soon`);
    }
    if (!isRestless) {
      await change;
      change = undefined;
    }
    await waitFor(isRestless ? restMs : gatherMs, signal);
  }
  return exitCodes.interrupted;
}

/**
 * Repeats rounds until both sides are the same. @returns whether files were left for later
 * @throws {CliFailure}, and the system's errors
 */
async function bringInStep(
  command: Command,
  place: SyncedFolder & { readonly restMs: number },
): Promise<boolean> {
  const status = await command.client.json("GET", "/api/status");
  const { roster: { lineage } } = readShape(statusShape, status);
  const common = readState(place.root, lineage);
  for (let round = 0; round < roundsMax; round++) {
    const { found: differences, isRestless } = await findDifferences(command, { ...place, common });
    await requireDeletionsMeant(command, { differences, all: common.size });
    const progress = startProgress({
      label: formatCount(differences.length, "file"),
      total: differences.reduce((sum, { size }) => sum + size, 0),
      terminal: command.terminal,
      now: command.now,
    });
    try {
      const done = await applyDifferences(command, { ...place, common, differences, progress });
      progress.end();
      const { failed } = done;
      requireNoneFailed(command, { verb: "sync", failed, count: differences.length });
      if (done.changed + done.later === 0) return isRestless;
    } finally {
      progress.end();
      writeState(place.root, lineage, common);
    }
  }
  return true;
}

/** An emptied folder may be a mistake: a disk that is not there, or another pool. */
async function requireDeletionsMeant(
  command: Command,
  { differences, all }: { readonly differences: readonly Difference[]; readonly all: number },
): Promise<void> {
  const gone = differences.filter(({ step }) => step.startsWith("delete"));
  const isMany = gone.length > deletionsMax && gone.length > all / 2;
  if (!isMany || command.args.flags.has("force")) return;
  const names = someOf(gone.map(({ name }) => name));
  const side = gone[0]?.step === "delete here" ? "the pool" : "this folder";
  const what = `${gone.length} of ${all} files are gone from ${side}: ${names}`;
  if (await agrees(command, `${what}. Delete them on the other side, too?`) === true) return;
  throw new CliFailure(exitCodes.failed, `${what}; --force deletes them on the other side, too`);
}

/** Yields when either side has changed, or after a while. */
async function* watch(command: Command, { root, folder }: SyncedFolder): AsyncGenerator<void> {
  const { client, signal } = command;
  let changed = Promise.withResolvers<void>();
  const note = () => changed.resolve();
  const watcher = watcherOf(command, root);
  signal.addEventListener("abort", () => {
    note();
    watcher?.close();
  }, { once: true });
  const hear = async () => {
    for await (const { paths } of watcher ?? []) {
      if (paths.some((path) => !basename(path).startsWith(".skyring-"))) note();
    }
  };
  const listen = async () => {
    while (!signal.aborted) {
      try {
        for await (const { kind, data } of client.events({ signal })) {
          if (kind === "resync" || `${data["name"]}`.startsWith(`${folder}/`)) note();
        }
      } catch (error) {
        if (!(error instanceof SkyringError) && !signal.aborted) throw error;
        await waitFor(lookMs, signal); // the next round looks anyway
      }
    }
  };
  const failed = Promise.all([hear(), listen()]).then(() => undefined);
  while (!signal.aborted) {
    await Promise.race([changed.promise, waitFor(lookMs, signal), failed]);
    changed = Promise.withResolvers<void>();
    yield;
  }
}

/** The system limits how many folders can be watched. The rounds at an interval need no watcher. */
function watcherOf({ terminal }: Command, root: string): Deno.FsWatcher | undefined {
  try {
    return Deno.watchFs(root, { recursive: true });
  } catch (error) {
    terminal.warn(`changes in ${root} are found once a minute: ${messageOf(error)}`);
    return undefined;
  }
}
