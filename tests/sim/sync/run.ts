// One run of `sync` in the whole-node simulator. Users and faults act at random times, and at the
// disk writes and requests of sync. office.ts lists the invariants.

import { syncVerb } from "../../../server/apps/cli/verbs/sync_verb.ts";
import type { Verb } from "../../../server/command/verb.ts";
import { saveMsMax } from "../../../shared/files/renames.ts";
import { simulate } from "../world/simulate.ts";
import type { Computer } from "./computer.ts";
import { FileIds } from "./file_ids.ts";
import { playIdentities } from "./identity_run.ts";
import { allFaults, type Fault, Ledger } from "./ledger.ts";
import { syncInSmallBatches, syncMutant } from "./mutants.ts";
import { differenceOf, type Office, openOffice, settle } from "./office.ts";
import { playScenario } from "./scenarios.ts";
import { act, allActs, chainActs, mirrored, type Place, renameActs } from "./user.ts";
import { chooseRandomly, selectEverything, selectPartOfShare, shrinkDisk } from "./choices.ts";
import { playEpisodes } from "./episodes.ts";
import { failNode, suspendBriefly } from "./pool_faults.ts";

interface Options {
  /** The name of a bug to inject. */
  readonly mutant?: string | undefined;
  /** The name of a scenario to play instead of random actions. */
  readonly scenario?: string | undefined;
  /** How many phases of random actions precede the episodes. The default is two. */
  readonly phases?: number | undefined;
  /** The names of the episodes to play, instead of a random selection. */
  readonly episodes?: readonly string[] | undefined;
  /** Makes all users act, under every kind of fault. */
  readonly harsh?: boolean | undefined;
  /** By default, three in random runs and failover scenarios, otherwise one. */
  readonly nodes?: number | undefined;
  readonly print?: ((line: string) => void) | undefined;
}

interface Outcome {
  /** The violated invariant, with details and a command that repeats the run. */
  readonly violation: string | undefined;
  readonly counts: Readonly<Record<string, number>>;
  readonly judgments: Ledger["judgments"];
  /** A checksum of everything that happened. */
  readonly trace: number;
}

interface Phase {
  /** The only user who acts. By default, all do. */
  readonly writer?: Place;
  readonly acts: Parameters<typeof act>[2];
  readonly faults: readonly Fault[];
  /** Whether the other users deselect and free folders, on small disks. */
  readonly hasChoices: boolean;
}

const actsOfOneUser = {
  "sole writer": allActs,
  "renames": renameActs,
  "reused names": [...chainActs, "reuse name", "move file", "rename top", "swap", "edit"],
} as const;

/** Runs one seed. Runs must not overlap. */
export async function simulateSync(seed: number, options: Options = {}): Promise<Outcome> {
  const { mutant, scenario, phases, episodes, print, harsh = false } = options;
  const verbs = mutant
    ? [await syncMutant(mutant)]
    : scenario?.startsWith("batches-")
    ? [await syncInSmallBatches()]
    : [syncVerb, syncVerb, syncVerb, await syncInSmallBatches()];
  const { nodes = !scenario || scenario.startsWith("failover-") ? 3 : 1 } = options;
  const command = `deno task sim:sync --seed ${seed} --nodes ${nodes} --trace` +
    (harsh ? " --harsh" : "") + (phases === undefined ? "" : ` --phases ${phases}`) +
    (episodes ? ` --episodes=${episodes}` : "") +
    (mutant ? ` --mutant ${mutant}` : "") + (scenario ? ` --scenario ${scenario}` : "");
  return await simulate(seed, async (world) => {
    const ledger = new Ledger(world, print);
    ledger.isHarsh = harsh;
    const isAboutIds = !scenario && phases === undefined && seed % 3 === 0;
    const length = scenario || isAboutIds ? 1 : world.prng.chance(0.3) ? 3 : 2;
    const chosen = Array.from({ length }, () => world.prng.pick(verbs) as Verb);
    const playRandomly = isAboutIds ? playIdentities : async (office: Office) => {
      await playPhases(office, phases);
      await playEpisodes(office, episodes);
    };
    const lastSyncsAll = scenario?.startsWith("all-") ?? seed % 6 === 5;
    const hasBirthTimes = !isAboutIds || seed % 9 !== 0;
    const run = openOffice(ledger, chosen, { hasBirthTimes, lastSyncsAll, nodes })
      .then((office) => scenario ? playScenario(office, scenario) : playRandomly(office));
    const text = await Promise.race([ledger.violation.promise, run]);
    const violation = text ? `${text}\n  repeat with: ${command}` : undefined;
    return { violation, counts: ledger.counts, judgments: ledger.judgments, trace: world.trace };
  }).catch((cause) => {
    throw new Error(`Cannot finish the run; repeat with: ${command}`, { cause });
  });
}

async function playPhases(office: Office, count = 2): Promise<void> {
  const { ledger, ledger: { world: { prng } }, computers, colleague } = office;
  if (prng.chance(0.2)) {
    ledger.count("no replay");
    for (const computer of computers) computer.lacksReplay = true;
  }
  for (let phase = 0; phase < count; phase++) {
    const kind = ledger.isHarsh
      ? "all users"
      : prng.pick(["all users", "all users", "sole writer", "renames", "reused names"] as const) ??
        "all users";
    ledger.trace(`PHASE ${kind}`);
    const faults = allFaults.filter((one) =>
      ledger.isHarsh || prng.chance(one === "lost event" ? 0.25 : 0.5)
    );
    const hasChoices = kind !== "renames" && prng.chance(0.5);
    if (kind === "all users") {
      await play(office, { acts: allActs, faults, hasChoices });
      continue;
    }
    const mirror = mirrored(ledger, (computers[0] as Computer).place);
    const ids = kind === "sole writer" ? undefined : new FileIds(office, mirror);
    const writer = ids?.place ?? mirror;
    // An earlier phase may have renamed f to f~. Until that expires, a rename to f is a save.
    if (ids && ledger.counts["backup"]) await ledger.world.root.sleep(saveMsMax);
    await ids?.check();
    ledger.allowsTransfers = kind !== "renames";
    const acts = actsOfOneUser[kind];
    const harmless = faults.filter((one) => one === "lost event" || one === "slow transfer");
    await play(office, { writer, acts, faults: harmless, hasChoices });
    ledger.allowsTransfers = true;
    const difference = differenceOf(writer, await colleague.contents());
    ledger.check("sole writer", difference === "", difference);
    await ids?.check();
  }
  for (const computer of computers.filter(({ setup }) => setup.syncsAll)) {
    await selectPartOfShare(office, computer);
    await settle(office);
  }
  for (const computer of computers) computer.onEvent = undefined;
}

async function play(office: Office, { writer, acts, faults, hasChoices }: Phase): Promise<void> {
  const { ledger, ledger: { world: { prng, root } }, computers, colleague } = office;
  const users = writer ? [writer] : [...computers.map(({ place }) => place), "colleague" as const];
  const busyness = prng.pick([0.005, 0.02, 0.06]) ?? 0;
  const offline = prng.chance(0.4) ? prng.pick(computers) : undefined;
  let actsLeft = 2 + prng.int(18);
  let colleagueIsDone = Promise.resolve();
  const maybeAct = (user = prng.pick(users), choices = acts) => {
    if (user === undefined || actsLeft-- <= 0) return;
    const perform = (place: Place) => act(ledger, place, choices);
    if (user !== "colleague") perform(user);
    else colleagueIsDone = colleagueIsDone.then(() => colleague.change(perform));
  };
  const maybeFail = (computer: Computer, probability: number) => {
    if (ledger.fault("kill", probability)) computer.kill();
    if (ledger.fault("power failure", probability)) computer.cutPower();
    if (ledger.fault("expired cursor", probability)) computer.isCursorExpired = true;
    if (ledger.fault("node failure", probability)) failNode(office);
    if (ledger.fault("suspension", probability / 2)) suspendBriefly(office);
    if (ledger.fault("purge", probability)) {
      colleagueIsDone = colleagueIsDone.then(() => colleague.purge());
    }
  };
  ledger.faults = faults;
  const choosers = computers.filter(({ place }) => hasChoices && place.owner !== writer?.owner);
  for (const computer of choosers) if (prng.chance(0.3)) shrinkDisk(computer);
  for (const computer of computers) {
    const own = writer ?? computer.place;
    computer.onEvent = (event) => {
      if (!event.startsWith("list")) {
        // No program can guard against an edit between its last check and the next system call.
        if (prng.chance(busyness)) root.after(0, maybeAct);
        maybeFail(computer, 0.008);
      } else if (own.owner === computer.place.owner && prng.chance(0.02)) {
        // A file that appears during the last scan before its pattern changes cannot be withheld.
        maybeAct(own, acts.filter((one) => !one.includes("ignore")));
      }
    };
  }
  for (let turnsLeft = 10; actsLeft > 0 || turnsLeft-- > 0;) {
    const computer = prng.pick(computers) as Computer;
    if (prng.chance(0.3)) maybeAct();
    maybeFail(computer, 0.05);
    if (choosers.includes(computer) && prng.chance(0.2)) chooseRandomly(computer);
    if (computer !== offline && !computer.isRunning) {
      void computer.sync(...prng.chance(0.4) ? ["--once"] : []);
    }
    await root.sleep(prng.between(0, 1_000));
  }
  await colleagueIsDone;
  if (hasChoices) await selectEverything(office);
  await settle(office, writer);
}
