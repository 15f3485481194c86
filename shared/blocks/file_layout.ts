// How files are cut into blocks, unless a push says otherwise. Nodes and tabs use the same rule, so
// the same bytes get the same CID. It is the CID of the IPFS profile unixfs-v1-2025, so a data set
// needs no second copy of the file.

import {
  chunkBytesDefault,
  chunkBytesLarge,
  linksMaxDefault,
  linksMaxLarge,
} from "../base/limits.ts";

/**
 * The bytes of a leaf in a new file of this size. A file that fits a small leaf has the same CID in
 * either size, and needs only a small buffer. @throws never
 */
export function chunkBytesOf(fileBytes: number): number {
  return fileBytes <= chunkBytesDefault ? chunkBytesDefault : chunkBytesLarge;
}

/** The same for a stored file whose record does not say it. @throws never */
export function assumedChunkBytesOf(fileBytes: number): number {
  return fileBytes < chunkBytesLarge ? chunkBytesDefault : chunkBytesLarge;
}

/** The links of an inner block above leaves of this size. @throws never */
export function linksMaxOf(chunkBytes: number): number {
  return chunkBytes < chunkBytesLarge ? linksMaxDefault : linksMaxLarge;
}
