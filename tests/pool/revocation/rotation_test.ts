// What happens to access keys when a bucket is renamed, and the pool secret is rotated by hand.

import assert from "node:assert/strict";
import { issueDerivedKey } from "../../derived_keys.ts";
import { HeadObjectCommand } from "../../packages/aws_s3.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { operate } from "../backup_fixture.ts";
import { sdkClient } from "../fetch_sdk.ts";
import { LocalPool } from "../local_pool.ts";
import { until } from "../../e2e/until.ts";

const [old, fresh] = ["the-secret-before-the-rotation", "the-secret-after-the-rotation"];

simulatedTest(
  "a new access key survives a rename and a rotation, unlike a derived one",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3, flags: [`--secret=${old}`] });
    const { send, run } = operate(pool);
    const statuses = (key, Bucket: string) =>
      Promise.all(pool.nodes.map(async ({ url: endpoint }) => {
        const read = new HeadObjectCommand({ Bucket, Key: "a" });
        const answer = await sdkClient({ ...key, endpoint }).send(read).catch((error) => error);
        return answer.$metadata.httpStatusCode;
      }));
    const restartWith = async (...secrets: string[]) => {
      for (const node of pool.nodes) {
        await node.stop();
        node.overrides.secrets = secrets;
        await node.start();
        await pool.settled();
      }
    };
    await send("PUT /api/files/media/a", "a");
    const key = await send("POST /api/access", { bucket: "media" });
    assert.deepEqual(await statuses(key, "media"), [200, 200, 200]);
    const derived = await issueDerivedKey(send);
    const unrecorded = await issueDerivedKey(send, { isRecorded: false });

    await run("mv media assets");
    await send("PUT /api/files/media/a", "another folder");
    assert.deepEqual(await statuses(key, "media"), [403, 403, 403]);
    await restartWith(fresh, old);
    for (const one of [key, derived, unrecorded]) {
      assert.deepEqual(await statuses(one, "assets"), [200, 200, 200], one.id);
    }
    await until("the keys to be re-encrypted", async () => {
      const { items } = await send("GET /api/workers");
      return items.find(({ name }) => name === "access keys").progress.startsWith("0 keys still");
    });
    await restartWith(fresh);
    assert.deepEqual(await statuses(key, "assets"), [200, 200, 200]);
    for (const one of [derived, unrecorded]) {
      assert.deepEqual(await statuses(one, "assets"), [403, 403, 403], one.id);
    }
  },
);
