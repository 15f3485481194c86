import assert from "node:assert/strict";
import { MiB } from "../../../../shared/base/limits.ts";
import { errorOfAnswer } from "../../../../web/client/answer_error.ts";
import { UploadWindow } from "../../../../web/client/upload_window.ts";

const partBytes = 16 * MiB;

Deno.test("UploadWindow fits requests into a proxy's time limit, at any rate", async () => {
  for (const [bitsPerSecond, limitMs] of [[2e6, 60_000], [1e5, 60_000], [5e6, 5_000]] as const) {
    let [now, cuts] = [0, 0];
    const window = new UploadWindow(() => now);
    for (let sent = 0; sent < 100 * MiB;) {
      const lease = await window.take(partBytes);
      // Two requests share the connection.
      const ms = 2 * lease.bytes * 8 / bitsPerSecond * 1_000;
      now += Math.min(ms, limitMs);
      if (ms <= limitMs) sent += (lease.succeed(), lease.bytes);
      else cuts += Number(lease.fail(errorOfAnswer(499, "")));
      assert.ok(cuts <= 4, `${cuts} requests were cut off at ${bitsPerSecond} bit/s`);
    }
  }
});

Deno.test("UploadWindow ignores outages and refusals, and reopens on a fast connection", async () => {
  let now = 0;
  const window = new UploadWindow(() => now);
  const send = async (ms: number, status?: number) => {
    const lease = await window.take(partBytes);
    now += ms;
    if (status === undefined) lease.succeed();
    else lease.fail(errorOfAnswer(status, ""));
    return lease.bytes / MiB;
  };
  assert.deepEqual([await send(10, 502), await send(9_000, 507)], [16, 16]);
  assert.equal(await send(60_000, 524), 16);
  const sizes = [await send(5), await send(5), await send(5), await send(5)];
  assert.deepEqual(sizes, [2, 4, 8, 16]);
});

Deno.test("UploadWindow makes a request wait while the window is full", async () => {
  let now = 0;
  const window = new UploadWindow(() => now);
  const cut = await window.take(partBytes);
  now += 60_000;
  cut.fail(errorOfAnswer(499, ""));
  const [first] = [await window.take(partBytes), await window.take(partBytes)];
  const third = window.take(partBytes);
  assert.equal(await Promise.race([third, Promise.resolve().then(() => "waits")]), "waits");
  first.fail();
  assert.equal((await third).bytes, 2 * MiB);
});

Deno.test("UploadWindow returns to full speed after a restart has cut off its requests", async () => {
  let now = 0;
  const window = new UploadWindow(() => now);
  const running = await Promise.all([1, 2, 3].map(() => window.take(partBytes)));
  now += 1_200;
  for (const lease of running) lease.fail(errorOfAnswer(502, ""));
  const sizes: number[] = [];
  for (let request = 0; request < 6; request++) {
    const lease = await window.take(partBytes);
    // A busy node needs most of a second even for a small request.
    now += 800 + lease.bytes / MiB * 200;
    lease.succeed();
    sizes.push(lease.bytes);
  }
  assert.equal(sizes.at(-1), partBytes);
});
