// A pool without a secret stays whole when one of its nodes generates one.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { makeAccessKey } from "../../../server/engine/access/auth/derived_keys.ts";
import { linkPath } from "../../../server/engine/access/links/link_grant.ts";
import {
  encodeChangeCursor,
  parseChangeCursor,
} from "../../../server/engine/team/changes/change_cursor.ts";
import { readIfThere } from "../../../server/platform/disk/durable_file.ts";
import { credentialKeysOf } from "../../../server/platform/net/group_keys.ts";
import { encodeInvite } from "../../../shared/peer/invite.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { forEachCrashPoint } from "../../crash_points.ts";
import { until } from "../../e2e/until.ts";
import { type Ask, asking } from "../../http/team.ts";
import { testToken } from "../../http/token_fetch.ts";
import { HeadBucketCommand, PutObjectCommand } from "../../packages/aws_s3.ts";
import { simulate, simulatedTest } from "../../sim/world/simulate.ts";
import { sdkClient } from "../fetch_sdk.ts";
import { type LocalNode, LocalPool } from "../local_pool.ts";
import {
  addPeople,
  bearer,
  type Held,
  isAllowed,
  makeAll,
  makers,
  must,
  secretFlag,
  working,
} from "../revocation/credentials.ts";
import { logged, onNetwork, secretOf, underData, untilWhole } from "./local_nodes.ts";

async function furnish({ url }: LocalNode): Promise<Record<string, Held>> {
  await addPeople(bearer(url, testToken));
  return await makeAll(bearer(url, testToken), url);
}

async function assertAllWork(pool: LocalPool, all: Record<string, Held>): Promise<void> {
  await waitFor(3_000);
  for (const { url } of pool.running) assert.deepEqual(await working(all, url), Object.keys(all));
}

async function awaitsCarryOver({ folder }: LocalNode): Promise<boolean> {
  return await readIfThere(`${folder}/first-secret.json`) !== undefined;
}

async function restart(node: LocalNode, flags: readonly string[] = []): Promise<void> {
  await node.stop();
  node.omitted = ["--host"];
  await node.start(flags);
}

simulatedTest(
  "a restart with --host hands its secret even to an absent member",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const all = await furnish(pool.node(1));
    await pool.node(2).stop();
    await restart(pool.node(0), onNetwork);
    const secret = await untilWhole(pool);
    assert.ok(secret);
    await assertAllWork(pool, all);

    // Each holder passes the secret on, also after its own restart.
    await restart(pool.node(1));
    await pool.node(0).stop();
    await pool.node(2).start();
    assert.equal(await untilWhole(pool), secret);
    await assertAllWork(pool, all);
    assert.deepEqual(pool.nodes.flatMap((node) => logged(node, "peer_refused")), []);
    assert.ok(!pool.logs(500).includes(secret));

    const stranger = await pool.add();
    await waitFor(60_000);
    assert.equal(await secretOf(stranger), undefined);
    const [refusal, ...repeated] = logged(pool.node(1), "peer_refused");
    assert.match(refusal ?? "", /has no pool secret, but this node has one; restart .* --join/);
    assert.deepEqual(repeated, []);
    assert.match(
      logged(stranger, "peer_refused").join("\n"),
      /^[^\n]*this node has no pool secret.*$/,
    );
  },
);

/** Unlike a read of an object, this request needs no majority. */
function findsBucket(endpoint: string, key: { id: string; secret: string }): Promise<boolean> {
  return sdkClient({ ...key, endpoint }).send(new HeadBucketCommand({ Bucket: "anna" }))
    .then(() => true, (error) => (assert.equal(error.$metadata.httpStatusCode, 403), false));
}

/** The paths of the links and the IDs of the access keys that a node lists. */
async function listedAt({ url }: LocalNode): Promise<string[]> {
  const admin = bearer(url, testToken);
  const links = (await must(admin, "GET /api/links")).items;
  const keys = (await must(admin, "GET /api/access")).items;
  return [...links.map((link) => new URL(link.url, url).pathname), ...keys.map(({ id }) => id)];
}

simulatedTest("links and keys work and are listed unchanged before their carry-over", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const node = pool.node(0);
  const admin = bearer(node.url, testToken);
  const all = await furnish(node);
  const listed = await listedAt(node);
  assert.equal(listed.length, 7);
  // The pool's keys also sign links and keys that it has no record of.
  const { keys } = await must(admin, "POST /api/backup/keys");
  const unrecordedKey = makeAccessKey({ mayWrite: false }, Buffer.from(keys.access[0], "base64"));
  const { cid } = await must(admin, "PUT /api/files/anna/c.txt", "c");
  const unrecordedLink = linkPath(
    { subject: cid, id: Math.floor(Date.now() / 1_000 + 3_600).toString(36), name: "c.txt" },
    Buffer.from(keys.links, "base64"),
  );
  const unrecorded = () =>
    Promise.all([
      isAllowed(asking(node.url), unrecordedLink),
      findsBucket(node.url, unrecordedKey),
    ]);
  assert.deepEqual(await unrecorded(), [true, true]);

  // Without a majority, the carry-over cannot begin.
  await Promise.all([pool.node(1).stop(), pool.node(2).stop()]);
  await must(admin, "POST /ui/network/secret", new URLSearchParams());
  assert.ok(await secretOf(node));
  for (const [kind, { id, value, works }] of Object.entries(all)) {
    const probe = kind.endsWith("key")
      ? findsBucket(node.url, { id, secret: value })
      : works(node.url);
    assert.ok(await probe, kind);
  }
  assert.deepEqual(await listedAt(node), listed);
  assert.deepEqual(await unrecorded(), [false, false]);
  assert.ok(await awaitsCarryOver(node));

  await pool.node(1).start();
  await until("the carry-over", async () => !await awaitsCarryOver(node));
  await assertAllWork(pool, all);
  assert.deepEqual(await listedAt(node), listed);
  assert.deepEqual(await unrecorded(), [false, false]);
});

simulatedTest("no request fails while running nodes switch to their first secret", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const admin = bearer(pool.node(0).url, testToken);
  await addPeople(admin);
  const link = await makers["fixed link"](admin);
  const key = await must(admin, "POST /api/access", {});
  let isSwitching = true;
  const clients = Promise.all(pool.nodes.map(async ({ url }, index) => {
    const s3 = sdkClient({ ...key, endpoint: url });
    for (; isSwitching; await waitFor(20)) {
      assert.equal((await asking(url)(`GET ${link.value}`)).status, 200);
      await s3.send(new PutObjectCommand({ Bucket: "anna", Key: `${index}.txt`, Body: "x" }));
    }
  }));
  const change = async () => {
    await must(admin, "POST /ui/network/secret", new URLSearchParams());
    for (const node of pool.nodes) {
      await until(
        "the carry-over",
        async () => await secretOf(node) && !await awaitsCarryOver(node),
      );
    }
  };
  await Promise.all([clients, change().finally(() => isSwitching = false)]);
});

simulatedTest(
  "cursors and checkpoints outlast the first secret, but not a revocation",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const [admin, other] = pool.nodes.map(({ url }) => bearer(url, testToken));
    const changes = (ask: Ask, query = {}) =>
      must(ask, `GET /api/changes?${new URLSearchParams(query)}`);
    await must(admin, "PUT /api/files/top/a/x.txt", "x");
    const { cursor, checkpoint } = await changes(admin, { checkpoint: "1" });
    await must(admin, "POST /api/moves", { from: "top/a/", to: "top/b/" });
    const idsOf = (renames) => renames.filter(({ movedAt }) => movedAt).map(({ id }) => id);
    const ids = await until("the rename", async () => {
      const found = idsOf((await changes(admin, { cursor })).renames);
      return found.length > 0 && found;
    });
    await must(admin, "POST /ui/network/secret", new URLSearchParams());
    assert.ok(await untilWhole(pool));
    assert.deepEqual(idsOf((await changes(other, { cursor })).renames), ids);
    await until("the carry-over", async () => !await awaitsCarryOver(pool.node(1)));
    await restart(pool.node(1));
    await pool.settled();
    assert.deepEqual(idsOf((await changes(other, { cursor })).renames), ids);

    // After a failover, a client combines a new cursor with its checkpoint.
    const fresh = await changes(other);
    const page = await changes(other, { cursor: fresh.cursor, replay: checkpoint.token });
    assert.deepEqual(idsOf(page.replayed), ids);
    const renewed = await changes(other, { cursor: page.cursor, checkpoint: "1" });
    assert.deepEqual(renewed.checkpoint.seen, ids);

    // A node that never ran without the secret accepts only the cursor's successors.
    const secret = await secretOf(pool.node(0));
    const later = bearer((await pool.add([`--secret=${secret}`])).url, testToken);
    await pool.settled();
    assert.equal((await later(`GET /api/changes?cursor=${cursor}`)).status, 410);
    const replayed = await changes(later, {
      cursor: page.cursor,
      replay: renewed.checkpoint.token,
    });
    assert.deepEqual(idsOf(replayed.replayed), ids);

    const token = "the-token-after-the-revocation-0123456789";
    await must(admin, "POST /api/revocation", { token });
    for (const one of [cursor, page.cursor]) {
      const { status } = await bearer(pool.node(0).url, token)(`GET /api/changes?cursor=${one}`);
      assert.equal(status, 410);
    }
  },
);

simulatedTest("a pool that always had a secret refuses cursors signed with its ID", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const admin = bearer(pool.node(0).url, testToken);
  const { cursor } = await must(admin, "GET /api/changes");
  const statusWith = async (key: Uint8Array) => {
    const scope = JSON.stringify(["", [""], []]);
    const signed = encodeChangeCursor(parseChangeCursor(cursor), { key, idKey: key, scope });
    return (await admin(`GET /api/changes?cursor=${signed}`)).status;
  };
  const { keys } = await must(admin, "POST /api/backup/keys");
  assert.equal(await statusWith(Buffer.from(keys.links, "base64")), 200);
  const { roster } = await must(admin, "GET /api/status");
  assert.equal(await statusWith(credentialKeysOf(roster.lineage).share), 410);
});

simulatedTest("members that missed the secret pass it to a node that joined them", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [first, ...others] = pool.nodes;
  const all = await furnish(first);
  await Promise.all(others.map((node) => node.stop()));
  await must(bearer(first.url, testToken), "POST /ui/network/secret", new URLSearchParams());
  const secret = await secretOf(first);
  await first.stop();
  await Promise.all(others.map((node) => node.start()));
  const newcomer = await pool.add();
  all["later link"] = await makers["fixed link"](bearer(newcomer.url, testToken));
  assert.equal(await secretOf(newcomer), undefined);
  await first.start();
  assert.equal(await untilWhole(pool), secret);
  await assertAllWork(pool, all);
});

simulatedTest("a secret from a flag or an invitation is not handed over", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  for (const node of pool.nodes) await restart(underData(pool, node));
  const addresses = [pool.node(2).url];
  const invitation = encodeInvite({ group: "skyring", addresses, secret: "from-an-invitation" });
  await restart(pool.node(0), [...onNetwork, "--secret=from-the-command-line"]);
  await restart(pool.node(1), [...onNetwork, `--join=${invitation}`]);
  await waitFor(30_000);
  assert.deepEqual(
    await Promise.all(pool.nodes.map(secretOf)),
    ["from-the-command-line", "from-an-invitation", undefined],
  );
  assert.equal(logged(pool.node(2), "peer_refused").length, 2);
});

simulatedTest("members that each generate a secret agree on one", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const all = await furnish(pool.node(0));
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await Promise.all(pool.nodes.map((node) => restart(node, onNetwork)));
  assert.ok(await untilWhole(pool));
  await assertAllWork(pool, all);
});

simulatedTest("an earlier secret that nobody received yields to the one in use", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await restart(pool.node(0), onNetwork);
  await pool.node(0).stop();
  await restart(pool.node(1), onNetwork);
  await pool.node(2).start();
  const secret = await untilWhole(pool);
  await pool.node(0).start(onNetwork);
  assert.equal(await untilWhole(pool), secret);
});

simulatedTest("links and keys survive when two secrets have both been in use", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const before = await furnish(pool.node(0));
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await restart(pool.node(0), onNetwork);
  await pool.node(0).stop();
  const earlier = await secretOf(pool.node(0));
  await restart(pool.node(1), onNetwork);
  await pool.node(2).start();
  await untilWhole(pool);
  const { url } = pool.node(1);
  const all = { ...before };
  for (const kind of ["fixed link", "derived key", "stored key"] as const) {
    all[`later ${kind}`] = await makers[kind](bearer(url, testToken));
  }
  // This happens if a member changes its secret in the moment in which another counts on it.
  const path = `${pool.node(0).folder}/generated-secret.json`;
  await Deno.writeTextFile(path, (await Deno.readTextFile(path)).replace("false", "true"));
  await pool.node(0).start(onNetwork);
  assert.equal(await untilWhole(pool), earlier);
  await assertAllWork(pool, all);
});

simulatedTest("running nodes under data/ inherit the secret of a new neighbour", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  for (const node of pool.nodes) await restart(underData(pool, node));
  await restart(underData(pool, pool.define()), onNetwork);
  assert.ok(await untilWhole(pool));
});

for (const [role, index] of [["generates", 0], ["receives", 1]] as const) {
  Deno.test(`a power failure at any write of the node that ${role} leaves one pool`, async () => {
    await forEachCrashPoint((crash) =>
      simulate(1, async (world) => {
        world.savedPoolSeed = 0;
        await using pool = await LocalPool.start({ nodes: 2 });
        const { url } = pool.node(0);
        await addPeople(bearer(url, testToken));
        const link = await makers["fixed link"](bearer(url, testToken));
        await pool.node(0).stop();
        const { machine } = pool.node(index);
        const crashed = Promise.withResolvers<void>();
        let isArmed = false;
        machine.disk.canLosePower = true;
        machine.disk.onWrite = ({ what, phase }) => {
          isArmed ||= what.includes("secret");
          // The database's writes are transactions, which other tests interrupt.
          if (
            !isArmed || phase === "before" || /\.db|commit/.test(what) || crash.allowsWrite()
          ) return;
          machine.disk.onWrite = undefined;
          machine.cutPower();
          crashed.resolve();
        };
        await Promise.race([
          restart(pool.node(0), onNetwork).catch(() => assert.ok(crash.hasHappened)),
          crashed.promise,
        ]);
        await waitFor(5_000);
        machine.disk.onWrite = undefined;
        if (crash.hasHappened) await pool.node(index).start(index === 0 ? onNetwork : []);
        assert.ok(await untilWhole(pool));
        await until("the link", async () => await link.works(url) && link.works(pool.node(1).url));
      })
    );
  });
}
