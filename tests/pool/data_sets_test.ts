// A data set on real nodes: through a crash of its job, backups, and the loss of a node.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { operate, type Operator } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";
import { Crash } from "./stories/crash.ts";

const names = Array.from({ length: 12 }, (_, at) => `${at % 3}/${at}.txt`);

async function fill({ send }: Operator): Promise<void> {
  for (const name of names) await send(`PUT /api/files/lab/data/${name}`, name);
}

async function frozenOf({ send }: Operator, name: string) {
  return (await send(`GET /api/folders?name=${name}`)).frozen;
}

simulatedTest("a freeze resumes after a crash, and shows the moment of its start", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [node, admin] = [pool.node(0), operate(pool)];
  await fill(admin);
  const [cid] = (await admin.run("freeze lab/data lab/first")).match(/bafy\w+/) ?? [];
  {
    using crash = Crash.after(node, 8);
    await assert.rejects(node.json("/api/freeze", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ from: "lab/data", to: "lab/paper" }),
      signal: crash.signal,
    }));
    assert.ok(crash.written.includes("lab/paper/"));
  }
  await node.start();
  await pool.settled();
  await admin.send(`PUT /api/files/lab/data/${names.at(-1)}`, "changed");
  const frozen = await until("the end of the job", async () => {
    const state = await frozenOf(admin, "lab/paper/");
    return state.cid !== null && state;
  }, { detail: () => pool.logs() });
  assert.deepEqual([frozen.cid, frozen.files, frozen.isComplete], [cid, names.length, true]);
});

simulatedTest("every node guards a data set, and a backup restores it with its CID", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const admin = operate(pool);
  await fill(admin);
  const { dataSet } = await admin.send("POST /api/freeze", { from: "lab/data", to: "lab/paper" });
  const whole = { cid: dataSet.cid, files: names.length, bytes: dataSet.bytes, isComplete: true };
  const statusAt = async (index: number, name: string) => {
    const response = await pool.node(index).fetch(`/api/files/${name}`, {
      method: "PUT",
      body: "",
    });
    await response.body?.cancel();
    return response.status;
  };
  assert.deepEqual(
    [await statusAt(1, "lab/paper/new"), await statusAt(2, "lab/paper/0/0.txt")],
    [403, 403],
  );
  const saved = join(pool.node(0).folder, "saved");
  await admin.run(`backup --files-only ${saved}`);
  assert.match(await admin.run(`rescue ${saved} --folder lab/paper --to out`), /rescued 12 files/);
  await admin.run(`verify out/lab/paper ${dataSet.cid}`);

  await admin.run("rm -r --force lab/paper");
  await admin.run(`backup --restore --replace ${saved} lab/paper/0/0.txt`);
  assert.equal(await statusAt(1, "lab/paper/0/0.txt"), 200, "a file alone is an ordinary one");
  await admin.run(`backup --restore --replace ${saved} lab`);
  assert.deepEqual(await frozenOf(admin, "lab/paper/"), whole);

  await using other = await LocalPool.start({ nodes: 1 });
  const heir = operate(other);
  await heir.run(`backup --restore ${saved}`);
  assert.deepEqual(await frozenOf(heir, "lab/paper/"), whole);
  assert.match(await heir.run("rm lab/paper/0/0.txt", [1, 4, 5]), /is a frozen data set/);
  await assert.rejects(heir.send("PUT /api/files/lab/paper/new", "new"), /is a frozen data set/);
});

simulatedTest("a data set of erasure-coded files outlasts its source and a node", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const { run, send, url } = operate(pool);
  await Deno.mkdir(join(pool.folder, "data/empty"), { recursive: true });
  for (const size of [10, 300_000, MiB + 300_000]) {
    await Deno.writeFile(join(pool.folder, `data/${size}.bin`), randomBytes(size));
  }
  await run("upload -r --code 2+1 data");
  const { cid } = (await send("POST /api/freeze", { from: "data", to: "paper" })).dataSet;
  await run(`verify data ${cid}`);
  const name = `paper/${MiB + 300_000}.bin`;
  assert.match(await run(`stat ${name}`), /2\+1/, "a freeze makes no full copies");
  const link = await send("POST /api/links", { names: ["paper/"], expires: "never" });
  await run("rm -r --force data");

  await pool.node(2).stop();
  assert.match(await run(`download ${url}${link.url} copy`), /downloaded and verified/);
  for (const node of pool.nodes.slice(0, 2)) await node.stop();
  const folders = pool.nodes.slice(1).map(({ folder }) => folder);
  assert.match(await run(`rescue ${folders.join(" ")} --to out`), /rescued 3 files/);
  await run(`verify out/paper ${cid}`);
});

simulatedTest("a later backup does not take the marker from a data set", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const admin = operate(pool);
  await admin.send("PUT /api/files/lab/data/a", "a");
  await admin.run("freeze lab/data lab/paper");
  const [early, late] = ["early", "late"].map((name) => join(pool.node(0).folder, name));
  await admin.run(`backup --files-only ${early}`);
  await admin.run("rm -r --force lab/paper");
  await admin.send("PUT /api/files/lab/paper/a", "other");
  // A link gives its folder an implied marker.
  const link = { kind: "folder", names: ["lab/paper/"], expires: Date.now() + 9_000_000 };
  await admin.send("POST /api/links", link);
  await admin.run(`backup --files-only ${late}`);

  await using other = await LocalPool.start({ nodes: 1 });
  const heir = operate(other);
  await heir.run(`backup --restore ${early}`);
  await heir.run(`backup --restore ${late}`, [0, 1, 4, 5]);
  assert.equal((await frozenOf(heir, "lab/paper/"))?.isComplete, true);
});
