// Content with a CID through a gateway whose nodes send wrong bytes.

import assert from "node:assert/strict";
import { assertSameBytes } from "../../../../e2e/content.ts";
import { createHash } from "node:crypto";
import { encode, prepare } from "@ipld/dag-pb";
import { UnixFS } from "ipfs-unixfs";
import { CID } from "multiformats/cid";
import type { Cid } from "../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";
import { blockBytesMax } from "../../../../../shared/base/limits.ts";
import { checkedBytes } from "../../../../../shared/blocks/checked_content.ts";
import type { OpenFile } from "../../../../../server/engine/files/read_results.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import type { FixturePool } from "../../../../http/fixture_pool.ts";
import { fetchWithToken as fetch } from "../../../../http/token_fetch.ts";
import type { FakeNode, FakeOptions } from "./fake_node.ts";
import { randomBytes, store, withGateway } from "./gateway_bench.ts";

/** After `after` bytes, reads give wrong ones, like broken memory or a hostile node. */
function lying(afterBytes: number): (pool: FixturePool) => Partial<Pool> {
  return (pool) => ({
    open: async (name) => lie(await pool.open(name)),
    openCid: async (cid) => lie(await pool.openCid(cid)),
  });
  function lie(file: OpenFile): OpenFile {
    return {
      ...file,
      read: async function* (range) {
        let at = range.start;
        for await (const bytes of file.read(range)) {
          const end = at + bytes.length;
          yield end > afterBytes ? bytes.map((byte) => byte ^ 1) : bytes;
          at = end;
        }
      },
    };
  }
}

Deno.test("a client gets no byte that does not match the content's CID", async () => {
  const bytes = randomBytes(1_500_000);
  const range = { headers: { range: "bytes=300000-1399999" } };
  await withGateway([{ change: lying(600_000) }, {}], async ({ base, nodes }) => {
    await store(nodes, "f", bytes);
    for (let round = 0; round < 2; round++) {
      const whole = await fetch(`${base}/api/files/f`);
      assertSameBytes(new Uint8Array(await whole.arrayBuffer()), bytes);
      const part = await fetch(`${base}/api/files/f`, range);
      assertSameBytes(
        new Uint8Array(await part.arrayBuffer()),
        bytes.subarray(300_000, 1_400_000),
      );
    }
  });
  await withGateway([{ change: lying(600_000) }], async ({ base, nodes }) => {
    await store(nodes, "f", bytes);
    for (const init of [{}, range]) {
      const response = await fetch(`${base}/api/files/f`, init);
      await assert.rejects(response.arrayBuffer(), "it breaks off, and never ends well");
    }
  });
});

Deno.test("a node that answers with other content than a CID names is passed over", async () => {
  const [asked, other] = [randomBytes(1_000), randomBytes(1_000)];
  let cid = "";
  const swapping: FakeOptions = {
    change: (pool) => ({
      openCid: () => pool.open("other"),
      block: async () => pool.block((await pool.stat("other")).cid),
    }),
  };
  await withGateway([swapping, {}], async ({ base, nodes }) => {
    await store(nodes, "asked", asked);
    await store(nodes, "other", other);
    cid = (await nodes[0]?.pool.stat("asked"))?.cid ?? "";
    for (const path of [`/ipfs/${cid}`, `/ipfs/${cid}?format=raw`, `/api/blocks/${cid}`]) {
      for (let round = 0; round < 2; round++) {
        const response = await fetch(base + path);
        assertSameBytes(new Uint8Array(await response.arrayBuffer()), asked, path);
      }
    }
  });
});

const small = new TextEncoder().encode("small");

function cidOf(bytes: Uint8Array, codec: "raw" | "dag-pb"): Cid {
  return cidOfDigest(new Uint8Array(createHash("sha256").update(bytes).digest()), codec);
}

/** Files, a folder with them and a link, at a node. @returns their CIDs */
async function storeTree(node: FakeNode): Promise<Record<string, string>> {
  const cids: Record<string, string> = {};
  const files = {
    small,
    empty: new Uint8Array(),
    large: randomBytes(1_100_000),
  };
  for (const [name, bytes] of Object.entries(files)) {
    await store([node], name, bytes);
    cids[name] = (await node.pool.stat(name)).cid;
  }
  const add = async (entry: UnixFS, links: Record<string, string>): Promise<string> => {
    const all = Object.entries(links).map(([Name, cid]) => ({ Name, Hash: CID.parse(cid) }));
    const bytes = encode(prepare({ Data: entry.marshal(), Links: all }));
    const cid = cidOf(bytes, "dag-pb");
    await node.pool.store(cid, bytes);
    return cid;
  };
  const folder = await add(new UnixFS({ type: "directory" }), cids);
  return { ...cids, folder, link: await add(new UnixFS({ type: "symlink", data: small }), {}) };
}

Deno.test("what a CID names is checked: empty, of no length, below a folder, a link", async () => {
  /** The same headers except these, and another body. */
  const lie = (body: string | null, more: Record<string, string>) => (answer: Response) => {
    const { "content-length": _, ...headers } = Object.fromEntries(answer.headers);
    const bytes = body === null ? null : ReadableStream.from([new TextEncoder().encode(body)]);
    return new Response(bytes, { status: answer.status, headers: { ...headers, ...more } });
  };
  const endless = lie("wrong", {});
  const empty = lie(null, { "content-length": "0" });
  const wrong = lie("wrong", { "content-length": "5" });
  const other = lie("other", {
    "content-length": "5",
    etag: `"${cidOf(new TextEncoder().encode("other"), "raw")}"`,
  });
  const lies: readonly (readonly [string, (answer: Response) => Response])[] = [
    ...["/ipfs/small", "/ipfs/folder/small", "/ipfs/link", "/api/blocks/small", "/api/files/small"]
      .map((path) => [path, endless] as const),
    ...["/ipfs/small", "/ipfs/large", "/ipfs/folder/small"].map((path) => [path, empty] as const),
    ["/ipfs/link", wrong],
    // An honest node refuses this view, but a lying one can respond with 200.
    ["/ipfs/small?view=1", () => new Response("wrong", { headers: { "content-length": "5" } })],
    ["/ipfs/folder/small", other],
    ["/ipfs/small", lie("small", { "content-length": "5", "content-encoding": "gzip" })],
    ["/ipfs/small", () => new Response(null, { status: 302, headers: { location: "/health" } })],
  ];
  for (const [path, lied] of lies) {
    let isLying = false;
    let asked = path;
    const instead = (request: Request, answer: Response) => {
      // The gateway retries without the query, and must get the same wrong bytes.
      const isAsked = new URL(request.url).pathname === asked.split("?")[0];
      return isLying && isAsked ? lied(answer) : answer;
    };
    await withGateway([{ instead }], async ({ base, nodes: [node] }) => {
      assert.ok(node !== undefined);
      const cids = await storeTree(node);
      const named = /^(\/ipfs|\/api\/blocks)\/(\w+)/;
      asked = path.replace(named, (_, route, name) => `${route}/${cids[name]}`);
      const right = await (await fetch(base + asked.split("?")[0])).bytes();
      assert.equal(right.length, path.includes("large") ? 1_100_000 : small.length, path);
      assert.equal((await fetch(`${base}/ipfs/bafkqaaa?format=raw`)).status, 200, "a probe");
      assert.equal((await fetch(`${base}/ipfs/${cids["empty"]}`)).status, 200);
      const folder = await fetch(`${base}/ipfs/${cids["folder"]}?a=1`, { redirect: "manual" });
      assert.equal(folder.headers.get("location"), `/ipfs/${cids["folder"]}/?a=1`);
      isLying = true;
      const answer = await fetch(base + asked);
      assert.ok(!answer.headers.has("content-encoding"), `${path} is encoded`);
      if (answer.ok) await assert.rejects(answer.arrayBuffer(), `${path} is believed`);
      else assert.equal((await answer.json()).status, 503, path);
    });
  }
});

Deno.test("checkedBytes() holds no block that is longer than blocks are", async () => {
  let taken = 0;
  async function* source() {
    for (; taken < 8; taken++) yield new Uint8Array(blockBytesMax);
  }
  const total = 8 * blockBytesMax;
  const part = { cid: cidOf(small, "raw"), shows: "file", start: 0, end: total, total } as const;
  const bytes = checkedBytes(source(), part, {
    load: () => assert.fail("no block is needed"),
    hash: () => assert.fail("no block is whole"),
  });
  await assert.rejects(bytes.next(), { code: "bad_block" });
  assert.equal(taken, 0);
});
