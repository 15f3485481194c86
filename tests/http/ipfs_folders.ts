// A gateway with folders that the IPFS project's importer made. It says which CID each path has.

import assert from "node:assert/strict";
import { CarBlockIterator } from "@ipld/car";
import { importer } from "../packages/unixfs_importer.ts";
import { fixedSize } from "../packages/unixfs_chunker.ts";
import { asCid } from "../../shared/base/ids.ts";
import { createFixture, fixturePort, status as fixtureStatus } from "./app_fixture.ts";
import { createFixturePool } from "./fixture_pool.ts";

const peer = "12D3KooWPjceQrSwdWXPyLLeABRXmuqt69Rg3sBYbU1Nft9HyQ6X";
const chunkBytes = 256;
const long = Uint8Array.from({ length: 4 * chunkBytes + 2 }, (_, index) => index % 253);
const text = (words: string) => new TextEncoder().encode(words);
/** Contents by path. */
export const files: ReadonlyMap<string, Uint8Array> = new Map([
  ["docs/a long one.bin", long],
  ["docs/the same again.bin", long],
  ["docs/<b>.txt", text("bold")],
  ["site/index.html", text("<h1>Home</h1>")],
]);

/** A gateway with the files in folders, all of which are cut into shards if `shards` is set. */
export async function openFolders({ shards = false, port = fixturePort } = {}) {
  const pool = createFixturePool();
  const store = {
    put: async (cid: { toString(): string }, bytes: Uint8Array) => {
      await pool.store(asCid(cid.toString()), bytes);
      return cid;
    },
  } as unknown as Parameters<typeof importer>[1];
  const cids = new Map<string, string>();
  const source = [...files].map(([path, content]) => ({ path: `top/${path}`, content }));
  const options = { chunker: fixedSize({ chunkSize: chunkBytes }), rawLeaves: true } as const;
  const split = shards ? { shardSplitThresholdBytes: 0 } : {};
  for await (const entry of importer(source, store, { cidVersion: 1, ...options, ...split })) {
    cids.set((entry.path ?? "").replace(/^top\/?/, ""), entry.cid.toString());
  }
  const { app, ask } = createFixture(
    { isPublic: true, port },
    {
      pool,
      status: () => ({ ...fixtureStatus, id: peer }),
      providers: () => Promise.resolve([]),
      holders: (cids) => Promise.resolve(cids.map((cid) => pool.holds(cid) ? [peer] : [])),
    },
  );
  const root = cids.get("") ?? "";
  const url = (path: string) =>
    `/ipfs/${root}/${path.split("/").map(encodeURIComponent).join("/")}`;
  const car = async (path: string, query: string, accept = "*/*") => {
    const answer = await ask(`${url(path)}?format=car&${query}`, { headers: { accept } });
    assert.equal(answer.status, 200, `${path} ${query}`);
    const blocks = await CarBlockIterator.fromBytes(new Uint8Array(await answer.arrayBuffer()));
    const found: string[] = [];
    for await (const { cid } of blocks) found.push(cid.toString());
    return found;
  };
  return { app, pool, ask, cids, root, url, car };
}
