// Decryption without a copy for nothing. noise 17.0.3 joins every record that came in two reads,
// only to offer the joined bytes as the place for the plaintext, which node:crypto does not use.
// At a block's pace that is a quarter of all that the receiver allocates, and collecting it costs
// more than copying it. The cipher, the order of records and their checks stay noise's own.
//
// noise also ends each read with an exception, whose stack costs more than a small message.

import type { Uint8ArrayList } from "uint8arraylist";

/** Smaller records use another cipher of noise, which does write into the offered memory. */
const smallRecordBytes = 1_200;
const nowhere = new Uint8Array(0);

type Plaintext = Uint8Array | Uint8ArrayList;

/** Private fields of noise's encrypted stream. */
interface NoiseStream {
  readonly handshake: { decrypt(record: Uint8ArrayList, place: Uint8Array): Plaintext };
  readonly decoder: { lengthDecoder(unread: Uint8ArrayList): number };
  decrypt(record: Uint8ArrayList): Plaintext;
}

/** Avoids both costs. @returns false for another kind of stream, which stays unchanged */
export function decryptLean(stream: object): boolean {
  if (!isNoiseStream(stream)) return false;
  const decrypt = stream.decrypt.bind(stream);
  stream.decrypt = (record) =>
    record.byteLength < smallRecordBytes
      ? decrypt(record)
      : stream.handshake.decrypt(record, nowhere);
  // With under two bytes, a length of 0 makes the decoder wait for more.
  stream.decoder.lengthDecoder = (unread) => unread.length < 2 ? 0 : unread.getUint16(0);
  return true;
}

function isNoiseStream(stream: object): stream is NoiseStream {
  return "handshake" in stream && "decoder" in stream && "decrypt" in stream &&
    typeof stream.decrypt === "function";
}
