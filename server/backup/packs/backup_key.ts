// The key of an encrypted backup, its file, and the one way in which anything is sealed with it.
// Each object has a key of its own, which follows from its name. So an object opens under no other
// name, and no key seals enough messages for random nonces to meet.
// Source: RFC 8439. docs/internals/backup-format.md describes the bytes.

import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, createHmac } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import * as v from "valibot";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { misuse } from "../../command/cli_failure.ts";
import { createFile } from "../../transfer/local/new_file.ts";
import { keyDigitsIn } from "../../../shared/backup/recovery_key.ts";
import { randomBytes } from "../../platform/work/random.ts";

const cipher = "chacha20-poly1305";
const nonceBytes = 12;
const authTagLength = 16;
const fileHead = "# The key of a Skyring backup. Nobody can read the backup without it.\n" +
  "# Keep a copy in a place that outlives the pool and this computer.\n";

/** A key of 32 random bytes. */
export class BackupKey {
  readonly #secret: Uint8Array;

  constructor(secret: Uint8Array = randomBytes(32)) {
    this.#secret = secret;
  }

  /** The key in a file. @throws {SkyringError} bad_setting */
  static read(path: string): BackupKey {
    const text = readTextFile(path);
    if (text === undefined) {
      const advice = "Check the path. Use --new-key only to start a new backup";
      throw misuse(`Cannot read the key file ${path}: no such file. ${advice}`);
    }
    const digits = keyDigitsIn(text);
    if (digits !== undefined) return BackupKey.parse(digits);
    throw misuse(
      `Cannot read the key file ${path}: expected 64 hex digits, as written by --new-key`,
    );
  }

  /** The key in pasted text. @throws {SkyringError} bad_setting */
  static parse(text: string): BackupKey {
    const digits = keyDigitsIn(text);
    if (digits === undefined) throw misuse("Cannot read the recovery key: expected 64 hex digits");
    return new BackupKey(Buffer.from(digits, "hex"));
  }

  get hex(): string {
    return Buffer.from(this.#secret).toString("hex");
  }

  /**
   * Writes the backup key to a new file that only its owner can read. If `marker` is given, it
   * first creates an empty file at that path, to record that no backup uses the key yet.
   * @throws {SkyringError} bad_setting
   */
  async save(path: string, { marker }: { readonly marker?: string } = {}): Promise<void> {
    const text = `${fileHead}${this.hex}\n`;
    try {
      if (marker !== undefined) await Deno.writeTextFile(marker, "");
      await createFile(path, { pieces: [Buffer.from(text)], mode: 0o600 });
    } catch (error) {
      throw misuse(`Cannot write the key ${path}: ${messageOf(error)}`);
    }
  }

  /** The key of the object with this name. */
  keyFor(name: string): Buffer {
    return createHmac("sha256", this.#secret).update(`skyring backup 2\n${name}`).digest();
  }

  /** A whole object: compressed JSON, sealed. */
  sealDocument(name: string, value: unknown): Buffer {
    return Buffer.concat(seal(gzipSync(JSON.stringify(value)), { key: this.keyFor(name) }));
  }

  /** @throws {SkyringError} corrupt */
  openDocument<Shape extends v.GenericSchema>(
    name: string,
    { bytes, shape }: { readonly bytes: Uint8Array; readonly shape: Shape },
  ): v.InferOutput<Shape> {
    const plain = unseal(bytes, { key: this.keyFor(name) });
    const read = plain && v.safeParse(shape, JSON.parse(gunzipSync(plain).toString()));
    if (read?.success) return read.output;
    throw new SkyringError("corrupt", `${name} was modified, or belongs to a different backup`);
  }
}

interface Sealing {
  readonly key: Uint8Array;
  /** Associated data: what was sealed with one label opens with no other. */
  readonly label?: string;
}

/** @returns nonce, ciphertext and tag */
export function seal(plain: Uint8Array, { key, label = "" }: Sealing): Uint8Array[] {
  const nonce = randomBytes(nonceBytes);
  const sealer = createCipheriv(cipher, key, nonce, { authTagLength });
  sealer.setAAD(Buffer.from(label), { plaintextLength: plain.length });
  return [nonce, sealer.update(plain), sealer.final(), sealer.getAuthTag()];
}

/** The plain bytes; undefined if anything differs from what was sealed. */
export function unseal(sealed: Uint8Array, { key, label = "" }: Sealing): Buffer | undefined {
  if (sealed.length < nonceBytes + authTagLength) return undefined;
  const body = sealed.subarray(nonceBytes, -authTagLength);
  const opener = createDecipheriv(cipher, key, sealed.subarray(0, nonceBytes), { authTagLength });
  opener.setAAD(Buffer.from(label), { plaintextLength: body.length });
  opener.setAuthTag(sealed.subarray(-authTagLength));
  try {
    const plain = opener.update(body);
    const rest = opener.final();
    return rest.length === 0 ? plain : Buffer.concat([plain, rest]);
  } catch {
    return undefined;
  }
}
