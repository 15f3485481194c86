// One run of the simulator of erasure coding. A pool of seven converts its files between forms
// while clients write, and suffers faults. Then it must settle. The invariants have their numbers
// from docs/internals/erasure-coding.md; the first one, about points, is checked with consensus
// (../points.ts).

import { scrubAgainMs } from "../../../shared/base/limits.ts";
import { createPrng } from "../../../shared/base/prng.ts";
import { erasureFeature } from "../../../shared/base/version.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Form } from "../../../shared/upkeep/policies/form.ts";
import { Clients } from "./clients.ts";
import { addMachine, start } from "./machine.ts";
import { damageShard, forms, setPolicy, torment } from "./nemesis.ts";
import { inVirtualTime, type VirtualTime } from "./virtual_time.ts";
import { World } from "./world.ts";

/** The result of a run. */
export interface ErasureReport {
  /** Each begins with the number of its invariant. */
  readonly violations: readonly string[];
  /** How often each kind of event has happened. */
  readonly counts: Readonly<Record<string, number>>;
}

const faultsMs = 150_000;
/** Several times the longest pause of trim and of the collector. */
const settleMs = 600_000;

/** Plays one seed. @throws an error that no part of the product has caught */
export function runErasure(
  { seed, trace }: { readonly seed: number; readonly trace?: ((line: string) => void) | undefined },
): Promise<ErasureReport> {
  const prng = createPrng(seed);
  return inVirtualTime(prng, async (time) => {
    const world = new World(prng, trace);
    const clients = new Clients(world);
    const form = prng.pick(forms.filter(({ need }) => need > 1)) as Form;
    const steps = [
      () => fill(world, clients),
      () => suffer(world, clients),
      () => convertOverKill(world, { clients, form }),
      () => scrub(world, { clients, time }),
      () => settle(world, form),
      () => loseNodes(world, { clients, count: form.replicas - 1 }),
    ];
    for (const step of steps) if (world.violations.length === 0) await step();
    for (const { process } of world.machines) process?.kill();
    return { violations: world.violations, counts: world.counts };
  });
}

async function fill(world: World, clients: Clients): Promise<void> {
  while (world.machines.size < 7) await addMachine(world);
  world.decide({ kind: "feature", name: erasureFeature, at: world.roster.epoch });
  await waitFor(3_000);
  await setPolicy(world, world.prng.pick(forms) as Form);
  await Promise.all(clients.names.map((name) => clients.change(name)));
  await waitFor(3_000);
}

async function suffer(world: World, clients: Clients): Promise<void> {
  const stop = AbortSignal.timeout(faultsMs);
  const count = async () => {
    for (; !stop.aborted; await waitFor(1_000)) {
      await clients.count(world.prng.pick(clients.names) as string);
    }
  };
  const [inOutages = "", ...others] = clients.names;
  const work = others.map((name) => clients.work(name, stop));
  const write = () => clients.change(inOutages);
  await Promise.all([torment(world, { write, stop }), count(), ...work]);
}

/** Invariant 8: a conversion goes on after a kill. That one form stays whole is 2 and 4. */
async function convertOverKill(
  world: World,
  { clients, form }: { readonly clients: Clients; readonly form: Form },
): Promise<void> {
  await waitFor(5_000);
  const machine = await setPolicy(world, form);
  if (machine === undefined) return world.complain(8, "a calm pool refuses a policy");
  await waitFor(world.prng.between(0, 600));
  machine.process?.kill();
  const isConverted = () =>
    clients.names.every((name) => {
      const value = world.registers.get(name)?.value;
      const file = value?.deleted === false ? decodeCurrent(value.body) : undefined;
      return file === undefined || (file.need === form.need && file.replicas === form.replicas);
    });
  // Either its node goes on, or another one takes it over.
  await waitFor(world.prng.chance(0.5) ? 1_000 : 30_000);
  await start(world, machine);
  if (!await world.within(settleMs, isConverted)) world.complain(8, "the conversion has stopped");
}

/** Invariant 6: wrong shards reach no client, and one round of the scrubbers replaces them. */
async function scrub(
  world: World,
  { clients, time }: { readonly clients: Clients; readonly time: VirtualTime },
): Promise<void> {
  await clients.change("d/a");
  await world.within(settleMs, () => unsettled(world).length === 0);
  for (let count = 0; count < 6; count++) await damageShard(world, "wrong");
  await clients.readAll();
  // A node checks a leaf when it reads its own shard, so none may be missing as the round begins.
  await waitFor(5_000);
  await world.within(settleMs, () => unsettled(world).length === 0);
  for (let count = 0; count < 6; count++) await damageShard(world, count % 2 ? "wrong" : "rotten");
  time.skip(scrubAgainMs);
  const damaged = () =>
    world.judge.stored().filter(({ id }) => world.judge.disks().some((one) => one.damaged.has(id)));
  if (await world.within(settleMs, () => damaged().length === 0)) return;
  world.complain(6, `a scrub has left ${damaged().map(({ id }) => id)}`);
}

/** Invariant 7: a settled pool holds (k+m)/k times its bytes, and moves nothing. */
async function settle(world: World, { need, replicas }: Form): Promise<void> {
  const { judge } = world;
  const sizes = [...world.registers.values()].filter(({ value }) => !value.deleted)
    .map(({ value }) => decodeCurrent(value.body)?.size ?? 0);
  const due = sum(sizes) * (need + replicas - 1) / need;
  const held = () => sum(judge.disks().map(({ bytes }) => bytes));
  // An unused form of a short last leaf is under 1 % of the bytes, and its removal is a change.
  const isCollected = () => {
    const used = new Set(judge.stored().map(({ id }) => id));
    const blocks = judge.disks().flatMap((disk) => disk.list());
    // The record of a policy is an empty file.
    return blocks.every(({ cid, bytes }) => codecOf(cid) !== "raw" || bytes === 0 || used.has(cid));
  };
  const isSettled = () =>
    unsettled(world).length === 0 && Math.abs(held() / due - 1) < 0.01 && isCollected();
  if (!await world.within(settleMs, isSettled)) {
    return world.complain(7, `${held()} bytes for ${due}; ${unsettled(world).join(", ")}`);
  }
  const changes = () => sum(judge.disks().map(({ changes }) => changes));
  const before = changes();
  await waitFor(70_000);
  if (changes() > before) world.complain(7, `a settled pool moved ${changes() - before} blocks`);
}

/** Invariant 3: any m nodes may be lost. They are read before and after others notice it. */
async function loseNodes(
  world: World,
  { clients, count }: { readonly clients: Clients; readonly count: number },
): Promise<void> {
  for (const process of world.prng.shuffle(world.running()).slice(0, count)) process.kill();
  await waitFor(world.prng.chance(0.5) ? 0 : 5_000);
  await clients.readAll();
  await countLosses(world);
}

/** Invariant 5, for the health report: it knows of every leaf that has no shard to spare. */
async function countLosses(world: World): Promise<void> {
  await waitFor(5_000);
  const disks = world.answering();
  const last = world.judge.stored().filter(({ id, need }) =>
    world.judge.distinct(id, disks) <= need
  );
  for (const { workers } of world.running()) workers.setPaused("copies", false);
  await waitFor(5_000);
  const told = sum(
    world.running().flatMap(({ repair }) => repair.copies()?.blocks.slice(0, 2) ?? []),
  );
  if (told < last.length) {
    world.complain(5, `${told} blocks at their last copy, not ${last.length}`);
  }
}

/** The leaves that do not have exactly k+m different shards on as many disks. */
function unsettled({ judge }: World): string[] {
  return judge.stored().flatMap(({ id, width }) => {
    const holders = judge.disks().filter((disk) => disk.holds(id));
    const isRight = holders.length === width && judge.distinct(id) === width;
    return isRight ? [] : `${id} at points ${holders.map((disk) => disk.pointOf(id))}`;
  });
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
