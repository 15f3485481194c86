// An app over a memory pool and fixed snapshots, for tests of routes without sockets.

import { createLinkedFiles } from "../../server/engine/access/links/linked_files.ts";
import type { Sets } from "../../server/engine/files/sets/set_service.ts";
import type { NodeSnapshot, StatusSnapshot } from "../../shared/cluster/membership/status.ts";
import { createApp } from "../../server/apps/node/api/app.ts";
import { createEventHub } from "../../server/api/app/event_hub.ts";
import { codesOfNode, LoginCodes } from "../../server/api/http/login_codes.ts";
import { createProver } from "../../server/api/http/token_proof.ts";
import type { App } from "../../server/api/app/routes.ts";
import type { HttpConfig } from "../../server/api/http/auth.ts";
import type { Services, TabService } from "../../server/api/app/services.ts";
import { OwnRecords } from "../../server/engine/files/own/own_records.ts";
import { unknownSet } from "../../server/engine/files/sets/set_refusals.ts";
import { PoolHistory } from "../../shared/cluster/membership/pool_history.ts";
import { asCid, asNodeId } from "../../shared/base/ids.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { createRequestEnd } from "../../server/api/http/request_end.ts";
import { createKeyPool } from "../unit/server/engine/files/keys/key_pool.ts";
import { createFakePolicies, createFakeVoters } from "./fake_policies.ts";
import { createFakeActions, healLines } from "./fake_actions.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { Crowds } from "../../server/engine/access/links/crowds.ts";
import { createFindContents } from "../../server/engine/access/links/kept_contents.ts";
import { createFixturePool, type FixturePool } from "./fixture_pool.ts";
import { testToken } from "./token_fetch.ts";
import { logInto } from "./test_logs.ts";
import { fixtureHealth } from "./fixture_health.ts";
import { Accounts, type AccountsOptions } from "../../server/engine/access/people/accounts.ts";
import { tokenHolder } from "../../shared/access/people/rights.ts";
import { servicesOf } from "../../server/api/app/caller_services.ts";
import { fixtureJobs, withRealJobs } from "./fixture_undo.ts";
import { ChangeFeed } from "../../server/engine/team/changes/change_feed.ts";
import { Presence } from "../../server/engine/team/computers/presence.ts";
import { passwordCost } from "../../server/engine/access/auth/passwords.ts";
import { isSplit } from "../../server/engine/jobs/folders/split_folders.ts";
import { PoolAddress } from "../../server/engine/access/address/pool_address.ts";

const cursorKey = new Uint8Array(32).fill(7);

// A hash names its own cost, so a low one runs the same code. Node processes use the real cost.
Object.assign(passwordCost, { N: 2 ** 9, p: 1 });

export const fixturePort = 7_000;
/** Shared by all tests, because its key is slow to compute. */
export const fixtureProve = createProver(() => [testToken]);
export const now = 1_700_000_000_000;

export const node: NodeSnapshot = {
  id: "12D3KooWA",
  name: "node-1",
  zone: "z1",
  state: "alive",
  phase: { phase: "seeding", since: now, because: "all wanted blocks are held" },
  http: "http://127.0.0.1:7000",
  line: null,
  addresses: [],
  version: "1.0.0",
  capacity: 1_000,
  used: 10,
  metadata: 5,
  blocks: { held: 1, wanted: 2, surplus: 3 },
  tokens: 512,
  share: 1,
  roundTripMs: null,
  lastSeenAt: now,
  epoch: 4,
  arriving: 0,
};

export const status: StatusSnapshot = {
  ...node,
  group: "skyring",
  startedAt: now - 3_600_000,
  bootId: "b1",
  roster: { epoch: 4, lineage: "00", members: 1, council: ["12D3KooWA"], features: [] },
  catalogDigest: "00",
  writable: true,
  undecided: { share: 0, waitsFor: [] },
  rates: { bytesIn: 0, bytesOut: 0 },
  workers: [{ name: "scrub", state: "idle", progress: "", lastError: null, lastErrorAt: null }],
};

/** Tabs of the fixture: one peer is blocked, and there is one rare block. */
export const fixtureTabs: TabService = {
  max: 4,
  missing: (cids) => Promise.resolve({ cids: cids.slice(0, 1), isComplete: false }),
  note: () => undefined,
  named: () => [],
  markOf: () => undefined,
  sent: () => [],
  holdings: () => Promise.resolve([]),
  ticket: (peer) => {
    if (peer === keptOutPeer) throw new SkyringError("busy", "Cannot make ticket: kept out");
    return { expiresAt: now + 1_000, mac: new Uint8Array(32).fill(1) };
  },
  rare: ({ limit, seed }) => {
    const rows = [
      { cid: asCid("bafkreih" + "a".repeat(51)), size: 5, copies: 1, wanted: 3 },
      { cid: asCid("bafkreig" + "a".repeat(51)), size: seed, copies: 2, wanted: 3 },
    ];
    return Promise.resolve(rows.slice(0, limit));
  },
  addresses: () => ["/ip4/127.0.0.1/tcp/1/p2p/12D3KooWA", "/ip4/127.0.0.1/tcp/2/ws/p2p/12D3KooWA"],
};
/** A peer id that the fixture refuses a ticket. */
export const keptOutPeer = "12D3KooWPjceQrSwdWXPyLLeABRXmuqt69Rg3sBYbU1Nft9HyQ6X";

/** A node without any file set. */
const noSets: Sets = {
  add: (id) => Promise.reject(unknownSet(id)),
  addAll: (id) => Promise.reject(unknownSet(id)),
  open: (id) => Promise.reject(unknownSet(id)),
  stat: (id) => Promise.reject(unknownSet(id)),
  list: () => Promise.resolve({ items: [], next: null, stale: false }),
  remove: (id) => Promise.reject(unknownSet(id)),
};

type FixtureInit = Omit<RequestInit, "headers"> & {
  readonly headers?: Readonly<Record<string, string>>;
};

export interface Fixture {
  readonly app: App;
  readonly pool: FixturePool;
  readonly services: Services;
  readonly logged: string[];
  /** A request from the node's own machine; it has the token unless another is given. */
  ask(path: string, init?: FixtureInit): Promise<Response>;
  /** The same without the token. */
  askAsStranger: Fixture["ask"];
}

/** Accounts over some records. Without a catalog, they never notice a change. */
export function testAccounts(
  given: Pick<AccountsOptions, "own"> & Partial<AccountsOptions>,
): Accounts {
  return new Accounts({
    catalog: { onChange: () => undefined, cleared: 0 },
    isInStep: () => true,
    nodeName: node.name,
    poolLabel: () => "office-3fa9c1",
    now: () => now,
    log: logInto([]),
    ...given,
  });
}

const ring: ReturnType<Services["ring"]> = {
  epoch: 4,
  slotCount: 16_384,
  nodes: [{
    id: "12D3KooWA",
    name: 'a"b',
    position: "00",
    tokens: 512,
    predecessor: null,
    successor: "12D3KooWB",
  }],
  zones: [{ zone: "attic", share: 1, fair: 1, tooSmall: false }],
  slots: [{ from: 0, to: 16_383, owners: ["12D3KooWA"] }],
  chord: null,
};

const peers: ReturnType<Services["peers"]> = [{
  id: asNodeId("12D3KooWB"),
  role: "member",
  address: "/ip4/127.0.0.1/tcp/1",
  direction: "inbound",
  since: now,
  bytesIn: 1,
  bytesOut: 2,
}];

const lookup: Services["lookup"] = (key, cid) =>
  Promise.resolve({
    key,
    kind: cid === undefined ? "file" as const : "block" as const,
    slot: 7,
    owners: [asNodeId("12D3KooWA")],
    content: null,
    path: [],
    node: null,
  });

const noPoolRecords: Services["poolRecords"] = {
  page: () => Promise.resolve({ items: [], next: null }),
  needMax: () => 1,
  restore: (records) => Promise.resolve(records.map(() => ({ outcome: "present" }))),
};

const usualConfig: HttpConfig = {
  version: "1.2.3",
  port: fixturePort,
  loopback: true,
  token: testToken,
  allowHosts: [],
  tls: false,
  isPublic: false,
};

/** An app with a default for every service; `config` and `services` override. */
export function createFixture(
  config: Partial<HttpConfig> = {},
  services: Partial<Services> = {},
): Fixture {
  const pool = isFixturePool(services.pool) ? services.pool : createFixturePool(() => now);
  const [{ ports }, logged] = [pool, [] as string[]];
  const log = logInto(logged);
  const end = createRequestEnd(log);
  const own = services.own ?? new OwnRecords(createPool({ ...ports, isOwn: true }), ports);
  const accounts = services.accounts ??
    testAccounts({ own, catalog: ports.catalog, now: ports.now });
  pool.useAccounts(accounts);
  const portsOf = (caller: Services["caller"]): Services => servicesOf(full, caller);
  const { operations, undoFor, jobs } = fixtureJobs(ports, { pool, own, accounts, portsOf });
  const full: Services = {
    caller: tokenHolder,
    accounts,
    pool,
    own,
    buckets: ports.buckets,
    undoFor,
    operations,
    poolRecords: noPoolRecords,
    sets: noSets,
    keys: createKeyPool(() => now).keys,
    config: { ...usualConfig, ...config },
    log,
    requests: () => end.counts(),
    now: () => now,
    codes: fixtureCodes(() => full),
    ...tokenServices(config),
    isOwnHost: (host) => host === `127.0.0.1:${config.port ?? fixturePort}`,
    events: createEventHub({ boot: "b1", now: () => now }),
    history: new PoolHistory(),
    status: () => status,
    nodes: () => fixtureNodes(),
    ready: () => ({ ready: true }),
    health: fixtureHealth(() => full),
    ring: () => ring,
    walk: () => Promise.resolve(null),
    holders: (cids) => Promise.resolve(cids.map((cid) => pool.holds(cid) ? [node.id] : [])),
    relayedBytes: () => 0,
    crowds: new Crowds({ now: () => performance.now(), elsewhere: () => [] }),
    peers: () => peers,
    workers: fakeWorkers(),
    tabs: fixtureTabs,
    invite: () => Promise.resolve("skyring-invite"),
    offlineBlocks: () => Promise.resolve([]),
    blockMap: () => Promise.resolve(undefined),
    wanted: () => ({ items: [], next: null }),
    holds: (cid) => pool.holds(cid),
    httpsOnlyOf: () => undefined,
    providers: () => Promise.resolve([{ id: "12D3KooWB", addresses: ["/ip4/127.0.0.1/tcp/1"] }]),
    ...wholePoolServices(ports, own),
    shareKey: () => new Uint8Array(32).fill(7),
    accessKeys: () => [new Uint8Array(32).fill(8)],
    nodeActions: withRealJobs(createFakeActions(), { jobs, catalog: ports.catalog }),
    policies: createFakePolicies(),
    voters: createFakeVoters(),
    lookup,
    heal: healLines,
    ...absentServices,
    metrics: () => [],
    ...services,
  };
  const app = createApp(full);
  const askAsStranger: Fixture["ask"] = async (path, init = {}) => {
    const url = path.startsWith("http") ? path : `http://127.0.0.1:${fixturePort}${path}`;
    const request = new Request(url, init);
    return end.finish(request, await app.request(request));
  };
  const ask: Fixture["ask"] = (path, init = {}) => {
    const headers = { authorization: `Bearer ${full.config.token}`, ...init.headers };
    return askAsStranger(path, { ...init, headers });
  };
  return { app, pool, services: full, logged, ask, askAsStranger };
}

/** The services that a node builds on the pool that reaches every name. */
function wholePoolServices(
  ports: FixturePool["ports"],
  own: OwnRecords,
): Pick<Services, "address" | "links" | "changes" | "certificates" | "presence"> {
  const pool = createPool({ ...ports, isOwn: true });
  const findContents = createFindContents({ ...ports, kept: pool.kept });
  return {
    certificates: {
      request: () => Promise.resolve({ askAgainMs: 1_000 }),
      list: () => Promise.resolve({ items: [], ca: null }),
      change: () => Promise.resolve(),
    },
    address: new PoolAddress({ own, roster: () => ({ lineage: "lineage" }), nodes: () => [] }),
    presence: new Presence({ catalog: ports.catalog, peers: () => [] }),
    changes: new ChangeFeed({
      ...ports,
      self: asNodeId(node.id),
      cursorKeys: () => [{ accepted: cursorKey, key: cursorKey, idKey: cursorKey }],
      own,
      isSplit: (prefixes) => isSplit(own, prefixes),
      offlineSince: () => 0,
      readPeer: () => Promise.reject(new SkyringError("unreachable", "Cannot dial: no network")),
    }),
    fileIndex: ports.catalog.index,
    links: {
      findContents,
      files: createLinkedFiles(ports),
      openContent: pool.openCid,
      readSmallContent: pool.smallBlocks,
    },
  };
}

/** Also true for a copy with some methods replaced. Own records and links then use its catalog. */
function isFixturePool(pool: Services["pool"] | undefined): pool is FixturePool {
  return pool !== undefined && "ports" in pool;
}

function fakeWorkers(): Services["workers"] {
  const paused = new Set<string>();
  return {
    snapshot: () =>
      status.workers.map((each) => paused.has(each.name) ? { ...each, state: "paused" } : each),
    completedAt: () => 1_000,
    setPaused(name, isPaused) {
      paused[isPaused ? "add" : "delete"](name);
      return name === "scrub";
    },
  };
}

function tokenServices(
  { token }: Partial<HttpConfig>,
): Pick<
  Services,
  | "prove"
  | "changeToken"
  | "addressKeys"
  | "isPoolToken"
  | "retiredKeys"
  | "formerKeys"
  | "revocations"
> {
  const prove = token === undefined ? fixtureProve : createProver(() => [token]);
  return {
    prove,
    addressKeys: () => [],
    isPoolToken: () => true,
    changeToken: () => Promise.resolve([]),
    retiredKeys: () => [],
    formerKeys: () => undefined,
    revocations: {
      formerNodes: () => [],
      revoke: ({ dryRun }) =>
        Promise.resolve({
          state: dryRun ? "planned" : "finished",
          revoked: [],
          survivors: [{ id: "node-1", name: "node-1", isOnline: true }],
          expelled: [],
          risks: [],
          paused: [],
          kept: [],
          checklist: [],
          unconfirmed: [],
        }),
      status: () => ({ state: "none", paused: [], checklist: [] }),
      decide: () => Promise.resolve(),
    },
  };
}

/** Stubs for the services that need a real node, which this fixture does not run. */
const absentServices: Pick<
  Services,
  | "callNode"
  | "transfers"
  | "findRemoteDevice"
  | "thumbnails"
  | "fingers"
  | "poolSettings"
  | "fileCount"
  | "recordCount"
> = {
  fileCount: () => 0,
  recordCount: () => 0,
  poolSettings: {
    get: (flag) => flag === "keep-versions" ? 30 * 86_400_000 : 3,
    maintenanceTime: () => ({ value: 0 }),
    list: () =>
      Promise.resolve([{ name: "away", value: "7d", source: "node" as const, differing: [] }]),
    lockingBucket: () => Promise.resolve(undefined),
    change: () => Promise.resolve(),
  },
  callNode: () => Promise.reject(new SkyringError("not_found", "Cannot find that node")),
  transfers: () => Promise.resolve({ items: [], omitted: 0, unanswered: [] }),
  findRemoteDevice: () => Promise.resolve(undefined),
  thumbnails: { of: () => Promise.resolve(undefined) },
  fingers: () => Promise.resolve(null),
};

function fixtureCodes(services: () => Services): Services["codes"] {
  return codesOfNode(new LoginCodes(() => now), {
    tokens: () => [services().config.token, ...services().config.otherTokens ?? []],
    nodes: () => [],
    callNode: absentServices.callNode,
  });
}

/** One node that runs and one that is dead. */
export function fixtureNodes(capacity = node.capacity): NodeSnapshot[] {
  const alive = { ...node, capacity };
  return [alive, { ...alive, id: "12D3KooWB", name: "node-2", state: "dead" }];
}
