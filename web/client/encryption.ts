// Encryption before upload, in the age format: the `age` program reads what this writes, and the
// other way round. Nodes see neither keys nor content. Parts of a file are decrypted alone, because
// the payload is a row of sealed chunks:
//
//   header (who can read it) | nonce, 16 bytes | chunk 0 | chunk 1 | ... | last chunk
//
// Each chunk is 64 KiB and a tag of 16 bytes; only the last one may be shorter. Its nonce says that
// it is the last, so a file that was cut off is noticed.
// Source: C2SP, age-encryption.org/v1, "Payload"

import { hkdf } from "@noble/hashes/hkdf.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { Encrypter } from "age-encryption";
import { joined, only } from "../../shared/base/bytes.ts";
import { hasCode, messageOf, SkyringError } from "../../shared/base/errors.ts";
import { isUnmatched, Keyring } from "./keyring.ts";
import type { Primitives } from "./primitives.ts";
import type { SentBody } from "./sent_body.ts";

const chunkBytes = 64 * 1024;
const tagBytes = 16;
const sealedBytes = chunkBytes + tagBytes;
const nonceBytes = 16;
const newline = 0x0a;

/** Who can read a file: whoever knows a passphrase, or has a key (`age1...`) of its own. */
export type EncryptFor =
  | {
    readonly passphrase: string;
    /**
     * Encrypts to a key pair, which is stored in the file and protected by the passphrase. The
     * slow key derivation then runs once, instead of once per file. A client reuses the first key
     * pair that it has created or unlocked.
     */
    readonly keyPair?: boolean | undefined;
  }
  | { readonly recipients: readonly string[] };

/** What opens a file: a passphrase, or secret keys (`AGE-SECRET-KEY-1...`). All are tried. */
export interface DecryptWith {
  readonly passphrase?: string | undefined;
  readonly identities?: readonly string[] | undefined;
  /** Returns a file as it is stored if it is not encrypted for these keys, instead of failing. */
  readonly isOptional?: boolean | undefined;
}

/** An encrypted body. @throws {SkyringError} bad_setting, for a bad recipient */
export async function encryptedBody(
  body: SentBody,
  { to, keyring = new Keyring() }: { readonly to: EncryptFor; readonly keyring?: Keyring },
): Promise<SentBody> {
  const encrypter = new Encrypter();
  try {
    if ("passphrase" in to ? to.passphrase === undefined : to.recipients.length === 0) {
      throw new Error("no key was given, so nobody could read the file");
    }
    const recipients = !("passphrase" in to)
      ? to.recipients
      : to.keyPair
      ? [await keyring.keyPairOf(to.passphrase)]
      : [keyring.recipientOf(to.passphrase)];
    for (const recipient of recipients) encrypter.addRecipient(recipient);
    // The library refuses a mix of post-quantum and classic keys only when it encrypts.
    if (recipients.length > 1) await encrypter.encrypt(new Uint8Array());
  } catch (cause) {
    throw cannotEncrypt(cause);
  }
  // The header has the same length each time, so the size is known before the body is read.
  const seal = () => encrypter.encrypt(body.open());
  const sealed = await seal().catch((cause) => {
    throw lacksWebCrypto(cause) ? cannotEncrypt(cause) : cause;
  });
  let first: ReadableStream<Uint8Array> | undefined = sealed;
  return {
    size: body.size === undefined ? undefined : sealed.size(body.size),
    get isSpent() {
      return body.isSpent;
    },
    end: () => body.end(),
    open: () => {
      const ready = first;
      first = undefined;
      return ready ?? laterStream(seal);
    },
  };
}

function cannotEncrypt(cause: unknown): SkyringError {
  return new SkyringError("bad_setting", `Cannot encrypt: ${reasonOf(cause)}`, { cause });
}

function reasonOf(cause: unknown): string {
  return lacksWebCrypto(cause)
    ? "this needs HTTPS, because browsers allow no key pairs on a plain HTTP page"
    : messageOf(cause);
}

/** The age library uses `crypto.subtle` for X25519 without checking that it exists. */
function lacksWebCrypto(cause: unknown): boolean {
  return cause instanceof TypeError && crypto.subtle === undefined;
}

function laterStream(make: () => Promise<ReadableStream<Uint8Array>>): ReadableStream<Uint8Array> {
  let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  return new ReadableStream(
    {
      async pull(controller) {
        reader ??= (await make()).getReader();
        const { done, value } = await reader.read();
        if (done) controller.close();
        else controller.enqueue(value);
      },
      cancel: (reason) => reader?.cancel(reason),
    },
    { highWaterMark: 0 },
  );
}

/** Bytes [start, end). */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** An encrypted file whose key is known. */
export interface SealedFile {
  /** Bytes of the plain content. */
  readonly size: number;
  /** Where the chunks lie that hold some plain bytes. */
  chunksOf(plain: Span): Span;
  /** Decrypts exactly these chunks. @throws {SkyringError} cannot_decrypt */
  decrypt(chunks: AsyncIterable<Uint8Array>, plain: Span): AsyncGenerator<Uint8Array>;
}

/** What opens files. */
interface Opener {
  readonly keys: DecryptWith;
  readonly keyring: Keyring;
}

/** Decrypts a file that is in memory. @throws {SkyringError} cannot_decrypt */
export async function decryptWhole(bytes: Uint8Array, opener: Opener): Promise<Uint8Array> {
  const sealed = await openSealed(bytes, { ...opener, size: bytes.length });
  if (sealed === undefined) return bytes;
  const whole = { start: 0, end: sealed.size };
  const pieces: Uint8Array[] = [];
  const chunks = only(bytes.subarray(sealed.chunksOf(whole).start));
  for await (const piece of sealed.decrypt(chunks, whole)) pieces.push(piece);
  return joined(pieces);
}

/**
 * Opens a file by its beginning, which has the whole header. `size`: bytes of the encrypted file.
 * @returns undefined if the keys are optional, and the file is not encrypted for them
 * @throws {SkyringError} cannot_decrypt, when no key fits
 */
export async function openSealed(
  beginning: Uint8Array,
  { size, keys, keyring }: Opener & { readonly size: number },
): Promise<SealedFile | undefined> {
  let header: number;
  let fileKey: Uint8Array;
  try {
    header = headerLength(beginning);
    fileKey = await fileKeyOf(beginning.subarray(0, header), { keys, keyring });
  } catch (error) {
    const { isPlain, isWrongKey } = hasCode(error, "cannot_decrypt") ? error.data : {};
    if (keys.isOptional && (isPlain || isWrongKey)) return undefined;
    throw error;
  }
  const { primitives } = keyring;
  const first = header + nonceBytes;
  const key = hkdf(
    sha256,
    fileKey,
    beginning.subarray(header, first),
    new TextEncoder().encode("payload"),
    32,
  );
  const count = Math.ceil((size - first) / sealedBytes);
  const plainSize = size - first - count * tagBytes;
  const isWhole = count > 0 &&
    (count === 1 ? plainSize >= 0 : plainSize > (count - 1) * chunkBytes);
  if (!isWhole) throw damaged();
  return {
    size: plainSize,
    chunksOf: ({ start, end }) => ({
      start: first + Math.floor(start / chunkBytes) * sealedBytes,
      end: Math.min(size, first + Math.max(1, Math.ceil(end / chunkBytes)) * sealedBytes),
    }),
    async *decrypt(chunks, { start, end }) {
      let index = Math.floor(start / chunkBytes);
      for await (const chunk of rowsOf(chunks)) {
        const plain = openChunk(chunk, { key, index, isLast: index === count - 1, primitives });
        const from = index * chunkBytes;
        const part = plain.subarray(Math.max(0, start - from), Math.max(0, end - from));
        if (part.length > 0) yield part;
        index++;
      }
    },
  };
}

function headerLength(bytes: Uint8Array): number {
  const isAt = (at: number, text: string) =>
    [...text].every((one, next) => bytes[at + next] === one.charCodeAt(0));
  if (!isAt(0, "age-encryption.org/v1\n")) {
    const text = "Cannot decrypt: the file is not encrypted with age";
    throw new SkyringError("cannot_decrypt", text, { data: { isPlain: true } });
  }
  for (let at = 0, end; (end = bytes.indexOf(newline, at) + 1) > 0; at = end) {
    if (isAt(at, "--- ") && bytes.length >= end + nonceBytes) return end;
  }
  throw new SkyringError("cannot_decrypt", "Cannot decrypt: the file's header is incomplete");
}

async function fileKeyOf(
  header: Uint8Array,
  { keys: { passphrase, identities = [] }, keyring }: Opener,
): Promise<Uint8Array> {
  try {
    const derived = passphrase === undefined ? [] : await keyring.identitiesOf(passphrase, header);
    return await keyring.decrypterOf([...derived, ...identities]).decryptHeader(header);
  } catch (cause) {
    const isWrongKey = isUnmatched(cause);
    const text = `Cannot decrypt: ${isWrongKey ? "wrong passphrase or key" : reasonOf(cause)}`;
    throw new SkyringError("cannot_decrypt", text, { cause, data: { isWrongKey } });
  }
}

function openChunk(
  chunk: Uint8Array,
  { key, index, isLast, primitives }: {
    readonly primitives: Primitives;
    readonly key: Uint8Array;
    readonly index: number;
    readonly isLast: boolean;
  },
): Uint8Array {
  const nonce = new Uint8Array(12);
  // The number has 11 bytes; the first three are zero below 2^64 chunks.
  new DataView(nonce.buffer).setBigUint64(3, BigInt(index));
  nonce[11] = isLast ? 1 : 0;
  try {
    return primitives.decrypt(chunk, { key, nonce });
  } catch (cause) {
    throw damaged(cause);
  }
}

function damaged(cause?: unknown): SkyringError {
  const text = "Cannot decrypt: the file was modified or truncated";
  return new SkyringError("cannot_decrypt", text, { cause });
}

/** The same bytes in pieces of one sealed chunk; the last one may be shorter. */
async function* rowsOf(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const row = new Uint8Array(sealedBytes);
  let length = 0;
  for await (let piece of pieces) {
    while (piece.length > 0) {
      const taken = piece.subarray(0, sealedBytes - length);
      piece = piece.subarray(taken.length);
      if (taken.length === sealedBytes) {
        yield taken;
        continue;
      }
      row.set(taken, length);
      length += taken.length;
      if (length === sealedBytes) {
        yield row;
        length = 0;
      }
    }
  }
  if (length > 0) yield row.subarray(0, length);
}
