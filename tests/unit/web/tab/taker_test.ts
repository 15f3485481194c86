// A full tab downloads nothing that it cannot store, and evicts nothing that only it has.

import assert from "node:assert/strict";
import type { Cid } from "../../../../shared/base/ids.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { type KeyValues, memoryValues } from "../../../../web/tab/key_values.ts";
import { LastCopies } from "../../../../web/tab/last_copies.ts";
import type { NodeApi } from "../../../../web/tab/node_api.ts";
import { createTabHash } from "../../../../web/tab/tab_hash.ts";
import { openTabStore } from "../../../../web/tab/tab_store.ts";
import { Taker } from "../../../../web/tab/taker.ts";
import { testBlock } from "../../../contract/block_fixture.ts";

const blocks = Array.from({ length: 24 }, (_, seed) => testBlock(`block ${seed}`, MiB));
const cids = blocks.map(({ cid }) => cid);
const { signal } = new AbortController();

async function openTab(values: KeyValues, quotaBytes: number) {
  const hash = await createTabHash(crypto.subtle);
  const store = await openTabStore({ values, quotaBytes, hash: hash.whole });
  const api = { block: (cid) => Promise.resolve(blocks[cids.indexOf(cid)]?.bytes) } as NodeApi;
  let downloads = 0;
  const taker = new Taker({ store, hash, api, links: () => [], onTaken: () => downloads++ });
  /** @returns the number of downloads so far */
  const take = async (some = blocks) => {
    await taker.takeAll(some, { signal, anyWay: true, onEach: () => "go on" });
    return downloads;
  };
  return { store, take };
}

Deno.test("Taker downloads only the blocks that fit, however often it is asked", async () => {
  const { store, take } = await openTab(memoryValues(), 5.5 * MiB);
  store.keep(cids);
  assert.deepEqual([await take(), await take(), store.use().blocks], [5, 5, 5]);
  await store.resize(20 * MiB);
  assert.deepEqual([await take(), store.use().blocks], [20, 20]);
});

Deno.test("Taker stops after the browser refuses a write, until the user retries", async () => {
  const values = memoryValues();
  let isFull = false;
  const setMany: KeyValues["setMany"] = (entries) =>
    isFull ? Promise.reject(new DOMException("", "QuotaExceededError")) : values.setMany(entries);
  const { store, take } = await openTab({ ...values, setMany }, 100 * MiB);
  await take(blocks.slice(0, 2));
  isFull = true;
  const downloads = await take();
  assert.deepEqual([await take(), store.use().refused], [downloads, true]);
  isFull = false;
  store.forgetRefusal();
  await take();
  assert.deepEqual([store.use().blocks, store.use().refused], [24, false]);
});

Deno.test("TabStore evicts a last copy neither for a kept file nor for a lower limit", async () => {
  const { store, take } = await openTab(memoryValues(), 4 * MiB);
  await take(blocks.slice(0, 4));
  const last = cids.slice(0, 2);
  assert.equal(store.protect(last), 2 * MiB);
  store.keep(cids.slice(4));
  assert.equal(await take(blocks.slice(4)), 6);
  await store.resize(2 * MiB);
  assert.deepEqual(store.cids().sort(), last.sort());
});

Deno.test("LastCopies asks once in a complete pool, and keeps its list while no node responds", async () => {
  const held = Array.from({ length: 600 }, (_, index) => `b${index}` as Cid);
  let lost: Cid[] | undefined = [];
  const copies = new LastCopies({
    store: { cids: () => held, has: (cid) => held.includes(cid) },
    onChange() {},
    api: {
      missing: (asked) =>
        lost === undefined ? Promise.reject(new SkyringError("unreachable", "")) : Promise.resolve({
          cids: asked.filter((cid) => lost?.includes(cid)),
          isComplete: lost.length === 0,
        }),
    },
  });
  const check = async () => [await copies.check(signal), copies.cids, copies.isConfirmed];
  assert.deepEqual(await check(), [1, [], true]);
  lost = ["b1", "b599"] as Cid[];
  assert.deepEqual(await check(), [3, ["b1", "b599"], true]);
  lost = undefined;
  assert.deepEqual(await check(), [1, ["b1", "b599"], false]);
});
