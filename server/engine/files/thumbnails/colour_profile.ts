// Copies a picture's colour profile into its thumbnail, so that the browser converts the colours.
// The node does not parse the profile: Deno's parser is written in C, and has no sandbox.
// Source: ICC.1:2022, 7.2 and annex B; W3C PNG, 11.3.2.3 (iCCP)

import { Buffer } from "node:buffer";
import { crc32, deflateSync, inflateSync } from "node:zlib";
import {
  type EmbeddedProfile,
  jpegProfileTag,
  profileBytesMax,
} from "../../../../shared/files/thumbnails/picture_header.ts";

/** The signature and the IHDR chunk. */
const pngHeaderBytes = 33;

/** A JPEG or PNG thumbnail with the profile; unchanged if that is too large, or not for RGB. */
export function withProfile(
  thumbnail: Uint8Array,
  embedded: EmbeddedProfile | undefined,
): Uint8Array {
  const profile = Buffer.from(embedded?.isDeflated ? inflate(embedded) : embedded?.bytes ?? []);
  if (profile.length > profileBytesMax || profile.toString("latin1", 16, 20) !== "RGB ") {
    return thumbnail;
  }
  const isJpeg = thumbnail[0] === 0xff;
  // JFIF's segment must stay the first one.
  const at = isJpeg ? 4 + Buffer.from(thumbnail.subarray(4, 6)).readUInt16BE() : pngHeaderBytes;
  const added = isJpeg ? jpegSegment(profile) : pngChunk(profile);
  return Uint8Array.from(Buffer.concat([thumbnail.subarray(0, at), added, thumbnail.subarray(at)]));
}

function inflate({ bytes }: EmbeddedProfile): Uint8Array {
  try {
    return inflateSync(bytes, { maxOutputLength: profileBytesMax });
  } catch {
    return new Uint8Array(0); // the picture may be intact although its profile is damaged or huge
  }
}

function jpegSegment(profile: Buffer): Buffer {
  const segment = Buffer.concat([Buffer.from(`\xff\xe2\0\0${jpegProfileTag}`, "latin1"), profile]);
  segment.writeUInt16BE(segment.length - 2, 2);
  return segment;
}

function pngChunk(profile: Buffer): Buffer {
  const content = Buffer.concat([Buffer.from("iCCPicc\0\0"), deflateSync(profile)]);
  const chunk = Buffer.concat([Buffer.alloc(4), content, Buffer.alloc(4)]);
  chunk.writeUInt32BE(content.length - 4);
  chunk.writeUInt32BE(crc32(content), chunk.length - 4);
  return chunk;
}
