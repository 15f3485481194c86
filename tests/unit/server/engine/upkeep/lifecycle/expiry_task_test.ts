import assert from "node:assert/strict";
import { createExpiryTask } from "../../../../../../server/engine/upkeep/lifecycle/expiry_task.ts";
import { withS3Server } from "../../../../../http/s3_server.ts";
import { storeUnchecked } from "../../../../../unchecked_records.ts";
import { bucketRecords } from "../../../../../../shared/files/buckets/bucket_settings.ts";

Deno.test("expiry resumes inside a bucket after a restart, and does not repeat a finished scan", () =>
  withS3Server(async ({ api, ports }) => {
    await api("PUT /api/buckets/media", { expireDays: 30 });
    for (const name of "abcdef") await api(`PUT /api/files/media/${name}`, {});
    const task = { position: "unreadable", savePosition: (next) => task.position = next };
    /** Starts a node that stops after some pages of three names. @returns the names that it read */
    const run = async (pages: number) => {
      const stop = new AbortController();
      let names = "";
      const list = async (query) => {
        if (pages-- === 0) stop.abort();
        stop.signal.throwIfAborted();
        const page = await ports.pool.kept.list({ ...query, limit: 3 });
        names += page.items.map(({ version }) => version.name.slice("media/".length)).join("");
        return page;
      };
      const pool = { ...ports.pool, kept: { list } };
      const { step } = createExpiryTask({ ...ports, pool, now: Date.now });
      await step(stop.signal, false, task).catch((error) => assert.equal(error.name, "AbortError"));
      return names;
    };
    const first = await run(1);
    assert.match(first, /^abc?$/);
    assert.equal(first.slice(0, -1) + await run(9), "abcdef");
    assert.equal(await run(9), "");
    await api("PUT /api/buckets/media?force=1", { expireDays: 20 });
    assert.equal(await run(9), "abcdef");
  }));

Deno.test("expiry deletes nothing in a bucket with unreadable settings, and works in the others", () =>
  withS3Server(async ({ api, ports }) => {
    for (const bucket of ["bad", "good"]) {
      await api(`PUT /api/buckets/${bucket}`, { expireDays: 1 });
      await api(`PUT /api/files/${bucket}/a`, {});
    }
    const edit = (settings: object) => ({ ...settings, lock: "unknown" });
    await storeUnchecked(ports.own, { kind: bucketRecords, id: "bad", edit });
    const now = () => Date.now() + 3 * 86_400_000;
    const { step } = createExpiryTask({ ...ports, now });
    const { obstacle, completedAt } = await step(new AbortController().signal, false);
    assert.match(obstacle ?? "", /buckets\/bad/);
    assert.equal(completedAt, undefined);
    const { items } = (await api("GET /api/files")).json;
    assert.deepEqual(items.map(({ name }: { name: string }) => name), ["bad/", "bad/a", "good/"]);
  }));
