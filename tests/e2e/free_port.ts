// Ports for processes under test. Systems take the ports of outgoing connections from 32,768 on:
// one of those could sit on a node's port while the node is down. So these lie below. Test files
// that run side by side take theirs from ranges of their own, and the gate names the range.

/** Files of tests that may run side by side. */
export const lanesMax = 20;
/** Names the range, from 0, and the number of ranges: `0/3`. */
export const laneVariable = "SKYRING_TEST_LANE";

const [lane = 0, lanes = 4] = Deno.env.get(laneVariable)?.split("/").map(Number) ?? [];
/** Browsers and fetch refuse port 10,080. Source: Fetch, port blocking */
const firstPort = 10_100;
const singlePorts = Math.floor(10_000 / lanes);
const clusterStep = 200;
const clustersEach = Math.floor(40 / lanes);
/** Ports between a cluster's first port and the gateway's, and on to the line protocols'. */
const gatewayOffset = 60;
const lineOffset = 100;

/** Ports given out already. Their owners may not listen yet. */
const givenPorts = new Set<number>();

/** A port that was free just now, and was not given out recently. */
export function freePort(): number {
  for (;;) {
    const port = firstPort + lane * singlePorts + Math.floor(Math.random() * singlePorts);
    if (givenPorts.has(port)) continue;
    givenPorts.add(port);
    if (givenPorts.size > 0.8 * singlePorts) givenPorts.delete([...givenPorts][0] ?? port);
    if (areFree([port])) return port;
  }
}

/** A port such that nothing listens where so many nodes, their gateway and their lines will. */
export function freeBasePort(nodes: number): number {
  const each = Array.from({ length: nodes }, (_, index) => index);
  const offsets = each.flatMap((index) => [2 * index, 2 * index + 1, lineOffset + index])
    .concat(gatewayOffset, gatewayOffset + lineOffset);
  for (let turn = Math.floor(Math.random() * clustersEach);; turn++) {
    const base = 21_000 + (lane * clustersEach + turn % clustersEach) * clusterStep;
    if (areFree(offsets.map((offset) => base + offset))) return base;
  }
}

/** Port of the gateway of a cluster that begins at `basePort`. */
export function gatewayPortOf(basePort: number): number {
  return basePort + gatewayOffset;
}

function areFree(ports: readonly number[]): boolean {
  try {
    for (const port of ports) Deno.listen({ hostname: "127.0.0.1", port }).close();
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return false;
    throw error;
  }
}
