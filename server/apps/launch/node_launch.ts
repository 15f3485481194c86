// Runs `skyring node`: one node, or one for each disk. Those start one after the other, so that a
// new one can join one that runs. A disk that fails leaves the others running. Node.js runs this
// file, too.

import { existsSync } from "node:fs";
import { constants } from "node:os";
import { join, resolve } from "node:path";
import { messageOf } from "../../../shared/base/errors.ts";
import process from "node:process";
import { waitFor } from "../../../shared/peer/wait.ts";
import { inheritSecret } from "./inherited_secret.ts";
import { inheritSwitches } from "./inherited_switches.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { usedNotePath } from "../../platform/disk/used_notes.ts";
import { withPriority } from "../../platform/work/journal.ts";
import { onStopSignals } from "../../platform/work/system.ts";
import type { Config } from "./config.ts";
import { argumentsOfDisk, diskNumberVariable, siblingVariable } from "./disk_plan.ts";
import { type DenoChild, startDeno } from "./deno_program.ts";
import { readSettings, rightsOfNode, storagePaths } from "./launch.ts";
import { bootIdVariable, machineBootId, machineZone, machineZoneVariable } from "./machine.ts";
import { memoryVariable, nodeMemory } from "./machine_memory.ts";
import { namedLine } from "./plain_or_json.ts";
import { partArguments, programFile } from "../../platform/program/program.ts";
import { encodeInvite } from "../../../shared/peer/invite.ts";
import { startOf, startVariable } from "./start_command.ts";
import { spaceUnitVariables } from "../../platform/work/space_unit.ts";
import { drillExitCode } from "./drill_mark.ts";
import { withImagePorts } from "./image_ports.ts";
import { allocatorVariables } from "./permissions.ts";

const refusedCode = 2;
const lookMs = 100;
/** A disk that hangs must not keep the others from starting. */
const startMsMax = 30_000;
const restartMs = 10_000;
const mountLookMs = 1_000;
/** A node cannot report this signal itself. See connect() in database_worker.ts. */
const busErrorMessage = "the node was stopped by SIGBUS, usually because its disk or btrfs quota " +
  "is full. Free some space or raise the quota, then start the node again. If there is enough " +
  "space, check the system log for disk errors";
const killedMessage = "the node was stopped by SIGKILL. If you did not kill it, the machine may " +
  "have run out of memory: check the system log";

/** What a new node needs to join one that runs. */
interface Sibling {
  readonly addresses: readonly string[];
  readonly secret: string | undefined;
}

interface Launch {
  readonly args: readonly string[];
  readonly config: Config;
  readonly signal: AbortSignal;
  /** The disks whose nodes run, or start again soon. */
  readonly running: Set<string>;
}

/** Runs the nodes until all have ended. @returns the worst exit code @throws bad_setting */
export async function runNodes(given: readonly string[]): Promise<number> {
  const warnings: string[] = [];
  const args = withImagePorts(given, {
    environment: process.env,
    warn: (line) => warnings.push(line),
  });
  const { config } = readSettings(args);
  for (const folder of config.diskCapacities.keys()) {
    if (config.disks.some((disk) => resolve(disk) === folder)) continue;
    warnings.push(`--disk-capacity has no effect on ${folder}, which is not given in --data`);
  }
  for (const line of warnings) say(line, config);
  const stopping = new AbortController();
  onStopSignals(() => stopping.abort());
  if (config.disks.length < 2) return await runOneNode({ args, config, signal: stopping.signal });
  const launch = { args, config, signal: stopping.signal, running: new Set<string>() };
  // A disk that was used and is empty now may not be mounted. Its node decides whether it starts.
  // A disk that has left gets no credentials. Its node finishes any deletions, and then refuses.
  const isNew = (disk: string) =>
    !holdsNode(disk) && !hasLeft(disk) && !existsSync(usedNotePath(config, disk));
  // A new disk in the first place must not found a pool beside that of the others.
  const disks = config.disks.toSorted((one, other) => Number(isNew(one)) - Number(isNew(other)));
  const withoutSecret = disks.filter((disk) => !existsSync(join(disk, "secret")));
  const ends: Promise<number>[] = [];
  let sibling: Sibling | undefined;
  for (const disk of disks) {
    if (stopping.signal.aborted) break;
    const needsSibling = isNew(disk) && config.join.length === 0;
    if (ends.length > 0 && !sibling && needsSibling) {
      say(
        `${disk} was not started: it is a new disk, and no other disk has a running node for ` +
          "it to join",
        config,
      );
      continue;
    }
    const start = () => startDisk(disk, { ...launch, sibling, isNew: isNew(disk) });
    const child = start();
    ends.push(keepRunning(child, { ...launch, disk, start }));
    const started = await whenListening(child, disk);
    // The disks of an older pool without a secret may each generate one, and then agree on one.
    if (started && sibling && started.secret !== sibling.secret && !withoutSecret.includes(disk)) {
      say(
        `${disk} has a different pool secret than the other disks. If it was first started ` +
          "alone, it holds a separate pool: to add this disk, use a new folder on it instead",
        config,
      );
    }
    sibling ??= started;
  }
  return Math.max(0, ...await Promise.all(ends));
}

async function runOneNode({ args, config, signal }: Omit<Launch, "running">): Promise<number> {
  while (!signal.aborted) {
    const code = await startNode(args, { config, more: {} }).ended;
    if (code !== drillExitCode) return code;
  }
  return 0;
}

function holdsNode(disk: string): boolean {
  return existsSync(join(disk, "identity")) && !hasLeft(disk);
}

function hasLeft(disk: string): boolean {
  return existsSync(join(disk, "left"));
}

function startNode(
  args: readonly string[],
  { config, more }: { readonly config: Config; readonly more: Record<string, string> },
): DenoChild {
  const environment = {
    ...allocatorVariables,
    ...more,
    ...spaceUnitVariables(storagePaths(readSettings(args).config)),
    [machineZoneVariable]: machineZone(config.advertise),
    [bootIdVariable]: machineBootId() ?? "",
    [memoryVariable]: String(Math.floor(nodeMemory() / Math.max(1, config.disks.length))),
  };
  const program = partArguments(programFile("node"), rightsOfNode(args));
  const child = startDeno([...program, ...args], { isSupervised: true, environment });
  const ended = child.ended.then((code) => {
    if (code === 128 + constants.signals.SIGBUS) say(busErrorMessage, config);
    if (code === 128 + constants.signals.SIGKILL) say(killedMessage, config);
    return code;
  });
  return { ...child, ended };
}

function startDisk(
  disk: string,
  given: Launch & { readonly sibling: Sibling | undefined; readonly isNew: boolean },
) {
  const { config, sibling, isNew } = given;
  const index = config.disks.indexOf(disk);
  const more: Record<string, string> = {
    [diskNumberVariable]: String(index + 1),
    [startVariable]: JSON.stringify(startOf(config)),
  };
  let args = argumentsOfDisk(index, given);
  if (sibling !== undefined) more[siblingVariable] = sibling.addresses.join();
  // Only a new node gets --join, which would let a used one start on a disk that is not mounted.
  if (sibling !== undefined && isNew) {
    // The node must see the invitation's secret now, or its next start would take it for a new one.
    const invitation = config.invitedSecret === undefined ? [] : [encodeInvite({
      group: config.group,
      addresses: config.join.slice(0, 1),
      secret: config.invitedSecret,
    })];
    more["SKYRING_JOIN"] = [...sibling.addresses, ...config.join, ...invitation].join();
    args = args.filter((arg) => !/^--(?:join|group)=/.test(arg)).concat(`--group=${config.group}`);
    const secret = config.secrets?.join() ?? sibling.secret;
    if (secret !== undefined) more["SKYRING_SECRET"] = secret;
    try {
      inheritSecret(disk, config.disks);
      inheritSwitches(disk, config.disks);
    } catch (error) {
      say(`cannot copy the pool secret and settings to ${disk}: ${messageOf(error)}`, config);
    }
  }
  return startNode(args, { config, more });
}

/**
 * Starts a node again after a crash, and when its disk is mounted late. A service manager cannot:
 * it sees only the command, which goes on while any node runs.
 */
async function keepRunning(
  first: DenoChild,
  { disk, start, config, signal, running }: Launch & { readonly disk: string; start(): DenoChild },
): Promise<number> {
  for (let child = first;; child = start()) {
    const wasThere = holdsNode(disk);
    running.add(disk);
    const code = await child.ended;
    if (code === 0 || code === refusedCode) running.delete(disk);
    if (code === 0 || signal.aborted) return code;
    if (code === refusedCode) {
      say(`the node of ${disk} cannot start`, config);
      if (wasThere) return code;
      do await waitFor(mountLookMs, signal); while (
        running.size > 0 && !signal.aborted && !holdsNode(disk)
      );
      if (!holdsNode(disk)) return signal.aborted ? 0 : code;
    } else if (code !== drillExitCode) {
      say(`the node on ${disk} failed; restarting in ${restartMs / 1_000} s`, config);
      await waitFor(restartMs, signal);
    }
    if (signal.aborted) return 0;
  }
}

/** Waits until the node listens. undefined when it ends before, or takes too long. */
async function whenListening(
  { pid, ended }: DenoChild,
  disk: string,
): Promise<Sibling | undefined> {
  const over = ended.then(() => true, () => true);
  for (const deadline = performance.now() + startMsMax; performance.now() < deadline;) {
    const sibling = siblingIn(disk, pid);
    if (sibling !== undefined) return sibling;
    if (await Promise.race([over, waitFor(lookMs)]) === true) break;
  }
  return undefined;
}

function siblingIn(disk: string, pid: number | undefined): Sibling | undefined {
  try {
    const info = JSON.parse(readTextFile(join(disk, "node.json")) ?? "{}");
    if (info.pid !== pid || info.p2p.length === 0) return undefined;
    return { addresses: info.p2p, secret: readTextFile(join(disk, "secret"))?.trim() };
  } catch {
    return undefined; // the node itself tells what is wrong with its folder
  }
}

function say(line: string, { log }: Config): void {
  const text = log === "json" ? namedLine("disks", line, true) : `skyring: ${line}`;
  console.error(withPriority("warn", text));
}
