// Both ends of the block protocol over a slow stream, in virtual time.

import assert from "node:assert/strict";
import { mock } from "node:test";
import type { Uint8ArrayList } from "uint8arraylist";
import { startNodeHash as startHash } from "../../../../server/engine/blocks/block_hash.ts";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../../shared/base/limits.ts";
import { type Answer, BlockAsker } from "../../../../shared/peer/block_asker.ts";
import { memberDeadline } from "../../../../shared/peer/block_deadline.ts";
import { serveBlocks } from "../../../../shared/peer/block_server.ts";
import type { ByteStream, StreamListener } from "../../../../shared/peer/link.ts";
import { PeerTimingMachine } from "../../../../shared/peer/peer_timing.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { makeBlock } from "../../server/engine/blocks/made_block.ts";
import { createMemoryStore } from "../blocks/memory_store.ts";

const peer = asNodeId("peer");
const stepMs = 100;
const options = { timeoutMs: 10_000, signal: undefined };
const block = { ...makeBlock(MiB, 1), kind: "leaf" } as const;
const tiny = { ...makeBlock(9, 2), kind: "leaf" } as const;

/** One end of a stream with an unlimited send buffer, which drains by 1 KiB per step. */
class SlowEnd extends EventTarget {
  readonly status = "open";
  readonly writeStatus = "writable";
  readonly writeBufferLength = 0;
  #unsent = Buffer.alloc(0);
  #listener: StreamListener | undefined;

  listen(listener: StreamListener): void {
    this.#listener = listener;
  }

  send(bytes: Uint8ArrayList): void {
    this.#unsent = Buffer.concat([this.#unsent, bytes.subarray()]);
  }

  deliverTo(other: SlowEnd): void {
    if (this.#unsent.length > 0) other.#listener?.onBytes(this.#unsent.subarray(0, KiB));
    this.#unsent = this.#unsent.subarray(KiB);
  }
}

/**
 * Sends block requests over a simulated slow stream.
 * @returns the kind of each response, and the time until the last response in whole seconds
 */
async function exchange(
  ask: (asker: BlockAsker) => Promise<Answer>[],
  { diskMs = 0, frozenAt = Infinity } = {},
): Promise<[string, number]> {
  let now = 0;
  mock.timers.enable({ apis: ["setTimeout"] });
  const clock = mock.method(performance, "now", () => now);
  try {
    const [near, far] = [new SlowEnd(), new SlowEnd()];
    const timing = new PeerTimingMachine(() => {});
    timing.reset(peer, { isConnected: true });
    await serve(far, diskMs);
    const deadline = memberDeadline(timing, peer);
    const asking = { peer, windowBytes: 8 * MiB, startHash, deadline, onLie: () => assert.fail() };
    let answers: Answer[] | undefined;
    void Promise.all(ask(new BlockAsker(near as unknown as ByteStream, asking)))
      .then((all) => answers = all);
    for (; answers === undefined; now += stepMs) {
      assert.ok(now < 600_000, "every request ends");
      for (let turn = 0; turn < 20; turn++) await Promise.resolve();
      const probes = timing.tick({ now, elapsedMs: stepMs });
      if (now < frozenAt) {
        for (const probe of probes) timing.answered(probe, now);
        near.deliverTo(far);
        far.deliverTo(near);
      }
      mock.timers.tick(stepMs);
    }
    return [answers.map(({ kind }) => kind).join(" "), Math.floor(now / 1_000)];
  } finally {
    clock.mock.restore();
    mock.timers.reset();
  }
}

async function serve(stream: SlowEnd, diskMs: number): Promise<void> {
  const store = createMemoryStore({ capacityBytes: 99 * MiB, now: () => 0 });
  await store.put(block.cid, block.bytes, block.kind);
  serveBlocks(stream as unknown as ByteStream, {
    caller: { id: peer, role: "member" },
    store: { ...store, put: (...given) => waitFor(diskMs).then(() => store.put(...given)) },
    startHash,
    getPart: () => assert.fail(),
    pace: () => Promise.resolve(() => {}),
    onFailure: assert.ifError,
    onLie: () => assert.fail(),
    onClosed: () => assert.fail(),
  });
}

Deno.test("a block and the requests behind it outlast their timeout while its bytes move", async () => {
  const have = { cids: [block.cid], lease: false };
  const [sent, seconds] = await exchange((asker) => [
    asker.put(block, options),
    asker.put(tiny, options),
    waitFor(1_000).then(() => asker.have(have, options)),
  ]);
  assert.deepEqual([sent, seconds > 100], ["stored stored held", true]);
  const [fetched] = await exchange((asker) => [1, 2].map(() => asker.want(block.cid, options)));
  assert.equal(fetched, "block block");
});

Deno.test("a put fails one timeout after its peer freezes, and three after its disk hangs", async () => {
  const put = (one: typeof block) => (asker: BlockAsker) => [asker.put(one, options)];
  assert.deepEqual(await exchange(put(block), { frozenAt: 40_000 }), ["timeout", 50]);
  assert.deepEqual(await exchange(put(tiny), { diskMs: 15_000 }), ["stored", 15]);
  assert.deepEqual(await exchange(put(tiny), { diskMs: 1e7 }), ["timeout", 30]);
});
