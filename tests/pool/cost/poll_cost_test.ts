// The bytes and function calls of each dashboard poll, with 50 nodes and a file of 100,000 blocks.

import assert from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { asCid, asNodeId } from "../../../shared/base/ids.ts";
import type { NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import { createPrng } from "../../../shared/base/prng.ts";
import { mapColumnsMax } from "../../../shared/upkeep/replication/block_map.ts";
import type { FolderLevel } from "../../../shared/names/folder_level.ts";
import type { RingSnapshot } from "../../../server/api/app/services.ts";
import { createFixture, node, now, status } from "../../http/app_fixture.ts";
import { CallCounter } from "./call_counts.ts";
import { createFixturePool } from "../../http/fixture_pool.ts";

const nodeCount = 50;
const blockCount = 100_000;
const bytesMax = 10_000;

const nodes: readonly NodeSnapshot[] = Array.from({ length: nodeCount }, (_, index) => ({
  ...node,
  id: `12D3KooW${String(index).padStart(44, "x")}`,
  name: `node-${index + 1}`,
  zone: `zone-${index % 7}`,
  http: `http://127.0.0.1:${7_000 + 2 * index}`,
  capacity: 10e9 + index * 1e9,
  used: 3e9 + index * 37e6,
  blocks: { held: 6_000 + index * 13, wanted: index % 5 === 0 ? 17 : 0, surplus: index % 9 },
  share: 1 / nodeCount,
  roundTripMs: index / 3,
  state: index === 7 ? "dead" : index === 8 ? "suspect" : "alive",
}));
const idAt = (index: number) => nodes[index % nodeCount]?.id ?? "";

/** Owners that change at every slot: the longest possible list. */
const ring: RingSnapshot = {
  epoch: 4,
  slotCount: 16_384,
  nodes: nodes.map(({ id, name }, index) => ({
    id,
    name,
    position: String(index).padStart(64, "0"),
    tokens: 512,
    predecessor: idAt(index + nodeCount - 1),
    successor: idAt(index + 1),
  })),
  slots: Array.from({ length: 16_384 }, (_, slot) => ({
    from: slot,
    to: slot,
    owners: [idAt(slot * 7), idAt(slot * 7 + 11), idAt(slot * 7 + 23)],
  })),
  zones: [],
  chord: null,
};

const prng = createPrng(1);
const ranges = new Map(
  nodes.map(({ id }) => [id, { owned: Array.from({ length: mapColumnsMax }, () => prng.int(20)) }]),
);

const cids = Array.from(
  { length: 2_000 },
  (_, index) => asCid(`bafkrei${index.toString(36).padStart(52, "a").replace(/[0189]/g, "b")}`),
);
const info = {
  name: "backup.tar",
  cid: cids[0] ?? asCid(""),
  size: blockCount * 262_144,
  blocks: blockCount,
  chunkBytes: 262_144,
  replicas: { wanted: 3, least: 2, zones: 2 },
  modifiedAt: now,
  writer: "node-1",
  stale: false,
};

const level: FolderLevel = {
  folders: Array.from({ length: 30 }, (_, index) => ({
    prefix: `backup/2026-11-${index}/`,
    files: index,
    bytes: index * 1e6,
    changedAt: now,
  })),
  files: Array.from({ length: 5_000 }, (_, index) => ({
    name: `backup/part-${index}.tar.zst`,
    size: 1e6,
    changedAt: now,
  })).sort((one, other) => one.name < other.name ? -1 : 1),
  recent: [],
  isWhole: true,
};

function fixture(clock: { readonly now: number }) {
  const pool = createFixturePool(() => now);
  pool.stat = () => Promise.resolve(info);
  pool.list = ({ limit }) =>
    Promise.resolve({
      items: Array.from({ length: limit }, (_, index) => ({
        ...info,
        name: `backup/2026-11-${index % 30}/part-${index}.tar.zst`,
        size: 1e6 + index * 7_919,
      })),
      next: "more",
      // Every fourth file lacks copies, each in another place.
      pieces: Array.from(
        { length: limit },
        (_, file) =>
          Array.from({ length: 48 }, (_, at) => file % 4 === 0 && (at * 7 + file) % 11 < 3 ? 2 : 3),
      ),
    });
  pool.level = (_, { limit }) =>
    Promise.resolve({
      ...level,
      files: level.files.slice(0, limit - level.folders.length),
      folderCount: level.folders.length,
      fileCount: level.files.length,
      total: { files: 5_000, bytes: 1e9 },
    });
  pool.versions = () => Promise.resolve({ cid: info.cid, writtenAt: now, items: [], stale: false });
  pool.blocks = (_, { after, limit }) =>
    Promise.resolve({
      items: Array.from({ length: limit }, (_, at) => {
        const index = after + 1 + at;
        const owners = [idAt(index * 7), idAt(index * 7 + 11), idAt(index * 7 + 23)];
        return {
          index,
          cid: cids[index % cids.length] ?? info.cid,
          size: 262_144,
          owners,
          holders: owners.slice(0, 2 + Number(index % 40 !== 0)),
          state: "off" as const,
        };
      }),
      next: after + limit,
    });
  return createFixture(
    {},
    {
      pool,
      nodes: () => nodes,
      status: () => ({ ...status, ...nodes[0], roster: { ...status.roster, members: nodeCount } }),
      ring: () => ring,
      blockMap: () => Promise.resolve({ kind: "ranges", nodes: ranges }),
      peers: () =>
        nodes.map(({ id }, index) => ({
          id: asNodeId(id),
          role: "member" as const,
          address: `/ip4/127.0.0.1/tcp/${index}/p2p/${id}`,
          direction: "inbound" as const,
          since: now,
          bytesIn: index * 1e6,
          bytesOut: index * 1e5,
        })),
      now: () => clock.now,
    },
  );
}

/** About twice the calls that each part needs. */
const callsMax = {
  "overview": 400_000,
  "state": 400_000,
  "nodes": 400_000,
  "nodes/node-8": 400_000,
  "files": 150_000,
  "ring": 400_000,
  "peers": 15_000,
  "file?name=backup.tar&from=50000": 100_000,
};

for (const [part, limit] of Object.entries(callsMax)) {
  Deno.test(`a poll of /ui/part/${part} costs under 10 KB and ${limit} calls`, async () => {
    using counter = new CallCounter();
    const clock = { now };
    const { ask } = fixture(clock);
    const poll = async () => {
      const response = await ask(`/ui/part/${part}`, { headers: { "accept-encoding": "gzip" } });
      assert.equal(response.status, 200);
      const body = await response.bytes();
      const text = response.headers.has("content-encoding") ? gunzipSync(body) : body;
      const expected = { files: /part-0/, state: /Waiting/ }[part] ?? /node-8/;
      assert.match(new TextDecoder().decode(text), expected);
      const { length } = body;
      assert.ok(length > 0 && length < bytesMax, `${length} bytes`);
      return await counter.take();
    };
    await poll();
    clock.now += 60_000; // expires cached responses
    const calls = await poll();
    const total = Object.values(calls).reduce((sum, count) => sum + count, 0);
    assert.ok(total > 0 && total < limit, `${total} calls: ${JSON.stringify(calls)}`);
  });
}
