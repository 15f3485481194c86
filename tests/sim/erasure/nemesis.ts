// The faults and orders of a run. No fault destroys more than the form of a file can bear, so
// whatever is lost is the product's fault.

import { GiB } from "../../../shared/base/limits.ts";
import { isShardId, needOf } from "../../../shared/blocks/shard_id.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Form } from "../../../shared/upkeep/policies/form.ts";
import { addMachine, start } from "./machine.ts";
import type { Machine } from "./process.ts";
import type { World } from "./world.ts";

/** Three copies, 4+2, 2+1 and 3+2. */
export const forms: readonly Form[] = [
  { need: 1, replicas: 3 },
  { need: 4, replicas: 3 },
  { need: 2, replicas: 2 },
  { need: 3, replicas: 3 },
];

/** No fewer members than the widest form needs, and one more. */
const [membersMin, membersMax] = [7, 9];

/** Makes faults until `stop`. When it resolves, every machine runs and is a member. */
export async function torment(
  world: World,
  { write, stop }: { readonly write: () => Promise<void>; readonly stop: AbortSignal },
): Promise<void> {
  const every = async (meanMs: number, ...faults: readonly ((world: World) => unknown)[]) => {
    for (;;) {
      await waitFor(world.prng.between(0, 2 * meanMs), stop);
      if (stop.aborted) return;
      await world.prng.pick(faults)?.(world);
    }
  };
  await outage(world, write);
  await Promise.all([
    every(12_000, killAny),
    every(20_000, convert),
    every(8_000, damageShard),
    every(90_000, () => outage(world, write)),
    every(12_000, join, join, leave, leave, resize, expelForAWhile, renew, loseDisk),
  ]);
}

/** Sets the policy of all files at some member. @returns that member, if it has answered */
export async function setPolicy(world: World, form: Form): Promise<Machine | undefined> {
  const machine = pickRunning(world);
  const process = machine?.process;
  if (process === undefined) return undefined;
  const order = { form, dryRun: false, force: true, signal: process.killed };
  const request = () => process.orders.policies.change("d", order);
  return await world.tried("policy", { process, request }) ? machine : undefined;
}

/** Changes a byte of one shard of a file, if all others are right and one is to spare. */
export async function damageShard(world: World, kind?: "rotten" | "wrong"): Promise<void> {
  const { prng, judge } = world;
  const disks = judge.disks();
  const shard = prng.pick(
    judge.stored().filter(({ id, need }) =>
      isShardId(id) && judge.distinct(id) > need && disks.every(({ damaged }) => !damaged.has(id))
    ),
  );
  if (shard === undefined) return;
  const how = kind ?? (prng.chance(0.5) ? "rotten" : "wrong");
  world.note(how, shard.id);
  await prng.pick(disks.filter((disk) => disk.holds(shard.id)))?.damage(shard.id, how);
}

/** Most often the node that converts is killed in the middle, and sometimes for long. */
async function convert(world: World): Promise<void> {
  const machine = await setPolicy(world, world.prng.pick(forms) as Form);
  if (machine === undefined || world.prng.chance(0.3)) return;
  await waitFor(world.prng.between(0, 1_500));
  await killFor(world, { machine, ms: world.prng.between(100, 12_000) });
}

function killAny(world: World): Promise<void> {
  const ms = world.prng.between(100, world.prng.chance(0.2) ? 45_000 : 8_000);
  return killFor(world, { machine: pickRunning(world), ms });
}

async function killFor(
  world: World,
  { machine, ms }: { readonly machine: Machine | undefined; readonly ms: number },
): Promise<void> {
  if (machine?.process === undefined) return;
  world.note("kill", machine.id);
  machine.process.kill();
  await waitFor(ms);
  await start(world, machine);
}

/** So many nodes die that k or k+1 are left, and a client writes. */
async function outage(world: World, write: () => Promise<void>): Promise<void> {
  const { prng } = world;
  const running = prng.shuffle(world.running());
  const left = (running[0]?.policies.policyFor("d/a")?.need ?? 1) + (prng.chance(0.7) ? 0 : 1);
  world.note("outage", `${left} are left`);
  const back = running.slice(left).map(({ netmap }) =>
    killFor(world, { machine: world.machineOf(netmap.self), ms: prng.between(8_000, 15_000) })
  );
  // Within the first seconds, the others still take them for alive.
  await waitFor(prng.chance(0.7) ? 5_000 : 0);
  await Promise.all([write(), ...back]);
}

/** A new node may be slow to fetch its blocks. Former owners must keep theirs meanwhile. */
async function join(world: World): Promise<void> {
  if (world.machines.size >= membersMax) return;
  const { process } = await addMachine(world);
  process?.workers.setPaused("repair", true);
  setTimeout(() => process?.workers.setPaused("repair", false), world.prng.between(0, 60_000));
}

async function leave(world: World): Promise<void> {
  if (world.machines.size <= membersMin) await addMachine(world);
  await runJob(world, { kind: "leave", params: {} });
}

function resize(world: World): Promise<void> {
  return runJob(world, { kind: "resize", params: { bytes: (5 + world.prng.int(30)) * GiB } });
}

/** Waits for the end of the job, over all kills of its node. */
async function runJob(
  world: World,
  { kind, params }: { readonly kind: string; readonly params: Record<string, number> },
): Promise<void> {
  const machine = pickRunning(world);
  const job = await machine?.process?.orders.jobs.start(kind, { what: kind, params });
  if (machine === undefined || job === undefined) return;
  world.note(kind, machine.id);
  const hasEnded = () =>
    !world.machines.has(machine) || machine.process?.orders.jobs.get(job.id)?.endedAt;
  if (await world.within(600_000, hasEnded)) return;
  world.complain(0, `the ${kind} of ${machine.id} does not end`);
}

/** A new node takes the point of an expelled one, which then comes back with its old shards. */
async function expelForAWhile(world: World): Promise<void> {
  const machine = pickRunning(world);
  if (machine === undefined) return;
  const back = killFor(world, { machine, ms: world.prng.between(12_000, 25_000) });
  await waitFor(5_000);
  world.note("expel", machine.id);
  world.decide({ kind: "expel", ...world.stayOf(machine.id) });
  if (world.prng.chance(0.7)) await join(world);
  await back;
}

/** A node begins anew with its old blocks, and so with another point. */
async function renew(world: World): Promise<void> {
  const machine = pickRunning(world);
  if (machine === undefined) return;
  world.note("renew", machine.id);
  machine.process?.kill();
  world.machines.delete(machine);
  await addMachine(world, machine.disk);
  await waitFor(world.prng.between(0, 10_000));
  world.decide({ kind: "lost", id: machine.id });
}

/** A disk is lost for good, unless that would destroy a block, also of a running push. */
async function loseDisk(world: World): Promise<void> {
  const { judge } = world;
  const machine = pickRunning(world);
  if (machine === undefined) return;
  const ids = machine.disk.list().map(({ cid }) => cid);
  const good = (id: typeof ids[0]) =>
    judge.disks().filter((disk) => disk !== machine.disk && !disk.damaged.has(id));
  if (ids.some((id) => judge.distinct(id, good(id)) < needOf(id))) return;
  world.note("disk lost", machine.id);
  machine.process?.kill();
  world.machines.delete(machine);
  for (const id of ids) judge.lost(id);
  await waitFor(world.prng.between(5_000, 20_000));
  world.decide({ kind: "lost", id: machine.id });
  await addMachine(world);
}

function pickRunning(world: World): Machine | undefined {
  return world.machineOf(world.prng.pick(world.running())?.netmap.self ?? "");
}
