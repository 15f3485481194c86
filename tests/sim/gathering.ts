// How machines come together by the product's own rules: new ones that start at the same time, a
// pool that grows by several at once, and pools with records that meet. Any two nodes find each
// other some time after both have started, as with mDNS. So some know only part of the others when
// they decide. Clients write all the time.

import { foundingRoster } from "../../shared/cluster/consensus/roster_change.ts";
import { startClients } from "./clients.ts";
import { historyOf } from "./history.ts";
import { launch, startNemesis } from "./nemesis.ts";
import { readValue, runFor, settleGroup } from "./play.ts";
import { feed, type SimNode } from "./sim_node.ts";
import { addNode, complain, upNodes, type World } from "./world.ts";

/** The longest time until two running nodes have found each other. */
const discoveryMsMax = 5_000;
const machinesMax = 8;

/** Clients write, messages are lost and forged, and in half of the runs nodes crash and pause. */
function trouble(world: World, ms: number): void {
  const until = world.queue.now + ms;
  startClients(world, { until });
  lie(world, until);
  if (world.prng.chance(0.5)) startNemesis(world, until);
  else world.network.faults = world.profile.network;
}

/** Tells random nodes, once each, about an older pool that never existed. */
function lie(world: World, until: number): void {
  const { prng, queue } = world;
  queue.put(queue.now + prng.between(100, 2_000), () => {
    if (queue.now >= until) return;
    const [from, to] = prng.shuffle(upNodes(world).filter(({ isPaused }) => !isPaused));
    if (from !== undefined && to !== undefined) {
      const salt = String(Math.round(queue.now)).padStart(32, "0");
      const founding = { founder: from.id, foundedAt: 1, salt, capacity: 1, zone: "z" };
      const roster = foundingRoster(founding);
      const body = { kind: "meet", roster, bare: false } as const;
      const message = { lineage: roster.lineage, epoch: 1, body };
      feed(world, to, { kind: "message", from: from.id, message });
    }
    lie(world, until);
  });
}

/** Three to eight machines that never stored anything. */
export function start(world: World): string | null {
  discover(world);
  trouble(world, 12_000);
  launchFresh(world, { count: 3 + world.prng.int(machinesMax - 2), withinMs: 4_000 });
  runFor(world, 12_000);
  return null;
}

/** A pool with records, and one to seven machines that never stored anything. */
export function grow(world: World): string | null {
  const founded = foundPool(world, 1 + world.prng.int(3));
  if (founded !== null) return founded;
  startClients(world, { until: world.queue.now + 2_000 });
  runFor(world, 2_000);
  discover(world);
  trouble(world, 12_000);
  launchFresh(world, { count: 1 + world.prng.int(machinesMax - 1), withinMs: 2_000 });
  runFor(world, 12_000);
  return null;
}

/** Two to four pools with records, whose networks are joined. */
export function gather(world: World): string | null {
  const pools = new Map<string, number>();
  world.network.apart = (from, to) => pools.get(from) !== pools.get(to);
  const count = 2 + world.prng.int(3);
  for (let pool = 0; pool < count; pool++) {
    const before = new Set(world.nodes.keys());
    const add = () => {
      const node = addNode(world);
      pools.set(node.id, pool);
      return node;
    };
    const founded = foundPool(world, 1 + world.prng.int(3), add);
    if (founded !== null) return founded;
    if (world.prng.chance(0.2)) continue;
    const asks = (node: SimNode) => !before.has(node.id);
    startClients(world, { until: world.queue.now + 2_000, asks });
    runFor(world, 2_500);
  }
  trouble(world, 10_000);
  discover(world);
  runFor(world, 10_000);
  return null;
}

function foundPool(world: World, count: number, add = () => addNode(world)): string | null {
  const nodes = Array.from({ length: count }, add);
  for (const [index, node] of nodes.entries()) {
    node.founds = index === 0 ? "at once" : "never";
    launch(world, node);
  }
  return settleGroup(world, nodes);
}

function launchFresh(
  world: World,
  { count, withinMs }: { readonly count: number; readonly withinMs: number },
): void {
  for (let index = 0; index < count; index++) {
    const node = addNode(world);
    node.founds = "if alone";
    const at = world.queue.now + world.prng.between(0, withinMs);
    world.queue.put(at, () => launch(world, node));
  }
}

/** From now on, two nodes that do not know each other find each other sooner or later. */
function discover(world: World): void {
  const { network, prng, queue } = world;
  const before = network.apart;
  const known = new Set<string>(world.nodes.keys());
  const foundAt = new Map<string, number>();
  network.apart = (from, to) => {
    if (known.has(from) && known.has(to) && !before(from, to)) return false;
    const pair = from < to ? `${from} ${to}` : `${to} ${from}`;
    const at = foundAt.get(pair) ?? queue.now + prng.between(0, discoveryMsMax);
    foundAt.set(pair, at);
    return queue.now < at;
  };
}

/** Each key must show the latest acknowledged change, or a later one that was not refused. */
export function checkLatest(world: World): void {
  runFor(world, world.profile.deadlineMs + 500); // what clients still wait for
  for (const [key, { operations }] of world.history) {
    const done = operations.filter(({ kind, outcome }) => kind !== "get" && outcome === "ok");
    const latest = Math.max(...done.map(({ stampMs }) => stampMs));
    const read = readValue(world, key);
    if (read === undefined) {
      complain(world, `${key} cannot be read after all met`);
      continue;
    }
    const { value } = read;
    const made = historyOf(world.history, key).operations.find(({ id }) => id === value?.stamp[1]);
    if (done.length > 0 && (value?.stamp[0] ?? 0) < latest) {
      const lost = done.find(({ stampMs }) => stampMs === latest);
      complain(world, `${key}: acknowledged ${lost?.id} is lost, ${value?.stamp} is there`);
    } else if (made?.outcome === "failed" || made?.outcome === "unsent") {
      complain(world, `${key}: operation ${made.id} was told ${made.outcome}, and is there`);
    }
  }
}
