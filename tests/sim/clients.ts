// Clients of the simulated pool. Each runs one operation after another, at any node, on one of five
// keys, and records the answer. Conditions name the version that the client saw last, so some hold
// and some do not. The stamp's counter and the body carry the operation's number. So each version
// leads back to its operation.

import type { Change, Outcome } from "../../shared/cluster/consensus/consensus_port.ts";
import type { Ballot, Value } from "../../shared/cluster/consensus/value.ts";
import { type Condition, historyOf, type Operation, versionText } from "./history.ts";
import { resendMs } from "./sim_settings.ts";
import { feed, type SimNode, steadyOf } from "./sim_node.ts";
import { bodyText, complain, upNodes, type World } from "./world.ts";

/** Keys that clients write; the last digit chooses the slot. */
export const simKeys: readonly string[] = ["k0", "k1", "k2", "k3", "k4"];

/** What a client asks for. */
export interface Request {
  readonly key: string;
  readonly kind: "get" | "put" | "delete";
  /** A get without a short cut. */
  readonly settle?: boolean;
  readonly condition: Condition;
  /** Version behind a version condition. */
  readonly ballot?: Ballot;
  readonly final?: boolean;
  /** Sent as a change function instead of a plain change. */
  readonly asEdit?: boolean;
  /** Tried in one round trip if the node's catalog does not have the key (P8). */
  readonly isNew?: boolean;
  /** Whether a catalog's value is useless without its content (B2). */
  readonly needsContent?: boolean;
}

/** Asks `node`. `then` gets the answered operation, but nothing after a crash. */
export function ask(
  world: World,
  { node, request, then }: {
    node: SimNode;
    request: Request;
    then: (operation: Operation, outcome: Outcome) => void;
  },
): Operation {
  const now = world.queue.now;
  const id = ++world.counts.operations;
  const operation: Operation = {
    id,
    key: request.key,
    kind: request.kind,
    condition: request.condition,
    body: `#${id}`,
    invoked: ++world.counts.moments,
    responded: Infinity,
    outcome: "pending",
    version: null,
    stampMs: 0,
    seen: null,
    final: request.final ?? false,
  };
  historyOf(world.history, request.key).operations.push(operation);
  let edited: Value | undefined;
  world.results.set(`${node.id}/${id}`, ({ outcome }) => {
    settleOperation(world, operation, outcome);
    if (request.asEdit === true) checkLastEdit(world, { id, outcome, edited });
    world.trace?.(`${Math.round(world.queue.now)} told ${JSON.stringify(operation)}`);
    then(operation, outcome);
  });
  const change = changeOf(operation, { request, now, onEdit: (value) => edited = value });
  world.trace?.(`${Math.round(now)} ask ${node.id} ${JSON.stringify(operation)}`);
  const known = world.catalogs?.known(node, request.key);
  feed(world, node, {
    kind: "operation",
    id,
    key: request.key,
    change,
    known,
    needsContent: request.needsContent === true,
    isNew: request.isNew === true && known === undefined,
    deadlineAt: steadyOf(world, node) + world.profile.deadlineMs,
  });
  return operation;
}

/** A successful edit must last have run on the value that it replaced (P3). */
function checkLastEdit(
  world: World,
  { id, outcome, edited }: { id: number; outcome: Outcome; edited: Value | undefined },
): void {
  if (outcome.kind !== "ok" || outcome.version === undefined) return;
  const versions = outcome.value?.recent.map(versionText) ?? [];
  const replaced = versions[versions.indexOf(versionText(outcome.version)) - 1];
  if (replaced === undefined || replaced === (edited && versionText(edited.version))) return;
  complain(world, `edit ${id} last ran on a value that it did not replace`);
}

function changeOf(
  operation: Operation,
  { request, now, onEdit }: { request: Request; now: number; onEdit?: (value?: Value) => void },
): Change {
  const stamp = [Math.round(now), operation.id] as const;
  if (request.kind === "get") return { kind: "get", settle: request.settle === true };
  const deleted = request.kind === "delete";
  const body = deleted ? new Uint8Array() : bytesOf(operation.body);
  if (request.asEdit === true) {
    return {
      kind: "edit",
      request: operation.body,
      edit(current) {
        onEdit?.(current);
        if (holds(request.condition, current)) return { stamp, deleted, body, content: body };
      },
    };
  }
  const condition = portCondition(request);
  return deleted ? { kind: "delete", stamp, condition } : { kind: "put", body, stamp, condition };
}

function bytesOf(text: string): Uint8Array {
  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

function portCondition({ condition, ballot }: Request) {
  if (condition.kind === "version" && ballot !== undefined) {
    return { kind: "version", version: ballot } as const;
  }
  if (condition.kind === "absent" || condition.kind === "present") {
    return { kind: condition.kind } as const;
  }
  return { kind: "any" } as const;
}

function holds(condition: Condition, current: Value | undefined): boolean {
  const live = current === undefined || current.deleted ? undefined : current;
  if (condition.kind === "none") return true;
  if (condition.kind === "absent") return live === undefined;
  if (condition.kind === "present") return live !== undefined;
  return live !== undefined && versionText(live.version) === condition.version;
}

function settleOperation(world: World, operation: Operation, outcome: Outcome): void {
  operation.responded = ++world.counts.moments;
  switch (outcome.kind) {
    case "ok":
      operation.outcome = "ok";
      operation.version = outcome.version === undefined ? null : versionText(outcome.version);
      operation.stampMs = outcome.value?.stamp[0] ?? 0;
      if (operation.kind === "get" && outcome.value !== undefined && !outcome.value.deleted) {
        const { body, content = body } = outcome.value;
        operation.seen = bodyText(outcome.value);
        if (bodyText({ body: content }) !== operation.seen) {
          complain(world, `get ${operation.id} has the content of another version`);
        }
      }
      return;
    case "failed":
      operation.outcome = "failed";
      operation.version = outcome.value === undefined ? null : versionText(outcome.value.version);
      if (operation.kind === "get") complain(world, `get ${operation.id} failed its condition`);
      return;
    case "unknown":
      operation.outcome = "unknown";
      world.counts.unknown += 1;
      if (operation.kind === "get") operation.outcome = "unsent";
      return;
    case "no_quorum":
    case "busy":
      operation.outcome = "unsent";
      world.counts.refused += 1;
      return;
    default:
      throw outcome satisfies never;
  }
}

/** Starts the profile's clients. They ask only these nodes, and stop at `until`. */
export function startClients(
  world: World,
  { until, asks = () => true }: {
    readonly until: number;
    readonly asks?: (node: SimNode) => boolean;
  },
): void {
  const clients = 1 + world.prng.int(world.profile.clients);
  // Few keys give contention, many test the handover, and hurried clients fill queues.
  const keys = simKeys.slice(0, world.prng.pick([1, 2, 5, 5]) ?? 5);
  const thinkMs = world.profile.thinkMs * (world.prng.pick([0.3, 1, 1.5]) ?? 1);
  for (let client = 0; client < clients; client++) {
    const seen = new Map<string, Ballot>();
    const next = () => {
      const wait = -Math.log(1 - world.prng.next()) * thinkMs;
      world.queue.put(world.queue.now + wait, () => act(world, { seen, keys, until, asks, next }));
    };
    next();
  }
}

interface Client {
  /** Versions this client saw last. */
  readonly seen: Map<string, Ballot>;
  readonly keys: readonly string[];
  readonly until: number;
  readonly asks: (node: SimNode) => boolean;
  readonly next: () => void;
}

function act(world: World, client: Client): void {
  const { seen, until, asks, next } = client;
  if (world.queue.now >= until) return;
  const node = world.prng.pick(upNodes(world).filter((one) => !one.isPaused && asks(one)));
  if (node === undefined) return next();
  const { incarnation } = node;
  const request = randomRequest(world, client);
  const then = (_: Operation, outcome: Outcome) => {
    if (outcome.kind === "ok" && outcome.version !== undefined) {
      seen.set(request.key, outcome.version);
    } else if (outcome.kind === "failed" && outcome.value !== undefined) {
      seen.set(request.key, outcome.value.version);
    }
    next();
  };
  const operation = ask(world, { node, request, then });
  const watching = { node, incarnation, operation, next };
  watch(world, watching);
  if (request.asEdit !== true) return;
  const patienceMs = resendMs.min + world.prng.int(resendMs.max - resendMs.min);
  world.queue.put(world.queue.now + patienceMs, () => {
    if (operation.outcome !== "pending" || node.incarnation !== incarnation) return;
    askElsewhere(world, { watching, request, then });
  });
}

/**
 * Acts like a gateway whose node is silent: it sends the same change to another node, while the
 * first one may still do it. Only a success of the second one is certain.
 */
function askElsewhere(
  world: World,
  { watching, request, then }: {
    watching: Watching;
    request: Request;
    then: (operation: Operation, outcome: Outcome) => void;
  },
): void {
  const { node: first, operation } = watching;
  const { id, key } = operation;
  const other = world.prng.pick(upNodes(world).filter((each) => !each.isPaused && each !== first));
  if (other === undefined) return;
  world.results.set(`${first.id}/${id}`, () => undefined);
  watching.node = other;
  watching.incarnation = other.incarnation;
  world.results.set(`${other.id}/${id}`, ({ outcome }) => {
    settleOperation(world, operation, outcome.kind === "ok" ? outcome : { kind: "unknown" });
    then(operation, outcome);
  });
  const change = changeOf(operation, { request, now: world.queue.now });
  const deadlineAt = steadyOf(world, other) + world.profile.deadlineMs;
  feed(world, other, { kind: "operation", id, key, change, deadlineAt });
}

interface Watching {
  node: SimNode;
  incarnation: number;
  readonly operation: Operation;
  readonly next: () => void;
}

/** A client of a crashed node gets no answer, and goes on at another node. */
function watch(world: World, watching: Watching): void {
  world.queue.put(world.queue.now + 500, () => {
    const { node, incarnation, operation, next } = watching;
    if (operation.outcome !== "pending") return;
    if (node.incarnation !== incarnation) next();
    else watch(world, watching);
  });
}

function randomRequest(world: World, { seen, keys }: Client): Request {
  const { prng, profile } = world;
  const key = prng.pick(keys) ?? "k0";
  const draw = prng.next();
  if (draw < profile.gets) return { key, kind: "get", condition: { kind: "none" } };
  const kind = prng.chance(profile.deletes / (1 - profile.gets)) ? "delete" : "put";
  const asEdit = prng.chance(0.2);
  const isNew = profile.creates > 0 && prng.chance(profile.creates);
  const ballot = seen.get(key);
  if (!prng.chance(profile.conditional / (1 - profile.gets))) {
    return { key, kind, condition: { kind: "none" }, asEdit, isNew };
  }
  const conditionKind = kind === "delete" ? "present" : "absent";
  if (ballot === undefined || prng.chance(0.3)) {
    return { key, kind, condition: { kind: conditionKind }, asEdit, isNew };
  }
  return {
    key,
    kind,
    condition: { kind: "version", version: versionText(ballot) },
    ballot,
    asEdit,
  };
}
