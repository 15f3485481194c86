// The rows of `bench features` for data sets: a verified download beside Kubo's, over loopback.

import assert from "node:assert/strict";
import { freePort } from "../../e2e/free_port.ts";
import { kuboSetup, kuboVariables } from "../../lab/kubo.ts";
import { untilReady } from "../rival_process.ts";
import { assertCopies } from "./inputs.ts";
import { type Service, settle, sidesOn } from "./row.ts";
import type { Group, Scene } from "./scene.ts";

interface Kubo extends Service {
  /** Runs `ipfs` with this daemon. @returns its output */
  run(...args: string[]): Promise<string>;
  readonly address: string;
}

/** Both ends count: the node and the command, or both daemons and the command. */
export const dataSets: Group = {
  needs: ["ipfs"],
  async *rows(scene) {
    const pool = await scene.pool();
    const [author, reader] = [await startKubo(scene, "author"), await startKubo(scene, "reader")];
    for (const [kind, title] of [["small", "small files"], ["large", "a large file"]] as const) {
      const input = await scene.inputs[kind]();
      await scene.skyring(`upload -r --as ${kind}`, input.path);
      const { cid } = JSON.parse(await scene.skyring(`freeze --json ${kind} ${kind}-frozen`));
      const link = pool.url + JSON.parse(await scene.skyring(`share --json ${kind}-frozen/`)).url;
      assert.equal(await author.run("add", "-r", "--hidden", "--quieter", input.path), cid);
      await reader.run("swarm", "connect", author.address);
      await settle([pool, author, reader]);
      yield {
        name: `download-${kind}`,
        title: `verified download of ${title}`,
        peer: "Kubo's `ipfs get`",
        isRead: true,
        sides: sidesOn([pool], [author, reader])(
          () => scene.skyring(`download ${link} ours-${kind}`),
          () => reader.run("get", "--progress=false", "-o", `theirs-${kind}`, cid),
        ),
        check: () =>
          assertCopies(input, ["ours", "theirs"].map((side) => scene.path(`${side}-${kind}`))),
      };
    }
  },
};

/** Starts a daemon that listens on loopback only. */
export async function startKubo(scene: Scene, name: string): Promise<Kubo> {
  const variables = Object.entries(kuboVariables(scene.path(name))).map((pair) => pair.join("="));
  const run = async (...args: string[]) =>
    (await scene.run(["env", ...variables, "ipfs", ...args])).trim();
  const listen = `/ip4/127.0.0.1/tcp/${freePort()}`;
  await scene.run(["env", ...variables, "sh", "-c", kuboSetup]);
  await run("config", "--json", "Addresses.Swarm", JSON.stringify([listen]));
  const address = `${listen}/p2p/${await run("config", "Identity.PeerID")}`;
  const processes = [scene.start(["env", ...variables, "ipfs", "daemon"])];
  await untilReady(name, () => Deno.stat(scene.path(name, "api")).then(() => true, () => false));
  return { processes, run, address };
}
