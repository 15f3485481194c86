// Which way news take.

import assert from "node:assert/strict";
import { CatalogNews } from "../../../../../server/engine/names/catalog_news.ts";
import { asLineage, asNodeId } from "../../../../../shared/base/ids.ts";
import { gossipMessageBytesMax } from "../../../../../shared/base/limits.ts";
import { decodeCatalogRequest } from "../../../../../shared/names/catalog_message.ts";
import { until } from "../../../../e2e/until.ts";
import { inVirtualTime } from "../../../../sim/erasure/virtual_time.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";

Deno.test("CatalogNews cuts large pages, so that gossip carries all of them", () => {
  const members = Array.from({ length: 25 }, (_, at) => asNodeId(`node${at}`));
  const published: Uint8Array[] = [];
  const news = new CatalogNews({
    channel: { notify: () => assert.fail("sent to a member directly") },
    gossip: { listeners: () => members, publish: (bytes) => published.push(bytes), handle() {} },
    peers: () => members,
    lineage: () => asLineage("a".repeat(64)),
  });
  const version = [1, 1, asNodeId("a"), 1] as const;
  const head = { version, n: 1, stamp: [1, 0], deleted: false, recent: [version] } as const;
  const names = Array.from({ length: 333 }, (_, at) => `file${at}`);
  const value = { ...head, body: new Uint8Array(2_000) };
  news.add(names.map((name) => ({ key: { kind: "file", name }, value })));
  news.send();
  assert.ok(published.every(({ length }) => length <= gossipMessageBytesMax));
  const sent = published.flatMap((bytes) => {
    const request = decodeCatalogRequest(bytes)?.request;
    return request?.kind === "news" ? request.entries.map(({ key }) => key.name) : [];
  });
  assert.deepEqual(sent, names);
});

Deno.test("CatalogNews gathers many files for longer, but no key or own record", () =>
  inVirtualTime(createPrng(1), async () => {
    const sent: number[] = [];
    const news = new CatalogNews({
      channel: {
        notify: (_, bytes) => {
          const request = decodeCatalogRequest(bytes)?.request;
          return sent.push(request?.kind === "news" ? request.entries.length : 0) > 0;
        },
      },
      gossip: { listeners: () => [], publish() {}, handle() {} },
      peers: () => [asNodeId("b")],
      lineage: () => asLineage("a".repeat(64)),
    });
    const version = [1, 1, asNodeId("a"), 1] as const;
    const head = { version, n: 1, stamp: [1, 0], deleted: false, recent: [version] } as const;
    const value = { ...head, body: new Uint8Array(2) };
    /** Waits longer than the usual delay, but not as long as the delay for many files. */
    const addFiles = async (count: number) => {
      for (let at = 0; at < count; at++) {
        news.add([{ key: { kind: "file", name: `${at}` }, value }]);
      }
      await waitFor(100);
    };
    await addFiles(2);
    assert.deepEqual(sent.splice(0), [2]);
    for (const key of [{ kind: "key", name: "a" }, { kind: "file", name: ".skyring/a" }] as const) {
      await addFiles(20);
      news.add([{ key, value }]);
      assert.deepEqual(sent.splice(0), [21]);
    }
    await addFiles(20);
    assert.deepEqual(await until("the news", () => sent.length > 0 && sent), [20]);
  }));
