// Generates sample documents, and imitates ransomware damage by overwriting byte ranges with random
// data. The ranges follow public analyses of each ransomware family. The sizes of the appended
// footers are arbitrary, except for the STOP/Djvu family.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";

/** Reproducible random bytes. */
export function noise(seed: string | Uint8Array, outputLength = 2_000): Buffer {
  return createHash("shake256", { outputLength }).update(seed).digest();
}

const latin1 = (text: string) => Buffer.from(text, "latin1");
const frames: Record<string, readonly [head: string, tail: string]> = {
  jpg: ["\xff\xd8\xff\xe0\0\x10JFIF\0\x01\x01\0\0\x01\0\x01\0\0\xff\xda\0\x02", "\xff\xd9"],
  png: ["\x89PNG\r\n\x1a\n\0\0\0\rIHDR", "\0\0\0\0IEND\xaeB`\x82"],
  pdf: ["%PDF-1.7\n1 0 obj\nstream\n", "\nendstream\n%%EOF\n"],
  docx: ["PK\x03\x04\x14\0\0\0\x08\0", `PK\x05\x06${"\0".repeat(18)}`],
  cad: ["\x02\x02 an unknown format", ""],
};

export const extensions = [...Object.keys(frames), "txt"];

/** Generates a sample file with the header and trailer of the format that `name` implies. */
export function documentOf(name: string, size = 6_000): Buffer {
  const frame = frames[name.split(".").at(-1) ?? ""];
  if (frame === undefined) return Buffer.alloc(size, `Dear customer, this is ${name}.\n`);
  return Buffer.concat([latin1(frame[0]), noise(name, size), latin1(frame[1])]);
}

interface Layout {
  readonly isDamaged: (offset: number, size: number) => boolean;
  readonly header?: Uint8Array;
  readonly footerBytes: number;
  readonly extension: string;
}

export const layouts: Readonly<Record<string, Layout>> = {
  "STOP/Djvu": {
    isDamaged: (at) => at >= 5 && at < 153_605,
    footerBytes: 334,
    extension: ".djvuu",
  },
  "LockBit 2.0": { isDamaged: (at) => at < 4_096, footerBytes: 512, extension: ".lockbit" },
  "LockFile": {
    isDamaged: (at) => at >= 64 && at % 32 < 16,
    footerBytes: 528,
    extension: ".lockfile",
  },
  "Black Basta": {
    isDamaged: (at, size) => size < 704 || at % (size < 4_096 ? 256 : 192) < 64,
    footerBytes: 314,
    extension: ".basta",
  },
  "PLAY": {
    isDamaged: (at, size) => Math.floor(5 * at / size) % 2 === 0,
    footerBytes: 1_064,
    extension: ".play",
  },
  "WannaCry": {
    isDamaged: () => true,
    header: Buffer.concat([latin1("WANACRY!\0\x01\0\0"), noise("key", 268)]),
    footerBytes: 0,
    extension: ".WNCRY",
  },
  "intermittent, in place": {
    isDamaged: (at) => at >= 1_024 && at % 512 < 128,
    footerBytes: 256,
    extension: "",
  },
};

/** Returns a copy of `bytes` with random data wherever the ransomware would write ciphertext. */
export function damaged(bytes: Uint8Array, { isDamaged, header, footerBytes }: Layout): Buffer {
  const result = noise(bytes, bytes.length + footerBytes);
  bytes.forEach((byte, at) => isDamaged(at, bytes.length) || (result[at] = byte));
  return Buffer.concat([header ?? new Uint8Array(0), result]);
}
