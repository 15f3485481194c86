// One node as a process: settings, seat, signals, what it prints, and its exit code. What a node
// is made of is node.ts; this file only starts it, tells people how to reach it, and stops it.
//
// Exit codes: 0 stop, leave or kill, 1 failed, 2 refused to start, 75 to be launched again.
// A supervised node (its standard input is a pipe of the supervisor) also stops when that pipe
// ends, so that no node outlives a supervisor that was killed.

import { type ErrorCode, hasCode, SkyringError } from "../../../shared/base/errors.ts";
import type { Config } from "../launch/config.ts";
import { settingsHelp, temporaryHelp } from "../launch/settings_help.ts";
import type { ServedCertificate } from "../../api/http/served_certificate.ts";
import { withDiskAdvice } from "../../platform/disk/disk_failure.ts";
import type { Log } from "../../platform/work/log.ts";
import type { CommonParts } from "./base/engine_parts.ts";
import { sayFailure } from "../launch/plain_or_json.ts";
import { publishWithChain, readProcessConfig } from "../launch/process_config.ts";
import { renewSeat, type Seat, takeSeat } from "./seat/seat.ts";
import { noteStartingFolder, noteUsedFolder, requireUsedFolder } from "./seat/used_folders.ts";
import { announce, announceWhenReady, type NodeFace } from "./node_output.ts";
import { createProcessLog, isForPerson, isRelayed, tellPerson } from "../launch/process_output.ts";
import { logUncaught } from "../../platform/work/uncaught.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import { isSupervised, supervisorGone } from "../launch/supervisor.ts";
import { RecentLog } from "../../platform/work/recent_log.ts";
import { diagnoseFailedOpen } from "../../platform/disk/failed_open.ts";
import { ensureTemporaryFolder } from "../../platform/disk/temporary_folder.ts";
import { exitAbruptly, stayDown, waitOutDrill } from "./downtime.ts";
import { followBuild } from "../../api/app/tab_bundle.ts";
import { buildMarkerVariable } from "../../platform/program/built_node.ts";
import { drillExitCode } from "../launch/drill_mark.ts";
import { temporaryHome } from "../launch/temporary_home.ts";
import { startOf } from "../launch/start_command.ts";
import type { NodeView } from "./admin/node_view.ts";

/**
 * An exit code, or a request to the process. "again": stop the node and start it once more.
 * "killed": exit without stopping it. `downtimeMs`: the same, but start again after that time.
 */
export type NodeExit = number | "again" | "killed" | { readonly downtimeMs: number };

/** A node that runs. */
export interface RunningNode extends NodeFace {
  readonly bootId: string;
  readonly view: Pick<NodeView, "ready" | "status" | "nodes">;
  readonly certificate?: ServedCertificate | undefined;
  /** Resolves once the node has ended by itself; with 0 if it left or was told to stop. */
  readonly exited: Promise<NodeExit>;
  /** Only for a node that has its process to itself. @returns a cancel function */
  releaseMemoryWhenIdle?(): () => void;
  /** Stops cleanly; `exited` then resolves with 0. */
  stop(): Promise<void>;
}

/** The composition root: opens everything in order. It does not release the seat's lock. */
export type StartNode = (
  options: Pick<CommonParts, "config" | "seat" | "log">,
) => Promise<RunningNode>;

const refusedCode = 2;
/** Starts that fail each time until somebody changes something. */
const refusals: readonly ErrorCode[] = ["bad_setting", "locked", "corrupt"];
/** A clean stop that takes longer is not one. Docker kills a process after 10 seconds. */
const stopMsMax = 8_000;
/**
 * How long a restart waits for the node to shut down. The timeout is long, because the node cannot
 * start again until its ports and database are released.
 */
const restartMsMax = 300_000;
/** `deno task` forwards a Ctrl-C that the terminal sent already: not an impatient second one. */
const echoMs = 700;

/** Runs a node until it ends or is told to stop. @returns the exit code; never throws */
export async function runNodeProcess(start: StartNode, args: readonly string[]): Promise<number> {
  if (args.includes("--help") || args.includes("-h")) {
    console.log(`Usage: deno task node [flags]\n\n${settingsHelp()}\n\n${temporaryHelp}`);
    return 0;
  }
  let config: Config;
  try {
    config = readProcessConfig(args);
    if (config.disks.length > 1) {
      throw new SkyringError("bad_setting", "Cannot use several data folders: use skyring node");
    }
  } catch (error) {
    sayFailure(error, args);
    return refusedCode;
  }
  followBuild(Deno.env.get(buildMarkerVariable));
  let running: RunningNode | undefined;
  const nameOf = (id: string) => running?.look().nodes.find((node) => node.id === id)?.name;
  const log = new RecentLog(
    (logLevel) => createProcessLog({ ...config, logLevel }, nameOf),
    config.logLevel,
  );
  logUncaught(log);
  try {
    const code = await runSeated(async (options) => running = await start(options), config, log);
    if (code === 0 && isForPerson(config) && !isRelayed()) tellPerson("The node has stopped.");
    return code;
  } catch (error) {
    log.debug("start_failed", { error });
    if (needsRelaunch(error)) return drillExitCode;
    const explained = withDiskAdvice(diagnoseFailedOpen(error), config.data ?? "the data folder");
    sayFailure(withRemedy(explained), args);
    const departed = error instanceof SkyringError && error.data["departedFolder"];
    if (config.stayDown && typeof departed === "string") return await stayDown(departed, log);
    // Service managers repeat a start that fails, and launchd cannot exempt an exit code.
    if (typeof departed === "string" && startOf(config).kind === "service") return 0;
    const refused = hasCode(error, ...refusals);
    return refused ? refusedCode : 1;
  }
}

function needsRelaunch(error: unknown): boolean {
  return error instanceof SkyringError && error.data["needsRelaunch"] === true;
}

/** A node frees a reserve when its disk is full. Without that reserve it cannot start. */
function withRemedy(error: unknown): unknown {
  if (!(error instanceof SkyringError)) return error;
  if (error.code !== "metadata_full") return error;
  const text =
    `${error.message}. Free some space on this disk and start the node again; no blocks ` +
    "were deleted";
  return new SkyringError(error.code, text, { cause: error, data: error.data });
}

async function runSeated(start: StartNode, config: Config, log: Log): Promise<number> {
  await requireUsedFolder(config);
  const withdraw = await noteStartingFolder(config);
  let seat = await takeSeat(config, () => Date.now()).catch(async (error) => {
    if (!needsRelaunch(error) && !hasCode(error, "locked")) await withdraw();
    throw error;
  });
  // A service may have no home folder that it can write to.
  const note = () => noteUsedFolder(config).catch((error) => log.debug("not_noted", { error }));
  try {
    if (ensureTemporaryFolder(seat.lock.folder)) {
      const why = "the system has no writable temporary folder";
      log.info("temporary_files_moved", { folder: seat.lock.folder, why });
    }
    const seated = { seat, config, log };
    const drill = await waitOutDrill(seated);
    if (drill === "stopped") return 0;
    // These orders were given for the folder as it was then, not for a start months later.
    const later = { ...config, renew: false, newPool: false };
    for (let settings = drill === "none" ? config : later;; settings = later) {
      const node = await start({ config: settings, seat, log });
      await note();
      const { id, bootId, host, http, line, certificate } = node;
      const zone = config.zone === undefined ? zoneInPool(node, seat) : undefined;
      const info = { ...seat.info, id, bootId, http, p2p: [...node.p2p], line, zone };
      await publishWithChain(seat.lock, { info, certificate, log });
      // It heeds signals before it says that it runs.
      const told = untilTold(node, log);
      const endNews = temporaryHome() === undefined
        ? announce(node, { seat, config, log })
        : announceWhenReady(node, seat);
      const code = await told.finally(endNews).finally(node.releaseMemoryWhenIdle?.());
      if (code === "killed") return await exitAbruptly(seated, { id, host });
      if (typeof code === "object") return await exitAbruptly(seated, { ...code, id, host });
      await note();
      if (code === 0 && config.stayDown) return await stayDown(seat.lock.folder, log);
      if (code !== "again") return code === "told" ? 0 : code;
      await stopInTime(node, log, restartMsMax);
      seat = await renewSeat(seat, config);
    }
  } finally {
    await withdraw();
    await seat.lock.release();
  }
}

/** Ends when the node does, or when a signal or the supervisor's end asks it to. */
async function untilTold(node: RunningNode, log: Log): Promise<NodeExit | "told"> {
  const supervised = isSupervised();
  const told = Promise.withResolvers<string>();
  let toldAt: number | undefined;
  const tell = (reason: string) => {
    if (toldAt === undefined) {
      toldAt = performance.now();
      told.resolve(reason);
    } else if (!supervised && performance.now() - toldAt > echoMs) {
      console.error("skyring: stopped immediately");
      Deno.exit(130);
    }
  };
  // A supervisor's Ctrl-C reaches its children too: they wait for its word.
  const unlisten = onStopSignals((signal) => supervised && signal === "SIGINT" || tell(signal));
  void supervisorGone().then(() => tell("supervisor_gone"));
  const ended = await Promise.race([node.exited, told.promise]);
  const byItself = typeof ended !== "string" || ended === "again" || ended === "killed";
  if (byItself) {
    log.info("node_ended", { code: ended });
  } else {
    log.info("node_stopping", { reason: ended });
    await stopInTime(node, log);
  }
  unlisten();
  return byItself ? ended : "told";
}

async function stopInTime(node: RunningNode, log: Log, msMax = stopMsMax): Promise<void> {
  const stopped = await within(node.stop().then(() => true), msMax);
  if (!stopped) log.error("stop_late", { afterMs: msMax });
}

/** A member keeps the zone with which it joined, even if its machine's default has changed. */
function zoneInPool(node: RunningNode, seat: Seat): string {
  return node.look().nodes.find(({ id }) => id === node.id)?.zone ?? seat.zone;
}
