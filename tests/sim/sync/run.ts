// One run of the sync simulator. Users and faults act between any two disk or pool operations of
// several syncing computers. After each phase, the computers settle and these invariants must hold:
//
//   convergence   all disks and the pool have the same files, and a further pass does nothing
//   loss          every text that no user has discarded still exists
//   audience      no secret was ever readable through the share (world.ts)
//   share         the share is still on the folder that it was given to
//   sole writer   if only one user made changes, the result is exactly that user's files
//   transfer      if that user only renamed and copied, no content was transferred

import { isFolder } from "../../../shared/sync/sides.ts";
import { Computer } from "./computer.ts";
import { Disk, mountDisks } from "./disk.ts";
import { act, allActs, inPool, onDisk, type Place, renameActs, sharedAnchor } from "./user.ts";
import { poolFolder, World } from "./world.ts";

interface Phase {
  readonly computers: readonly Computer[];
  readonly users: readonly Place[];
  readonly acts: Parameters<typeof act>[2];
  readonly faults: readonly string[];
}

const allFaults = ["lost event", "lost request", "crash", "power failure", "expired cursor"];
const settlePassesMax = 12;

/** Runs one seed. It replaces Deno's file functions meanwhile, so runs must not overlap. */
export async function simulateSync(
  seed: number,
  trace?: (line: string) => void,
): Promise<Pick<World, "violations" | "counts">> {
  const world = new World(seed, trace);
  const { prng, pool } = world;
  using cleanup = new DisposableStack();
  const computers = ["A", "B", "C"].slice(0, prng.chance(0.3) ? 3 : 2)
    .map((name) => cleanup.use(new Computer(world, `sim${name}`)));
  cleanup.use(mountDisks(computers.map(({ disk }) => disk), world.clock));
  const users = [...computers.map(({ disk }) => onDisk(disk)), inPool(world)];
  pool.shares.add(`${poolFolder}a/`);
  for (
    const name of [`a/${sharedAnchor}`, "a/x/f", "b/anchor-1", "b/x/f", "b/x/y/g", "c/anchor-2"]
  ) {
    pool.put(poolFolder + name, world.newText(!name.startsWith("a/")));
  }
  await settle(world, computers);
  for (let phase = 0; phase < 2 && world.violations.length === 0; phase++) {
    const kind = prng.pick(["all users", "all users", "sole writer", "renames"]);
    world.trace(`PHASE ${kind}`);
    const faults = allFaults.filter(() => prng.chance(0.5));
    if (kind === "all users") {
      await play(world, { computers, users, acts: allActs, faults });
      continue;
    }
    const writer = mirrored(world, users[0] as Place);
    world.allowsTransfers = kind !== "renames";
    const acts = kind === "renames" ? renameActs : allActs;
    const lostEvents = faults.filter((one) => one === "lost event");
    await play(world, { computers, users: [writer], acts, faults: lostEvents });
    world.allowsTransfers = true;
    requireSameFiles(world, { invariant: "sole writer", place: writer });
  }
  return world;
}

async function play(world: World, { computers, users, acts, faults }: Phase): Promise<void> {
  const { prng, clock, pool } = world;
  const busyness = prng.pick([0.01, 0.04, 0.15]) ?? 0;
  let actsLeft = 2 + prng.int(18);
  const offline = prng.chance(0.4) ? prng.pick(computers) : undefined;
  const maybeAct = (user: Place | undefined) => {
    // One simulated user edits the pool directly. Skip that user's actions while a folder is being
    // renamed, because the user could not tell which folder is shared and might put a secret in it.
    if (!user || user.owner === "pool" && pool.jobs.size > 0 || actsLeft-- <= 0) return;
    act(world, user, acts);
  };
  world.faults = faults;
  for (const { disk } of computers) {
    const user = users.find(({ owner }) => owner === disk.owner);
    disk.onList = () => prng.chance(0.04) && maybeAct(user);
  }
  for (let stepsLeft = 150; actsLeft > 0 || stepsLeft-- > 0; await clock.step()) {
    const computer = prng.pick(computers) as Computer;
    if (prng.chance(busyness)) maybeAct(prng.pick(users));
    if (computer !== offline && prng.chance(0.03)) computer.sync({ scansAll: prng.chance(0.15) });
    if (prng.chance(0.005)) clock.now += 4_000;
    if (world.fault("crash", 0.005)) computer.crash();
    if (world.fault("power failure", 0.005)) computer.cutPower();
    if (world.fault("expired cursor", 0.003)) world.trace(`cursors expire (${++pool.epoch})`);
  }
  world.faults = [];
  await settle(world, computers);
  const texts = new Set(inPool(world).contents().values());
  for (const text of world.wanted.difference(texts)) world.violate(`loss: ${text} is gone`);
  if (![...pool.shares].every((share) => pool.files.has(share + sharedAnchor))) {
    world.violate(`share: it was left on ${[...pool.shares]}`);
  }
}

/**
 * Runs sync passes on all computers until nothing changes. A computer rescans its whole disk only
 * if its file watcher has lost events.
 */
async function settle(world: World, computers: readonly Computer[]): Promise<void> {
  const { clock, counts } = world;
  while (await clock.step());
  world.trace("SETTLING");
  for (let pass = 0, quiet = 0; quiet < computers.length; pass++) {
    if (pass > settlePassesMax * computers.length) return world.violate("convergence: no rest");
    const [computer, steps] = [computers[pass % computers.length] as Computer, counts["step"]];
    clock.now += 600_000;
    computer.sync({ scansAll: computer.hasLostEvents });
    while (await clock.step());
    const { failed = [], awaitsRename = true } = computer.result ?? {};
    quiet = counts["step"] === steps && failed.length === 0 && !awaitsRename ? quiet + 1 : 0;
    // If sync reports that a folder's name is taken, rename the local folder as a user would.
    const taken = failed.find(({ error }) => /name is taken/.test(String(error)));
    const name = taken?.name.slice(poolFolder.length);
    if (!name || !computer.disk.contents().has(`${name}/`)) continue;
    world.trace(`USER ${computer.disk.owner}: renames ${name}, whose name is taken`);
    onDisk(computer.disk).rename([name, `${name}-${clock.now % 1_000_000}`]);
    while (await clock.step());
  }
  for (const { disk } of computers) {
    requireSameFiles(world, { invariant: "convergence", place: onDisk(disk) });
  }
}

/**
 * Wraps `place` so that each user operation is also applied to a reference disk that sync never
 * touches. The reference disk then has the files that are expected after syncing.
 */
function mirrored(world: World, place: Place): Place {
  const copy = onDisk(new Disk("copy", world.clock));
  for (const [name, text] of place.contents()) copy.write(name, text);
  const both = (change: (one: Place) => void) => {
    try {
      [copy, place].forEach(change);
    } catch {
      world.violate("sole writer: sync has changed the user's folders");
    }
  };
  return {
    owner: place.owner,
    contents: copy.contents,
    write: (name, text) => both((one) => one.write(name, text)),
    remove: (name) => both((one) => one.remove(name)),
    rename: (...pairs) => both((one) => one.rename(...pairs)),
  };
}

function requireSameFiles(
  world: World,
  { invariant, place }: { invariant: string; place: Place },
): void {
  const linesOf = (one: Place) =>
    new Set([...one.contents()].filter(([name]) => !isFolder(name)).map((pair) => pair.join("=")));
  const [local, remote] = [linesOf(place), linesOf(inPool(world))];
  if (local.symmetricDifference(remote).size === 0) return;
  world.violate(
    `${invariant}: only ${place.owner} has [${[...local.difference(remote)]}], only the pool ` +
      `[${[...remote.difference(local)]}]`,
  );
}
