// A node's process while the node itself is down: during a failure drill, and in a container whose
// restart policy would undo `stop` and `leave`.

import { existsSync } from "node:fs";
import { spellDuration } from "../../../shared/base/duration_words.ts";
import { hasDeparted, isForgotten } from "../../engine/cluster/membership/departed.ts";
import { readPoolToken } from "../../engine/upkeep/admin/admin_tokens.ts";
import { removeIfThere } from "../../platform/disk/durable_file.ts";
import type { Log } from "../../platform/work/log.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { type Drill, drillExitCode, killMarkOf, readDrill } from "../launch/drill_mark.ts";
import { supervisorGone } from "../launch/supervisor.ts";
import type { CommonParts } from "./base/engine_parts.ts";
import { listenForStart } from "./base/start_requests.ts";

type Seated = Pick<CommonParts, "config" | "seat" | "log">;

const keepAliveMs = 60_000;

/**
 * Leaves the data folder and the connections as a crash would. For a timed drill or in a container,
 * a new process then waits for the drill's end. Otherwise exit code 0 keeps the node down.
 */
export async function exitAbruptly(
  { seat, config, log }: Seated,
  killed: Omit<Drill, "p2pPort"> & { readonly host: string },
): Promise<never> {
  const isTimed = killed.downtimeMs !== undefined;
  const waits = isTimed || config.stayDown;
  const next = isTimed
    ? "this node will restart automatically"
    : waits
    ? "this node stays down until an admin starts it"
    : "start this node again as usual";
  log.warn("node_killed", { help: `an admin ran a failure drill: ${next}` });
  if (waits) {
    const drill: Drill = { ...killed, p2pPort: seat.p2pPort };
    await Deno.writeTextFile(killMarkOf(seat.lock.folder), JSON.stringify(drill))
      .catch((error) => log.warn("not_noted", { error }));
  }
  return Deno.exit(waits ? drillExitCode : 0);
}

/** If the node was killed, waits until its drill has ended or the process is told to stop. */
export async function waitOutDrill(seated: Seated): Promise<"none" | "ended" | "stopped"> {
  const { seat, config, log } = seated;
  const { folder } = seat.lock;
  if (!existsSync(killMarkOf(folder))) return "none";
  const drill = readDrill(folder);
  // Without the file, a manual restart ends the drill.
  await removeIfThere(killMarkOf(folder));
  const downtimeMs = drill?.downtimeMs;
  if (downtimeMs === undefined && !config.stayDown) return "none";
  await publishDown(seated);
  const ended = Promise.withResolvers<void>();
  const token = await readPoolToken({ folder, log }) ?? seat.token;
  const listener = { host: drill?.host ?? config.host, token, log, onStart: ended.resolve };
  const closePort = drill && config.control === "any"
    ? await listenForStart({ ...listener, id: drill.id, port: drill.p2pPort })
    : undefined;
  const timer = downtimeMs === undefined ? undefined : setTimeout(ended.resolve, downtimeMs);
  const help = downtimeMs === undefined
    ? "failure drill: restart this container, or start it from another node's dashboard"
    : `failure drill: starting in ${spellDuration(downtimeMs)}, or when you restart this process`;
  const outcome = await idle(log, { help, until: ended.promise });
  clearTimeout(timer);
  await closePort?.();
  if (outcome === "ended") await seat.lock.publish(seat.info);
  return outcome;
}

/** Tells commands and other nodes on this machine not to wait for this node. */
function publishDown({ seat, log }: Seated): Promise<void> {
  return seat.lock.publish({ ...seat.info, isDown: true })
    .catch((error) => log.warn("not_noted", { error }));
}

/** Waits for a signal instead of exiting. */
export async function stayDown(folder: string, log: Log): Promise<0> {
  // A forgotten node's volume may have the last copies of files.
  const help = await isForgotten(folder)
    ? "an admin has removed this node from its pool: its volume still has its files"
    : await hasDeparted(folder)
    ? "this node has left its pool: remove its container and its volume"
    : "this node was stopped: restart its container to start it again";
  await idle(log, { help });
  return 0;
}

async function idle(
  log: Log,
  { help, until }: { readonly help: string; readonly until?: Promise<void> },
): Promise<"ended" | "stopped"> {
  const { promise, resolve } = Promise.withResolvers<"ended" | "stopped">();
  const unlisten = onStopSignals(() => resolve("stopped"));
  void supervisorGone().then(() => resolve("stopped"));
  void until?.then(() => resolve("ended"));
  log.warn("staying_down", { help });
  // Listeners for signals alone keep no process alive.
  const timer = setInterval(() => {}, keepAliveMs);
  const outcome = await promise;
  clearInterval(timer);
  unlisten();
  return outcome;
}
