// A pool that had no secret stays whole when its nodes are upgraded, and so get one.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { linkPath } from "../../../server/engine/access/links/link_grant.ts";
import {
  encodeChangeCursor,
  parseChangeCursor,
} from "../../../server/engine/team/changes/change_cursor.ts";
import { readIfThere } from "../../../server/platform/disk/durable_file.ts";
import { credentialKeysOf } from "../../../server/platform/net/admission/group_keys.ts";
import { encodeInvite } from "../../../shared/peer/invite.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { forEachCrashPoint } from "../../crash_points.ts";
import { until } from "../../e2e/until.ts";
import { type Ask, asking } from "../../http/team.ts";
import { testToken } from "../../http/token_fetch.ts";
import { HeadBucketCommand } from "../../packages/aws_s3.ts";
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
  working,
} from "../revocation/credentials.ts";
import { logged, secretOf, underData, untilWhole } from "./local_nodes.ts";
import { pauseCarryOver, poolWithoutSecret } from "./old_pool.ts";
import { issueDerivedKey } from "../../derived_keys.ts";

async function furnish(pool: LocalPool): Promise<Record<string, Held>> {
  const { url } = pool.node(0);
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

async function startAll(nodes: readonly LocalNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.start()));
}

simulatedTest("members that each generate a secret agree on one, even an absent one", async () => {
  const { pool, made: all } = await poolWithoutSecret(3, furnish);
  await using _ = pool;
  await startAll(pool.nodes.slice(0, 2));
  const secret = await untilWhole(pool);
  assert.ok(secret);
  await assertAllWork(pool, all);

  // Each holder passes the secret on, also after its own restart.
  await Promise.all(pool.nodes.map((node) => node.stop()));
  await startAll([pool.node(0), pool.node(2)]);
  assert.equal(await untilWhole(pool), secret);
  await assertAllWork(pool, all);
  assert.deepEqual(pool.nodes.flatMap((node) => logged(node, "peer_refused")), []);
  assert.ok(!pool.logs(500).includes(secret));

  const stranger = pool.define();
  stranger.overrides = { invitedSecret: undefined };
  await stranger.start([`--join=${pool.node(0).url}`]);
  await waitFor(60_000);
  assert.notEqual(await secretOf(stranger), secret);
  for (const node of [pool.node(0), stranger]) {
    const [refusal, ...repeated] = logged(node, "peer_refused");
    assert.match(refusal ?? "", /different pool secrets; .* --join and an invitation/);
    assert.deepEqual(repeated, []);
  }
});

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

/** A link and a key that the pool's keys have signed, but of which it has no record. */
async function makeUnrecorded({ url }: LocalNode): Promise<() => Promise<boolean[]>> {
  const admin = bearer(url, testToken);
  const { keys } = await must(admin, "POST /api/backup/keys");
  const key = await issueDerivedKey((line) => must(admin, line), {
    rights: "read",
    isRecorded: false,
  });
  const { cid } = await must(admin, "PUT /api/files/anna/c.txt", "c");
  const link = linkPath(
    { subject: cid, id: Math.floor(Date.now() / 1_000 + 3_600).toString(36), name: "c.txt" },
    Buffer.from(keys.links, "base64"),
  );
  const work = () => Promise.all([isAllowed(asking(url), link), findsBucket(url, key)]);
  assert.deepEqual(await work(), [true, true]);
  return work;
}

simulatedTest("links and keys work and are listed unchanged before their carry-over", async () => {
  const { pool, made: { all, listed, unrecorded } } = await poolWithoutSecret(3, async (old) => ({
    all: await furnish(old),
    listed: await listedAt(old.node(0)),
    unrecorded: await makeUnrecorded(old.node(0)),
  }));
  await using _ = pool;
  assert.equal(listed.length, 7);

  const node = pool.node(0);
  const resume = pauseCarryOver();
  using _paused = { [Symbol.dispose]: resume };
  await startAll(pool.nodes);
  await pool.settled({ membersOnly: true });
  await assertAllWork(pool, all);
  assert.deepEqual(await listedAt(node), listed);
  assert.deepEqual(await unrecorded(), [false, false]);
  assert.ok(await awaitsCarryOver(node));

  resume();
  await until("the carry-over", async () => !await awaitsCarryOver(node));
  await assertAllWork(pool, all);
  assert.deepEqual(await listedAt(node), listed);
  assert.deepEqual(await unrecorded(), [false, false]);
});

const changes = (ask: Ask, query = {}) =>
  must(ask, `GET /api/changes?${new URLSearchParams(query)}`);
const idsOf = (renames) => renames.filter(({ movedAt }) => movedAt).map(({ id }) => id);

simulatedTest(
  "cursors and checkpoints outlast the first secret, but not a revocation",
  async () => {
    const { pool, made: { cursor, checkpoint, ids } } = await poolWithoutSecret(3, async (old) => {
      const admin = bearer(old.node(0).url, testToken);
      await must(admin, "PUT /api/files/top/a/x.txt", "x");
      const { cursor, checkpoint } = await changes(admin, { checkpoint: "1" });
      await must(admin, "POST /api/moves", { from: "top/a/", to: "top/b/" });
      const ids = await until("the rename", async () => {
        const found = idsOf((await changes(admin, { cursor })).renames);
        return found.length > 0 && found;
      });
      return { cursor, checkpoint, ids };
    });
    await using _ = pool;
    const [admin, other] = pool.nodes.map(({ url }) => bearer(url, testToken));
    await startAll(pool.nodes);
    assert.ok(await untilWhole(pool));
    assert.deepEqual(idsOf((await changes(other, { cursor })).renames), ids);
    await until("the carry-over", async () => !await awaitsCarryOver(pool.node(1)));
    await pool.node(1).stop();
    await pool.node(1).start();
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
  await using pool = await LocalPool.start({ nodes: 1 });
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

simulatedTest("a secret from a flag or an invitation is not handed over", async () => {
  await using pool = (await poolWithoutSecret(3, () => Promise.resolve())).pool;
  const addresses = [pool.node(2).url];
  const invitation = encodeInvite({ group: "skyring", addresses, secret: "from-an-invitation" });
  await pool.node(0).start(["--secret=from-the-command-line"]);
  await pool.node(1).start([`--join=${invitation}`]);
  await pool.node(2).start();
  await waitFor(30_000);
  const secrets = await Promise.all(pool.nodes.map(secretOf));
  assert.deepEqual(secrets.slice(0, 2), ["from-the-command-line", "from-an-invitation"]);
  assert.equal(new Set(secrets).size, 3);
  assert.equal(logged(pool.node(2), "peer_refused").length, 2);
});

/** Upgrades the first node alone, and then the others. @returns the first node's secret */
async function upgradeApart(pool: LocalPool): Promise<string | undefined> {
  await pool.node(0).start();
  await pool.node(0).stop();
  await startAll(pool.nodes.slice(1));
  return await secretOf(pool.node(0));
}

simulatedTest("an earlier secret that nobody received yields to the one in use", async () => {
  await using pool = (await poolWithoutSecret(3, () => Promise.resolve())).pool;
  await upgradeApart(pool);
  const secret = await untilWhole(pool);
  await pool.node(0).start();
  assert.equal(await untilWhole(pool), secret);
});

simulatedTest("links and keys survive when two secrets have both been in use", async () => {
  const { pool, made: before } = await poolWithoutSecret(3, furnish);
  await using _ = pool;
  const earlier = await upgradeApart(pool);
  await untilWhole(pool);
  const { url } = pool.node(1);
  const all = { ...before };
  for (const kind of ["fixed link", "derived key", "stored key"] as const) {
    all[`later ${kind}`] = await makers[kind](bearer(url, testToken));
  }
  // This happens if a member changes its secret in the moment in which another counts on it.
  const path = `${pool.node(0).folder}/generated-secret.json`;
  await Deno.writeTextFile(path, (await Deno.readTextFile(path)).replace("false", "true"));
  await pool.node(0).start();
  assert.equal(await untilWhole(pool), earlier);
  await assertAllWork(pool, all);
});

simulatedTest("nodes under data/ share their first secret, also on new ports", async () => {
  await using pool = (await poolWithoutSecret(2, () => Promise.resolve())).pool;
  for (const [index, node] of pool.nodes.entries()) {
    Object.assign(underData(pool, node).overrides, { port: 9_000 + index, p2pPort: 9_100 + index });
    await node.start();
  }
  await underData(pool, pool.define()).start();
  assert.ok(await untilWhole(pool));
  assert.deepEqual(pool.nodes.flatMap((node) => logged(node, "secret_stored")), []);
});

for (const [role, index] of [["generates", 0], ["receives", 1]] as const) {
  Deno.test(`a power failure at any write of the node that ${role} leaves one pool`, async () => {
    await forEachCrashPoint((crash) =>
      simulate(1, async () => {
        const { pool, made: link } = await poolWithoutSecret(2, async (old) => {
          await addPeople(bearer(old.node(0).url, testToken));
          return await makers["fixed link"](bearer(old.node(0).url, testToken));
        });
        await using _ = pool;
        const { url } = pool.node(0);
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
        for (const node of pool.nodes) {
          const started = node.start().catch(() => assert.ok(crash.hasHappened));
          await (node === pool.node(index) ? Promise.race([started, crashed.promise]) : started);
        }
        await waitFor(5_000);
        machine.disk.onWrite = undefined;
        if (crash.hasHappened) await pool.node(index).start();
        assert.ok(await untilWhole(pool));
        await until("the link", async () => await link.works(url) && link.works(pool.node(1).url));
      })
    );
  });
}
