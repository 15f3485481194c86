// Decides what a node without --join does about the other data folders of its home and group: it
// joins their running pool, starts a separate one, or is refused because their pool is stopped.

/** What identifies a folder's pool. An empty list in the starting folder matches any pool. */
export interface PoolCredentials {
  readonly secrets: readonly string[];
  /** The node's own admin token, and its pool's. */
  readonly tokens: readonly string[];
}

/** Another data folder of the same home and group. */
export interface NearbyFolder extends PoolCredentials {
  readonly folder: string;
  /** The addresses of its node; empty unless that is listening. */
  readonly p2p: readonly string[];
  /** Whether it has been in a pool, and has not left. */
  readonly hasPool: boolean;
  /** Whether it and the starting folder are both under data/. */
  readonly isBeside: boolean;
  /** Whether `skyring cluster` created it. Such a pool is a trial, which blocks no other. */
  readonly isOfCluster: boolean;
}

/** `folders` are those that caused the choice. */
export interface PoolChoice<Folder> {
  readonly kind: "join" | "first" | "separate" | "ambiguous" | "stopped";
  readonly folders: readonly Folder[];
}

/** Whether nothing in `own` contradicts the credentials of `other`. */
export function maySharePool(own: PoolCredentials, other: PoolCredentials): boolean {
  return (own.secrets.length === 0 || overlap(own.secrets, other.secrets)) &&
    (own.tokens.length === 0 || overlap(own.tokens, other.tokens));
}

/** The choice for a folder that has never been in a pool. `own` is what the user gave it. */
export function choosePool<Folder extends NearbyFolder>(
  own: PoolCredentials,
  nearby: readonly Folder[],
): PoolChoice<Folder> {
  const sorted = nearby.toSorted((one, other) => distance(one) - distance(other));
  const running = sorted.filter(({ p2p }) => p2p.length > 0);
  const [first, ...others] = running.filter((other) => maySharePool(own, other));
  if (first !== undefined) {
    const rival = others.find((other) =>
      distance(other) === distance(first) && areApart(first, other)
    );
    return rival === undefined
      ? { kind: "join", folders: [first, ...others.filter((other) => !areApart(first, other))] }
      : { kind: "ambiguous", folders: [first, rival] };
  }
  // Without a running pool to differ from, a new token is more likely a mistake than a wish.
  const [used, ...rest] = sorted.filter((other) =>
    other.hasPool && !other.isOfCluster && (running.length === 0 || maySharePool(own, other))
  );
  return used === undefined
    ? { kind: running.length > 0 ? "separate" : "first", folders: running }
    : { kind: "stopped", folders: [used, ...rest.filter((other) => !areApart(used, other))] };
}

/** Members may differ in their secrets, during a rotation, or in their tokens, but not in both. */
function areApart(one: PoolCredentials, other: PoolCredentials): boolean {
  const areKnown = one.tokens.length > 0 && other.tokens.length > 0;
  return areKnown && !overlap(one.secrets, other.secrets) && !overlap(one.tokens, other.tokens);
}

/** `deno task node` in a further terminal means the pool of the other terminals. */
function distance({ isBeside, isOfCluster }: NearbyFolder): number {
  return Number(!isBeside) * 2 + Number(isOfCluster);
}

function overlap(one: readonly string[], other: readonly string[]): boolean {
  return one.some((text) => other.includes(text));
}
