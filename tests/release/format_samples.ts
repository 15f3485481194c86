// A value of each message and record, by format. samples/ has the bytes that each release made of
// them. Add a sample for each new kind or field, and never change one that a release has written.
// The values are plain data, so they do not follow a change of the program's types.

import { at, fileEntries, leaf, root, versionLists } from "./file_samples.ts";

const bytes = (length: number) => Uint8Array.from({ length }, (_, index) => index + 1);
const [a, b] = ["12D3KooWPjceQrSwdWXPyLLeABRXmuqt69Rg3sBYbU1Nft9HyQ6X", "12D3KooWB"];
const lineage = "cd".repeat(32);
const address = "/ip4/192.0.2.1/tcp/10090";

/** Names each message by its kind. */
function byKind<Body extends { kind: string }>(
  bodies: readonly Body[],
  wrap: (body: Body) => unknown = (body) => body,
): Record<string, unknown> {
  return Object.fromEntries(bodies.map((body) => [body.kind, wrap(body)]));
}

const ballot = [4, 300, a, 2];
const head = {
  version: ballot,
  n: 7,
  stamp: [at, 3],
  deleted: false,
  recent: [ballot, [3, 1, b, 1]],
  body: bytes(5),
};
const value = { ...head, requests: ["request-1"], content: bytes(3) };
const key = "file\0a/ä.txt";
const seen = { sole: true, accepted: ballot, value };
const question = { slot: 16_000, last: 9, after: key };
const rows = [{ key, accepted: ballot, value }, { key, accepted: ballot, value: null }];
const recordBodies = [
  { kind: "get", ask: 1, key },
  { kind: "have", ask: 1, key, ...seen },
  { kind: "promise", key, ballot, sole: false, accepted: null, value: null },
  { kind: "accept", key, ballot, sole: true, value },
  { kind: "create", key, ballot, value },
  { kind: "no", key, ballot, held: true, promised: [4, 301, b, 1] },
  { kind: "arriving", key },
  { kind: "slot-read", ask: 2, slots: [question] },
  { kind: "slot-rows", ask: 2, slots: [{ ...question, yes: true, rows, next: key }] },
  ...["settled?", "settled"].map((kind) => ({ kind, ask: 3, slots: [0, 16_000] })),
  ...["prepare", "accepted", "tomb?", "tomb", "drop"].map((kind) => ({ kind, key, ballot })),
];
const inEnvelope = (body: unknown) => ({ lineage, epoch: 4, body });

const member = { id: a, since: 1, capacity: 10 ** 12, zone: "attic" };
const roster = {
  lineage,
  epoch: 4,
  placement: 1,
  members: [member, { ...member, id: b, since: 2, leaving: true }],
  council: [a],
  lost: ["12D3KooWC"],
  foundedAt: at,
  founder: a,
  salt: "ef".repeat(16),
};
const place = { lineage: "ab".repeat(32), epoch: 2 };
const seat = [5, a, 2];
const rosterBodies = [
  { kind: "hello", founds: true },
  { kind: "rosters", rosters: [roster], oldest: 1 },
  { kind: "r-prepare", ballot: seat },
  { kind: "r-accept", ballot: seat, roster },
  { kind: "r-promise", ballot: seat, accepted: { ballot: seat, roster }, better: lineage },
  { kind: "r-accepted", ballot: seat },
  { kind: "r-voted", roster: lineage },
  { kind: "r-no", ballot: seat, promised: [6, b, 1] },
  { kind: "r-force?", ask: 1, at: 4 },
  { kind: "r-force", ask: 1 },
  { kind: "meet", roster, bare: true },
];
const revocation = {
  generation: 1,
  publicKey: "ab".repeat(32),
  survivors: [{ id: b, sealedKey: "a2V5" }],
  contents: "c2VjcmV0",
};
const rosterChanges = [
  { kind: "join", id: b, at: 4, capacity: 9, zone: "desk", offers: true, point: 3 },
  ...["leave", "expel", "offered"].map((kind) => ({ kind, id: b, since: 2 })),
  { kind: "turn", id: b, since: 2, leaving: true },
  { kind: "resize", id: b, since: 2, capacity: 8 },
  { kind: "renew", at: 4 },
  { kind: "lost", id: b },
  { kind: "feature", name: "erasure", at: 4 },
  { kind: "revoke", lost: [b], revocation },
];

const name = { kind: "file", name: "a/ä.txt" };
const entries = ["file", "set", "member", "key"].map((kind) => ({
  key: { kind, name: "a" },
  value: head,
}));
const marks = [{ point: 2 ** 40, id: bytes(16) }];
const [range, fingerprint] = [{ depth: 1, index: 2 }, { count: 3, sum: bytes(16) }];
const catalogRequests = [
  { kind: "compare", claims: [{ range, fingerprint }], since: ["journal", 8] },
  { kind: "fetch", marks },
  { kind: "copy", after: name },
  { kind: "keep", entry: { key: name, value } },
  { kind: "news", entries },
  { kind: "settle", makers: [a] },
  { kind: "offered", key: name },
  { kind: "digest", marks, all: fingerprint },
];
const answers = [
  { kind: "split", range, children: [fingerprint] },
  { kind: "list", range, marks },
  { kind: "copy", count: 5 },
];
const catalogReplies = [
  { kind: "answers", answers, mark: ["journal", 9], changes: entries, more: true },
  { kind: "entries", entries },
  { kind: "page", entries, more: true },
  { kind: "done" },
  { kind: "left", latest: { stamp: [at, 1], deleted: true, body: bytes(2), content: bytes(3) } },
  { kind: "refused", lineage },
  { kind: "old", at },
];

const id = "0123456789abcdef";
const job = {
  id,
  kind: "leave",
  what: "desk leaves",
  node: b,
  name: "desk",
  state: "failed",
  note: "copies",
  blocks: { done: 1, total: 2 },
  bytes: { done: 3, total: 4 },
  timeLeftMs: 5,
  error: { code: "full", detail: "no room" },
  cancellable: true,
  startedAt: at,
  updatedAt: at + 1,
  endedAt: at + 2,
};
const controlRequests = [
  { kind: "call", name: "restart.state", json: "{}" },
  { kind: "leave", dryRun: true, force: false },
  { kind: "stop", dryRun: true },
  { kind: "pollCollect", id: "0123456789abcdef" },
  { kind: "resize", bytes: 9, dryRun: false, force: true },
  ...["jobs", "cancel"].map((kind) => ({ kind, id })),
  { kind: "told", job },
  ...["look", "release", "settings", "stamp"].map((kind) => ({ kind })),
  { kind: "clock" },
];
// deno-fmt-ignore
const plan = {
  action: "leave", node: "desk", remaining: 1, held: 2, heldBytes: 3, blocks: 4, bytes: 5, below: 6,
  lost: 7, neededBytes: 8, freeBytes: 9, keptBytes: 10, codeNeed: 2, codeShards: 3,
};
const look = {
  wanted: [{ cid: leaf, file: "a" }],
  connections: [{ id: a, role: "member", roundTripMs: 1.5 }],
  workers: [{ name: "scrub", state: "idle", progress: "done", lastError: null }],
};
const controlReplies = [
  { kind: "result", json: "{}" },
  { kind: "plan", plan },
  { kind: "job", job },
  { kind: "jobs", jobs: [job] },
  { kind: "time", at },
  {
    kind: "clock",
    at,
    evidence: {
      timeGap: { hours: 96, waitHours: 3, at },
      isSuspect: true,
      sinceMs: at,
      uptimeMs: 9_000,
      bootId: id,
    },
  },
  { kind: "done" },
  { kind: "looked", look },
  { kind: "collecting", done: 1, total: 2 },
  { kind: "collected", blocks: 1, freedBytes: 2 },
  { kind: "refused", code: "conflict", message: "Cannot leave", data: { nodes: ["desk"] } },
  { kind: "settings", settings: [{ flag: "zone", help: "domain", value: "a", origin: null }] },
];

const contact = { peer: a, addresses: [address] };
const chordRequests = [
  ...["neighbours", "follows"].map((kind) => ({ kind, from: contact })),
  { kind: "route", key: 2n ** 255n + 1n },
  { kind: "fingers" },
  { kind: "look", at: contact },
];
const chordReplies = [
  { kind: "neighbours", self: contact, predecessor: contact, successors: [contact], missed: null },
  { kind: "route", owns: true, predecessor: contact, before: [], after: [contact], owners: [b] },
  { kind: "fingers", fingers: [a, b] },
  { kind: "absent" },
];

const updates = ["alive", "suspect", "dead", "left"].map((state) => ({
  id: b,
  incarnation: 2,
  state,
  by: a,
}));
const known = [{ id: b, incarnation: 2, state: "suspect", boot: 3, version: 4 }];
const swimBodies = [
  ...["ping", "ack", "nack"].map((kind) => ({ kind, seq: 9 })),
  { kind: "ask", seq: 9, target: b },
  { kind: "gossip" },
  { kind: "exchange", round: 1, known },
];
const profiles = [{ id: a, boot: 1, version: 2, body: bytes(4) }];
const profile = {
  name: "attic",
  zone: "z",
  bootId: id,
  version: "1.0.0",
  http: "http://192.0.2.1:8080",
  line: null,
  addresses: [address],
  phase: { phase: "seeding", since: at, because: "all held" },
  capacity: 9,
  used: 8,
  metadata: 7,
  blocks: { held: 6, wanted: 5, surplus: 4 },
  epoch: 3,
  arriving: 2,
  ready: true,
};
const copies = { basis: "b", blocks: [1, 2, 3, 4], short: 5, ticks: "", foreign: 6 };
const diskReport = {
  badBlocks: { found: 2, unrepaired: 1, lastAt: at },
  scrub: { lastAt: at, isOverdue: true },
  slowDisk: { syncMs: 900 },
  diskFull: true,
  diskCapacity: 5,
  clock: { aheadMs: -4 },
  metadataMax: 3,
  collectorWaits: { since: at, reason: "a node is away" },
  handoverStuck: { since: at },
  stoppedWorkers: ["scrub"],
};
const poolReport = {
  refused: [{ node: "n1", version: "9.0.0" }],
  unreached: ["n2"],
  links: { relayed: ["n3"], direct: ["n4"] },
  noRelay: true,
  awaited: [{ node: "n5", name: "desk" }],
  awaitedEpoch: 4,
  keysOfOldSecret: { count: 1, ids: ["key"] },
  accepted: { version: 1, lineage: "cd", epoch: 4, members: "ab" },
  notify: { target: "t", posted: "ok", isFailing: true },
};

const ticket = { expiresAt: at, mac: bytes(32) };
const greeting = { nonce: bytes(32), boot: id, start: { starts: 2, signature: bytes(64) } };
const speaks = { protocol: 8, newest: 9, version: "1.0.0", knows: ["links"], needs: ["links"] };
const admissions = {
  "hello": { t: "hello", role: "member", ...greeting, speaks },
  "hello with a first secret": {
    t: "hello",
    role: "member",
    ...greeting,
    speaks: { ...speaks, firstSecret: { publicKey: "ab".repeat(32), sealed: "c2VjcmV0" } },
  },
  "hello of a tab": { t: "hello", role: "tab", nonce: bytes(32), boot: id, ticket },
  "challenge": { t: "challenge", ...greeting, speaks: { protocol: 8, version: "0.1.0" } },
  "proof": { t: "proof", macs: [bytes(32)] },
  "welcome": { t: "welcome", macs: [] },
  "done": { t: "done" },
  "refused": { t: "refused", reason: "restored_disk", proof: { boot: id, ...greeting.start } },
};

const leafOfBytes = "bafkreicx5ayqsmlbls3ynyeshupprdkk3hykw5f7qwuap5374kujcuab4q";
const amount = { blocks: 1, bytes: 2 };
const set = { count: 1_000, replicas: 3, life: "0a1b2c3d" };

/** Values by format, and then by name. */
export const samples = {
  "file record": fileEntries,
  "list of versions": versionLists,
  "key record": {
    small: { type: "text/plain", size: 2 },
    large: { type: "", size: 100_000, blocks: { root, replicas: 3 } },
  },
  "set record": { open: set, complete: { ...set, list: { root: bytes(32), cid: root, size: 9 } } },
  "stored value": { live: value, tombstone: { ...head, deleted: true } },
  "roster": {
    plain: roster,
    "with a second zone": {
      ...roster,
      placement: 2,
      features: [{ name: "second-zone", since: 3 }],
    },
    revoked: { ...roster, revocation: { ...revocation, since: 3 } },
    forced: { ...roster, into: place.lineage, parent: place, older: [place] },
    coded: {
      ...roster,
      members: [{ ...member, offers: true, point: 7 }],
      features: [{ name: "erasure", since: 3 }],
    },
  },
  "pause of a link or permission": {
    plain: { at, depth: 0 },
    full: { at, depth: 2, operation: "0a1b2c3d", hasForeignFiles: true },
  },
  "paused folders of a key": { one: [{ folder: "site/", pause: { at, depth: 0 } }] },
  "paused public access": {
    acl: [{ folder: "site/", pause: { at, depth: 0 }, acl: "public-read" }],
    policy: [{ folder: "site/a/", pause: { at, depth: 1 }, policy: '{"Statement":[]}' }],
  },
  "council state": { accepted: { promised: seat, accepted: { ballot: [4, b, 1], roster } } },
  "record of a backup": {
    key: {
      key: name,
      value: { stamp: [at, 1], deleted: false, body: bytes(2), content: bytes(3) },
    },
  },
  "header in a segment": { leaf: { cid: leaf, bytes: 300 } },
  "copy order": { leaf: { cid: leaf, source: b } },
  "copy reply": { stored: true, refused: false },
  "shards": { "3+2": { cid: leafOfBytes, need: 3, points: [1, 4, 200], leaf: bytes(100) } },
  "invite": { secret: { group: "home", addresses: [address], secret: "sesame" } },
  "ticket": { ticket },
  "admission": admissions,
  "record messages": {
    ...byKind(recordBodies, (body) => [inEnvelope(body)]),
    several: [...recordBodies.slice(0, 2).map(inEnvelope), {
      lineage,
      epoch: 5,
      body: recordBodies[0],
    }],
  },
  "roster message": byKind(rosterBodies, inEnvelope),
  "roster change": byKind(rosterChanges, (change) => inEnvelope({ kind: "want", change })),
  "catalog request": byKind(catalogRequests, (request) => ({ lineage, request })),
  "catalog reply": {
    ...byKind(catalogReplies),
    "after a stop": {
      kind: "answers",
      answers: [],
      mark: ["journal", 9],
      changes: [],
      more: false,
      stoppedAt: at,
    },
  },
  "control request": {
    ...byKind(controlRequests),
    kill: { kind: "stop", dryRun: false, kill: true },
    drill: { kind: "stop", dryRun: false, kill: true, downtimeMs: 60_000 },
    erase: { kind: "leave", dryRun: false, force: false, erase: true },
  },
  "control reply": {
    ...byKind(controlReplies),
    estimate: { kind: "plan", plan: { ...plan, estimated: true } },
  },
  "chord request": byKind(chordRequests),
  "chord reply": byKind(chordReplies),
  "liveness message": byKind(swimBodies, (body) => ({ body, updates, profiles })),
  "profile": {
    "plain": profile,
    "with counts": {
      ...profile,
      features: ["links"],
      tabs: { count: 1, marks: [7] },
      copies: { ...copies, narrow: { blocks: 7, nodes: 8 } },
    },
    "with a zone backlog": { ...profile, copies: { ...copies, zoneBacklog: 9 } },
    "with blocks in one zone": {
      ...profile,
      copies: { ...copies, confined: { blocks: 9, lastLeaves: 2, files: 3 }, full: "0123456789ab" },
    },
    "with unused blocks": { ...profile, blocks: { ...profile.blocks, unused: 1 } },
    "about the disk": { ...profile, report: diskReport },
    "about the database": { ...profile, report: { slowDatabase: true } },
    "about damaged records": {
      ...profile,
      report: { damagedRecords: { count: 2, first: "file a" } },
    },
    "about a service and an emptied disk": {
      ...profile,
      report: { badBlocks: { found: 2, unrepaired: 0, lastAt: at, emptied: 2 }, noService: true },
    },
    "about a rollback": { ...profile, report: { rollback: { at } } },
    "about the index": { ...profile, report: { indexFailed: true } },
    "about the name": {
      ...profile,
      report: { mdns: { port: 8080, state: "standby", name: "office.local" } },
    },
    "about periodic tasks": {
      ...profile,
      report: {
        scrub: { lastAt: at, isOverdue: false, periodDays: 7 },
        overdue: [{ name: "collector", completedAt: at, reason: "the worker is paused" }],
        absent: [{ node: "n1", incarnation: 3 }],
        sleepers: [{ node: "n1", hours: 14 }],
      },
    },
    "about an outage": {
      ...profile,
      report: { killed: [{ node: "n1", boot: "0123abcd", by: "anna" }], widest: 5 },
    },
    "about time": { ...profile, report: { timeGap: { hours: 96, waitHours: 3 }, strictTime: at } },
    "about its disk": { ...profile, report: { disk: { mark: "0123abcd", freeBytes: 5 } } },
    "about the router": { ...profile, report: { needsDns: true } },
    "about the pool": { ...profile, report: poolReport },
    "about tabs": { ...profile, report: { tabs: [{ mark: 1, name: "Firefox", blocks: 2 }] } },
    "about a tab's last copies": {
      ...profile,
      report: { tabs: [{ mark: 1, name: "Firefox", blocks: 2, lastCopies: 1 }] },
    },
    "about what tabs sent": { ...profile, report: { tabsSent: [{ mark: 1, blocks: 9 }] } },
    "about crowds": {
      ...profile,
      report: { crowds: [{ link: "a-1", visitors: 1, finished: 2, savedBytes: 3, nodeBytes: 4 }] },
    },
  },
  "repair request": byKind([
    { kind: "vouch", lineage, epoch: 4, blocks: [{ cid: leaf, replicas: 3 }] },
    { kind: "heal", begin: true },
    { kind: "pushes" },
    { kind: "lease", content: { cid: leaf, size: 9, replicas: 3, need: 2 } },
    { kind: "gaps", lineage, epoch: 4 },
    { kind: "read", after: leaf },
    { kind: "scan", after: `4294967296 ${leaf}` },
    { kind: "remake", cid: leaf },
    { kind: "locate", cids: [leaf] },
    { kind: "verify", cids: [leaf] },
    { kind: "sweep", after: `4294967296 ${leaf}` },
  ]),
  "repair reply": byKind([
    { kind: "vouched", mine: [true, false] },
    { kind: "healing", state: { done: true, wanted: 1, restored: 2, lost: [leaf] } },
    { kind: "read", step: { next: leaf, read: amount, held: { ...amount, bytes: 3 }, bad: 4 } },
    { kind: "scanned", step: { next: `4294967296 ${leaf}`, read: amount, held: amount, bad: 4 } },
    { kind: "checked" },
    { kind: "leased" },
    { kind: "gaps", slots: [7] },
    { kind: "located", positions: [-1, 2 ** 40] },
    { kind: "verified", intact: [true, false] },
    { kind: "swept", step: { next: `4294967296 ${leaf}`, read: 1, held: 2, damaged: [leaf] } },
    { kind: "pushing", oldestMs: 1, quietMs: 2 },
  ]),
  "set request": byKind([
    { kind: "enter", name: "a", page: bytes(3) },
    { kind: "finish", id: "a" },
  ]),
  "block frame": byKind(
    "want have put cancel credit seek relay part block absent busy held stored".split(" ")
      .map((kind) => ({ kind, id: 70_000, payload: bytes(2) })),
  ),
  "have": { lease: { lease: true, cids: [leaf, root] } },
  "part": { piece: { cid: leaf, from: 32_768, to: 1_048_576 } },
  "held": { nine: [true, false, false, true, true, false, false, false, true] },
  "put header": byKind([{ kind: "leaf", cid: leaf }, { kind: "inner", cid: root }]),
  "stored": { ok: "ok", full: "full", busy: "busy", refused: "refused" },
  "credit": { large: 2 ** 24 + 5 },
} satisfies Record<string, Record<string, unknown>>;
