// Years in the life of an office. The nodes run for seconds or minutes on about ten days of each
// quarter, and the clocks skip the time between them. The skips stay below the 15 days after which
// catalogs are rebuilt, which would hide their leaks; only the holiday is longer.

import assert from "node:assert/strict";
import { trimHoldMs } from "../../../shared/base/limits.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Judgments } from "../../judgments.ts";
import { simulate } from "../../sim/world/simulate.ts";
import { Checks } from "./checks.ts";
import { leaveAfterRot } from "./leave_after_rot.ts";
import { Office } from "./office.ts";
import { measureUsage, type Usage } from "./usage.ts";

const quarterDays = 92;
/**
 * The SQL statements of one poll each by the scrubber, the collector and the removal of tombstones.
 * Any of these polls can fall inside or outside the idle minute that is measured.
 */
const pollStatements = 11;
/** What an emptied pool keeps. Other figures are compared with those of the new pool. */
const emptyLimits: Usage = {
  // The markers of three empty folders, and the records of its settings and its backup.
  "rows of catalog": 5,
  "rows of register_row": 5,
  "rows of blocks": 2,
  // Each change of its members or its council.
  "rows of roster": 12,
};

/** Runs one seed: odd ones have three nodes, and even ones four. @throws if a check fails */
export function runYears(seed: number, quarters: number): Promise<Judgments> {
  return simulate(seed, async (world) => {
    world.limitMs = Infinity;
    const office = await Office.open(world, 4 - seed % 2);
    const checks = new Checks(office);
    const fresh = await measureUsage(office);
    // The record of a folder rename lasts a year, so only a long run sees those level off.
    const isLong = quarters >= 12;
    const levelFrom = Math.floor(quarters / 2);
    const diskFailsIn = world.prng.int(levelFrom);
    // Neglect needs more running time than a year of ordinary days, so every third seed has it.
    const neglectedIn = seed % 3 === 1 ? world.prng.int(quarters) : undefined;
    const usages: Usage[] = [];
    for (let quarter = 0; quarter < quarters; quarter++) {
      if (isLong && quarter === diskFailsIn) await office.replaceDisk();
      if (quarter === levelFrom - 1) await leaveAfterRot(checks);
      if (isLong) await office.renameProject(quarter);
      await workQuarter(checks, quarter);
      await (quarter === neglectedIn ? neglect(checks) : audit(checks));
      if (quarter === levelFrom - 1 || quarter === quarters - 1) {
        usages.push(await measureUsage(office));
      }
    }
    await office.run("rescue --key-file ./key ./vault --to ./backup");
    checks.mirror("backup", "");
    await deleteEverything(checks, isLong ? 364 : 70);
    const empty = await measureUsage(office);
    const [halfway, last] = usages;
    checks.within("level", last, (figure) => withMargin(halfway, figure));
    checks.within("empty", empty, (figure) => emptyLimits[figure] ?? withMargin(fresh, figure));
    return checks.judged;
  });
}

/** Steady growth would double a figure in the second half of the run. */
function withMargin(usage: Usage, figure: string): number {
  return 1.2 * (usage[figure] ?? 0) + (figure === "idle statements" ? pollStatements : 4);
}

async function workQuarter(checks: Checks, quarter: number): Promise<void> {
  const { office } = checks;
  const { prng } = office.world;
  const workOn = async (day: number) => {
    await office.skipTo(quarter * quarterDays + day);
    await office.switchAllOn();
    await office.work();
    await checks.names([prng.shuffle(office.nodes)[0]]);
  };
  await workOn(0);
  await office.leaveLitter();
  if (quarter % 4 === 0) await Promise.all(office.nodes.map((node) => office.switchOff(node)));
  else await workOn(14);
  await workOn(28);

  // The desktop misses the changes of a night or a weekend.
  await office.switchOff(office.desktop);
  await office.skipTo(office.today + 0.7);
  await office.work();
  await workOn(prng.int(2) === 0 ? 29 : 31);

  await workOn(42);
  await office.jumpClocks(quarter % 2 === 0 ? office.nodes : [prng.shuffle(office.nodes)[0]]);
  // The quarter's last check comes two hours before this day's deletion leaves the trash.
  await workOn(56.1);
  await workOn(70);
  await office.syncLaptop();
  checks.mirror("laptop", "work/");
}

/** Damages a disk, waits for the period that health shows, and requires a pool in perfect order. */
async function audit(checks: Checks): Promise<void> {
  const { office } = checks;
  const today = Math.round(office.today);
  const [node] = office.world.prng.shuffle(office.nodes);
  await office.skipTo(today + 7);
  const countDamaged = checks.plantCorruption(node);
  const { periodDays } = node.look().health.scrubs.find(({ name }) => name === node.name);
  await office.skipTo(office.today + periodDays, ["scrubber"]);
  await checks.repaired(node, countDamaged);
  await endQuarter(checks, today + 16);
}

/** Blocks the scrub and the collection. Health must say why, and both must then catch up. */
async function neglect(checks: Checks): Promise<void> {
  const { office, office: { server, desktop } } = checks;
  const today = Math.round(office.today);
  await server.json("/api/workers/scrubber/pause", { method: "POST" });
  await desktop.stop();
  const countDamaged = checks.plantCorruption(server);
  await office.skipTo(today + 12);
  await office.skipTo(today + 14.1);
  await waitFor(600_000);
  assert.ok(countDamaged() > 0 && checks.excessBlocks() > 0, "upkeep is really behind");
  await checks.warns("scrub_overdue", /^n0 .* The worker is paused/);
  await checks.warns(
    "task_overdue",
    new RegExp(`unused blocks .* ${desktop.name} is not responding`),
  );

  // The maintenance window has closed, and no change opens it again.
  await office.switchAllOn();
  await checks.collects(server);
  await server.json("/api/workers/scrubber/resume", { method: "POST" });
  await checks.repaired(server, countDamaged);
  await endQuarter(checks, today + 16);
}

async function endQuarter(checks: Checks, day: number): Promise<void> {
  const { office } = checks;
  // A node keeps blocks for this long after it starts, or vouches for them. That wait counts only
  // running time, so the skipped days do not end it.
  await waitFor(trimHoldMs);
  await office.skipTo(day, ["collector"]);
  await checks.tidy();
  await checks.names(office.nodes);
}

async function deleteEverything(checks: Checks, waitDays: number): Promise<void> {
  const { office } = checks;
  for (const name of [...office.files.keys()]) await office.remove(name);
  for (let days = 0; days < waitDays; days += 14) {
    await office.skipTo(office.today + 14, ["expiry", "old records", "collector"]);
  }
  await checks.tidy();
  await checks.names(office.nodes);
}
