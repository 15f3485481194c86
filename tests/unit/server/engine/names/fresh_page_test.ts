// First pages of lists between two real catalogs: what they wait for, and that they miss nothing.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { type FreshCatalog, freshPage } from "../../../../../server/engine/names/fresh_page.ts";
import { findNames } from "../../../../../server/engine/names/name_search.ts";
import { entry, openNode, type TestNode, Wire } from "./catalog_nodes.ts";

interface Listed {
  readonly names: readonly string[];
  readonly waited: boolean;
}

/** Runs a test with a lister that has read all of a writer's catalog. */
async function withTwo(
  use: (
    nodes: { lister: TestNode; writer: TestNode },
    list: (after?: string) => Promise<Listed>,
  ) => Promise<void>,
): Promise<void> {
  const wire = new Wire();
  const lister = await openNode("lister", { wire, peers: [], deaf: true });
  const writer = await openNode("writer", { wire, peers: [], deaf: true });
  const { catalog, sync } = lister;
  const list = async (after?: string) => {
    let waited = false;
    const freshCatalog: FreshCatalog = async (isNeeded) => {
      await sync.catchUp(asNodeId("writer"), new AbortController().signal);
      waited = await isNeeded?.() ?? true;
      if (waited) await catalog.settled();
      return true;
    };
    const { entries } = await freshPage(
      { catalog, freshCatalog },
      { kind: "file", prefix: "x/", after, fresh: after === undefined },
      () => findNames(catalog, { prefix: "x/", words: [], after, limit: 3 }),
    );
    return { names: entries.map(({ name }) => name.slice(2)), waited };
  };
  try {
    await writer.catalog.merge(["b", "d", "😀", "😁"].map((name) => entry(`x/${name}`, 1)));
    assert.deepEqual((await list()).names, ["b", "d", "😀"]);
    await use({ lister, writer }, list);
  } finally {
    await lister.stop();
    await writer.stop();
  }
}

Deno.test("freshPage() waits for no commit when the changes concern other names", () =>
  withTwo(async ({ writer }, list) => {
    await writer.catalog.merge([entry("a", 1), entry("x/😂", 1)]);
    assert.deepEqual(await list(), { names: ["b", "d", "😀"], waited: false });
    assert.deepEqual((await list("x/😀")).names, ["😁", "😂"], "the next page waits for them");
  }));

Deno.test("freshPage() has changes that still wait for their commit on either node", () =>
  withTwo(async ({ lister, writer }, list) => {
    // In bytes, this name comes before the page's last one. In JavaScript's order it does not.
    void writer.catalog.mergeSoon([entry("x/\uff5e", 1)], writer.catalog.era);
    assert.deepEqual(await list(), { names: ["b", "d", "\uff5e"], waited: true });
    void lister.catalog.mergeSoon([entry("x/b", 2, true)], lister.catalog.era);
    assert.deepEqual(await list(), { names: ["d", "\uff5e", "😀"], waited: true });
  }));

Deno.test("freshPage() misses nothing when more entries wait than one answer holds", () =>
  withTwo(async ({ writer }, list) => {
    const many = Array.from({ length: 700 }, (_, at) => entry(`y/${at}`, 1));
    void writer.catalog.mergeSoon([...many, entry("x/a", 1)], writer.catalog.era);
    assert.deepEqual((await list()).names, ["a", "b", "d"]);
  }));

Deno.test("freshPage() gets changes again whose commit failed while nobody waited", () =>
  withTwo(async ({ lister, writer }, list) => {
    await writer.catalog.merge([entry("x/😂", 1)]);
    await lister.execute(`CREATE TRIGGER refuse BEFORE INSERT ON catalog
      BEGIN SELECT raise(ABORT, 'no room'); END`);
    await list();
    await lister.catalog.settled();
    assert.equal(lister.catalog.failures, 1);
    await lister.execute("DROP TRIGGER refuse");
    assert.deepEqual((await list("x/😀")).names, ["😁", "😂"]);
  }));

Deno.test("Catalog.since() tells an entry at every moment of its commit", () =>
  withTwo(async ({ writer: { catalog } }) => {
    for (let round = 0; round < 20; round++) {
      const { mark } = catalog;
      const name = `y/${round}`;
      const merged = catalog.merge([entry(name, 1)]);
      for (let turn = 0; turn < 10; turn++) await Promise.resolve();
      // The worker commits meanwhile, and this thread does not hear of it.
      const until = performance.now() + 10;
      while (performance.now() < until);
      assert.ok(catalog.since(mark)?.changes.some(({ key }) => key.name === name));
      await merged;
    }
  }));
