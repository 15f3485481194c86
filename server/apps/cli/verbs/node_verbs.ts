// `status`, `nodes`, `ring`, `dashboard`, `invite`: what a node knows about the pool. `workers`:
// its background loops.

import { resolve } from "node:path";
import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import { pageApi } from "../../../../shared/api/endpoints/page_endpoints.ts";
import { ringShape, walkShape } from "../../../../shared/api/ring_answers.ts";
import { formatDuration, formatSize } from "../../../../shared/base/units.ts";
import { idEnding } from "../../../../shared/base/ids.ts";
import { counted, listed, sinceText } from "../../../../shared/base/words.ts";
import { stateWord } from "../../../../shared/cluster/membership/state_word.ts";
import { addressesToInvite, encodeInvite } from "../../../../shared/peer/invite.ts";
import { secondMachineAdvice } from "../../../../shared/upkeep/health/stale_advice.ts";
import { checkAnswer } from "../../../../web/client/answer_shape.ts";
import { callApi, listApi, requestFor } from "../../../../web/client/api_call.ts";
import { holderOf } from "../../../platform/disk/folder_lock.ts";
import { readSecret } from "../../../platform/disk/secret_file.ts";
import { CliFailure, type ExitCode, exitCodes } from "../../../command/cli_failure.ts";
import { type Command, linkIn } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { readTransfers, transferRows } from "./running_transfers.ts";
import { adviceRows, healthRows, readHealth } from "./health_verb.ts";
import { showSyncStatus } from "./sync_status.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const statusFlags = { "--sync": "shows this computer's synced folders, even for an admin" };

/** The verb `status`. */
export const statusVerb: Verb = defineVerb({
  name: "status",
  group: "Pool",
  help: "shows node status, running transfers and pool health",
  details: "For a member, it shows whether this computer is in sync, even without the pool.",
  examples: ["status", "status --json"],
  flags: statusFlags,
  modes: (mode) => [mode({ flags: ["--sync"], run: status })],
});

async function status(command: Command<FlagsOf<typeof statusFlags>>): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  if (await showSyncStatus(command, { isAsked: flags.has("sync") })) return;
  const node = await callApi(client, nodeApi.getStatus);
  const health = await readHealth(command);
  const transfers = await readTransfers(client);
  const { features } = node.roster;
  const rows = [
    ["node", `${node.name} of pool ${node.group}, version ${node.version}`],
    ["id", node.id],
    ["phase", `${node.phase.phase}: ${node.phase.because}`],
    ["dashboard", node.http ?? client.url],
    ...node.addresses.map((address, index) => [index === 0 ? "p2p" : "", address]),
    ["blocks", `${node.blocks.held} held, ${node.blocks.wanted} wanted`],
    ["space", `${formatSize(node.used)} of ${formatSize(node.capacity)} used`],
    [
      "members",
      `${counted(node.roster.members, "node")}, ${node.roster.council.length} voting` +
      (node.writable ? "" : "; read-only"),
    ],
    ["features", features.join(", ") || "none enabled"],
    ...(node.jobs ?? []).map(({ what, note }) => ["job", `${what}: ${note}`]),
    ...transferRows(transfers),
    ...healthRows(health),
    ...adviceRows(health.advice?.filter(({ code }) => code === "node_overloaded")),
  ];
  terminal.table(rows, { ...node, health, transfers });
}

/** The verb `nodes`. */
export const nodesVerb: Verb = defineVerb({
  name: "nodes",
  group: "Nodes",
  help: "lists the nodes",
  examples: ["nodes"],
  modes: (mode) => [mode({ run: nodes })],
});

async function nodes(command: Command): Promise<void> {
  const { client, terminal } = command;
  const members = await listApi(client, nodeApi.listNodes);
  const rows = [[
    "name",
    "state",
    "phase",
    "used",
    "capacity",
    "share",
    "ping",
    "address",
    "id suffix",
    "version",
  ]];
  // The manual promises `alive` to scripts.
  const wordFor = (state: typeof members[number]["state"]) =>
    state === "alive" && !terminal.outputIsTerminal ? state : stateWord(state);
  for (const node of members) {
    const relay = members.find(({ id }) => id === node.via);
    const isGone = node.state === "dead" || node.state === "left";
    rows.push([
      node.name,
      node.refused ? "other-version" : wordFor(node.state),
      isGone ? "-" : node.phase.phase,
      formatSize(node.used),
      formatSize(node.capacity),
      `${(node.share * 100).toFixed(1)} %`,
      node.roundTripMs === null ? "-" : formatDuration(node.roundTripMs),
      relay === undefined ? node.http ?? "-" : `through ${relay.name}`,
      idEnding(node.id),
      node.version || "-",
    ]);
  }
  const { expelled } = await readHealth(command);
  for (const { id, name } of expelled) {
    rows.push([name, "removed", "-", "-", "-", "-", "-", "-", idEnding(id), "-"]);
  }
  terminal.table(rows, { items: members, next: null, expelled });
}

/** Walks from node to node. Fails where the ring is broken. */
async function walk({ client, terminal }: Command): Promise<ExitCode | void> {
  const answer = await client.json(...requestFor(healthApi.getRing, { query: { walk: true } }));
  const { steps, broken } = checkAnswer(walkShape, answer);
  const rows = await listApi(client, nodeApi.listNodes);
  const nameOf = (id: string) => rows.find((row) => row.id === id)?.name ?? idEnding(id);
  const lines = steps.map(({ node, ms }, index) => [
    nameOf(node),
    index === 0 ? "starts" : `answered in ${formatDuration(ms)}`,
  ]);
  terminal.table(lines, answer);
  if (broken !== null) {
    const next = broken.next === null ? "" : ` (${nameOf(broken.next)})`;
    terminal.say(`the ring breaks at ${nameOf(broken.at)}: ${broken.reason}${next}`);
    return exitCodes.failed;
  }
  const missing = rows.filter(({ id }) => steps.every(({ node }) => node !== id));
  if (missing.length === 0) {
    return terminal.say(`the ring is intact: ${counted(steps.length, "node")}`);
  }
  const names = listed(missing.map(({ name }) => name));
  terminal.say(`the ring has ${steps.length} of ${rows.length} nodes: it is missing ${names}`);
  return missing.some(({ state }) => state === "alive") ? exitCodes.failed : undefined;
}

const ringFlags = { "--walk": "follows the ring from node to node, and reports any break" };

/** The verb `ring`. */
export const ringVerb: Verb = defineVerb({
  name: "ring",
  group: "Pool",
  help: "shows each node's position and successor on the ring",
  examples: ["ring", "ring --walk"],
  flags: ringFlags,
  modes: (mode) => [mode({ run: ring }), mode({ selector: "--walk", run: walk })],
});

/** Runs `ring`: nodes in the order of the ring. @throws {CliFailure} */
async function ring({ client, terminal }: Command): Promise<void> {
  const answer = checkAnswer(ringShape, await client.json(...requestFor(healthApi.getRing)));
  const { nodes: members } = answer;
  const nameOf = new Map(members.map(({ id, name }) => [id, name]));
  const rows = [["position", "name", "tokens", "successor"]];
  const order = [...members].sort((a, b) => (a.position < b.position ? -1 : 1));
  for (const { name, position, tokens, successor } of order) {
    const next = successor ? nameOf.get(successor) ?? successor : "-";
    rows.push([String(position).slice(0, 16), name, String(tokens), next]);
  }
  terminal.table(rows, answer);
}

/** The verb `dashboard`. */
export const dashboardVerb: Verb = defineVerb({
  name: "dashboard",
  group: "Pool",
  help: "prints a one-time dashboard login URL",
  examples: ["dashboard"],
  modes: (mode) => [mode({ run: dashboard })],
});

/** Runs `dashboard`: prints an address that logs a browser in once. @throws {CliFailure} */
async function dashboard({ client, terminal }: Command): Promise<void> {
  const answer = await callApi(client, pageApi.createLoginUrl);
  const url = linkIn(answer, client);
  terminal.say(url);
  terminal.give({ url });
}

const inviteFlags = {
  "--folder DIR": "reads the pool secret from the data folder of a running node on this machine; " +
    "required if a bucket uses object lock",
};
type InviteFlags = FlagsOf<typeof inviteFlags>;

/** The verb `invite`. */
export const inviteVerb: Verb = defineVerb({
  name: "invite",
  group: "Nodes",
  help: "prints an invitation for a new node",
  details: "Pass it to `node --join`. It contains the pool secret, so keep it private.",
  examples: ["invite"],
  flags: inviteFlags,
  modes: (mode) => [
    mode({ run: invite }),
    mode({ selector: "--folder", isLocal: true, run: inviteLocally }),
  ],
});

async function invite(command: Command): Promise<void> {
  const { client, terminal } = command;
  printInvitation(command, await callApi(client, nodeApi.createInvite));
  if (terminal.quiet || terminal.json) return;
  const nodes = await client.nodes.list();
  if (new Set(nodes.map(({ zone }) => zone)).size === 1) terminal.remark(secondMachineAdvice);
}

async function inviteLocally(command: Command<InviteFlags>): Promise<void> {
  const folder = resolve(command.userFolder, command.args.flags.required("folder"));
  printInvitation(command, { invite: await inviteFrom(folder) });
}

function printInvitation({ terminal }: Command, answer: { readonly invite: string }): void {
  terminal.say(answer.invite);
  terminal.give(answer);
  if (terminal.quiet || terminal.json) return;
  terminal.complain("This invitation contains the pool secret: anyone who has it can join.\n");
}

/** Whoever can read a data folder has the pool's secret, so no lock has to refuse this. */
async function inviteFrom(folder: string): Promise<string> {
  const holder = await holderOf(folder);
  if (holder === undefined || holder.p2p.length === 0) {
    throw new CliFailure(
      exitCodes.failed,
      `Cannot create an invitation: no node is running in ${folder}`,
    );
  }
  const addresses = addressesToInvite([
    ...holder.p2p,
    ...holder.http === null ? [] : [holder.http],
  ]);
  return encodeInvite({
    group: holder.group,
    addresses,
    secret: await readSecret(folder, "secret"),
  });
}

/** The verb `workers`. */
export const workersVerb: Verb = defineVerb({
  name: "workers",
  group: "Pool",
  help: "lists, pauses or resumes a node's background workers",
  examples: ["workers", "workers pause scrubber"],
  modes: (mode) => [
    mode({ run: listWorkers }),
    mode({ operands: "pause|resume NAME", run: controlWorker }),
  ],
});

async function listWorkers({ client, terminal }: Command): Promise<void> {
  const answer = await callApi(client, nodeApi.listWorkers);
  const { items } = answer;
  const rows = [["name", "state", "progress", "last error", "up to date"]];
  const now = await client.now();
  for (const { name, state, progress, lastError, completedAt } of items) {
    const age = completedAt === undefined ? "-" : `${sinceText(now - completedAt)} ago`;
    rows.push([name, state, progress, lastError ?? "-", age]);
  }
  terminal.table(rows, answer);
  if (terminal.json) return;
  const node = await callApi(client, nodeApi.getStatus);
  terminal.remark(`These workers run on ${node.name}. Choose another node with --node.`);
}

async function controlWorker(
  { client, terminal }: Command,
  [action, name]: ["pause" | "resume", string],
): Promise<void> {
  const params = { name, verb: action } as const;
  const response = await client.request(...requestFor(nodeApi.controlWorker, { params }));
  await response.body?.cancel();
  terminal.say(`${name} ${action}d`);
  terminal.give({ name, state: `${action}d` });
}
