// A node asks another catalog for its last changes before a list.

import assert from "node:assert/strict";
import { CatalogJournal } from "../../../../../server/engine/names/catalog_journal.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { catalogJournalMax } from "../../../../../shared/base/limits.ts";
import type { RecordKey } from "../../../../../shared/cluster/consensus/value.ts";
import { decodeCatalogRequest } from "../../../../../shared/names/catalog_message.ts";
import { entry, openNode, type TestNode, Wire } from "./catalog_nodes.ts";

/** Merges more changes than a journal holds. */
async function mergeMany({ catalog }: TestNode, round: number): Promise<void> {
  const count = 2 * catalogJournalMax + 1;
  const many = Array.from({ length: count }, (_, index) => entry(`f${index}`, round));
  const half = Math.ceil(count / 2);
  await Promise.all([many.slice(0, half), many.slice(half)].map((some) => catalog.merge(some)));
}

Deno.test("catchUp() takes one request while both catalogs change, and misses nothing", async () => {
  const wire = new Wire();
  const a = await openNode("a", { wire, peers: ["b"], start: false });
  const b = await openNode("b", { wire, peers: [] });
  const catchUp = async () => {
    await a.sync.catchUp(asNodeId("b"), AbortSignal.timeout(60_000));
    await a.catalog.settled();
  };
  const requestsOf = async () => {
    const before = wire.requests;
    await catchUp();
    return wire.requests - before;
  };
  await mergeMany(b, 1);
  await catchUp();
  for (let round = 2; round < 5; round++) {
    await a.catalog.merge([entry(`of a ${round}`, 1)]);
    await b.catalog.merge([entry("f7", round), entry(`of b ${round}`, 1, round === 3)]);
    assert.equal(await requestsOf(), 1);
    assert.equal(a.catalog.get({ kind: "file", name: "f7" })?.value.n, round);
    assert.ok(a.catalog.getAny({ kind: "file", name: `of b ${round}` }));
  }
  // More changes than the journal holds, and catalogs that were emptied, need whole comparisons.
  await mergeMany(b, 9);
  assert.ok(await requestsOf() > 1);
  assert.equal(a.catalog.get({ kind: "file", name: `f${2 * catalogJournalMax}` })?.value.n, 9);
  await a.catalog.clear();
  await catchUp();
  assert.equal(a.catalog.count("file"), b.catalog.count("file"));
  await b.catalog.clear();
  await b.catalog.merge([entry("later", 1)]);
  await catchUp();
  assert.ok(a.catalog.get({ kind: "file", name: "later" }));
  await Promise.all([a.stop(), b.stop()]);
});

Deno.test("CatalogJournal tells changes in pages that fit one message, each key once", () => {
  const journal = new CatalogJournal();
  const start = journal.mark;
  const { value } = entry("with many headers", 1);
  const large = { ...value, body: new Uint8Array(15_000) };
  const entries = Array.from({ length: 90 }, (_, at) => ({ ...entry(`f${at}`, 1), value: large }));
  const read = (key: RecordKey) => entries.find((one) => one.key.name === key.name);
  for (let round = 0; round < 3; round++) journal.add(entries.map(({ key }) => key));
  const told = new Set<string>();
  let pages = 0;
  let page = journal.since(start, read);
  while (page !== undefined) {
    pages++;
    assert.ok(page.changes.length < 40);
    for (const { key } of page.changes) told.add(key.name);
    if (!page.more) break;
    page = journal.since(page.mark, read);
  }
  assert.equal(told.size, 90);
  assert.deepEqual(page?.mark, journal.mark);
  assert.ok(pages > 2);
  assert.deepEqual(journal.since(journal.mark, read)?.changes, []);
  journal.add(Array(2 * catalogJournalMax).fill(entries[0]?.key));
  assert.equal(journal.since(start, read), undefined);
});

Deno.test("catchUp() gets a name that changes while many others do, during a comparison", async () => {
  const wire = new Wire();
  const a = await openNode("a", { wire, peers: ["b"], start: false });
  const b = await openNode("b", { wire, peers: [] });
  await b.catalog.merge([entry("busy", 1)]);
  const answer = wire.handlers.get(asNodeId("b"));
  let round = 1;
  wire.handlers.set(asNodeId("b"), async (from, bytes) => {
    const isFetch = decodeCatalogRequest(bytes)?.request.kind === "fetch";
    if (isFetch && round === 1) {
      await b.catalog.merge([entry("busy", ++round)]);
      await mergeMany(b, 1);
    }
    return await answer?.(from, bytes);
  });
  await a.sync.catchUp(asNodeId("b"), AbortSignal.timeout(60_000));
  assert.equal(a.catalog.get({ kind: "file", name: "busy" })?.value.n, 2);
  await Promise.all([a.stop(), b.stop()]);
});
