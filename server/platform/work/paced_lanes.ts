// Runs many changes side by side, but only as many as this thread can advance in a short turn of
// the event loop. Changes that share a commit all resume at once, and no timer runs in between. On
// an overloaded machine, a turn of hundreds can take so long that the node counts as suspended, and
// abandons its writes.

import { nextTurn } from "./clock.ts";

/** An eighth of the time after which a node counts as suspended. */
const turnMsMax = 250;
/** The first turn runs this many lanes, to measure how fast the thread is. */
const firstLanes = 32;
const lanesMin = 8;
const lookMs = 100;
/** A short turn may only mean that all lanes were waiting, so their number grows slowly. */
const growthMax = 1.25;

/** As forEachConcurrent(), but with fewer lanes while the turns of the event loop are long. */
export function forEachPaced<Item>(
  items: readonly Item[],
  atOnceMax: number,
  work: (item: Item) => Promise<unknown>,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  let [next, running, width] = [0, 0, Math.min(firstLanes, atOnceMax)];
  let failure: { readonly error: unknown } | undefined;
  let lookedAt = performance.now();
  const hasMore = () => next < items.length && failure === undefined;
  const lane = async () => {
    running++;
    try {
      while (hasMore() && running <= width) await work(items[next++] as Item);
    } catch (error) {
      failure ??= { error };
    }
    if (--running > 0) return;
    clearInterval(looks);
    if (failure === undefined) resolve();
    else reject(failure.error);
  };
  const fill = () => {
    while (running < width && hasMore()) void lane();
  };
  const look = (expectedMs: number, widthMax: number) => {
    const turnMs = Math.max(1, performance.now() - lookedAt - expectedMs);
    lookedAt = performance.now();
    const fitting = Math.max(lanesMin, Math.floor(width * turnMsMax / turnMs));
    width = Math.min(fitting, Math.ceil(widthMax), atOnceMax);
    fill();
  };
  const isPaced = items.length > width;
  const looks = isPaced ? setInterval(() => look(lookMs, growthMax * width), lookMs) : undefined;
  if (isPaced) void nextTurn().then(() => look(0, Infinity));
  if (items.length === 0) resolve();
  fill();
  return promise;
}
