// Uploads during which the node is paused for longer than the deadline of a change.

import assert from "node:assert/strict";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { pieces } from "../blocks/test_pool.ts";
import { createPoolPorts } from "./real_pool.ts";

/** Uploads 3 bytes as "a". The node sleeps once they are stored, while `meanwhile` runs. */
async function pausedUpload(meanwhile) {
  const ports = createPoolPorts(Date.now);
  let sleptMs = 0;
  const { quotas } = ports.buckets;
  const reserve = quotas.reserve.bind(quotas);
  quotas.reserve = async (write) => {
    quotas.reserve = reserve;
    const reservation = await reserve(write);
    const resize = () => {
      sleptMs += 12_000;
      return meanwhile(ports);
    };
    return { counted: (body) => body, release: () => reservation.release(), resize };
  };
  const change = (key, edit, options) => {
    assert.equal(options.sleptMs, sleptMs, "the change has its full deadline");
    return ports.records.change(key, edit, options);
  };
  const pool = createPool({
    ...ports,
    sleptMs: () => sleptMs,
    records: { ...ports.records, change },
  });
  const { code } = await pool.push(pieces(new Uint8Array(3)), { name: "a" }).catch((error) =>
    error
  );
  return { code, size: (await pool.peek("a"))?.size };
}

Deno.test("push() succeeds after a long pause", async () => {
  assert.deepEqual(await pausedUpload(() => undefined), { code: undefined, size: 3 });
});

Deno.test("push() does not replace a file that was saved during its pause", async () => {
  const save = (ports) => createPool(ports).push(pieces(new Uint8Array(5)), { name: "a" });
  assert.deepEqual(await pausedUpload(save), { code: "no_quorum", size: 5 });
});

Deno.test("push() fails if its block was collected during its pause", async () => {
  const collect = ({ store }) => store.remove(store.list(undefined, 1)[0].cid);
  assert.deepEqual(await pausedUpload(collect), { code: "unavailable", size: undefined });
});
