// A table of faults with real processes. For each, all places give one verdict (e2e/verdicts.ts),
// and once it is green again, writes, reads and copies are as promised.

import assert from "node:assert/strict";
import { join } from "node:path";
import { bytesOf, get, put } from "../e2e/content.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool, type PoolOptions } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { agreed, cli, keepsPromise, reported } from "../e2e/verdicts.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import { lastRelease, programOf, succeed } from "../release/releases.ts";
import { stamped } from "../http/html_forms.ts";

const MiB = 2 ** 20;

type Files = Map<string, string>;

/** A green pool with some files, each node in a zone of its own. */
async function withGreenPool(
  options: PoolOptions,
  use: (pool: NodePool, files: Files) => Promise<void>,
): Promise<void> {
  const flagsOf = (index: number) => [`--zone=z${index}`, ...options.flagsOf?.(index) ?? []];
  await NodePool.with({ ...options, flagsOf }, async (pool) => {
    const files: Files = new Map();
    await keepsPromise(pool.nodes, { files, copies: 3 });
    await keepsPromise(pool.nodes, { files, copies: 3 });
    await use(pool, files);
  });
}

Deno.test("one of three dies: amber until a node is added", async () => {
  await withGreenPool({ nodes: 3, flags: ["--grace=5s"] }, async (pool, files) => {
    await pool.node(2).kill();
    await agreed(pool.node(0), { codes: ["node_expelled", "few_copies"], summary: /2 of 3/ });
    const added = pool.add({ flags: ["--zone=new"] });
    await added.start();
    await keepsPromise([pool.node(0), pool.node(1), added], { files, copies: 3 });
  });
});

Deno.test("two of five die: red beyond the grace, until the page forgets them", async () => {
  await withGreenPool({ nodes: 5, flags: ["--grace=10s"] }, async (pool, files) => {
    const [rest, asked] = [pool.nodes.slice(0, 3), pool.node(1)];
    await Promise.all(pool.nodes.slice(3).map((node) => node.kill()));
    const codes = ["names_blocked", "node_expelled", "node_expelled"];
    await reported(asked, codes);
    await asked.kill();
    await asked.start();
    const summary = /^\d\d % of all files cannot be read or changed until n3 or n4 is back/;
    const { problems: [blocked] } = await agreed(asked, { codes, summary });
    const names = Array.from({ length: 40 }, (_, index) => `tried-${index}`);
    const answers = await Promise.all(names.map((name) => put(asked, name, { body: name })));
    assert.ok(answers.some(({ status }) => status === 503), "red means that requests fail");
    assert.deepEqual(blocked?.forget.map(({ name }) => name), ["n3", "n4"]);
    for (const { id, name } of blocked.forget) {
      assert.ok((await (await asked.request("/")).text()).includes(`Forget ${name}…`));
      const plan = await (await asked.request(`/ui/node?node=${id}&order=forget`)).text();
      assert.match(plan, new RegExp(`Forget ${name}\\?.*No block is lost`, "s"));
      const body = stamped({ node: id });
      const done = await asked.request("/ui/forms/nodes/forget", {
        method: "POST",
        body,
        redirect: "manual",
      });
      assert.equal(done.status, 303, await done.text());
    }
    await keepsPromise(rest, { files, copies: 3 });
  });
});

Deno.test("nodes of 300, 300 and 30 MiB: the room is true, and the small node is named", async () => {
  const flagsOf = (index: number) => [`--capacity=${index === 2 ? 30 : 300}MiB`];
  await withGreenPool({ nodes: 3, flagsOf }, async (pool, files) => {
    const node = pool.node(0);
    const { room } = await reported(node, []);
    assert.equal(room.limitedBy, "n2");
    assert.match(
      await (await node.request("/")).text(),
      /28\.\d MB free.*>n2 is the limiting node/,
    );
    const fitting = Math.floor(room.free / (2 * MiB));
    const fill = async (from: number, to: number) => {
      for (let index = from; index < to; index++) {
        const { status } = await put(node, `fill/${index}`, { body: bytesOf(index, 2 * MiB) });
        assert.equal(status, 201);
      }
    };
    await fill(0, fitting);
    await keepsPromise(pool.nodes, { files, copies: 3 });
    await fill(fitting, fitting + 5);
    const codes = ["node_full", "copies_missing", "space_low"];
    const { problems } = await agreed(node, { codes, summary: /^n2 is full/ });
    assert.match(problems[1]?.action ?? "", /^There is no space for the repair on n2/);
    assert.equal((await cli(node, "resize", "n2", "300MiB")).code, 0);
    await keepsPromise(pool.nodes, { files, copies: 3 });
  });
});

Deno.test({
  ...needing(["mount"], "a disk is full: no room, its node is named and still serves reads"),
  fn: async () => {
    const folder = await Deno.makeTempDir({ prefix: "skyring-small-disk-" });
    await succeed("mount", ["-t", "tmpfs", "-o", "size=200m", "tmpfs", folder], {});
    const place = (index: number) => index === 2 ? { folder } : {};
    try {
      await withGreenPool({ nodes: 3, place, flags: ["--capacity=64MiB"] }, async (pool, files) => {
        const other = join(folder, "other");
        let count = 0;
        await until("the disk to be full", async () => {
          await succeed("sh", ["-c", 'cat /dev/zero >> "$0" || true', other], {});
          await put(pool.node(0), `more/${count}`, { body: bytesOf(count++, MiB) });
          const { problems } = await pool.node(0).json("/api/health");
          return problems.some(({ code }: { code: string }) => code === "disk_full");
        }, { everyMs: 1_000 });
        const codes = ["disk_full", "copies_missing", "space_low"];
        const { room } = await agreed(pool.node(0), { codes, summary: /^The disk of n2 is full/ });
        assert.deepEqual([room.free, room.limitedBy], [0, "n2"]);
        for (const [name, text] of files) assert.equal((await get(pool.node(2), name)).text, text);
        assert.equal((await pool.node(2).json("/ready")).ok, true);
        await Deno.remove(other);
        await keepsPromise(pool.nodes, { files, copies: 3 });
      });
    } finally {
      await succeed("umount", [folder], {});
      await Deno.remove(folder);
    }
  },
});

Deno.test({
  ...needing(["ip"], "two members cannot reach each other: all nodes name the two"),
  fn: async () => {
    await using lab = new Lab();
    const lan = await lab.lan(4);
    const flags = ["--secret=health-secret-0123456789", "--no-relay"];
    await withGreenPool({ nodes: 4, flags, place: lan.place }, async (pool, files) => {
      await lan.cut([2], [3]);
      const summary = /^n2 and n3 cannot reach each other/;
      await agreed(pool.node(0), { codes: ["link_broken"], summary });
      await reported(pool.node(3), ["link_broken"]);
      assert.doesNotMatch((await cli(pool.node(2), "ring", "--walk")).out, /intact: [^4]/);
      await lan.heal([2], [3]);
      await keepsPromise(pool.nodes, { files, copies: 3 });
    });
  },
});

Deno.test("one node, two nodes, unequal zones: the report says what one failure loses", async () => {
  await NodePool.with({ nodes: 1 }, async (pool) => {
    const node = pool.node(0);
    await agreed(node, {
      codes: ["few_copies"],
      summary: /only node.*all files are lost/,
      isTrial: true,
    });
    assert.equal((await cli(node, "health", "--accept")).code, 0);
    const files: Files = new Map();
    await keepsPromise([node], { files, copies: 1 });
    await pool.add({ flags: ["--zone=shed", "--capacity=400MiB"] }).start();
    await agreed(node, {
      codes: ["few_copies"],
      summary: /nothing can be saved if n0 goes offline/,
    });
    await Promise.all([pool.add().start(), pool.add().start()]);
    await agreed(node, { codes: ["zone_needed"], summary: /are on one machine or in one zone/ });
    assert.equal((await cli(node, "health", "--accept")).code, 0);
    await keepsPromise(pool.nodes, { files, copies: 3 });
  });
});

Deno.test("an outage of two of three, over a crash: names, and nobody to forget", async () => {
  await withGreenPool({ nodes: 3 }, async (pool, files) => {
    const node = pool.node(0);
    await Promise.all(pool.nodes.map((one) => one.kill()));
    await node.start();
    const codes = ["no_quorum", "node_down", "node_down"];
    const summary = /^Nothing can be saved, and reads may fail, until n1 or n2 is back\.$/;
    const { problems } = await agreed(node, { codes, summary, ready: false });
    assert.deepEqual(problems.flatMap(({ forget }) => forget), []);
    assert.match((await cli(node, "nodes")).out, /^n1 +dead /m);
    for (const path of ["/", "/ui/files", "/ui/nodes", "/ui/wanted"]) {
      const page = await (await node.request(path)).text();
      assert.doesNotMatch(page, /just started|No copies are missing|100 % of all/, path);
    }
    await Promise.all([pool.node(1).start(), pool.node(2).start()]);
    await keepsPromise(pool.nodes, { files, copies: 3 });
  });
});

Deno.test("faults of one node reach the others: a paused worker, a clock, bad blocks", async () => {
  await withGreenPool({ nodes: 3 }, async (pool, files) => {
    const [asked, faulty] = [pool.node(0), pool.node(2)];
    assert.equal((await cli(faulty, "workers", "pause", "repair")).code, 0);
    await agreed(asked, { codes: ["worker_stopped"], summary: /on n2 .*: repair/ });
    assert.equal((await cli(faulty, "workers", "resume", "repair")).code, 0);

    const run = 'deno=$1; shift 2; exec "$deno" run --preload=tests/e2e/late_clock.ts "$@"';
    const late = pool.add({ wrapper: ["sh", "-c", run, "sh"] });
    await late.start();
    await agreed(asked, { codes: ["clock_wrong"], summary: /^The clock of n3 is 1 h.* ahead/ });
    await agreed(late, { codes: ["clock_wrong"], ready: false });
    await late.stop();
    // With its wrong clock it has taken over no block, so the others have kept all copies.
    await agreed(asked, { codes: ["node_stopped"] });
    assert.equal((await cli(asked, "forget", "n3")).code, 0);
    await keepsPromise(pool.nodes.slice(0, 3), { files, copies: 3 });

    const mark = "bytes that rot ".repeat(20_000);
    assert.equal((await put(asked, "rotting", { body: mark })).status, 201);
    await until("a block to damage", () => damage(faulty, "bytes that rot"));
    await cli(asked, "heal", "--read");
    await agreed(asked, { codes: ["bad_blocks"], summary: /^n2 has found 1 damaged block/ });
  });
});

/** Changes one byte of a text in a node's blocks. @returns whether it was there */
async function damage(node: NodeChild, text: string): Promise<boolean> {
  const folder = join(node.data, "blocks");
  const found = await succeed("sh", ["-c", 'grep -robaFm1 "$0" "$1" | head -1', text, folder], {});
  const [, path, at] = /^(.*):(\d+):/.exec(found) ?? [];
  if (path === undefined) return false;
  using file = await Deno.open(path, { write: true });
  await file.seek(Number(at), Deno.SeekMode.Start);
  await file.write(Uint8Array.of(0));
  await file.sync();
  return true;
}

Deno.test("a node of the last release: both kinds of node give the same verdict", async () => {
  const old = await programOf(lastRelease);
  await withGreenPool({ nodes: 3, flags: ["--grace=10m"] }, async (pool) => {
    const earlier = pool.add({ flags: [pool.secretFlag] });
    earlier.program = old;
    await earlier.start();
    await agreed(pool.node(0), {
      codes: ["version_differs"],
      summary: new RegExp(`${lastRelease.version} on n3`),
    });
    await pool.node(2).kill();
    const { problems } = await reported(pool.node(0), [
      "node_down",
      "copies_missing",
      "version_differs",
    ]);
    for (const verb of ["status", "doctor", "heal"]) {
      const { code, out, err } = await cli(earlier, verb);
      assert.equal(code, verb === "status" ? 0 : 1, err);
      assert.ok(out.includes(problems[0]?.action ?? "?"), out);
    }
  });
});
