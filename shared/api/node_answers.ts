// The answers about nodes, their connections and their background loops.

import * as v from "valibot";
import {
  answer,
  anyObject,
  bytes,
  count,
  link,
  listOf,
  share,
  text,
  texts,
  time,
} from "./fields.ts";
import { jobAnswer } from "./job_answers.ts";

/** The process answers, or the node is ready. */
export const okAnswer = answer("Ok", v.object({ ok: v.boolean() }));

/** The state of a node's file index. */
export const fileIndexAnswer = answer(
  "FileIndex",
  v.object({
    state: v.picklist(["ready", "building", "checking", "failed"]),
    problem: v.optional(
      v.pipe(text, v.description("Why it failed, or what the last check repaired")),
    ),
  }),
);

const node = {
  id: text,
  name: text,
  zone: text,
  version: text,
  addresses: texts,
  state: v.picklist(["alive", "suspect", "dead", "left"]),
  phase: v.object({ phase: text, since: time, because: text }),
  http: v.nullable(text),
  line: v.nullable(text),
  capacity: bytes,
  used: bytes,
  metadata: bytes,
  blocks: v.object({ held: count, wanted: count, surplus: count, unused: v.exactOptional(count) }),
  tokens: count,
  share,
  roundTripMs: v.nullable(v.number()),
  via: v.exactOptional(text),
  lastSeenAt: time,
  features: v.exactOptional(texts),
  refused: v.exactOptional(
    v.object({ version: text, mustUpgrade: v.picklist(["it", "this node"]) }),
  ),
  epoch: count,
  arriving: count,
  tabs: v.exactOptional(v.object({ count, marks: v.array(count) })),
  copies: v.exactOptional(anyObject),
};

/** A node as the netmap has it. */
export const nodeAnswer = answer("Node", v.object(node));

/** The netmap. */
export const nodeListAnswer = answer("NodeList", listOf(nodeAnswer));

/** A background loop. */
export const workerAnswer = answer(
  "Worker",
  v.object({
    name: text,
    state: v.picklist(["running", "idle", "paused", "failed"]),
    progress: text,
    waitsFor: v.optional(
      v.pipe(text, v.description("The condition that the worker is waiting for, if any")),
    ),
    lastError: v.nullable(text),
    lastErrorAt: v.nullable(time),
    completedAt: v.optional(
      v.pipe(
        time,
        v.description("In the list of workers: when a periodic task was last up to date"),
      ),
    ),
  }),
);

/** The background loops of a node. */
export const workerListAnswer = answer("WorkerList", listOf(workerAnswer));

/** The node that answers. */
export const statusAnswer = answer(
  "Status",
  v.object({
    ...node,
    group: text,
    startedAt: time,
    bootId: text,
    oldestVersion: v.exactOptional(
      v.pipe(text, v.description("The oldest version among the running nodes of the pool")),
    ),
    catalogDigest: v.pipe(
      text,
      v.description("Equal on nodes whose catalogs have the same entries"),
    ),
    writable: v.boolean(),
    undecided: v.object({ share: v.number(), waitsFor: texts }),
    roster: v.object({
      epoch: count,
      lineage: text,
      foundedAt: v.optional(v.pipe(count, v.description("When this lineage began, in ms"))),
      formerLineages: v.optional(
        v.pipe(texts, v.description("The beginnings of the lineages that forced removals ended")),
      ),
      members: count,
      council: texts,
      features: texts,
    }),
    rates: v.object({ bytesIn: v.number(), bytesOut: v.number() }),
    workers: v.array(workerAnswer),
    jobs: v.exactOptional(v.array(jobAnswer)),
  }),
);

/** Open connections. */
export const peerListAnswer = answer(
  "PeerList",
  listOf(v.object({
    id: text,
    role: text,
    address: text,
    protocol: text,
    via: v.exactOptional(text),
    since: time,
    direction: v.picklist(["inbound", "outbound"]),
    bytesIn: bytes,
    bytesOut: bytes,
    rates: v.object({ bytesIn: v.number(), bytesOut: v.number() }),
  })),
);

/** A token with which a node joins. */
export const inviteAnswer = answer("Invite", v.object({ invite: text }));

/** An address that opens the dashboard once. */
export const loginAnswer = answer("Login", v.object(link));

/** The OpenAPI document. */
export const descriptionAnswer = answer("Description", v.looseObject({ openapi: text }));
