// Turns snapshots of the node's parts into the plain views of web/pages/. Pages read nothing
// themselves.

import type { FrameView, Theme } from "../../../../web/pages/base/frame.tsx";
import type { ClusterView, PoolView, RingSummary } from "../../../../web/pages/base/pool_view.ts";
import { withPageWords } from "../../../../web/pages/pool/status/problem_words.ts";
import { readWord } from "../../app/gateway_word.ts";
import type { Services } from "../../app/services.ts";
import { loginMarkOf } from "../../http/session.ts";
import { originsFor } from "../../app/shared_urls.ts";
import { assetAddresses } from "../../app/static_files.ts";
import { formsOf } from "./page_forms.ts";
import { createRingReader, type RingReader } from "./ring_view.ts";
import { canSeed } from "../../app/tab_bundle.ts";
import { createTrafficLog } from "../../rest/pool/traffic_log.ts";
import { copiesKnown, isSettled } from "../../rest/files/copies_known.ts";
import { homeOf } from "../../../../shared/access/people/rights.ts";
import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import {
  createSteadyHeadline,
  type Headline,
  headlineOf,
  type HeadlineView,
  wantedOf,
} from "../../../../web/pages/pool/status/health.ts";

/** The cookie with the theme; it is no secret. */
export const themeCookie = "skyring-theme";
const minuteMs = 60_000;
/** One for each minute of the last hour. */
const ringsMax = 60;

export interface Views {
  readonly ring: RingReader;
  /** The ring at the worst moment of a past minute; undefined if nobody saw it. */
  ringAt(minutesAgo: number): RingSummary | undefined;
  /** The pool; `request` tells how the visitor reached the page. */
  pool(request?: Request): PoolView;
  /** The headline of the overview. */
  headline(view: PoolView, request: Request): Headline;
  /** The same state for the header of any page, from less data. Undefined for a member. */
  state(request: Request): FrameView["state"];
  frame(request: Request): FrameView;
  /** Whether the numbers of copies are right: only after this node has heard from the others. */
  copiesKnown(): boolean;
  /** Names of members by id, and whether they answer. */
  members(): ReadonlyMap<string, { readonly name: string; readonly answers: boolean }>;
}

/** The views of a node's services. @throws never */
export function createViews(services: Services): Views {
  const traffic = createTrafficLog();
  const ring = createRingReader(services.ring);
  const rings = new Map<number, RingSummary>();
  services.history.onMinute((from) => {
    const { ring: now } = look(null);
    if (now !== null) rings.set(from, now);
    for (const old of [...rings.keys()].slice(0, -ringsMax)) rings.delete(old);
  });
  const byName = new Intl.Collator("en", { numeric: true });
  const nodes = () =>
    [...services.nodes()].sort((left, right) => byName.compare(left.name, right.name));
  /** The members and their ring now. */
  const look = (cluster: ClusterView | null) => {
    const status = services.status();
    const now = services.now();
    // The netmap has the last message, which may come from a process that is being started.
    const members = nodes().map((node) => {
      const since = services.history.silentSince(node.id);
      return since === null || node.lastSeenAt === 0 ? node : { ...node, lastSeenAt: since };
    });
    const seen = { cluster, settled: isSettled(status, members, now) };
    const shape = ring.view(members, { ...status.roster, now, ...seen });
    return { now, status, ...seen, nodes: members, ring: shape };
  };
  const steady = createSteadyHeadline();
  const headline = (view: HeadlineView, request: Request): Headline => {
    // Error pages have a header too, so an invalid Host must not throw here.
    const hasHost = URL.canParse(`http://${request.headers.get("host")}`);
    const linkReach = hasHost ? originsFor(request, services.config).link.reach : "anyone";
    return steady(headlineOf(view, { name: services.caller.name, linkReach }), view.now);
  };
  const state = (request: Request): FrameView["state"] =>
    services.caller.role === "admin" ? headline(briefView(services, request), request) : undefined;
  return {
    ring,
    headline,
    state,
    ringAt: (minutesAgo) =>
      rings.get((Math.floor(services.now() / minuteMs) - minutesAgo) * minuteMs),
    pool(request) {
      const word = request && readWord(request.headers, services.config);
      const peers = services.peers();
      const seen = look(word?.cluster ?? null);
      let health: PoolView["health"] | undefined;
      let found: Pick<PoolView, "outage"> | undefined;
      return {
        ...seen,
        // These are getters because they are expensive, and most pages do not use them.
        get health() {
          return health ??= withPageWords(services.health.report());
        },
        get outage() {
          return (found ??= { outage: services.health.outage() }).outage;
        },
        traffic: traffic.sample(seen.now, { wanted: wantedOf(seen.nodes), peers }),
        incidents: services.history.incidents(),
        minutes: services.history.minutes(),
        files: services.fileCount(),
        jobs: services.nodeActions.jobs().filter((job) => !jobEnded(job)),
      };
    },
    frame: (request) => ({ ...frameOf(services, request), state: state(request) }),
    copiesKnown: () => copiesKnown(services),
    members: () =>
      new Map(nodes().map(({ id, name, state }) => [id, { name, answers: state === "alive" }])),
  };
}

function briefView(services: Services, request: Request): HeadlineView {
  const [status, nodes, now] = [services.status(), services.nodes(), services.now()];
  return {
    now,
    status,
    nodes,
    settled: isSettled(status, nodes, now),
    cluster: readWord(request.headers, services.config)?.cluster ?? null,
    health: services.health.recentReport(),
    outage: services.health.outage(),
    incidents: services.history.incidents(),
    files: services.fileCount(),
  };
}

function frameOf(services: Services, request: Request): Omit<FrameView, "state"> {
  const status = services.status();
  const url = new URL(request.url);
  const { name, role, maySeed } = services.caller;
  return {
    version: services.config.version,
    group: status.group,
    node: { name: status.name, id: status.id },
    theme: themeOf(request.headers.get("cookie") ?? ""),
    canSeed: canSeed() && (role === "admin" || maySeed),
    user: name === undefined ? null : {
      name,
      displayName: services.accounts.displayNames.get(name) ?? name,
      isMember: role !== "admin",
      home: homeOf(services.caller),
    },
    emptyPages: (["set", "key"] as const).filter((kind) => services.recordCount(kind) === 0)
      .map((kind) => `${kind}s` as const),
    here: request.method === "GET" ? url.pathname + url.search : "/",
    forms: formsOf(request),
    userId: services.caller.id ?? "token",
    loginMark: loginMarkOf(request.headers),
    assets: assetAddresses(),
    lacksScripts: !canSeed(),
  };
}

/** The theme in a Cookie header; anything else is auto. @throws never */
export function themeOf(cookie: string): Theme {
  const value = new RegExp(`(?:^|;\\s*)${themeCookie}=(light|dark)(?:;|$)`).exec(cookie)?.[1];
  return value === "light" || value === "dark" ? value : "auto";
}
