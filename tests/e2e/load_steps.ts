// Steps that ask a pool of real nodes why it is slow.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { type RawSocket, rawSocket } from "../http/socket.ts";
import { type Person, teamAt } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { runSkyring } from "./built_command.ts";
import type { NodeChild } from "./node_child.ts";
import type { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

/** The value of one sample in a node's metrics, given with its labels. */
export async function metricOf(node: NodeChild, sample: string): Promise<number> {
  const lines = (await (await node.request("/metrics")).text()).split("\n");
  return Number(lines.find((line) => line.startsWith(`${sample} `))?.slice(sample.length));
}

/** Starts an upload of 8 MiB at `url`, and stalls after 100 kB. */
export async function stallUpload(url: string, { key }: Person, name: string): Promise<RawSocket> {
  const raw = await rawSocket(Number(new URL(url).port));
  raw.write(
    `PUT /api/files/${encodeURI(name)} HTTP/1.1\r\nHost: localhost\r\n` +
      `Authorization: Bearer ${key.secret}\r\nContent-Length: ${8 * MiB}\r\n\r\n`,
  );
  raw.write(new Uint8Array(100_000));
  return raw;
}

/** Checks the API, the page, `status` and `doctor` of the first node. It creates two users. */
export async function showLoad(pool: NodePool): Promise<void> {
  const { admin, add, keyOf } = teamAt(pool.node(0).url);
  const [anna, ben] = [await add("anna"), await add("ben")];
  const stalled = [
    await stallUpload(pool.node(1).url, anna, "anna/a <b>.bin"),
    await stallUpload(pool.node(2).url, ben, "ben/b.bin"),
  ];
  const seenBy = async (ask: typeof admin): Promise<string[]> =>
    (await ask("GET /api/transfers")).json.items.map((one: Record<string, string>) =>
      [one.node, one.user, one.name, one.direction, one.waitsFor].join()
    ).sort();
  const all = ["n1,anna,anna/a <b>.bin,upload,client", "n2,ben,ben/b.bin,upload,client"];
  await until("both uploads", async () => `${await seenBy(admin)}` === `${all}`);
  assert.deepEqual(await seenBy(anna), all.slice(0, 1));
  const narrow = await keyOf("anna", { folder: "anna/other" });
  assert.deepEqual(await seenBy(narrow), ["n1,anna,,upload,client"]);
  assert.match((await admin("GET /ui/part/transfers")).text, /anna\/a &lt;b&gt;\.bin/);
  assert.doesNotMatch((await ben("GET /ui/part/transfers")).text, /anna/);
  assert.ok(await metricOf(pool.node(1), 'skyring_budget_held_bytes{lane="clients"}') >= 4 * MiB);

  const run = async (verb: string, token: string): Promise<string> => {
    const env = { SKYRING_NODE: pool.node(0).url, SKYRING_TOKEN: token };
    const { out, err } = await runSkyring([verb], { home: pool.folder, env });
    return out + err;
  };
  const bens = /^upload +ben\/b\.bin by ben on n2: .*B\/s, queued .*, waits for the client$/m;
  assert.match(await run("status", testToken), bens);
  const ofBen = await run("status", ben.key.secret);
  assert.ok(bens.test(ofBen) && !ofBen.includes("anna"), ofBen);
  const timing = / speed n2 +a disk sync took .*, and sending it a block /;
  assert.match(await run("doctor", testToken), timing);
  for (const { socket } of stalled) socket.destroy();
  await until("the uploads to end", async () => (await seenBy(admin)).length === 0);
}
