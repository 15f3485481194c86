// `doctor`: looks for what most often keeps a node or a pool from working, and says what to do. It
// asks the node, and looks at this machine when the node runs here.

import { existsSync } from "node:fs";
import { readdir, statfs } from "node:fs/promises";
import { join } from "node:path";
import * as v from "valibot";
import { messageOf } from "../../../shared/base/errors.ts";
import { idEnding } from "../../../shared/base/ids.ts";
import { formatDuration, formatSize } from "../../../shared/base/units.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { readShape } from "../../../web/client/answer_shape.ts";
import { homeFolder } from "../launch/program.ts";
import { type ExitCode, exitCodes } from "./cli_failure.ts";
import type { Command, Verb } from "./command.ts";
import { awaitedNames, undecidedShape } from "./node_verbs.ts";
import { tableLines } from "./terminal.ts";

/** One thing that was checked. `todo` says what to do about it. */
export interface Finding {
  readonly what: string;
  readonly state: "good" | "warning" | "bad";
  readonly found: string;
  readonly todo?: string;
}

const clockMsMax = 2_000;
const reachMsMax = 3_000;
const startMsMax = 5_000;
const askEveryMs = 250;
const freeShareMin = 0.1;

const member = v.object({
  id: v.string(),
  name: v.string(),
  state: v.string(),
  http: v.nullish(v.string()),
  capacity: v.number(),
  used: v.number(),
  addresses: v.array(v.string()),
});
export type Member = v.InferOutput<typeof member>;

/** The verb `doctor`. */
export const doctorVerb: Verb = {
  usage: "doctor",
  help: "checks this machine and the pool, and says what to do",
  examples: ["doctor"],
  run: doctor,
};

/** Runs `doctor`. @returns failed when something is bad */
async function doctor(command: Command): Promise<ExitCode> {
  const findings = [...await aboutNode(command), ...await aboutMachine()];
  const rows = findings.map(({ what, state, found }) => [state, what, found]);
  for (const [index, line] of tableLines(rows).entries()) {
    command.terminal.say(line);
    const todo = findings[index]?.todo;
    if (todo !== undefined) command.terminal.say(`         -> ${todo}`);
  }
  command.terminal.give({ findings });
  const isBad = findings.some(({ state }) => state === "bad");
  return isBad ? exitCodes.failed : exitCodes.done;
}

/** Why the node cannot write; undefined when it can. One that has just started gets some time. */
async function refusalOf(url: string): Promise<string | undefined> {
  const deadline = performance.now() + startMsMax;
  for (;;) {
    const ready = await fetch(`${url}/ready`);
    const reason = ready.ok ? undefined : String((await ready.json()).detail);
    if (ready.ok) await ready.body?.cancel();
    if (reason === undefined || performance.now() > deadline) return reason;
    await waitFor(askEveryMs);
  }
}

async function aboutNode({ client }: Command): Promise<readonly Finding[]> {
  const askedAt = Date.now();
  let health: Response;
  try {
    health = await client.request("GET", "/health");
    await health.body?.cancel();
  } catch (error) {
    const todo = "start a node with `deno task node`, or name one with --node URL";
    return [{ what: "node", state: "bad", found: messageOf(error), todo }];
  }
  const clock = judgeClock(health.headers.get("date"), { from: askedAt, to: Date.now() });
  const found = `${client.url} answers`;
  const reason = await refusalOf(client.url);
  const [awaited] = awaitedNames(readShape(
    v.object({ undecided: v.optional(undecidedShape) }),
    await client.json("GET", "/api/status"),
  ));
  const items = withClearNames(readShape(v.array(member), await client.items("/api/nodes")));
  return [
    { what: "node", state: "good", found },
    reason === undefined ? { what: "writing", state: "good", found: "names can be written" } : {
      what: "writing",
      state: "bad",
      found: reason,
      todo: "wait a minute; if it stays, start the members that are missing",
    },
    ...awaited === undefined ? [] : [{
      ...{ what: "names", state: "bad", found: awaited } as const,
      todo: "start one of these nodes again; `forget NODE` if its disk is lost",
    }],
    clock,
    ...judgeMembers(items),
    ...await Promise.all(items.filter(({ state }) => state === "alive").map(reach)),
  ];
}

/** Nodes of several machines may have one name. Then the end of the id says which one is meant. */
export function withClearNames(items: readonly Member[]): readonly Member[] {
  return items.map((one) => {
    const isClear = items.filter(({ name }) => name === one.name).length === 1;
    return isClear ? one : { ...one, name: `${one.name} (${idEnding(one.id)})` };
  });
}

/** Compares the node's clock, which answers in whole seconds, with this machine's. */
export function judgeClock(
  date: string | null,
  { from, to }: { readonly from: number; readonly to: number },
): Finding {
  const at = Date.parse(date ?? "");
  const what = "clock";
  if (Number.isNaN(at)) return { what, state: "warning", found: "the node does not tell its time" };
  const offMs = Math.max(0, at - to, from - (at + 1_000));
  const found = `${formatDuration(offMs)} between this machine and the node`;
  if (offMs <= clockMsMax) return { what, state: "good", found };
  const todo = "let the system set the clocks, for example with `timedatectl set-ntp true`";
  return { what, state: "bad", found, todo };
}

/** What the list of members says about copies and space. */
export function judgeMembers(items: readonly Member[]): readonly Finding[] {
  const away = items.filter(({ state }) => state !== "alive").map(({ name }) => name);
  const capacity = items.reduce((sum, each) => sum + each.capacity, 0);
  const free = capacity - items.reduce((sum, each) => sum + each.used, 0);
  const space = `${formatSize(free)} of ${formatSize(capacity)} are free in the pool`;
  const lacksSpace = free < capacity * freeShareMin;
  return [
    away.length === 0
      ? { what: "members", state: "good", found: `${items.length} of ${items.length} answer` }
      : {
        what: "members",
        state: "bad",
        found: `no answer from ${away.join(", ")}`,
        todo: "start them again; `forget NODE` removes one whose disk is lost",
      },
    ...items.length >= 3 ? [] : [{
      ...{ what: "copies", state: "warning", found: `${items.length} of 3 machines` } as const,
      todo: "add machines: three copies survive the loss of any two",
    }],
    lacksSpace
      ? { what: "space", state: "bad", found: space, todo: "add a node, or `resize` one" }
      : { what: "space", state: "good", found: space },
  ];
}

/** Whether this machine reaches the two ports of a member. */
async function reach(member: Member): Promise<Finding> {
  const what = `reach ${member.name}`;
  const { http } = member;
  const tcp = peerPortOf(member);
  if (!http) {
    return { what, state: "warning", found: "it has no HTTP address", todo: "see --advertise" };
  }
  try {
    const answer = await fetch(`${http}/health`, { signal: AbortSignal.timeout(reachMsMax) });
    await answer.body?.cancel();
  } catch {
    const todo = "open its port in the firewall, or give it an address with --advertise";
    return { what, state: "warning", found: `${http} does not answer from here`, todo };
  }
  if (tcp === undefined || await isOpen(tcp)) {
    return { what, state: "good", found: `${http} answers` };
  }
  const found = `${http} answers, but port ${tcp.port} is closed from here`;
  return { what, state: "warning", found, todo: "open it: nodes are faster over their --p2p-port" };
}

/** The port for peers, if possible at the host where this machine reaches the member by HTTP. */
export function peerPortOf({ http, addresses }: Pick<Member, "http" | "addresses">) {
  const ports = addresses.flatMap((address) => {
    const [, hostname = "", port] = /^\/\w+\/([^/]+)\/tcp\/(\d+)\/p2p\//.exec(address) ?? [];
    return port === undefined ? [] : [{ hostname, port: Number(port) }];
  });
  const host = http ? new URL(http).hostname.replace(/^\[|\]$/g, "") : undefined;
  return ports.find(({ hostname }) => hostname === host) ?? ports[0];
}

async function isOpen(port: { hostname: string; port: number }): Promise<boolean> {
  const late = AbortSignal.timeout(reachMsMax);
  try {
    (await Deno.connect({ ...port, signal: late })).close();
    return true;
  } catch {
    return false; // refused, or no answer in time
  }
}

/** Free space and permissions of the data folders on this machine, also of nodes that ended. */
async function aboutMachine(): Promise<readonly Finding[]> {
  const data = join(homeFolder(), "data");
  const names = await readdir(data).catch(() => []); // no node has run here
  const folders = names.map((name) => join(data, name))
    .filter((folder) => existsSync(join(folder, "identity")));
  return (await Promise.all(folders.map(aboutFolder))).flat();
}

async function aboutFolder(folder: string): Promise<readonly Finding[]> {
  const { bavail, blocks, bsize } = await statfs(folder);
  const free = formatSize(bavail * bsize);
  const isTight = bavail < blocks * 0.05;
  const disk = `${free} free at ${folder}`;
  const { mode } = await Deno.stat(folder);
  const isOpen = mode !== null && (mode & 0o077) !== 0;
  return [
    isTight
      ? { what: "disk", state: "bad", found: disk, todo: "free some space, or `resize` the node" }
      : { what: "disk", state: "good", found: disk },
    ...isOpen
      ? [{
        ...{ what: "permissions", state: "bad", found: `others may read ${folder}` } as const,
        todo: `chmod 700 ${folder}`,
      }]
      : [],
  ];
}
