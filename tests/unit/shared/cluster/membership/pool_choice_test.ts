import assert from "node:assert/strict";
import {
  choosePool,
  type NearbyFolder,
  type PoolCredentials,
} from "../../../../../shared/cluster/membership/pool_choice.ts";

function running(folder: string, pool: string, more: Partial<NearbyFolder> = {}): NearbyFolder {
  const credentials = { secrets: [`secret ${pool}`], tokens: [`token ${pool}`] };
  const position = { isBeside: true, isOfCluster: false };
  return { folder, p2p: ["address"], hasPool: true, ...credentials, ...position, ...more };
}

const stopped = { p2p: [] };
const cases: Record<string, [Partial<PoolCredentials>, NearbyFolder[], string]> = {
  "an empty home": [{}, [], "first"],
  "a folder that has left": [{}, [running("a", "A", { ...stopped, hasPool: false })], "first"],
  "a running pool": [{}, [running("a", "A"), running("b", "A", stopped)], "join a"],
  "its token": [{ tokens: ["token B"] }, [running("a", "A"), running("b", "B")], "join b"],
  "a member with its own token": [
    { tokens: ["token A"] },
    [running("a", "A", { tokens: ["own", "token A"] })],
    "join a",
  ],
  "a rotation": [{ secrets: ["new", "secret A"] }, [running("a", "A")], "join a"],
  "a pool in mid-rotation": [
    {},
    [running("a", "A"), running("b", "A", { secrets: ["new"] })],
    "join a b",
  ],
  "another token": [{ tokens: ["other"] }, [running("a", "A")], "separate a"],
  "another secret": [
    { secrets: ["other"], tokens: ["token A"] },
    [running("a", "A")],
    "separate a",
  ],
  "two pools": [{}, [running("a", "A"), running("b", "B")], "ambiguous a b"],
  "a cluster and a pool elsewhere beside the terminals": [{}, [
    running("7000", "C", { isOfCluster: true }),
    running("far", "B", { isBeside: false }),
    running("a", "A"),
  ], "join a"],
  "a stopped pool": [{ tokens: ["other"] }, [running("a", "A", stopped)], "stopped a"],
  "two stopped pools": [{}, [
    running("a", "A", stopped),
    running("b", "B", stopped),
    running("c", "A", stopped),
  ], "stopped a c"],
  "its stopped pool beside a running one": [
    { tokens: ["token A"] },
    [running("a", "A", stopped), running("b", "B")],
    "stopped a",
  ],
  "a stopped cluster": [{}, [running("7000", "C", { ...stopped, isOfCluster: true })], "first"],
};

Deno.test("choosePool() never joins or starts a pool that the user did not mean", () => {
  for (const [what, [own, nearby, expected]] of Object.entries(cases)) {
    const { kind, folders } = choosePool({ secrets: [], tokens: [], ...own }, nearby);
    assert.equal([kind, ...folders.map(({ folder }) => folder)].join(" "), expected, what);
  }
});
