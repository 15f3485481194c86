// Zones of machines, and the nodes of a machine with several disks.

import assert from "node:assert/strict";
import { sha256Text, toHex } from "../../../../../shared/base/hash.ts";
import { resolveConfig } from "../../../../../server/apps/launch/config.ts";
import { argumentsOfDisk } from "../../../../../server/apps/launch/disk_plan.ts";
import { zoneOf } from "../../../../../server/apps/launch/machine.ts";

const zone = (hostname: string, id: string, ...advertise: string[]) =>
  zoneOf({ hostname, machineId: id, bootId: id }, advertise);

function configOf(args: readonly string[], file?: string) {
  const places = { userFolder: "/", home: "/", tildeFolder: () => "/", exists: () => false };
  const config = resolveConfig({ args, environment: {}, ...places, readFile: () => file });
  return { ...config, settings: [] };
}

Deno.test("zoneOf() joins the containers of a machine, and parts machines with one name", () => {
  const [one, other] = ["0123456789ab", "ba9876543210"];
  assert.equal(zone(one, "a", "http://node-1:8080"), zone(other, "a", "http://node-2:8080"));
  assert.notEqual(zone(one, "a"), zone(other, "b"));
  assert.equal(zone(one, "a", "http://10.0.0.1:8080"), zone(other, "b", "/ip4/10.0.0.1/tcp/1"));
  assert.notEqual(zone(one, "a", "http://10.0.0.1:8080"), zone(one, "a", "http://10.0.0.2:8080"));
  assert.notEqual(zone("raspberrypi", "a"), zone("raspberrypi", "b"));
  const mac = (hostname: string, platformId: string) => zoneOf({ hostname, platformId }, []);
  assert.equal(mac("Annas-MacBook.local", "a"), mac("annas-mbp.fritz.box", "a"));
  assert.notEqual(mac("MacBookPro", "a"), mac("MacBookPro", "b"));
  assert.equal(zone("attic", "a"), toHex(sha256Text("attic")).slice(0, 12), "as in 0.1.0");
});

Deno.test("argumentsOfDisk() gives each disk its folder, name, ports and addresses", () => {
  const advertise = "http://10.0.0.1:8080,/ip4/10.0.0.1/tcp/9000,https://proxy.example";
  const args = ["--data=/a", "--data", "/b,c", "--port=8080", `--advertise=${advertise}`];
  const file = '{"name": "attic", "p2p-port": 9000}';
  const config = configOf(args, file);
  const [first, second] = [0, 1].map((at) => configOf(argumentsOfDisk(at, { args, config }), file));
  assert.deepEqual(first, { ...config, disks: ["/a"] });
  assert.deepEqual(second, {
    ...config,
    data: "/b,c",
    disks: ["/b,c"],
    name: "attic-2",
    port: 8081,
    p2pPort: 9001,
    advertise: ["http://10.0.0.1:8081", "/ip4/10.0.0.1/tcp/9001"],
  });
  assert.deepEqual(configOf([], '{"data": ["/a", "/b,c"]}').disks, config.disks);
  assert.throws(() => configOf(["--data=/a", "--data=/a/"]), /given twice/);
  const crowded = { args, config: { ...config, blockPort: 9001 } };
  assert.throws(() => argumentsOfDisk(0, crowded), /--p2p-port uses the ports 9000 to 9001/);
  const renewing = { args, config: { ...config, renew: true } };
  assert.throws(() => argumentsOfDisk(0, renewing), /only the --data that needs it/);
});
