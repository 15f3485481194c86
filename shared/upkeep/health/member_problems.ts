// Problems of membership: nodes that are away or cannot reach each other, and the names that cannot
// be changed without them.

import { idEnding } from "../../base/ids.ts";
import { upgradeDetour } from "../../base/version.ts";
import { capital, listed, percent, sinceText } from "../../base/words.ts";
import { majority } from "../../cluster/consensus/roster_change.ts";
import { isEpochAccepted } from "./acceptance.ts";
import type { MemberFacts } from "./facts.ts";
import { shareOf } from "./layout.ts";
import { brokenLinks } from "./link_problems.ts";
import { type NamedNode, type Problem, problem } from "./problem.ts";
import { forgetCommand, mayForget, namesOf, type Survey, verbFor } from "./survey.ts";
import { byButton, run, tools } from "./remedy.ts";

/** All problems of membership. */
export function memberProblems(pool: Survey): Problem[] {
  return [
    ...pool.lacksQuorum ? [noQuorum(pool)] : [...namesBlocked(pool), ...withoutVotes(pool)],
    ...pool.away.filter(({ id }) => !pool.refused.has(idEnding(id))).map((one) => away(pool, one)),
    ...refusedVersions(pool),
    ...expelled(pool),
    ...brokenLinks(pool),
  ];
}

function noQuorum(pool: Survey): Problem {
  const council: readonly string[] = pool.roster?.council ?? [];
  const nodes = pool.members.filter(({ id, state }) => state !== "alive" && council.includes(id));
  const needed = Math.max(1, nodes.length - Math.floor(council.length / 2));
  const who = nodes.length === 0
    ? "more nodes are online"
    : needed === 1
    ? `${namesOf(nodes, "or")} is back`
    : `${needed} of ${namesOf(nodes)} are back`;
  // From here, a dead machine and a broken network look the same. So the advice names no node.
  const otherwise = nodes.length > 0 && nodes.every(({ state }) => state === "left")
    ? []
    : [" If a machine will never return, ", run(tools.forceForget), "."];
  const isRefused = nodes.some(({ refused }) => refused !== undefined);
  const offline = nodes.length === 0 ? "the offline nodes" : verbFor(nodes, ["it", "them"]);
  return problem("no_quorum", {
    nodes,
    message: `Nothing can be saved, and reads may fail, until ${who}.`,
    action: isRefused ? "Upgrade the nodes that run the older version. Keep their data folders." : [
      `Start ${offline} again, or fix the network connection of ${pool.self.name}. If the ` +
      `addresses have changed, start ${pool.self.name} once with \`--join\` and the new ` +
      "address of another node.",
      ...otherwise,
    ],
  });
}

function namesBlocked(pool: Survey): Problem[] {
  const { share, waitsFor } = pool.undecided;
  const nodes = waitsFor.map((node) => ({ ...node, name: bestName(pool, node) }))
    .sort((one, other) => one.name < other.name ? -1 : 1);
  if (nodes.length === 0) return [];
  const forget = nodes.filter((node) => mayForget(pool, node));
  const some = share < 1 ? `${capital(percent(share))} of all files cannot` : "No file can";
  const until = nodes.length <= 2
    ? `${namesOf(nodes, "or")} is back`
    : `more of ${namesOf(nodes)} are back`;
  const commands = listed(forget.slice(0, 3).map((node) => forgetCommand(pool, node)));
  const otherwise = forget.length === 0 ? [] : [
    byButton(` If ${verbFor(forget, ["its disk is", "their disks are"])} lost, run ${commands}.`),
  ];
  return [problem("names_blocked", {
    nodes,
    forget,
    message: `${some} be read or changed until ${until}.`,
    action: [`Start ${namesOf(nodes, nodes.length <= 2 ? "or" : "and")} again.`, ...otherwise],
  })];
}

/** Names of which too few deciders can vote, because some of those have no space for it. */
function withoutVotes({ present, away, layout }: Survey): Problem[] {
  const full = present.filter(({ report }) => report?.cannotVote);
  const votes = (id: string, out: readonly NamedNode[]) => out.every((node) => node.id !== id);
  const decides = (ids: readonly string[], out: readonly NamedNode[]) =>
    ids.filter((id) => votes(id, out)).length >= majority(ids.length);
  const blocked = full.length === 0
    ? []
    : layout.deciders.filter(({ nodes }) =>
      decides(nodes, away) && !decides(nodes, [...away, ...full])
    );
  if (blocked.length === 0) return [];
  const some = blocked.length < layout.deciders.length
    ? `${capital(percent(shareOf(blocked)))} of all files cannot`
    : "No file can";
  return [problem("names_blocked", {
    nodes: full,
    message: `${some} be saved or deleted: ${namesOf(full)} ${verbFor(full, ["has", "have"])} ` +
      "no disk space left at all.",
    action: `Free some space on ${verbFor(full, ["that disk", "those disks"])}.`,
  })];
}

/** A node that joined later may know a former member only from the reports of others. */
function bestName({ members, present }: Survey, { id, name }: NamedNode): string {
  const told = present.flatMap(({ report }) => report?.awaited ?? [])
    .find((one) => id.endsWith(one.node) && one.name !== one.node);
  return members.find((one) => one.id === id)?.name ?? told?.name ?? name;
}

function away(pool: Survey, node: MemberFacts): Problem {
  const { name, state, lastSeenAt } = node;
  if (state === "left") {
    return problem("node_stopped", {
      nodes: [node],
      message: `${name} is stopped.`,
      action:
        "Start it again on its machine, with the same command or service. If it stays offline " +
        "while the others run for several days, the pool removes it.",
    });
  }
  const forget = mayForget(pool, node) ? [node] : [];
  const otherwise = forget.length === 0 ? [] : [
    " If it stays offline, the pool removes it. If its disk is lost, ",
    run({
      text: forgetCommand(pool, node),
      link: [`Forget ${name}`, `/ui/node?order=forget&node=${node.id}`],
    }),
    ".",
  ];
  return problem("node_down", {
    nodes: [node],
    forget,
    message: lastSeenAt > 0
      ? `${name} has not responded for ${sinceText(pool.now - lastSeenAt)}.`
      : `${name} is not responding.`,
    action: [
      `If ${name} has exited, start it again; its log shows whether a fault or a failure ` +
      "drill stopped it. Otherwise check its power and network connection.",
      ...otherwise,
    ],
  });
}

function refusedVersions(pool: Survey): Problem[] {
  return [...pool.refused].map(([ending, version]) => {
    const node = [...pool.members, ...pool.expelled].find(({ id }) => id.endsWith(ending)) ??
      { id: ending, name: `Node ${ending}` };
    const runs = version === "" ? "a version" : `version ${version},`;
    const clash = pool.members.find(({ id }) => id === node.id)?.refused;
    // An older version may not open the data of a newer one, so the advice is always an upgrade.
    const [here, action] = clash?.mustUpgrade === "this node"
      ? [
        pool.self.name,
        `Upgrade ${pool.self.name} to that version. Keep the data folders of both nodes.`,
      ]
      : [
        "this pool",
        clash === undefined
          ? "Upgrade the nodes that run the older version. Keep their data folders."
          : "Upgrade it to the version of the other nodes, and start it again. Keep its data.",
      ];
    return problem("version_refused", {
      nodes: [node],
      message: `${node.name} runs ${runs} ${version === "" ? "that" : "which"} ${here} cannot ` +
        "work with.",
      action: `${action} ${upgradeDetour(version)}`.trim(),
    });
  });
}

function expelled(pool: Survey): Problem[] {
  const { members, replicas } = pool;
  const isOpen = (node: Survey["expelled"][number]) =>
    !isEpochAccepted(pool, node.epoch) && !pool.refused.has(idEnding(node.id));
  const left = members.length < replicas
    ? `, so files have ${members.length} of ${replicas} copies`
    : " because it was offline";
  return pool.expelled.filter(isOpen).map((node) =>
    problem("node_expelled", {
      nodes: [node],
      forget: mayForget(pool, node) ? [node] : [],
      message: `${node.name} was removed from the pool${left}.`,
      // Neither a new node nor an acceptance frees the names that wait for it.
      action: pool.undecided.waitsFor.some(({ id }) => id === node.id)
        ? `Start ${node.name} again. Some files cannot be saved without it.`
        : [
          `Start ${node.name} again, or add another node.`,
          byButton(" To continue without it, run `skyring health --accept`."),
        ],
    })
  );
}
