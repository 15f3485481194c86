// What an edge node and a node exchange, besides the visitor's own request. It has no schemas,
// because the edge node's script must stay small.

import type { Cid } from "../base/ids.ts";
import { MiB } from "../base/limits.ts";

/** The request header with an edge key. */
export const edgeKeyHeader = "skyring-edge-key";
/** The request header with the visitor's IP address. Nodes ignore it without a valid edge key. */
export const visitorHeader = "skyring-visitor";
/** The response header with the file's CID where the ETag is not one: in S3, and for lists. */
export const cidHeader = "skyring-cid";

/**
 * With this query parameter, a public object's Content-Encoding is sent in `encodingHeader`, so
 * that fetch() does not decompress the object. Unlike a header, it is part of every cache's key.
 */
export const rawContentParameter = "skyring-raw";
/** The response header that replaces Content-Encoding. */
export const encodingHeader = "skyring-content-encoding";

/** With `?view=block-hashes&page=N`, the URL of a download returns a BlockPage. */
export const blockListView = "block-hashes";
/** Distinguishes a list from the file itself, which a node sends if it does not know the view. */
export const blockListType = "application/vnd.skyring.block-hashes+json";
/** The bytes of a file that one page covers. */
export const blockPageBytes = 256 * MiB;

/** The bytes [start, end) of a file. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** A block of file data, and its position in the file. */
export interface ListedBlock extends Span {
  readonly cid: Cid;
}

/** The blocks that overlap one page of a file, in order. */
export interface BlockPage {
  readonly cid: Cid;
  /** Null if the file was imported from IPFS with tiny blocks, or with data in its inner blocks. */
  readonly blocks: readonly ListedBlock[] | null;
}
