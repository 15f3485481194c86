// Problems of the network between members that run: pairs without a connection, pairs whose only
// connection is relayed by one member, and sites that depend on one IP address.

import { idEnding } from "../../base/ids.ts";
import { reportedNodesMax } from "../../cluster/membership/node_report.ts";
import type { MemberFacts } from "./facts.ts";
import { type HealthReport, type Problem, problem } from "./problem.ts";
import { namesOf, type Survey } from "./survey.ts";
import { byButton, orAccept } from "./remedy.ts";

/** The members that alone connect some others. The owner may accept them. */
export function singleRelays({ present }: Survey): Problem[] {
  return [...onlyRelays(present)].map(([relay, nodes]) =>
    problem("single_relay", {
      nodes: [relay, ...nodes],
      message:
        `${relay.name} is the only relay between ${namesOf(nodes)}. If it stops, they cannot ` +
        "reach each other.",
      action: [
        "Forward the --p2p-port of one of them, and start it with " +
        "--advertise /dns4/NAME/tcp/PORT, or add a second node that all nodes can reach.",
        orAccept,
      ],
    })
  );
}

/** The members whose router's IP address is the pool's only public one. It may be static. */
export function numericAddresses({ present }: Survey): Problem[] {
  const nodes = present.filter(({ report }) => report?.needsDns);
  return nodes.length === 0 ? [] : [problem("numeric_address", {
    nodes,
    message: `Other sites reach this pool only at the public IP address of ${namesOf(nodes)}. ` +
      "If that address changes, they cannot reconnect.",
    action: [
      "Set up dynamic DNS on that router, and use --advertise /dns4/NAME/tcp/PORT.",
      byButton(" If the address is static, run `skyring health --accept`."),
    ],
  })];
}

/** Whether a node alone connects some others, also if the owner has accepted that. */
export function isOnlyRelay({ problems, accepted }: HealthReport, id: string): boolean {
  return [...problems, ...accepted]
    .some(({ code, nodes }) => code === "single_relay" && nodes[0]?.id === id);
}

/** Each member that alone can relay between some others, with those others. */
function onlyRelays(members: readonly MemberFacts[]): Map<MemberFacts, MemberFacts[]> {
  const names = (list: readonly string[] | undefined, { id }: MemberFacts) =>
    list?.includes(idEnding(id)) === true;
  const relays = members.filter(({ report }) => report !== undefined && !report.noRelay);
  const mayReach = ({ report }: MemberFacts, relay: MemberFacts) =>
    names(report?.links?.direct, relay) || report?.links?.direct.length === reportedNodesMax;
  const tellers = members.filter(({ report }) => report?.links !== undefined);
  const found = new Map<MemberFacts, MemberFacts[]>();
  for (const one of tellers) {
    for (const other of tellers.filter((each) => names(one.report?.links?.relayed, each))) {
      const [only, second] = relays.filter((relay) =>
        relay !== one && relay !== other && mayReach(one, relay) && mayReach(other, relay)
      );
      if (only === undefined || second !== undefined) continue;
      const known = [...found.get(only) ?? [], one, other];
      found.set(only, members.filter((node) => known.includes(node)));
    }
  }
  return found;
}

/** The pairs of members that answer the others, but not each other. */
export function brokenLinks({ present }: Survey): Problem[] {
  const alive = present.filter(({ state }) => state === "alive");
  const misses = (one: MemberFacts, other: MemberFacts) =>
    one.report?.unreached?.includes(idEnding(other.id)) === true;
  const tellers = alive.filter(({ report }) => report?.unreached !== undefined);
  return tellers.flatMap((one) =>
    alive.filter((other) => misses(one, other) && (one.name < other.name || !misses(other, one)))
      .map((other) => {
        const nodes = one.name < other.name ? [one, other] : [other, one];
        return problem("link_broken", {
          nodes,
          message: `${namesOf(nodes)} cannot reach each other, so requests through them may fail.`,
          action: "Check the network and the firewalls between the two machines. Until then, " +
            "use another node.",
        });
      })
  );
}
