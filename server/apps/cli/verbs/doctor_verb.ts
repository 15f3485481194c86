// `doctor`: looks for what most often keeps a node or a pool from working, and says what to do. It
// shows the pool's health report, and adds what only this machine can see: its clock, the ports
// that it reaches, and its data folders.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import { messageOf, undefinedIf } from "../../../../shared/base/errors.ts";
import { formatDuration, formatSize } from "../../../../shared/base/units.ts";
import type { Finding } from "../../../../shared/upkeep/health/finding.ts";
import { timingFindings } from "../../../../shared/upkeep/health/overload.ts";
import { callApi, listApi, requestFor } from "../../../../web/client/api_call.ts";
import { examinePool } from "../../../engine/upkeep/health/findings.ts";
import { foldersElsewhere, foldersIn } from "../../../platform/disk/folder_lock.ts";
import { exposesSecrets, privacyAdvice } from "../../../platform/disk/secret_file.ts";
import { homeFolder, pathPlaces } from "../../../platform/program/program.ts";
import { readPath } from "../../../platform/program/typed_values.ts";
import { type ExitCode, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { awaitHealth, type Health } from "./health_verb.ts";
import { tableLines } from "../../../command/terminal.ts";
import { aboutIndex } from "./index_finding.ts";
import { spaceOf } from "../../../platform/disk/disk_space.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

interface Examined {
  readonly findings: readonly Finding[];
  readonly health?: Health;
}

const clockMsMax = 2_000;
const startMsMax = 5_000;

const doctorFlags = {
  "--check-index": "compares the node's file index with its catalog, and repairs it",
  "--rebuild-index": "rebuilds the node's file index; the node keeps serving requests",
};
type DoctorFlags = FlagsOf<typeof doctorFlags>;

/** The verb `doctor`. */
export const doctorVerb: Verb = defineVerb({
  name: "doctor",
  group: "This computer",
  help: "checks this machine and the pool, and suggests fixes",
  examples: ["doctor", "doctor --check-index"],
  flags: doctorFlags,
  modes: (mode) => [mode({ flags: ["--check-index | --rebuild-index"], run: doctor })],
});

/** Runs `doctor`. @returns failed when something is bad */
async function doctor(command: Command<DoctorFlags>): Promise<ExitCode> {
  const { findings: ofPool, health = null } = await aboutNode(command);
  const findings = [...ofPool, ...await aboutMachine(command)];
  const rows = findings.map(({ what, state, found }) => [state, what, found]);
  for (const [index, line] of tableLines(rows).entries()) {
    command.terminal.say(line);
    const todo = findings[index]?.todo;
    if (todo !== undefined) command.terminal.say(`         -> ${todo}`);
  }
  command.terminal.give({ findings, health });
  const isBad = findings.some(({ state }) => state === "bad");
  return isBad ? exitCodes.failed : exitCodes.done;
}

async function aboutNode(command: Command<DoctorFlags>): Promise<Examined> {
  const { client } = command;
  const askedAt = Date.now();
  let health: Response;
  try {
    health = await client.request(...requestFor(healthApi.checkAlive));
    await health.body?.cancel();
  } catch (error) {
    const todo = "start a node with `skyring node`, or specify one with --node URL";
    return { findings: [{ what: "node", state: "bad", found: messageOf(error), todo }] };
  }
  const clock = judgeClock(health.headers.get("date"), { from: askedAt, to: Date.now() });
  const found = `${client.url} responds`;
  const isPassing = (code: string) => ["starting", "handover", "counting"].includes(code);
  const report = await awaitHealth(command, { isPassing, withinMs: startMsMax });
  const items = await listApi(client, nodeApi.listNodes);
  const peers = await listApi(client, nodeApi.listPeers);
  // During a rolling upgrade, the node may not have this route yet.
  const timings = await undefinedIf("not_found", callApi(client, healthApi.timeNodes));
  const findings: readonly Finding[] = [
    { what: "node", state: "good", found },
    clock,
    ...await examinePool(report, { members: items, peers }),
    ...timingFindings(timings?.items ?? []),
    ...await aboutIndex(command),
  ];
  return { findings, health: report };
}

/** Compares the node's clock, which answers in whole seconds, with this machine's. */
export function judgeClock(
  date: string | null,
  { from, to }: { readonly from: number; readonly to: number },
): Finding {
  const at = Date.parse(date ?? "");
  const what = "clock";
  if (Number.isNaN(at)) {
    return { what, state: "warning", found: "the node does not report its time" };
  }
  const offMs = Math.max(0, at - to, from - (at + 1_000));
  const found = `this machine and the node differ by ${formatDuration(offMs)}`;
  if (offMs <= clockMsMax) return { what, state: "good", found };
  const todo = "enable clock synchronization, for example with `timedatectl set-ntp true`";
  return { what, state: "bad", found, todo };
}

/** Free space and permissions of the data folders on this machine, also of nodes that ended. */
async function aboutMachine({ args }: Command): Promise<readonly Finding[]> {
  const data = join(homeFolder(), "data");
  const named = readPath(
    args.flags.get("node") ?? Deno.env.get("SKYRING_NODE") ?? data,
    pathPlaces(),
  );
  const folders = new Set([
    ...await foldersIn(data).catch(() => []), // they belong to another user
    ...await foldersElsewhere(data),
    ..."path" in named ? [named.path] : [],
  ]);
  const used = [...folders].filter((folder) => existsSync(join(folder, "identity")));
  return (await Promise.all(used.map(aboutFolder))).flat();
}

async function aboutFolder(folder: string): Promise<readonly Finding[]> {
  const { free, total } = spaceOf(folder);
  const isTight = free < total * 0.05;
  const disk = `${formatSize(free)} free at ${folder}`;
  return [
    isTight
      ? { what: "disk", state: "bad", found: disk, todo: "free some space, or `resize` the node" }
      : { what: "disk", state: "good", found: disk },
    ...await exposesSecrets(folder)
      ? [{
        what: "permissions",
        state: "bad" as const,
        found: `other users can read the admin token in ${folder}`,
        todo: privacyAdvice(folder),
      }]
      : [],
  ];
}
