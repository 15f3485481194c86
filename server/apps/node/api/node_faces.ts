// Makes the HTTP app and the line protocol of a node over its parts.

import type { PoolHistory } from "../../../../shared/cluster/membership/pool_history.ts";
import { isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import {
  addressesToInvite,
  encodeInvite,
  inviteAddressesMax,
} from "../../../../shared/peer/invite.ts";
import { entryAddresses } from "../../../platform/net/addresses/entry_addresses.ts";
import { publicUrlOf } from "../../launch/config.ts";
import { createApp } from "./app.ts";
import { guardedOrders } from "./guarded_orders.ts";
import type { EventHub } from "../../../api/app/event_hub.ts";
import type { S3Handler } from "../../../api/http/raw_request.ts";
import { blockFamilies } from "../../../api/rest/pool/block_metrics.ts";
import { budgetFamilies } from "../../../api/rest/pool/budget_metrics.ts";
import { listTransfers } from "../../../engine/upkeep/health/pool_load.ts";
import { createS3Face } from "../../../api/s3/s3_face.ts";
import { codesOfNode, type LoginCodes } from "../../../api/http/login_codes.ts";
import type { App } from "../../../api/app/routes.ts";
import type { Services } from "../../../api/app/services.ts";
import { isSame, sign } from "../../../engine/access/auth/signing.ts";
import { lanCertificateOf } from "../../../api/http/managed_https.ts";
import { createProver } from "../../../api/http/token_proof.ts";
import { createLineServer, type LineServer } from "../../../api/line/line_server.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import type { NodeControl } from "../admin/node_control.ts";
import type { NodeEngines } from "../engines/node_engines.ts";
import { pointersOf, ringFamily } from "../engines/node_ring.ts";
import { makeCrowds, makeTabService } from "../engines/node_tabs.ts";
import { timingFamilies, type Timings } from "../base/node_timings.ts";
import { version } from "../../../../shared/base/version.ts";
import type { NodeTokens } from "../admin/node_tokens.ts";
import { SumThreads } from "../../../api/s3/sum_threads.ts";
import type { Thumbnails } from "../../../engine/files/thumbnails/thumbnails.ts";
import type { NodeView } from "../admin/node_view.ts";
import { httpForOthers, isHttpHost } from "../../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import type { NodeHealth } from "../admin/node_health.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { releaseBucket } from "../../../engine/jobs/folders/reused_names.ts";
import { createUndo } from "../../../engine/jobs/undo/undo.ts";
import { type Caller, tokenHolder } from "../../../../shared/access/people/rights.ts";
import { Operations } from "../../../engine/jobs/folders/operations.ts";
import { unlocksWith } from "../../../api/dav/locks.ts";
import { servicesOf } from "../../../api/app/caller_services.ts";
import type { PoolCertificates } from "../../../engine/access/https/pool_certificates.ts";
import { makePoolSettings } from "../admin/node_settings.ts";
import type { NodeAddress } from "../admin/node_address.ts";
import { makeRevocations } from "../admin/node_revocation.ts";
import type { CredentialUpkeep } from "../../../engine/access/revocation/credential_upkeep.ts";
import { freezeKind } from "../../../engine/jobs/frozen/freeze.ts";
import { pastCopyKind } from "../../../engine/jobs/frozen/past_copy.ts";

export interface NodeFacesOptions extends CommonParts, NodeTokens {
  readonly workers: Services["workers"];
  readonly timings: Timings;
  readonly engines: NodeEngines;
  readonly control: NodeControl;
  readonly view: NodeView;
  readonly health: NodeHealth;
  readonly credentials: CredentialUpkeep;
  readonly address: NodeAddress;
  readonly events: EventHub;
  readonly history: PoolHistory;
  readonly thumbnails: Thumbnails;
  readonly codes: LoginCodes;
  readonly certificates: PoolCertificates;
  readonly callNode: Services["callNode"];
  readonly http: () => string | null;
}

const providersMax = 20;

/** The HTTP app of a node. It also registers the jobs that act for the app's callers. */
export function makeApp(
  options: NodeFacesOptions,
): { readonly app: App; readonly services: Services } {
  const { config, engines: { files, wholePool } } = options;
  const [{ pool, own }, { bulkJobs: jobs, actions }] = [options.engines, options.control];
  const portsOf = (caller: Caller): Services => servicesOf(services, caller);
  const operations: Operations = new Operations({
    jobs,
    portsOf,
    names: files,
    wholePool,
    unlocksWith: (tokens) => unlocksWith(tokens, Date.now),
    pageSize: config.bulkPageSize,
    momentKinds: {
      freeze: freezeKind({ ...files, pool, spread: (name) => own.spread(name) }),
      "past-copy": pastCopyKind({ ...files, pool }),
    },
  });
  const undoFor = createUndo({
    ...files,
    pool,
    own,
    jobs,
    operations,
    portsOf,
    findJob: actions.job,
  });
  const poolSettings = makePoolSettings(options, options.callNode);
  const services: Services = {
    ...makeServices(options),
    operations,
    undoFor,
    poolSettings,
    allowsDespiteLock: config.allowDespiteLock,
    damagedRecords: options.engines.recordUpkeep,
    findRemoteDevice: (code) => findRemoteDevice(options, code),
  };
  const app = createApp(
    config.allowDespiteLock ? services : { ...services, ...guardedOrders(services) },
  );
  return { app, services };
}

async function findRemoteDevice(
  { network, callNode }: NodeFacesOptions,
  code: string,
): ReturnType<Services["findRemoteDevice"]> {
  const calls = network.netmap.aliveOthers().map((id) => callNode(id, "device.find", { code }));
  const found = await Promise.all(calls.map((call) => undefinedIf(isRefusal, call)));
  return found.find(Boolean) ?? undefined;
}

function makeServices(
  options: NodeFacesOptions,
): Omit<Services, "operations" | "undoFor" | "poolSettings" | "findRemoteDevice"> {
  const { config, seat, log, disk, network, engines, workers, view, events } = options;
  return {
    caller: tokenHolder,
    accounts: engines.accounts,
    pool: engines.pool,
    own: engines.own,
    buckets: engines.buckets,
    poolRecords: engines.poolRecords,
    sets: engines.sets,
    keys: engines.keys,
    changes: engines.changes,
    presence: engines.presence,
    events,
    codes: makeCodes(options),
    certificates: options.certificates,
    history: options.history,
    fileIndex: options.engines.catalog.index,
    thumbnails: options.thumbnails,
    now: Date.now,
    ...makeKeyServices(options),
    changeToken: async (token) =>
      (await options.tokenTalk.change(token)).map((id) => network.netmap.nameOf(id)),
    isOwnHost: (host) => {
      const addresses = network.host.addresses();
      return isOwnHost(host, { port: seat.port, http: options.http(), addresses });
    },
    log,
    config: httpConfigOf(options),
    requests: () => network.http.end.counts(),
    status: () => view.status(),
    nodes: () => view.nodes(),
    ready: () => view.ready(),
    ring: () => ({ ...view.ring(), chord: pointersOf(engines.chord) }),
    walk: () => engines.chord.walk(),
    fingers: (node) => engines.chord.fingersOf(asNodeId(node)),
    peers: () => network.host.peers(),
    httpsOnlyOf: (id) => network.netmap.profileOf(asNodeId(id))?.report?.httpsOnly,
    relayedBytes: () => network.host.relayedBytes(),
    tabs: makeTabService(network, engines),
    workers,
    invite: () => Promise.resolve(inviteOf(options)),
    offlineBlocks: () => engines.repair.offlineBlocks(),
    blockMap: engines.repair.blockMap,
    wanted: (after, limit) => engines.repair.wantedPage(after, limit),
    holders: (cids) => engines.holdersOf(cids),
    metrics: () => [
      ...timingFamilies(options.timings),
      ringFamily(engines.chord),
      ...blockFamilies(engines.repair.report()),
      ...network.http.memory ? budgetFamilies(network.http.memory) : [],
    ],
    transfers: (caller) => listTransfers({ nodes: view.nodes, callNode: options.callNode }, caller),
    holds: (cid) => disk.blocks.has(cid),
    fileCount: () => view.fileCount(),
    recordCount: (kind) => engines.catalog.count(kind),
    health: options.health,
    address: options.address.pool,
    notifyUrl: config.notify,
    repairRate: config.repairRate,
    links: engines.links,
    crowds: makeCrowds(network),
    revocations: makeRevocations(options),
    rootKey: config.rootKey,
    callNode: options.callNode,
    nodeActions: options.control.actions,
    policies: options.control.policies,
    voters: network.voters,
    lookup: (key, cid) => options.control.lookup(key, cid),
    heal: (signal) => engines.repair.heal(signal),
    providers: (cid, signal) =>
      Array.fromAsync(network.host.providers.findProviders(cid, { signal, limit: providersMax })),
  };
}

function makeKeyServices(
  { tokens, network }: NodeFacesOptions,
): Pick<
  Services,
  "prove" | "isPoolToken" | "addressKeys" | "shareKey" | "accessKeys" | "retiredKeys" | "formerKeys"
> {
  return {
    shareKey: () => network.shareKey(),
    accessKeys: () => network.accessKeys(),
    retiredKeys: () => network.keyring.retiredKeys(),
    formerKeys: () => network.keyring.formerKeys(),
    prove: createProver(() => [tokens.own, ...tokens.others]),
    isPoolToken(token) {
      const claim = tokens.claimIn(network.consensus.roster()?.lineage ?? "");
      return claim !== undefined && isSame(token, claim.token);
    },
    // The lineage is random and hidden from members and strangers, so they cannot use a proof to
    // test guesses at the pool secret. The parent's key keeps clients working after forget --force.
    addressKeys() {
      const roster = network.consensus.roster();
      if (roster === undefined) return [];
      // A computer that was offline during a revocation still checks with a retired key.
      const keys = [...network.accessKeys(), ...network.keyring.retiredKeys()];
      return [roster, roster.parent].flatMap((place) =>
        place ? keys.map((key) => sign(`addresses ${place.lineage}`, key)) : []
      );
    },
  };
}

function makeCodes({ config, codes, tokens, view, callNode }: NodeFacesOptions): Services["codes"] {
  return codesOfNode(codes, {
    tokens: () => [tokens.own, ...tokens.others],
    // With --control self, another node's admin must not be able to log in here.
    nodes: config.control === "self" ? () => [] : view.nodes,
    callNode,
  });
}

function httpConfigOf(
  { config, seat, tokens, network, http, address }: NodeFacesOptions,
): Services["config"] {
  return {
    version,
    port: seat.port,
    loopback: isLoopback(config.host),
    get token() {
      return tokens.own;
    },
    get otherTokens() {
      return tokens.others;
    },
    readToken: config.readToken,
    trustedProxies: config.trustedProxies,
    allowHosts: network.allowHosts,
    tls: config.tlsCert !== undefined,
    isPublic: config.public,
    staleReads: config.staleReads,
    publicUrl: network.http.https?.publicUrl ?? publicUrlOf(config),
    nodeUrl() {
      const url = http();
      return url && httpForOthers({ http: url, addresses: network.host.addresses() });
    },
    hasLanHttps: config.httpsLan,
    poolOrigin: (visit) => address.originFor(visit),
    poolCaFor: lanCertificateOf(network.http.https)?.poolCaFor,
  };
}

/** What answers S3 clients. */
export function makeS3Face(
  { config, tokens, engines, network }: Pick<
    NodeFacesOptions,
    "config" | "tokens" | "engines" | "network"
  >,
): S3Handler {
  const accessKeys = () => network.accessKeys();
  const formerKeys = () => network.keyring.formerKeys();
  return createS3Face({
    hosts: {
      s3Domains: config.s3Domains,
      siteDomains: config.siteDomains,
      publicUrl: publicUrlOf(config),
      loopback: isLoopback(config.host),
      allowHosts: network.allowHosts,
      get token() {
        return tokens.own;
      },
      get otherTokens() {
        return tokens.others;
      },
    },
    threads: new SumThreads(),
    rootKey: config.rootKey,
    wanted: engines.wantedBuckets,
    lineage: () => network.netmap.roster()?.lineage,
    isInStep: () => engines.sync.canAuthenticate,
    staleReads: config.staleReads,
    pool: engines.pool,
    own: engines.own,
    buckets: engines.buckets,
    accounts: engines.accounts,
    poolKeys: accessKeys,
    formerKeys,
    now: Date.now,
    withAudit: (caller, ...change) => withAudit({ accounts: engines.accounts, caller }, ...change),
    releaseBucket: (bucket, caller) =>
      releaseBucket(
        { ...engines, caller, accessKeys, formerKeys, rootKey: config.rootKey, now: Date.now },
        bucket,
      ),
  });
}

/** The line protocol of a node, over its HTTP app; undefined when no port is set. */
export function makeLine(
  app: App,
  { config, seat, log, network, disk, tokens }: CommonParts & NodeTokens,
): LineServer | undefined {
  if (seat.linePort === undefined) return undefined;
  return createLineServer({
    fetch: async (request) =>
      network.http.end.finish(request, await app.fetch(request), request.signal.aborted),
    discover: () => network.swim.discover(),
    onWritten: disk.buffers.giveBack,
    host: config.lineHost,
    port: seat.linePort,
    get token() {
      return tokens.own;
    },
    get otherTokens() {
      return tokens.others;
    },
    open: !config.lineAuth,
    https: network.http.https,
    memory: network.http.memory,
    log,
  });
}

/** An invite with the addresses of this node, and with public ones of other members. */
export function inviteOf(
  { config, network, http }: Pick<NodeFacesOptions, "config" | "network" | "http">,
): string {
  const url = http();
  const given = [...config.advertise, ...network.host.addresses(), ...(url === null ? [] : [url])];
  const { netmap, host } = network;
  const announced = netmap.aliveOthers().flatMap((id) => netmap.profileOf(id)?.addresses[0] ?? []);
  const others = entryAddresses(host.peers(), announced);
  const own = addressesToInvite(given);
  const addresses = [...own.slice(0, inviteAddressesMax - others.length), ...others];
  return encodeInvite({ group: config.group, addresses, secret: network.keyring.secrets()[0] });
}

/** Whether a host is this node: its public host, or this machine with its port. */
function isOwnHost(
  host: string,
  { port, http, addresses }: {
    readonly port: number;
    readonly http: string | null;
    readonly addresses: readonly string[];
  },
): boolean {
  if (http !== null && isHttpHost({ http, addresses }, host)) return true;
  const asked = `http://${host}`;
  return URL.canParse(asked) && isLoopback(new URL(asked).hostname) &&
    new URL(asked).port === String(port);
}
