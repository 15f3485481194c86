// Files: names and their content. Uploads and downloads are streams, so files may be larger than
// the memory. When a node fails, another one continues.

import { fileApi } from "../../shared/api/endpoints/file_endpoints.ts";
import { texts } from "../../shared/api/fields.ts";
import { SkyringError, undefinedIf } from "../../shared/base/errors.ts";
import { namesAtOnceMax } from "../../shared/base/limits.ts";
import { allowed, checkMark, checkName, checkOldName } from "../../shared/base/name.ts";
import { folderOf } from "../../shared/base/paths.ts";
import { dateOf, kindOf, modeOf } from "../../shared/files/file_attributes.ts";
import { foldForSearch } from "../../shared/names/search_fold.ts";
import { readShape } from "./answer_shape.ts";
import { callApi, pathFor, requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import {
  type Doubts,
  doubtsOf,
  type FileInfo,
  type KnownFile,
  readFileInfo,
  readKnownFile,
} from "./file_info.ts";
import {
  checkRange,
  type FileContent,
  type GetOptions,
  isEncryptedContent,
  openDecrypted,
  openFile,
} from "./file_reads.ts";
import {
  FileWrites,
  type LinkOptions,
  type PutOptions,
  type Write,
  type WriteOptions,
} from "./file_writes.ts";
import { moveAtNode, type Moved, moveEach, type MoveOptions } from "./folder_moves.ts";
import type { DecryptWith, EncryptFor } from "./encryption.ts";
import type { NameCipher } from "./hidden_names.ts";
import { KeptVersions } from "./kept_versions.ts";
import type { Keyring } from "./keyring.ts";
import { pagesOf } from "./pages.ts";
import { type PastVersions, readVersions } from "./past_files.ts";
import type { Primitives } from "./primitives.ts";
import { bodyOf, bytesIn, bytesOfPiece, type Content, typeOfContent } from "./sent_body.ts";
import { Trash } from "./trash.ts";
import { Undo } from "./undo.ts";
import { batchedBytesMax } from "./upload_batches.ts";
import {
  type ChangeOptions,
  type ChangePage,
  fetchChanges,
  type LockCondition,
  lockHeaders,
  type RenameCondition,
  renameHeaders,
} from "./changes.ts";

/** Which files to list. */
export interface ListOptions extends CallOptions {
  /** Words that the names contain, in any case. */
  readonly words?: string | undefined;
  /** False makes a long list faster: no node counts copies for it. */
  readonly copies?: boolean;
  /** Lists the files as they were at this time, in ms since the epoch. Not with `words`. */
  readonly at?: number | undefined;
  /** With `at`: called for each name whose history has a hole at that time. */
  readonly onUnknown?: ((name: string) => void) | undefined;
  /** With `at`: called with the number of further such files, which only their owner can name. */
  readonly onWithheld?: ((files: number) => void) | undefined;
  /** Called for each page with what the node did not know for sure. */
  readonly onDoubts?: ((doubts: Doubts) => void) | undefined;
}

/** How to list one level. */
export type EntryOptions = CallOptions & Pick<ListOptions, "copies" | "onDoubts">;

/** A file or a folder in one level. `name` is the whole name, and a folder's ends with a slash. */
export type Entry =
  | FileInfo & { readonly kind: "file" }
  | { readonly kind: "folder"; readonly name: string };

/** The files of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Files {
  readonly #connection: Connection;
  readonly #nameSecret: string | undefined;
  readonly #writes: FileWrites;
  /** Files that were deleted lately. */
  readonly trash: Trash;
  /** The versions that buckets with versioning keep. */
  readonly kept: KeptVersions;
  /** Mass changes, and the restore of a folder as it was. */
  readonly undo: Undo;
  readonly #primitives: Primitives | undefined;
  #names: Promise<NameCipher> | undefined;
  #keyring: Promise<Keyring> | undefined;

  /** With a secret, nodes see only encrypted names and content. */
  constructor(connection: Connection, nameSecret?: string, primitives?: Primitives) {
    this.#primitives = primitives;
    this.#connection = connection;
    this.#nameSecret = nameSecret;
    this.#writes = new FileWrites(connection);
    this.trash = new Trash(connection, () => this.#cipher());
    const names = {
      hide: (name: string) => this.#hidden(name, checkOldName),
      show: async (name: string) =>
        nameSecret === undefined ? name : (await this.#cipher())?.show(name),
    };
    this.kept = new KeptVersions(connection, names);
    this.undo = new Undo(connection, names);
  }

  /**
   * Stores a file. Resolves when its copies are on disk. If it replaces a large file, blocks that
   * have not changed are not sent.
   */
  async put(name: string, content: Content, options: PutOptions = {}): Promise<FileInfo> {
    const { size, chunkSize, onProgress, partBytes, resume, mtime } = options;
    const encrypt = options.encrypt ?? this.#defaultEncryption();
    const plain = bodyOf(content, size);
    let body = encrypt === undefined
      ? plain
      : await (await import("./encryption.ts")).encryptedBody(plain, {
        to: encrypt,
        keyring: await this.#keys(),
      });
    // A Blob's type would reveal what encryption hides.
    const type = options.type ?? (encrypt === undefined ? typeOfContent(content) : undefined);
    const bytes = options.batch && options.type === undefined && !options.signal &&
      bytesOfPiece(content);
    let batched = bytes && bytes.length <= batchedBytesMax ? bytes : undefined;
    // If the batch fails, the same ciphertext is sent again under the same idempotency key.
    if (batched && encrypt) body = bodyOf(batched = await bytesIn(body.open()));
    const key = resume && !encrypt ? `at ${mtime}` : undefined;
    const answer = await this.#write(name, options, {
      query: { "chunk-size": chunkSize, type },
      sent: { body, onProgress, partBytes, key, usesBase: encrypt === undefined },
      batched,
      beforeCommit: options.beforeCommit,
    });
    const info = await this.#infoOf(answer);
    if (batched) onProgress?.({ done: batched.length, total: batched.length });
    return info;
  }

  /**
   * Gives a name to content that the pool has. This also restores deleted files for a while. With
   * hidden names, it refuses unencrypted content that is new to the name.
   */
  async link(name: string, cid: string, options: LinkOptions = {}): Promise<FileInfo> {
    const { formerly, move, signal, patienceMs, onWait, unlessRenamed, unlessLocked } = options;
    const old = formerly && await this.#hidden(formerly, checkOldName);
    const like = options.like && await this.#hidden(options.like, checkOldName);
    if (this.#nameSecret !== undefined && !old && !like && !name.endsWith("/")) {
      await this.#requireEncrypted(name, { cid, signal });
    }
    const query = { from: cid, formerly: old, like, move };
    const answer = await this.#write(name, options, { query });
    const file = await this.#infoOf(answer);
    if (move && formerly && formerly !== file.name && !(answer as { moved?: boolean }).moved) {
      const removal = { signal, patienceMs, onWait, unlessRenamed, unlessLocked };
      await this.delete(formerly, { ...removal, cid, moved: file.name });
    }
    return file;
  }

  /** Opens a file and resolves before its content has come. */
  async get(name: string, options: GetOptions = {}): Promise<FileContent> {
    checkRange(options);
    const stored = await this.#hidden(name, checkOldName);
    const passphrase = this.#nameSecret;
    // Releases up to 0.11.0 stored plain content under hidden names.
    const { decrypt = passphrase !== undefined && { passphrase, isOptional: true } } = options;
    const keyring = decrypt && await this.#keys();
    const plain = decrypt && keyring &&
      await openDecrypted(this.#connection, stored, { ...options, decrypt, keyring });
    return plain || await openFile(this.#connection, stored, options);
  }

  /** Decrypts a whole file that the caller has fetched. @internal */
  async decrypt(sealed: Uint8Array, keys: DecryptWith): Promise<Uint8Array> {
    const { decryptWhole } = await import("./encryption.ts");
    return await decryptWhole(sealed, { keys, keyring: await this.#keys() });
  }

  /**
   * What the pool knows about a file. By default, the node counts the copies of every block, which
   * is slow for a huge file. `copies: "estimate"` limits that work, and `false` skips it.
   */
  async info(
    name: string,
    { copies = true, version, ...options }: CallOptions & {
      readonly copies?: boolean | "estimate";
      /** The CID of an earlier version to describe. */
      readonly version?: string | undefined;
    } = {},
  ): Promise<FileInfo & Doubts> {
    const { value, headers } = await this.#connection.askJson(...requestFor(fileApi.getFile, {
      ...options,
      params: await this.#params(name),
      query: { view: "info", copies: copies === true ? undefined : copies || "0", version },
      mayBeSlow: copies === true,
    }));
    return { ...await this.#infoOf(value), ...doubtsOf(headers) };
  }

  /** What a name held before, also if the file is deleted. link() restores a version. */
  async versions(name: string, options: CallOptions = {}): Promise<PastVersions> {
    const query = { view: "versions" } as const;
    const request = requestFor(fileApi.getFile, {
      ...options,
      params: await this.#params(name),
      query,
    });
    return readVersions((await this.#connection.askJson(...request)).value);
  }

  /** The files under these names. One request asks for many, and no node counts copies. */
  async find(
    names: readonly string[],
    { onUnreadableBlocks, onDoubts, ...options }: CallOptions & Pick<ListOptions, "onDoubts"> & {
      /** Called if the pool has unreadable blocks, in any file. */
      readonly onUnreadableBlocks?: (cause: "lost" | "offline") => void;
    } = {},
  ): Promise<readonly KnownFile[]> {
    const found: KnownFile[] = [];
    for (let at = 0; at < names.length; at += namesAtOnceMax) {
      const asked = new Map<string, string>();
      for (const name of names.slice(at, at + namesAtOnceMax)) {
        asked.set(await this.#hidden(name, checkOldName), name);
      }
      const ask = { ...options, json: { names: [...asked.keys()] }, isRepeatable: true };
      const { value, headers } = await this.#connection.askJson(
        ...requestFor(fileApi.findFiles, ask),
      );
      onDoubts?.(doubtsOf(headers));
      const cause = value.unreadableBlocks;
      if (cause === "lost" || cause === "offline") onUnreadableBlocks?.(cause);
      for (const file of Array.isArray(value.items) ? value.items.map(readKnownFile) : []) {
        const name = asked.get(file.name);
        if (name !== undefined) found.push({ ...file, name });
      }
    }
    return found;
  }

  /** All files whose names begin with `prefix`, sorted by name. */
  async *list(prefix = "", options: ListOptions = {}): AsyncGenerator<FileInfo> {
    const { words = "", copies = true, onDoubts, at, onUnknown, onWithheld, ...call } = options;
    const names = await this.#cipher();
    const query = names === undefined
      ? { prefix, words, copies: copies ? undefined : "0" as const }
      : { prefix: hiddenFolderOf(prefix, names) };
    const path = pathFor(fileApi.listFiles, { query: { ...query, at } });
    for await (const page of pagesOf(this.#connection, path, call)) {
      onDoubts?.(doubtsOf(page.headers));
      if (typeof page.withheld === "number" && page.withheld > 0) onWithheld?.(page.withheld);
      for (const hidden of Array.isArray(page.unknown) ? page.unknown.map(String) : []) {
        const name = names === undefined ? hidden : names.show(hidden);
        if (name?.startsWith(prefix)) onUnknown?.(name);
      }
      for (const file of page.items.map(readFileInfo)) {
        const name = names === undefined ? file.name : names.show(file.name);
        if (name === undefined) continue;
        // Nodes cannot search in hidden names.
        if (names === undefined || isFound(name, { prefix, words })) {
          yield { ...file, name, ...at !== undefined && { at } };
        }
      }
    }
  }

  /**
   * The files and folders directly below `prefix`, such as "photos/". Each page of 1,000 has its
   * folders first. The cost does not depend on what the folders contain.
   */
  async *entries(prefix = "", options: EntryOptions = {}): AsyncGenerator<Entry> {
    const { copies = true, onDoubts, ...call } = options;
    const names = await this.#cipher();
    const path = pathFor(fileApi.listFiles, {
      query: {
        prefix: names === undefined ? prefix : hiddenFolderOf(prefix, names),
        delimiter: "/",
        copies: copies ? undefined : "0",
      },
    });
    for await (const page of pagesOf(this.#connection, path, call)) {
      onDoubts?.(doubtsOf(page.headers));
      const entries: Entry[] = [
        ...readShape(texts, page.folders).map((name) => ({ kind: "folder", name } as const)),
        ...page.items.map((item) => ({ kind: "file", ...readFileInfo(item) } as const)),
      ];
      for (const entry of entries) {
        const name = names?.show(entry.name);
        if (names === undefined) yield entry;
        else if (name?.startsWith(prefix)) yield { ...entry, name };
      }
    }
  }

  /**
   * The changes under a prefix since `options.cursor`. After the error `cursor_expired`, get a new
   * cursor and list again.
   */
  async changes(prefix = "", options: ChangeOptions = {}): Promise<ChangePage> {
    const cipher = await this.#cipher();
    return await fetchChanges(this.#connection, { ...options, prefix, cipher });
  }

  /** Renames a file, or a folder if `from` ends with a slash. Dates and versions come along. */
  async move(from: string, to: string, options: MoveOptions = {}): Promise<Moved> {
    const { replace, confirm: _confirm, onProgress: _onProgress, ...call } = options;
    const rename = async (file: FileInfo, name: string) => {
      const { cid, mode } = file;
      if (name.normalize("NFC") === file.name) return;

      await this.link(name, cid, {
        ...call,
        replicas: Math.max(1, file.replicas.wanted),
        mtime: dateOf(file),
        mode: file.name.endsWith("/") ? mode ?? modeOf("folder", 0o755) : mode,
        formerly: file.name,
        move: true,
        onlyIf: replace ? undefined : "absent",
      });
    };
    if (!from.endsWith("/")) {
      // Unlike a POST, this PUT is repeated at another node when one fails.
      await rename(await this.info(from, { ...call, copies: false, stale: false }), to);
      return { files: 1, stayed: [] };
    }
    const move = { ...options, from, to: allowed(checkMark(to)) };
    if (this.#nameSecret === undefined) return await moveAtNode(this.#connection, move);
    return await moveEach({ files: this, rename }, move);
  }

  /**
   * Deletes a file. `moved` says that its content has a new name, or which one. Then the file does
   * not go to the trash.
   */
  async delete(
    name: string,
    options: CallOptions & RenameCondition & LockCondition & {
      readonly cid?: string;
      readonly moved?: boolean | string;
      /** An ID by which `trash.restore()` can undo exactly this deletion. */
      readonly operation?: string;
      /** True if a file that you write there within 30 seconds keeps this one's ID and versions. */
      readonly mayBeSave?: boolean;
    } = {},
  ): Promise<void> {
    const { cid, moved, operation, mayBeSave, unlessRenamed, unlessLocked, ...call } = options;
    const headers = { ...renameHeaders(unlessRenamed), ...lockHeaders(unlessLocked) };
    if (cid !== undefined) headers["if-match"] = `"${cid}"`;
    const to = typeof moved === "string" ? await this.#hidden(moved, checkOldName) : undefined;
    const query = { moved: Boolean(moved), to, operation: operation || undefined, save: mayBeSave };
    const params = await this.#params(name);
    await this.#connection.ask(
      ...requestFor(fileApi.deleteFile, { ...call, params, query, headers }),
    );
  }

  /** Changes how many copies a file has, 1 to 9. With `need`, it converts the file first. */
  async setReplicas(
    name: string,
    count: number,
    { need, ...options }: CallOptions & Pick<WriteOptions, "need"> = {},
  ): Promise<FileInfo> {
    const asked = { ...options, params: await this.#params(name), json: { replicas: count, need } };
    return await this.#infoOf(await callApi(this.#connection, fileApi.setFileCopies, asked));
  }

  async #write(name: string, options: WriteOptions, write: Write): Promise<unknown> {
    const { mode } = options;
    const rules = mode !== undefined && kindOf({ mode }) === "folder" ? checkMark : checkName;
    return await this.#writes.write(await this.#hidden(name, rules), options, write);
  }

  /** Releases up to 0.11.0 stored plain content under hidden names, and it can be restored. */
  async #requireEncrypted(
    name: string,
    { cid, signal }: { readonly cid: string } & Pick<CallOptions, "signal">,
  ): Promise<void> {
    const past = await undefinedIf("not_found", this.versions(name, { signal }));
    if ([past, ...past?.items ?? [], ...past?.deleted ?? []].some((one) => one?.cid === cid)) {
      return;
    }
    if (await isEncryptedContent(this.#connection, cid, { signal })) return;
    const text =
      `Cannot give ${cid} a hidden name: its content is not encrypted. Upload the file instead`;
    throw new SkyringError("cannot_decrypt", text, { data: { isPlain: true } });
  }

  #defaultEncryption(): EncryptFor | undefined {
    const passphrase = this.#nameSecret;
    // A key pair needs Web Crypto, which browsers do not offer on a plain HTTP page.
    return passphrase === undefined ? undefined : { passphrase, keyPair: "subtle" in crypto };
  }

  #keys(): Promise<Keyring> {
    return this.#keyring ??= import("./keyring.ts").then(({ Keyring }) =>
      new Keyring(this.#primitives)
    );
  }

  async #cipher(): Promise<NameCipher | undefined> {
    if (this.#nameSecret === undefined) return undefined;
    const secret = this.#nameSecret;
    this.#names ??= import("./hidden_names.ts").then((names) =>
      names.createNameCipher(secret, this.#primitives)
    );
    return await this.#names;
  }

  async #params(name: string): Promise<{ readonly name: string }> {
    return { name: await this.#hidden(name, checkOldName) };
  }

  /** The name that nodes know. */
  async #hidden(name: string, rules: typeof checkName): Promise<string> {
    const plain = allowed(rules(name));
    const names = await this.#cipher();
    return names === undefined ? plain : allowed(rules(names.hide(plain.normalize("NFC"))));
  }

  async #infoOf(value: unknown): Promise<FileInfo> {
    const info = readFileInfo(value);
    const names = await this.#cipher();
    return { ...info, name: names?.show(info.name) ?? info.name };
  }
}

/** Only whole segments can be hidden, so nodes list the whole folder that contains a prefix. */
function hiddenFolderOf(prefix: string, names: NameCipher): string {
  return names.hide(folderOf(prefix));
}

function isFound(
  name: string,
  { prefix, words }: { readonly prefix: string; readonly words: string },
): boolean {
  const folded = foldForSearch(name);
  return name.startsWith(prefix) &&
    words.split(/\s+/).every((word) => folded.includes(foldForSearch(word)));
}
