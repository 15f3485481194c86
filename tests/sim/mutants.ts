// The rules of consensus, each broken on purpose. The simulator must catch all of them. A mutant is
// a change of source text in a copy of shared/ and of the simulator (broken_copy.ts).

import { assertPatchesFit, loadBroken, type Patch } from "./broken_copy.ts";

const patched = "shared/cluster/consensus";
const acceptor = "acceptor.ts";
const proposer = "proposer.ts";
const council = "council_proposer.ts";

/** By the rule's name in shared/cluster/consensus/CONSENSUS.md, from M1 to F3. */
const patches = {
  // M1: an acceptor still serves requests of an older epoch.
  "serve-older-epoch": [{
    file: "consensus.ts",
    from: "return sendRosters(core, { to: from, after: epoch });\n    }\n    if (epoch >",
    to: `if (!sameLine || !["get", "prepare", "accept", "create"].includes(body.kind)) {
        return sendRosters(core, { to: from, after: epoch });
      }
    }
    if (epoch >`,
  }],
  // M1: a slot is read before the newer roster is persisted.
  "handover-before-roster": [{
    file: "consensus.ts",
    from: "if (epoch > roster.epoch) return",
    to: 'if (epoch > roster.epoch && body.kind !== "slot-read") return',
  }],
  // R5: an adopted roster is not on disk after a restart.
  "forget-adopted-roster": [{
    file: "chain.ts",
    from:
      'core.write({ kind: "roster", roster });\n  core.write({ kind: "council", state: null });',
    to: 'core.write({ kind: "council", state: null });',
  }],
  // R10: a member gets the point of its id's hash, also if another one has it.
  "point-by-hash-alone": [{
    file: "../ring/points.ts",
    from: "while (taken.has(point))",
    to: "while (false)",
  }],
  // R10: each roster gives out all points anew.
  "points-dealt-anew": [{
    file: "../ring/points.ts",
    from: "const taken = new Set(",
    to: "members = members.map(({ point: _, ...rest }) => rest);\n  const taken = new Set(",
  }],
  // R10: a member that comes back gets its old point, also if another one has it.
  "old-point-taken-back": [{
    file: "roster_change.ts",
    from: "draft.members.every((member) => member.point !== point)",
    to: "true",
  }],
  // R11: a roster sets the voters although some member may not know them.
  "voters-without-feature": [{
    file: "roster_change.ts",
    from: "if (!features.some(({ name }) => name === votersFeature)) return false;",
    to: "",
  }],
  // R11: a late copy of a request takes a later change back.
  "late-voters-request": [{ file: "roster_change.ts", from: " && voters.since <= at", to: "" }],
  // R11, F3
  "force-forgets-voters": [{
    file: "roster_change.ts",
    from: "{ features: roster.features }),\n    ...(roster.voters === undefined",
    to: "{ features: roster.features }),\n    ...(true",
  }],
  // R12: every roster gets the newest rule.
  "rule-without-feature": [{
    file: "roster_change.ts",
    from: "placementRuleOf(features.map(({ name }) => name));",
    to: "Math.max(2, placementRuleOf(features.map(({ name }) => name)));",
  }],
  // R12, F3
  "force-forgets-rule": [{
    file: "roster_change.ts",
    from: "placement: roster.placement,",
    to: "placement: 1,",
  }],
  // R12, R9: a node joins under a roster from before the feature.
  "old-node-joins-late": [{
    file: "roster_change.ts",
    from: "return features.every(({ since }) => since <= at);",
    to: "return true;",
  }],
  // R11
  "voters-ignore-zones": [{
    file: "../ring/voters.ts",
    from: "if (taken > seats.each || (taken === seats.each && extra === 0)) continue;",
    to: "",
  }],
  // R11: a pool that has shrunk below five keeps all its members as voters.
  "five-of-four": [{ file: "../ring/voters.ts", from: "length < 5)", to: "length < 4)" }],
  // R11: five voters stay although one of three zones then has most of them.
  "five-in-any-zones": [{ file: "../ring/voters.ts", from: "large.length > 1", to: "true" }],
  // H1: three of five voters go on without reading what the other two accepted.
  "carry-five-to-three": [{
    file: "chain.ts",
    from: "after.length >= before.length",
    to: "after.length >= Math.min(3, before.length)",
  }],
  // H2
  "two-of-five-read": [{
    file: "handover.ts",
    from: "if (yes >= majority(deciders.length))",
    to: "if (yes >= Math.min(2, majority(deciders.length)))",
  }],
  // P3
  "two-of-five-accept": [{
    file: proposer,
    from: "accepted.size >= majority(operation.voters.length)",
    to: "accepted.size >= Math.min(2, majority(operation.voters.length))",
  }],
  // A1
  "arriving-answers": [{
    file: acceptor,
    from: 'return stateOf(core.slots, slot).kind === "answering";',
    to: "return core.placement.decidersOf(rosterOf(core)!, slot).includes(core.self);",
  }],
  // A1: a node that is no decider votes for a dead one.
  "stand-ins-counted": [{
    file: acceptor,
    from: "if (rosterOf(core) === undefined || core.slots.unready.has(slot)) return false;",
    to: "if (rosterOf(core) !== undefined) return true;",
  }, {
    file: proposer,
    from: "operation.deciders = core.placement.decidersOf(roster, operation.slot);",
    to: `const deciders = core.placement.decidersOf(roster, operation.slot);
    const spare = [...core.alive].filter((id) => !deciders.includes(id)).sort();
    operation.deciders = deciders.map((id) => core.alive.has(id) ? id : spare.shift() ?? id);`,
  }],
  // H2
  "previous-configuration-only": [{
    file: "handover.ts",
    from: "const from = round.configuration;",
    to: "return true;\n      const from = round.configuration;",
  }],
  // H2
  "one-yes-stops": [{
    file: "handover.ts",
    from: "if (yes >= majority(deciders.length)) return true;",
    to: "if (yes >= 1) return true;",
  }],
  // H2
  "one-owner-read": [{
    file: "handover.ts",
    from: "      configuration,\n      since",
    to: "      configuration: { ...configuration, deciders: configuration.deciders.slice(0, 1) }," +
      "\n      since",
  }],
  // H1
  "carry-three-to-one": [{
    file: "chain.ts",
    from: "const { sole } = state;",
    to: "const sole = true;",
  }],
  // H1: a decider that was alone goes on alone after another one read the slot.
  "sole-though-read": [{
    file: "slot_reader.ts",
    from: '  core.setSlots({ kind: "answering", sole: false }, shared);\n',
    to: "",
  }],
  // P3: an accept that follows from one promise is counted from the other deciders.
  "sole-promise-for-all": [{
    file: proposer,
    from: "const isAlone = sole !== undefined;",
    to: "const isAlone = false;",
  }],
  // H3: the node's own older rows stay beside those that it read.
  "keep-own-rows": [{
    file: "consensus.ts",
    from: "createHandover(core, core.install)",
    to: `createHandover(core, (slots) => {
    for (const slot of slots) {
      const own = core.rows.scan(slot, { after: "", limit: Number.MAX_SAFE_INTEGER });
      const rows = own.filter(({ accepted }) => accepted !== null);
      core.write({ kind: "stage", slot, rows });
    }
    core.install(slots);
  })`,
  }],
  // H4
  "former-drops-at-once": [{
    file: "settle.ts",
    from: "askAt = core.now + core.prng.between(0, intervalMs());",
    to: "askAt = core.now + core.prng.between(0, intervalMs());" +
      "\n      forget([...former()]);",
  }],
  // H4
  "former-drops-on-majority": [{
    file: "settle.ts",
    from: "return yes >= deciders.length;",
    to: "return yes >= majority(deciders.length);",
  }],
  // R8
  "leaver-exits-early": [{
    file: "consensus.ts",
    from: "return unsettled === 0 && settling.isKnown();",
    to: 'return core.slots.states.every((one) => one.kind !== "held" || one.through === 0);',
  }],
  // Outputs do not wait for the disk.
  "reply-before-disk": [{
    file: "../../../tests/sim/sim_node.ts",
    from: "  node.outbox?.put(outputs);",
    to: `  for (const output of outputs) {
    if (output.kind !== "persist") leave(world, node, output);
  }
  for (const output of outputs) {
    if (output.kind !== "persist") continue;
    node.disk.write(output.writes);
    const at = world.queue.now + world.prng.next() * world.syncMs;
    plan(world, node, at, () => node.disk.sync(1));
  }`,
  }],
  // A promise for a register is not written to disk.
  "register-forgets-promises": [{
    file: acceptor,
    from:
      '    core.write({ kind: "row", slot, row: { ...row, promised: ballot }, isPromise: true });\n',
    to: "",
  }],
  // A promise for a roster is not written to disk.
  "council-forgets-promises": [{
    file: "council_seat.ts",
    from: "const { state, reply } =",
    to: "held = null;\n      const { state, reply } =",
  }],
  // R2
  "ignore-accepted-roster": [{
    file: council,
    from: "const into = promises[0]?.better ?? null;",
    to: "highest = null;\n    const into = promises[0]?.better ?? null;",
  }],
  // R2
  "minority-council": [{
    file: council,
    from: "const needed = (roster: Roster) => majority(roster.council.length);",
    to: "const needed = (roster: Roster) => Math.max(1, majority(roster.council.length) - 1);",
  }],
  // Ballots of two starts of one node are the same.
  "ballot-reused": [
    { file: "attempt.ts", from: "core.self, core.boot];", to: "core.self, 0];" },
    { file: council, from: "[round, self, host.boot]", to: "[round, self, 0]" },
  ],
  // P3
  "ballot-without-epoch": [{
    file: "ballot.ts",
    from: "return left[0] - right[0] || left[1]",
    to: "return left[1]",
  }],
  // P2
  "fast-read-inherited": [{
    file: "shown.ts",
    from: "return accepted[0] < config ? undefined : first;",
    to: "return config < 0 ? undefined : first;",
  }],
  // P8: the first value of a register needs only a majority.
  "created-by-majority": [{
    file: proposer,
    from: "} else if (arriving.size + accepted.size < voters.length) return;\n" +
      "    if (accepted.size === voters.length) succeed",
    to:
      "} else if (accepted.size < majority(voters.length)) return;\n    if (accepted.size > 0) succeed",
  }],
  // P8: a refusal counts, though the refused value may still be taken up.
  "created-void-too-soon": [{
    file: acceptor,
    from: "if (accepted === null || isCreated(accepted)) return false;",
    to: "if (accepted === null) return false;",
  }],
  // P8: a majority is enough to read a first value.
  "created-read-by-majority": [{
    file: "shown.ts",
    from: "return answers.length === deciders ? first : undefined;",
    to: "return first;",
  }],
  // P8: a first value wins over what a majority accepted.
  "created-outranks": [{
    file: "ballot.ts",
    from: "return [0, round, node, boot];",
    to: "return [_, round, node, boot];",
  }],
  // P9: deciders keep no ballot for the proposer, which relies on it.
  "kept-unpromised": [{
    file: acceptor,
    from: "const kept = keptBallot(ballot);",
    to: "const kept = ballot;",
  }],
  // P9: a kept ballot is used though another node has changed the key, as this node could see.
  "kept-follows-any-value": [{
    file: "kept_ballots.ts",
    from: "return isLast ?",
    to: "return isLast || true ?",
  }],
  // P9: a ballot is kept by a minority.
  "kept-by-minority": [{
    file: proposer,
    from: "noteKept(core, ballot);\n    toAll",
    to: "noteKept(core, ballot);\n    kept.note(operation);\n    toAll",
  }],
  // P11: a read takes the answer of one that began before it was asked.
  "read-shares-earlier-answer": [{
    file: "key_queue.ts",
    from: "at <= first.waitedBehind && ",
    to: "",
  }],
  // P3
  "read-without-write-back": [{
    file: "attempt.ts",
    from: "const idle = read ||",
    to: "if (read) return true;\n    const idle = read ||",
  }],
  // P3
  "failed-without-accept": [{
    file: "attempt.ts",
    from: "const idle = read ||",
    to: "if (failed) return true;\n    const idle = read ||",
  }],
  // P3
  "retry-forgets-attempts": [{
    file: "attempt.ts",
    from: "operation.round = core.rounds;",
    to: "operation.round = core.rounds;\n    operation.mine = [];",
  }],
  // P3: a change that another node has also done is made again.
  "requests-forgotten": [{
    file: proposer,
    from: "judge(change, found",
    to: 'judge(change.kind === "edit" ? { ...change, request: undefined } : change, found',
  }],
  // P3: the caller of an edit gets the result of an attempt that lost.
  "edit-not-replayed": [{ file: proposer, from: "replayWinningEdit(operation);", to: "" }],
  // A node with a new disk keeps its old identity.
  "wiped-keeps-identity": [{
    file: "../../../tests/sim/nemesis.ts",
    from: '  node.state = "gone";\n  world.wiped.add(node.id);\n  launch(world, addNode(world));',
    to: `  const { boot } = node.disk;
  const fresh = addNode(world);
  world.nodes.delete(fresh.id);
  node.disk = fresh.disk;
  node.disk.boot = boot;
  launch(world, node);`,
  }],
  // T2
  "tombstone-on-majority": [{
    file: "tombstone.ts",
    from: "if (question.yes.size < question.deciders.length) return;",
    to: "if (question.yes.size < Math.floor(question.deciders.length / 2) + 1) return;",
  }],
  // T2
  "tombstone-without-floor": [{
    file: "tombstone.ts",
    from: 'core.write({ kind: "floor", slot, floor });',
    to: 'if (row.value === null) core.write({ kind: "floor", slot, floor });',
  }],
  // T2
  "tombstone-too-young": [{
    file: "tombstone.ts",
    from: "return core.wallMs === null ? -Infinity : core.strictMs - core.settings.tombstoneAgeMs;",
    to: "return Infinity;",
  }],
  // T2
  "tombstone-by-one-clock": [{
    file: "tombstone.ts",
    from: "return value === null || value.stamp[0] < oldBefore();",
    to: "return true;",
  }],
  // T5: a node sends its own tombstone under a new ballot, without a prepare.
  "delivery-without-prepare": [{
    file: "tombstone.ts",
    from: "const id = --lastId;",
    to: `const roster = rosterOf(core);
    const ballot = [roster.epoch, core.rounds += 1_000, core.self, core.boot];
    const value = removableRow(key)?.value ?? null;
    for (const to of core.placement.decidersOf(roster, core.placement.slotOf(key))) {
      core.send(to, { kind: "accept", key, ballot, sole: false, value });
    }
    return;`,
  }],
  // T6
  "promise-dropped-without-floor": [{
    file: "tombstone.ts",
    from: 'core.write({ kind: "floor", slot, floor });',
    to: 'if (row.accepted !== null) core.write({ kind: "floor", slot, floor });',
  }],
  // T6: a row that has accepted "absent" is removed like a mere promise.
  "absence-dropped-alone": [{
    file: "tombstone.ts",
    from: "if (row.accepted === null) return drop(slot, row);",
    to: "if (row.value === null) return drop(slot, row);",
  }],
  // F2: a pool joins another one after a single message about it.
  "pool-unmet": [{
    file: "meeting.ts",
    from: "return known >= majority(council.length) &&",
    to: "return known >= 0 &&",
  }],
  // F2: a pool joins any other one, not only an older one.
  "pool-of-any-age": [{
    file: "meeting.ts",
    from: "isRecent(shownAt) && (bare === weAreBare ? isElder(roster, ours) : weAreBare)",
    to: "isRecent(shownAt) && (weAreBare || !bare || bare)",
  }],
  // F2: a member that comes back from a force stays in the roster without its registers.
  "back-without-joining": [{
    file: "chain.ts",
    from: "if (roster === undefined || member === undefined) return false;",
    to: "if (roster !== undefined || member === undefined) return false;",
  }],
  // F3: a node that came back says that it has no registers, before anybody asks for its offers.
  "offers-nobody-asks-for": [{
    file: "slot_reader.ts",
    from: "if (own?.offers !== true && core.rows.offers()) return;",
    to: "",
  }],
  // H5: registers of lost disks start without the catalog.
  "given-up-is-empty": [{
    file: "handover.ts",
    from: 'if (!round.answers.has("catalog")) return false;',
    to: "return true;",
  }],
  // F3
  "force-without-consent": [{
    file: "forcing.ts",
    from: "const missing = living.filter((id) => id !== core.self && !consents.has(id));",
    to: "const missing = living.slice(living.length);",
  }],
  // V2: a node that joined after the plan stays in the roster, without the new secret.
  "revocation-overlooks-member": [{
    file: "roster_change.ts",
    from: " && remaining.every(({ id }) => survivors.has(id))",
    to: "",
  }],
  // V2: a delayed request brings back an earlier secret.
  "revocation-out-of-order": [{
    file: "roster_change.ts",
    from: "revocation.generation !== generationOf(roster) + 1",
    to: "revocation.generation === generationOf(roster)",
  }],
  // V5
  "join-before-revocation": [{
    file: "roster_change.ts",
    from: "at < revocation.since",
    to: "false",
  }],
  // V6
  "force-forgets-revocation": [{
    file: "roster_change.ts",
    from: "...(roster.revocation === undefined",
    to: "...(true",
  }],
  // V6
  "merge-undoes-revocation": [{
    file: "roster_change.ts",
    from: "generationOf(left) !== generationOf(right)",
    to: "false",
  }],
  // D1: a damaged row votes as an empty one.
  "damaged-row-is-empty": [{
    file: acceptor,
    from: "const isIntact = stored.damage === undefined;",
    to: "const isIntact = true;",
  }],
  // D1: a handover omits a damaged row.
  "handover-skips-damage": [{
    file: "slot_reader.ts",
    from: "if (damage !== undefined) return undefined;",
    to: "",
  }],
  // D2: a voter with damaged ballots forgets its promise, and accepts in the same epoch.
  "damage-forgets-promise": [{
    file: "damage.ts",
    from: "if (!isOutdated) return undefined;",
    to: "",
  }],
} satisfies Record<string, readonly Patch[]>;

/** The name of a rule that can be broken. */
export type Mutant = keyof typeof patches;

export const mutants = Object.keys(patches) as readonly Mutant[];

/** The parts of the simulator that play runs, with or without a broken rule. */
export type Simulator =
  & Pick<typeof import("./run.ts"), "run">
  & Pick<typeof import("./meeting.ts"), "tell">
  & Pick<typeof import("./stage.ts"), "createStage">;

/** @throws {Error} when a patch of any mutant does not fit the sources */
export function assertMutantsFit(): void {
  for (const mutant of mutants) assertPatchesFit(patches[mutant], patched);
}

/** Loads the simulator with one rule broken. @throws {Error} when a patch does not fit */
export async function simulatorWith(mutant: Mutant): Promise<Simulator> {
  const [run, meeting, stage] = await loadBroken({
    name: mutant,
    folders: ["shared", "tests/sim", "server/engine/cluster/consensus", "server/platform/disk"],
    patched,
    patches: patches[mutant],
    files: ["tests/sim/run.ts", "tests/sim/meeting.ts", "tests/sim/stage.ts"],
  });
  return { ...run, ...meeting, ...stage } as Simulator;
}
