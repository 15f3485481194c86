// What one simulated process knows of the others: the roster, who answers, and the registers. All
// of it is a little late, as in a real pool.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { Liveness } from "../../../shared/cluster/membership/status.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { placement } from "../../../shared/cluster/ring/placement.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import type { Catalog } from "../../../server/engine/names/catalog.ts";
import type { SimNetmap } from "./process.ts";
import type { World } from "./world.ts";
import type { PoolPorts } from "../../../server/engine/files/pool_ports.ts";

/** Others believe for so long that a dead node answers. */
const suspectMs = 4_000;
const missedMs = 30_000;

/** The netmap of a process under the roster that it has adopted. */
export function netmapOf(
  world: World,
  { self, roster }: { readonly self: NodeId; readonly roster: () => Roster },
): SimNetmap {
  const ids = () => roster().members.map(({ id }) => id);
  const deadFor = (id: NodeId) => {
    const machine = world.machineOf(id);
    return machine?.process ? 0 : performance.now() - (machine?.diedAt ?? -Infinity);
  };
  const stateOf = (id: NodeId): Liveness | undefined =>
    !ids().includes(id) ? undefined : deadFor(id) < suspectMs ? "alive" : "dead";
  return {
    self,
    roster,
    stateOf,
    placement: () => placement(roster()),
    isUsable: (id) => id === self || stateOf(id) === "alive",
    missedMembers: () => new Set(ids().filter((id) => deadFor(id) > missedMs)),
    fullMembers: () => new Set(),
    nameOf: (id) => id,
    lacksNothing: (id) => {
      const { netmap, repair } = world.machineOf(id)?.process ?? {};
      return netmap?.roster() === roster() && repair?.view.known === true &&
        repair.view.missing === 0;
    },
  };
}

/** Reads and changes registers. A process may die before a change, or before its answer. */
export function recordsOf(
  world: World,
  { self, catalog, killed }: {
    readonly self: NodeId;
    readonly catalog: Catalog;
    readonly killed: AbortSignal;
  },
): PoolPorts["records"] {
  const travel = async () => {
    await waitFor(world.wire.delay());
    if (killed.aborted) await new Promise(() => {});
  };
  const read = (name: string) => {
    const last = world.registers.get(name)?.value;
    return { last, value: last?.deleted ? undefined : last };
  };
  return {
    assertDecidable: () => Promise.resolve(),
    async read({ name }) {
      await travel();
      return { ...read(name), stale: false, requests: [] };
    },
    async change(key, edit, { keepsTime = false } = {}) {
      await travel();
      const { last, value: before } = read(key.name);
      const written = edit(before, last, Date.now());
      if (written === undefined) return { ok: false, value: before };
      const n = (last?.n ?? 0) + 1;
      const version = [1, n, self, 1] as const;
      const stamp = [keepsTime && last ? last.stamp[0] : Date.now(), n] as const;
      const entry = { key, value: { ...written, version, n, stamp, recent: [version] } };
      world.judge.decides(entry);
      world.registers.set(key.name, entry);
      world.tellAll((process) => process.catalog.merge([entry]));
      await travel();
      await catalog.merge([entry]);
      return { ok: true, value: entry.value, before, version };
    },
  };
}
