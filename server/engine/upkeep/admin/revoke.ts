// Shuts machines out of the pool (CONSENSUS.md V1 to V7). One roster change removes their nodes,
// and carries the new secret and token. Everything else follows from that roster, so a crash of
// this node leaves the revocation either not begun, or certain to finish.

import type { Caller } from "../../../../shared/access/people/rights.ts";
import type {
  RevocationDecision,
  RevocationPlan,
  RevocationStatus,
  RevokeRequest,
} from "../../../../shared/api/revocation_answers.ts";
import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { counted, listed } from "../../../../shared/base/words.ts";
import { has, isVoid, majority } from "../../../../shared/cluster/consensus/roster_change.ts";
import type { RevokeChange } from "../../../../shared/cluster/consensus/roster_message.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { NamedNode } from "../../../../shared/upkeep/health/problem.ts";
import {
  holdsMajority,
  needsOfflineSurvivor,
  withMachines,
} from "../../../../shared/upkeep/admin/revocation_plan.ts";
import { hostsOf } from "../../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { randomBytes } from "../../../platform/work/random.ts";
import { hashOfToken } from "../../access/auth/credentials.ts";
import type { CredentialUpkeep } from "../../access/revocation/credential_upkeep.ts";
import type { Keyring } from "../../cluster/membership/keyring.ts";
import type { LossQuery } from "../replication/losses.ts";
import type { AdminTokens } from "./admin_tokens.ts";
import { type ForgetPorts, unsettledRosters } from "./forget.ts";
import { resolvePast } from "./node_actions.ts";
import type { TokenTalk } from "./token_talk.ts";

/** Revocations, as the API uses them. */
export interface Revocations {
  revoke(request: RevokeRequest): Promise<RevocationPlan>;
  /** The former members that no revocation has shut out yet, the latest first. */
  formerNodes(): NamedNode[];
  status(caller: Caller): RevocationStatus;
  decide(caller: Caller, decision: RevocationDecision): Promise<void>;
}

export interface RevokePorts extends Omit<ForgetPorts, "jobs"> {
  readonly name: string;
  readonly keyring: Keyring;
  readonly tokens: AdminTokens;
  readonly tokenTalk: TokenTalk;
  readonly credentials: CredentialUpkeep;
  /** The members that this node reaches, including itself. */
  readonly online: () => readonly NodeId[];
  readonly expelled: () => readonly { readonly id: string; readonly name: string }[];
  readonly isOnlyRelay: (id: NodeId) => boolean;
  /** The targets of the backups that a node runs. */
  readonly backupsOn: (id: NodeId) => readonly string[];
}

type LostHistories = Pick<RevocationPlan, "historiesLost" | "histories">;

/** A theft is urgent, so a longer check of all files is abandoned, and counts as a risk. */
const checkMsMax = 15_000;
const decisionMsMax = 15_000;
const connectMsMax = 3_000;
/** The response waits this long for sessions and links to be updated. The work continues anyway. */
const finishMsMax = 10_000;
const pollMs = 100;

/**
 * Plans a revocation and, unless it is a dry run, performs it.
 * @throws {SkyringError} bad_request, not_found, forbidden, conflict, not_ready, outcome_unknown
 */
export async function revoke(ports: RevokePorts, request: RevokeRequest): Promise<RevocationPlan> {
  const { tokens, keyring, consensus, credentials } = ports;
  const { plan, lacksQuorum } = await planRevocation(ports, request);
  if (request.dryRun) return plan;
  if (plan.risks.length > 0 && !request.force) {
    const text = `Cannot revoke without --force: ${plan.risks.join("; ")}`;
    throw new SkyringError("conflict", text, { data: { needs: "confirmation" } });
  }
  const { token, keepAccess: keepsAccess } = request;
  const endedTokens = [...tokens.ended, ...[tokens.own, ...tokens.others].map(hashOfToken)];
  if (token === undefined || endedTokens.includes(hashOfToken(token))) {
    throw new SkyringError(
      "bad_request",
      "Cannot revoke: give an admin token that the pool has not used",
    );
  }
  const lost = plan.revoked.map(({ id }) => asNodeId(id));
  const survivors = plan.survivors.map(({ id }) => asNodeId(id));
  const revocation = await keyring.prepare(survivors, { token, endedTokens, keepsAccess });
  const change = { kind: "revoke", lost, revocation } as const;
  if (lacksQuorum) await forceOut(ports, change);
  // After a forced change this is void, unless a competing one was adopted instead.
  consensus.propose(change);
  await awaitDecision(ports, () => isVoid(change, consensus.history()));
  if (consensus.roster()?.revocation?.publicKey !== revocation.publicKey) throw nodesChanged();
  const isFinished = await poll(ports, {
    until: () => credentials.status().state === "finished",
    ms: finishMsMax,
  });
  const unconfirmed = (await ports.tokenTalk.confirm(token)).map((id) => ports.nameOf(id));
  return { ...plan, state: isFinished ? "finished" : "running", unconfirmed };
}

/** The former members whose disks may still hold the pool's credentials, the latest first. */
export function unrevokedFormerNodes({ consensus, nameOf }: RevokePorts): NamedNode[] {
  const history = consensus.history();
  const { members = [], revocation } = history.at(-1) ?? {};
  const rosters = history.filter((one) => one.revocation?.publicKey === revocation?.publicKey);
  const ids = new Set(rosters.toReversed().flatMap((one) => one.members.map(({ id }) => id)));
  for (const { id } of members) ids.delete(id);
  // A revoked node can remain a member for a while.
  for (const id of revocation ? rosters[0]?.lost ?? [] : []) ids.delete(id);
  return [...ids].map((id) => ({ id, name: nameOf(id) }));
}

async function planRevocation(
  ports: RevokePorts,
  request: RevokeRequest,
): Promise<{ readonly plan: RevocationPlan; readonly lacksQuorum: boolean }> {
  const { nameOf } = ports;
  requireRoster(ports);
  const chosen = chooseNodes(ports, request);
  if (!await poll(ports, { until: () => quorumOf(ports) !== "unknown", ms: decisionMsMax })) {
    const text = "Cannot revoke yet: this node is still finding out which nodes are online";
    throw new SkyringError("not_ready", text, { retriable: true });
  }
  // After a restart or a new secret, running nodes need a moment to connect again.
  const isConnecting = ({ id, state }: { id: string; state: string }): boolean =>
    state === "alive" && ![...chosen, ...ports.online()].includes(asNodeId(id));
  await poll(ports, { until: () => !ports.nodes().some(isConnecting), ms: connectMsMax });
  const lacksQuorum = quorumOf(ports) === "lost";
  const roster = requireRoster(ports);
  const online = ports.online();
  const members = roster.members.map(({ id }) => id);
  const offline = members.filter((id) => !online.includes(id));
  // V7: together with the lost machine, the absent nodes could continue the old pool.
  const absent = lacksQuorum ? offline : [];
  const unnamed = absent.filter((id) => !chosen.includes(id)).map((id) => nameOf(id));
  if (unnamed.length > 0 && !request.dryRun) {
    const text = `Cannot revoke: the pool has no quorum, so ${listed(unnamed)} would be shut out ` +
      "too. Start the nodes that you still have, or name all offline nodes in the command";
    throw new SkyringError("conflict", text);
  }
  const revoked = [...new Set([...chosen, ...absent])];
  const { risks, historiesLost, histories } = await findRisks(ports, { roster, revoked });
  if (lacksQuorum) risks.unshift("the pool has no quorum, so every offline node is shut out");
  const rowOf = (id: NodeId) => ({ id, name: nameOf(id), isOnline: online.includes(id) });
  const plan: RevocationPlan = {
    state: "planned",
    revoked: revoked.map(rowOf),
    survivors: members.filter((id) => !revoked.includes(id)).map(rowOf),
    expelled: ports.expelled().filter(({ id }) => !revoked.includes(asNodeId(id))).map(({ name }) =>
      name
    ),
    risks,
    historiesLost,
    histories,
    endsBackups: revoked.flatMap((id) => ports.backupsOn(id)),
    ...await ports.credentials.preview(request.keepAccess),
    unconfirmed: [],
  };
  return { plan, lacksQuorum };
}

/** A node that has just started or lost its connections must not take the others for dead. */
function quorumOf({ consensus, online, nodes }: RevokePorts): "held" | "lost" | "unknown" {
  const { roster, readOnly } = consensus.status();
  const reached = online();
  const council = roster?.council ?? [];
  if (council.filter((id) => reached.includes(id)).length >= majority(council.length)) {
    return "held";
  }
  const isSettled = nodes().every(({ id, state }) =>
    reached.includes(asNodeId(id)) || isGone(state)
  );
  return readOnly && isSettled ? "lost" : "unknown";
}

async function findRisks(
  ports: RevokePorts,
  { roster, revoked }: { readonly roster: Roster; readonly revoked: readonly NodeId[] },
): Promise<LostHistories & { readonly risks: string[] }> {
  // While a member is offline, no roster counts as settled, even if the others need nothing more.
  const isHandingOver = ports.nodes().some(({ state, arriving }) => !isGone(state) && arriving > 0);
  const rosters = isHandingOver ? unsettledRosters(ports.consensus) : [roster];
  const votes = { revoked: [...roster.lost, ...revoked], online: ports.online() };
  // `forget` has already checked the nodes that it has removed.
  const removesNodes = revoked.some((id) => !roster.lost.includes(id));
  const risks = [
    removesNodes && rosters.some((one) => holdsMajority(one, votes)) &&
    "a voting majority depends on these nodes, so their latest changes may be lost",
    rosters.some((one) => needsOfflineSurvivor(one, votes)) &&
    "some logins and writes will fail until the offline nodes return, and those nodes can still " +
      "accept changes from the lost machine",
    revoked.some(ports.isOnlyRelay) && "some nodes would lose their only relay",
  ].filter((risk) => risk !== false);
  if (!removesNodes) return { risks };
  const { risk, ...lost } = await checkCopies(ports, { rosters, gone: new Set(votes.revoked) });
  return { ...lost, risks: risk === undefined ? risks : [...risks, risk] };
}

function requireRoster({ consensus, tokens }: RevokePorts): Roster {
  const { roster, member } = consensus.status();
  if (roster === undefined || !member) {
    throw new SkyringError("not_ready", "Cannot revoke: this node has not joined a pool yet");
  }
  if (tokens.isStandalone) {
    const text = "Cannot revoke here: a node with --control self cannot change the pool's token. " +
      "Use another node";
    throw new SkyringError("forbidden", text);
  }
  return roster;
}

function chooseNodes(ports: RevokePorts, request: RevokeRequest): NodeId[] {
  const { self, consensus } = ports;
  const named = request.nodes.map((node) => resolvePast(ports, node));
  if (named.includes(self)) {
    const text =
      `Cannot revoke ${ports.name}: a node cannot revoke itself; send the command to another node`;
    throw new SkyringError("conflict", text);
  }
  if (request.diskOnly) return named;
  const addresses = new Map(ports.nodes().map((row) => [row.id, row.addresses]));
  const zones = new Map(
    consensus.history().flatMap(({ members }) => members.map(({ id, zone }) => [id, zone])),
  );
  const nodes = [...zones].map(([id, zone]) => (
    { id, zone, hosts: hostsOf(addresses.get(id) ?? []).filter((host) => !isLoopback(host)) }
  ));
  const lost = consensus.roster()?.lost ?? [];
  return withMachines(named, { nodes, self }).filter((id) =>
    named.includes(id) || !lost.includes(id)
  );
}

/**
 * `risk` says why the nodes may hold the last copy of a file, and is absent if they certainly do
 * not. Lost trash and versions are reported, but must not delay the response to a theft.
 */
async function checkCopies(
  { losses }: RevokePorts,
  query: Pick<LossQuery, "rosters" | "gone">,
): Promise<LostHistories & { readonly risk?: string }> {
  const unchecked = "not all files could be checked, so these nodes may hold a last copy";
  const signal = AbortSignal.timeout(checkMsMax);
  try {
    const found = await losses({ ...query, signal });
    const { filesLost, files, historiesLost, histories } = found;
    const lost = { historiesLost, histories };
    if (filesLost > 0) {
      const risk = `${counted(filesLost, "file")} would be incomplete, such as ${files[0]}`;
      return { ...lost, risk };
    }
    return found.complete && found.filesUnknown === 0 ? lost : { ...lost, risk: unchecked };
  } catch (error) {
    if (!signal.aborted && !isRefusal(error)) throw error;
  }
  const advice = signal.aborted ? " (skyring forget checks without a time limit)" : "";
  return { risk: `${unchecked}${advice}` };
}

async function forceOut(ports: RevokePorts, { lost, revocation }: RevokeChange): Promise<void> {
  const { consensus, clock } = ports;
  const online = ports.online();
  // Nodes may have returned or failed during the check of the files.
  if (quorumOf(ports) !== "lost" || revocation.survivors.some(({ id }) => !online.includes(id))) {
    throw nodesChanged();
  }
  const salt = randomBytes(16).toString("hex");
  consensus.propose({ kind: "force", lost, revocation, foundedAt: Math.floor(clock.now()), salt });
  await awaitDecision(ports, () => {
    const roster = consensus.roster();
    return roster !== undefined && !lost.some((id) => has(roster, id));
  });
}

function nodesChanged(): SkyringError {
  const text = "Cannot revoke: the pool's nodes changed meanwhile; run the command again";
  return new SkyringError("conflict", text);
}

async function awaitDecision(ports: RevokePorts, until: () => boolean): Promise<void> {
  if (await poll(ports, { until, ms: decisionMsMax })) return;
  const text =
    "Cannot confirm the revocation: too few nodes responded in time. It may still take " +
    "effect, so keep both admin tokens, and run the command again";
  throw new SkyringError("outcome_unknown", text);
}

/** Returns whether the condition was met in time. */
async function poll(
  { clock }: RevokePorts,
  { until, ms }: { readonly until: () => boolean; readonly ms: number },
): Promise<boolean> {
  const signal = AbortSignal.timeout(ms);
  while (!until() && !signal.aborted) await clock.sleep(pollMs, signal);
  return until();
}
