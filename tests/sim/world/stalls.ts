// Stalls of processes and threads, as an overloaded processor, swapping or a long garbage
// collection causes them. Computation takes no virtual time, so without these no timer is late.

import type { Machine, Process } from "./world.ts";

const stallMsMin = 20;

/**
 * Suspends a process of the machine, its main thread or one of its workers. The seed chooses which,
 * and for how long: each doubling of the duration up to `msMax` is equally likely.
 */
export async function stall(machine: Machine, msMax: number): Promise<void> {
  const { world, world: { prng } } = machine;
  const ms = stallMsMin * (msMax / stallMsMin) ** prng.next();
  const threads = [...machine.processes];
  const main = prng.pick(threads.filter(({ parent }) => parent === undefined));
  const worker = prng.pick(threads.filter((one) => one.pid === main?.pid && one !== main));
  const victims: Record<string, (thread: Process) => boolean> = {
    "a process": ({ pid }) => pid === main?.pid,
    "a main thread": (thread) => thread === main,
    ...worker && { "a worker": (thread) => thread === worker },
  };
  const [[victim, freezes]] = prng.shuffle(Object.entries(victims));
  world.note(`${machine.name} stalls ${victim} for ${Math.round(ms)} ms`);
  using _suspension = machine.suspend(freezes);
  await world.root.sleep(ms);
}

/**
 * Causes one stall() after another, with gaps of up to `gapMsMax`. Disposal of the result, or a
 * reset of the world, prevents further stalls.
 */
export function stallRepeatedly(
  machine: Machine,
  { msMax, gapMsMax }: { readonly msMax: number; readonly gapMsMax: number },
): Disposable {
  const { root, prng } = machine.world;
  let isOver = false;
  const planNext = () =>
    root.after(prng.between(0, gapMsMax), () => isOver || stall(machine, msMax).then(planNext));
  planNext();
  return { [Symbol.dispose]: () => void (isOver = true) };
}
