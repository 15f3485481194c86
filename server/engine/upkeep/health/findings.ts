// The checks of the pool that `doctor` and the dashboard share: the health report by subject, and
// whether this machine reaches the ports of each member.

import type { Shaped } from "../../../../shared/api/fields.ts";
import type { healthAnswer } from "../../../../shared/api/health_answers.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { Finding } from "../../../../shared/upkeep/health/finding.ts";
import { isFault } from "../../../../shared/upkeep/health/problem.ts";
import { kindOf } from "../../../../shared/upkeep/health/problem_kinds.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { urlAddress } from "../../../platform/net/addresses/address.ts";
import { isPublicAddress } from "../../../platform/net/addresses/entry_addresses.ts";
import { hostsOf } from "../../../platform/net/addresses/http_address.ts";
import { describeScrubPeriods } from "../../../../shared/upkeep/health/schedule_problems.ts";

type Health = Pick<
  Shaped<typeof healthAnswer>,
  "problems" | "room" | "scrubs" | "summary" | "advice"
>;
type Member = Pick<NodeSnapshot, "id" | "name" | "state" | "version" | "http" | "addresses"> & {
  readonly via?: string | undefined;
  readonly roundTripMs?: number | null | undefined;
};

/** The members of the pool, and the connections of the examined node. */
interface Topology {
  readonly members: readonly Member[];
  readonly peers: readonly { readonly id: string; readonly address: string }[];
}

const reachMsMax = 3_000;
/** Round trips to reach a node: TCP and TLS handshakes, the request, and one retransmission. */
const reachRoundTrips = 4;

/** All findings. A node that asks gives its id as `self`, and does not try its own ports. */
export async function examinePool(
  report: Health,
  { members, peers, self }: Topology & { readonly self?: string },
): Promise<readonly Finding[]> {
  const others = members.filter(({ id, state }) => state === "alive" && id !== self);
  return [
    ...findingsOf(report, members.length),
    ...(report.advice ?? []).filter(({ code }) => code === "node_overloaded").map(
      ({ message, action }): Finding => ({
        what: "load",
        state: "warning",
        found: message,
        todo: action,
      }),
    ),
    ...findingOfVersions(report, members),
    ...await Promise.all(others.map((one) => reach(one, { members, peers }))),
  ];
}

/** The problems of the health report as findings, and a good finding for each subject without. */
export function findingsOf(
  { problems, room, scrubs, summary }: Health,
  members: number,
): Finding[] {
  const found = problems.map((problem): Finding => {
    const { code, message, action, remedy } = problem;
    const what = kindOf(code)?.subject ?? "health";
    const state = isFault(problem) ? "bad" : "warning";
    return {
      what,
      state,
      found: message,
      todo: action,
      code,
      ...remedy && { wording: remedy.wording },
    };
  });
  // A node that has just started knows nothing that it could call good.
  if (problems.some(({ code }) => code === "starting")) return found;
  const mayFail = ["names", "space", "clock"].some((what) =>
    found.some((one) => one.what === what && one.state === "bad")
  );
  const isScrubOverdue = problems.some(({ code }) => code === "scrub_overdue");
  const good = {
    ...mayFail ? {} : { writing: "the pool accepts writes" },
    members: `${members} of ${members} are responding`,
    ...problems.length > 0 ? {} : { copies: summary },
    ...scrubs && !isScrubOverdue ? { scrub: describeScrubPeriods(scrubs) } : {},
    space: `${formatSize(room.free)} free with ${counted(room.copies, "copy")}`,
  };
  return [
    ...Object.entries(good).filter(([what]) => found.every((one) => one.what !== what))
      .map(([what, text]): Finding => ({ what, state: "good", found: text })),
    ...found,
  ];
}

/** The versions of the members. If they differ, the report has said so. */
function findingOfVersions({ problems }: Health, items: readonly Member[]): Finding[] {
  if (problems.some(({ code }) => code === "version_differs")) return [];
  const told = Map.groupBy(items, ({ version }) => version || "unknown");
  const found = [...told].map(([version, nodes]) =>
    `${version} on ${nodes.map(({ name }) => name).join(", ")}`
  ).join("; ");
  const isRefused = problems.some(({ code }) => code === "version_refused");
  return found === "" ? [] : [{ what: "versions", state: isRefused ? "warning" : "good", found }];
}

/** Whether this machine reaches the two ports of a member. */
async function reach(member: Member, { members, peers }: Topology): Promise<Finding> {
  const what = `reach ${member.name}`;
  // Its address is one of another network. Here it may even be that of this machine.
  const relay = members.find(({ id }) => id === member.via);
  if (relay !== undefined) return { what, state: "good", found: `through ${relay.name}` };
  const { http } = member;
  // A node behind another site's router is not probed, because its HTTP port should stay closed.
  const remote = peers.find(({ id, address }) => id === member.id && isPublicAddress(address));
  if (remote !== undefined && !isPublicAddress(urlAddress(http ?? "") ?? "")) {
    return { what, state: "good", found: `connected at ${hostsOf([remote.address])[0]}` };
  }
  const tcp = peerPortOf(member);
  const timeoutMs = reachMsMax + Math.ceil(reachRoundTrips * (member.roundTripMs ?? 0));
  if (!http) {
    return { what, state: "warning", found: "it has no HTTP address", todo: "see --advertise" };
  }
  try {
    const answer = await fetch(`${http}/health`, { signal: AbortSignal.timeout(timeoutMs) });
    await answer.body?.cancel();
  } catch {
    const todo = "open this port to the local network only, or correct --advertise; " +
      "nodes at other sites need only --p2p-port";
    return { what, state: "warning", found: `${http} is not reachable from here`, todo };
  }
  if (tcp === undefined || await isOpen(tcp, timeoutMs)) {
    return { what, state: "good", found: `${http} responds` };
  }
  const found = `${http} responds, but port ${tcp.port} is not reachable from here`;
  return {
    what,
    state: "warning",
    found,
    todo: "open that port in the firewall (--p2p-port) for faster transfers",
  };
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

async function isOpen(
  port: { hostname: string; port: number },
  timeoutMs: number,
): Promise<boolean> {
  const late = AbortSignal.timeout(timeoutMs);
  try {
    (await Deno.connect({ ...port, signal: late })).close();
    return true;
  } catch {
    return false; // refused, or no answer in time
  }
}
