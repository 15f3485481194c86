// The sync rows of `bench features`: two computers and a server. Syncthing's server is a third
// device, which both computers connect to.

import { cpSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { freePort } from "../../e2e/free_port.ts";
import { until } from "../../e2e/until.ts";
import type { RivalProcess } from "../rival_process.ts";
import { configureSyncthing } from "../sync_tools.ts";
import { assertCopies } from "./inputs.ts";
import { sidesOn } from "./row.ts";
import { type Group, request } from "./scene.ts";

const patience = { withinMs: 900_000, everyMs: 500 };

/** A first sync in each direction, one saved file, and idle time. */
export const sync: Group = {
  needs: ["syncthing"],
  async *rows(scene) {
    const [input, pool, port] = [await scene.inputs.small(), await scene.pool(), freePort()];
    const computer = () => ({ port: freePort(), peers: { server: `tcp://127.0.0.1:${port}` } });
    const startDevice = await configureSyncthing(scene.path(), {
      delaySeconds: 2,
      devices: {
        "server": { port, peers: { "theirs-1": "dynamic", "theirs-2": "dynamic" } },
        "theirs-1": computer(),
        "theirs-2": computer(),
      },
    });
    for (const name of ["ours-1", "theirs-1"]) {
      cpSync(input.path, scene.path(name), { recursive: true });
    }
    for (const name of ["server", "ours-2", "theirs-2"]) mkdirSync(scene.path(name));
    const [ours, theirs]: RivalProcess[][] = [[], [scene.own(startDevice("server"))]];
    const servers = [[pool, { processes: ours }], [{ processes: theirs }]] as const;
    const [both, peer] = [sidesOn(...servers), "Syncthing"];
    const startOurs = (name: string) =>
      ours.push(scene.start([scene.command, "sync", scene.path(name), "shared"]));
    const startTheirs = (name: string) => theirs.push(scene.own(startDevice(name)));
    const untilFull = (folder: string) =>
      until(
        folder,
        () => input.names.every((name) => existsSync(scene.path(folder, name))),
        patience,
      );
    const last = input.names[input.names.length - 1];
    const isStored = () =>
      request(`${pool.url}/api/files/shared/${last}`).then(() => true, () => false);
    yield {
      name: "up",
      title: "first sync of small files, up",
      peer,
      sides: both(
        () => (startOurs("ours-1"), until("the last upload", isStored, patience)),
        () => (startTheirs("theirs-1"), untilFull("server")),
      ),
    };
    yield {
      name: "down",
      title: "first sync, down",
      peer,
      sides: both(
        () => (startOurs("ours-2"), untilFull("ours-2")),
        () => (startTheirs("theirs-2"), untilFull("theirs-2")),
      ),
      check: () => assertCopies(input, [scene.path("ours-2"), scene.path("theirs-2")]),
    };
    const noise = scene.inputs.noise("saves");
    const save = (side: string) => () => {
      const [content, copy] = [noise(5_000), scene.path(`${side}-2`, last)];
      Deno.writeFileSync(scene.path(`${side}-1`, last), content);
      return until(copy, () => existsSync(copy) && content.equals(readFileSync(copy)), patience);
    };
    const sides = both(save("ours"), save("theirs"));
    yield { name: "change", title: "sync one changed file", peer, times: 3, sides };
    yield { name: "idle", title: "idle sync", peer, idle: servers };
  },
};
