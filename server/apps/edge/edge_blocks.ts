// The peer of an edge node. It joins the pool as a browser tab does: by a ticket and over
// WebSockets. It takes the blocks of files that are asked for, and gives them to the nodes. Like
// the copies of tabs, its copies never count.

import { generateKeyPair } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { SkyringError } from "../../../shared/base/errors.ts";
import { toHex } from "../../../shared/base/hash.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { DagWalk, type DagWalkOptions, leafPart } from "../../../shared/blocks/dag_reader.ts";
import { originAddress } from "../../../shared/peer/socket_address.ts";
import { createCipher } from "../../../web/tab/cipher.ts";
import { GroupNetwork } from "../../../web/tab/group_network.ts";
import { createNodeApi } from "../../../web/tab/node_api.ts";
import { keepNodes } from "../../../web/tab/node_keeper.ts";
import type { TabHash } from "../../../web/tab/tab_hash.ts";
import { findBytes } from "../../../web/tab/taker.ts";
import type { FileSource, FileVersion } from "../../../web/edge/file_source.ts";
import { listBlockPage } from "../../engine/blocks/block_page.ts";
import { adoptPiece, freeBehind } from "../../platform/net/sockets/socket_buffers.ts";
import type { FrequentBlocks } from "./frequent_blocks.ts";
import { digestOf } from "./memory_cache.ts";

/** Blocks of one download that are on their way at once. */
const aheadMax = 6;

const hash: TabHash = {
  start: () => ({ update: () => undefined, digest: digestOf }),
  whole: (bytes) => Promise.resolve(digestOf(bytes)),
  now: digestOf,
};

/** The pool as a source of content over libp2p. */
export interface EdgeBlocks {
  /** Its methods throw `unavailable` or `corrupt`. */
  sourceOf(file: FileVersion): FileSource;
  stop(): Promise<void>;
}

/** Connects to the nodes at these origins, and stays connected. */
export async function joinAsEdge(options: {
  readonly nodes: readonly string[];
  readonly token: () => string;
  readonly store: FrequentBlocks;
}): Promise<EdgeBlocks> {
  const { store } = options;
  const privateKey = await generateKeyPair("Ed25519");
  const nothing = () => undefined;
  const over = new AbortController();
  const network = new GroupNetwork({
    privateKey,
    store,
    startHash: hash.start,
    loadCipher: createCipher,
    bootId: toHex(crypto.getRandomValues(new Uint8Array(8))),
    onGiven: nothing,
    onChange: nothing,
  });
  const apis = options.nodes.map((origin) => createNodeApi(origin, options.token));
  apis.forEach((api, index) =>
    keepNodes({
      api,
      peer: peerIdFromPrivateKey(privateKey).toString(),
      origin: originAddress(new URL(options.nodes[index] ?? "")),
      reach: new Set(),
      network: (permit) => network.of(permit),
      onChange: nothing,
      onBeyond: nothing,
      now: () => performance.now(),
    }, over.signal)
  );
  const coming = new Map<Cid, Promise<Uint8Array>>();
  const take = async (cid: Cid): Promise<Uint8Array> => {
    const options = { signal: over.signal, anyWay: true };
    for (const api of apis) {
      const bytes = await findBytes(cid, { links: () => network.links(), api, hash }, options);
      if (bytes !== undefined) return bytes;
    }
    throw new SkyringError(
      "unavailable",
      "Cannot read file: one of its blocks could not be fetched from any node",
      {
        data: { cid },
        retriable: true,
      },
    );
  };
  /** Each caller gets bytes of its own, and may free them. */
  const block = async (cid: Cid, position = 0): Promise<Uint8Array> => {
    const held = await store.get(cid);
    if (held !== undefined) return held;
    const shared = coming.get(cid)?.then((bytes) => new Uint8Array(bytes));
    const taking = shared ?? take(cid).finally(() => coming.delete(cid));
    if (shared === undefined) coming.set(cid, taking);
    const bytes = await taking;
    // The handler caches the raw blocks.
    if (codecOf(cid) !== "raw") store.add(cid, { bytes, position });
    return bytes;
  };
  return {
    sourceOf: ({ cid, size }) => ({
      list: (page) => listBlockPage({ cid, size, page }, block),
      read({ start, end, cid: leaf }) {
        // Decoding the file's inner blocks again for each leaf would create much garbage.
        const range = leaf === undefined
          ? { root: cid, size, start, end }
          : { root: leaf, size: end - start, start: 0, end: end - start };
        // An IPFS import can have its data in inner blocks. A long one must not flush the cache.
        return readRange(range, (part) => block(part, end - start));
      },
    }),
    stop: async () => {
      over.abort();
      await network.stop();
    },
  };
}

async function* readRange(
  range: DagWalkOptions,
  block: (cid: Cid) => Promise<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  const walk = new DagWalk(range);
  const ahead: Promise<Uint8Array>[] = [];
  for (;;) {
    const step = ahead.length < aheadMax ? walk.next() : undefined;
    if (step?.kind === "leaf") {
      const part = block(step.cid).then((bytes) => {
        adoptPiece(bytes);
        return leafPart(step, bytes) ?? refuse(step.cid);
      });
      part.catch(() => undefined); // thrown when its turn comes
      ahead.push(part);
    } else if (step?.kind === "data") {
      ahead.push(Promise.resolve(step.bytes));
    } else {
      const next = await ahead.shift();
      if (next !== undefined) {
        yield next;
        freeBehind(next);
      } else if (step?.kind === "inner") walk.supply(step.cid, await block(step.cid));
      else if (step?.kind === "refused") refuse(step.cid);
      else return;
    }
  }
}

function refuse(cid: Cid): never {
  throw new SkyringError("corrupt", "Cannot read file: its DAG is invalid", { data: { cid } });
}
