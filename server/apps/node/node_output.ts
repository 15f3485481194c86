// What a node prints besides its log: how to reach it, and for a person the news of its pool.

import { join } from "node:path";
import { version } from "../../../shared/base/version.ts";
import { printable } from "../../../shared/base/visible.ts";
import { type PoolLook, PoolNews } from "../../../shared/upkeep/health/pool_news.ts";
import { secondMachineAdvice } from "../../../shared/upkeep/health/stale_advice.ts";
import type { NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import { lineHint } from "../../api/line/line_address.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { idlePollMs, type IdleScheduler } from "../../platform/work/idle_scheduler.ts";
import type { Log } from "../../platform/work/log.ts";
import type { Config } from "../launch/config.ts";
import { banner, isForPerson, isRelayed, newsMark, tellPerson } from "../launch/process_output.ts";
import { supervisedVariable } from "../launch/supervisor.ts";
import type { NodeView } from "./admin/node_view.ts";
import type { Seat } from "./seat/seat.ts";
import { outdatedInvitationWarning } from "../../platform/disk/pool_secret.ts";
import { startOf } from "../launch/start_command.ts";

const openAdvice = 'choose "Open to my network" in the dashboard';
const readyPollMs = 10;
const newsDelay = { ms: 1_000, idleMs: idlePollMs };

/** What a running node can tell of itself. */
export interface NodeFace {
  /** Peer id. */
  readonly id: string;
  /** The address on which it listens, which the dashboard may have set. */
  readonly host: string;
  /** Whether it uses --https-lan, which the dashboard may have set too. */
  readonly httpsLan: boolean;
  /** HTTP base URL for this machine. */
  readonly http: string;
  /** A new address that opens the dashboard once. */
  readonly dashboard: () => string;
  /** A token with which other machines join. It contains the group's secret. */
  readonly invite: () => string;
  /** Multiaddrs with `/p2p/`. */
  readonly p2p: readonly string[];
  /** Line protocol address, when it listens. */
  readonly line: string | null;
  readonly scheduler: Pick<IdleScheduler, "every">;
  /** The pool as it sees it now. */
  readonly look: () => Omit<PoolLook, "now" | "nodes"> & {
    readonly nodes: readonly NodeSnapshot[];
  };
}

interface Place {
  readonly seat: Seat;
  readonly config: Config;
}

/** Says that the node runs, and tells a person its news from then on. @returns what ends that */
export function announce(node: NodeFace, place: Place & { readonly log: Log }): () => void {
  const { seat: { name, lock }, config, log } = place;
  const chosen = place.seat.secrets[0];
  const outdated = outdatedInvitationWarning(config, { folder: lock.folder, chosen });
  if (outdated !== undefined) log.warn("invitation_outdated", outdated);
  if (place.seat.wasEmptied) {
    log.warn("folder_emptied", {
      folder: lock.folder,
      why: "its node had left the pool, so its blocks and databases were deleted for a new node",
    });
  }
  const isAdvertised = config.advertise.length + config.https.length > 0;
  if (!isAdvertised && startOf(config).kind === "container") {
    log.warn("address_not_advertised", {
      why: "invitations contain this container's own address, which other machines may not reach",
      help: "to add machines, set SKYRING_ADVERTISE=http://HOST:PORT to the published address",
    });
  }
  if (isForPerson(config)) {
    if (!isRelayed()) console.log(nodeBanner(node, place));
    return tellNews(node, place);
  }
  const { id, http, p2p, line } = node;
  // A log has no secret: the folder holds the token.
  const pool = poolWords(place.seat);
  const facts = { name, id, group: config.group, pid: Deno.pid, http, p2p, line };
  if (config.log === "json") {
    log.info("node_listens", { ...facts, data: lock.folder, ...pool && { pool } });
  } else console.log(welcome(node, place));
  return () => {};
}

/** Prints the one line of a temporary node, once it takes writes. @returns what cancels that */
export function announceWhenReady(
  { http: url, view }: Pick<NodeFace, "http"> & { readonly view: Pick<NodeView, "ready"> },
  { token }: Seat,
): () => void {
  const timer = setInterval(() => {
    if (!view.ready().ready) return;
    clearInterval(timer);
    console.log(JSON.stringify({ url, token }));
  }, readyPollMs);
  return () => clearInterval(timer);
}

/** Says which pool a new node has chosen, if the user may expect another. */
function poolWords({ joinedFolder, apartFrom }: Seat): string | undefined {
  if (joinedFolder !== undefined) return `joins the running pool of ${joinedFolder}`;
  return apartFrom && `new, and separate from the running pool of ${apartFrom}`;
}

function tellNews(node: NodeFace, { seat }: Place): () => void {
  const news = new PoolNews();
  return node.scheduler.every(newsDelay, () => {
    const look = node.look();
    const items = news.of({ ...look, now: performance.now() });
    // The nodes of a cluster share one terminal, so only the first that answers speaks.
    const [first] = look.nodes.filter(({ state, zone }) => state === "alive" && zone === seat.zone)
      .map(({ name }) => name).sort();
    for (const { kind, text } of items) {
      if (!isRelayed()) tellPerson(printable(text));
      else if (kind === "change" && first === seat.name) tellPerson(newsMark + printable(text));
    }
  });
}

function nodeBanner(node: NodeFace, { seat, config }: Place): string {
  const token = tokenWords(seat);
  const pool = poolWords(seat);
  const isLocal = isLoopback(node.host);
  const isOneMachine = config.join.length === 0 &&
    new Set(node.look().nodes.map(({ zone }) => zone)).size <= 1;
  const local = `run \`deno task node\` again. For other machines, ${openAdvice}.`;
  return banner({
    title: `Skyring ${version}: node ${seat.name} is running.`,
    rows: {
      Data: seat.lock.folder,
      ...pool === undefined ? {} : { Pool: pool },
      ...token === undefined ? {} : { Token: token },
      ...isLocal ? { "More nodes": local } : {},
      ...!isLocal && isOneMachine ? { Note: secondMachineAdvice } : {},
    },
    command: isLocal ? undefined : ["To add another machine, run there:", joinCommand(node)],
    link: node.dashboard(),
  });
}

function tokenWords({ token, tokenMade, awaitsToken, lock }: Seat): string | undefined {
  const kept = `kept in ${join(lock.folder, "token")}`;
  if (tokenMade && token !== undefined) return `${token}  (shown once; ${kept})`;
  return awaitsToken ? `same as the pool's; ${kept}` : undefined;
}

/** The command that adds another machine to this node's pool. */
export function joinCommand({ httpsLan, invite }: NodeFace): string {
  return `deno task node --host 0.0.0.0 ${httpsLan ? "--https-lan " : ""}--join ${invite()}`;
}

/** For pipes and files. Programs read these lines. */
function welcome(node: NodeFace, { seat, config }: Place): string {
  const isInCluster = Deno.env.get(supervisedVariable) === "1";
  const token = tokenWords(seat);
  const pool = poolWords(seat);
  const rows: (readonly [string, string])[] = [
    // The gateway of a cluster prints the one address that logs in.
    ["dashboard", isInCluster ? `${node.http}/` : node.dashboard()],
    ...node.p2p.map((address, index) => [index === 0 ? "p2p" : "", address] as const),
    ...(node.line === null ? [] : [["line", node.line + lineHint(config)] as const]),
    ["data", seat.lock.folder],
    ...(pool === undefined ? [] : [["pool", pool] as const]),
    ...(token === undefined ? [] : [["token", token] as const]),
    isLoopback(node.host)
      ? [
        "join",
        `deno task node, on this machine; for other machines, ${openAdvice}`,
      ]
      : isInCluster
      ? ["join", "deno task cli invite prints the command for another machine"]
      : ["join", `on the other machine: ${joinCommand(node)}`],
  ];
  const lines = rows.map(([name, value]) => `  ${name.padEnd(10)} ${value}`);
  return [`Skyring node ${seat.name} of pool ${config.group}, pid ${Deno.pid}`, ...lines].join(
    "\n",
  );
}
