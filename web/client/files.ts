// Files: names and their content. Uploads and downloads are streams, so files may be larger than
// the memory. When a node fails, another one continues.

import { fileApi } from "../../shared/api/endpoints/file_endpoints.ts";
import { only } from "../../shared/base/bytes.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { namesAtOnceMax } from "../../shared/base/limits.ts";
import { allowed, checkMark, checkName, checkOldName, encodeName } from "../../shared/base/name.ts";
import { dateOf, type FileAttributes, kindOf, modeOf } from "../../shared/files/file_attributes.ts";
import { foldForSearch } from "../../shared/names/search_fold.ts";
import { streamOf } from "../../shared/peer/byte_stream.ts";
import { requestFor } from "./api_call.ts";
import type { Ask, CallOptions, Connection } from "./connection.ts";
import { changedDownload, type OldCopy } from "./changed_leaves.ts";
import { checkedDownload, verifiedSize } from "./checked_download.ts";
import { downloadedBytes, type DownloadPace, type Part } from "./download.ts";
import type { DecryptWith, EncryptFor } from "./encryption.ts";
import {
  type Doubts,
  doubtsOf,
  type FileInfo,
  type KnownFile,
  readFileInfo,
  readKnownFile,
} from "./file_info.ts";
import { moveAtNode, type Moved, moveEach, type MoveOptions } from "./folder_moves.ts";
import type { NameCipher } from "./hidden_names.ts";
import { KeptVersions } from "./kept_versions.ts";
import { pagesOf } from "./pages.ts";
import { type LargeUpload, PartUploads } from "./part_uploads.ts";
import { type PastVersions, readVersions } from "./past_files.ts";
import { bodyOf, bytesIn, type Content, type Progress, type SentBody } from "./sent_body.ts";
import { Trash } from "./trash.ts";
import { Undo } from "./undo.ts";
import { batchedBytesMax, UploadBatches } from "./upload_batches.ts";
import {
  type ChangeOptions,
  type ChangePage,
  fetchChanges,
  type RenameCondition,
  renameHeaders,
} from "./changes.ts";

/** A header for some hundred recipients fits. Small files come whole with it. */
const beginningBytes = 64 * 1024;

/** How a name gets its content. */
export interface WriteOptions extends CallOptions, FileAttributes, RenameCondition {
  /** Copies of each block, 1 to 9. Default: the pool's own number, normally 3. */
  readonly replicas?: number | undefined;
  /** The k of a code k+m, with `replicas` as m+1; 1 for whole copies. Default: the policy's. */
  readonly need?: number | undefined;
  /** An ID by which `versions()` shows whether this write was applied. */
  readonly operation?: string | undefined;
  /** True refuses to replace a file. A CID replaces only that version. */
  readonly onlyIf?: "absent" | { readonly cid: string } | undefined;
}

/** How content gets a name. */
export interface LinkOptions extends WriteOptions {
  /** The old name of a file that is renamed: its earlier versions get the new name, too. */
  readonly formerly?: string | undefined;
  /**
   * Also removes the name `formerly`, which otherwise remains as a copy with a new file ID. The
   * rename is then atomic.
   */
  readonly move?: boolean | undefined;
  /** The name of a file with this content. Its copies or shards serve the new name too. */
  readonly like?: string | undefined;
}

/** How a file is stored. */
export interface PutOptions extends WriteOptions {
  /** The length of a stream, if known. A full node then refuses before the bytes come. */
  readonly size?: number | undefined;
  readonly chunkSize?: string | undefined;
  readonly onProgress?: Progress | undefined;
  /** Encrypts the content here, in the age format. Nodes never see a key. */
  readonly encrypt?: EncryptFor | undefined;
  /**
   * Lets bytes of up to 256 KiB share a request with other such calls that wait at the same time,
   * which is much faster for many files. It does nothing with `encrypt` or `signal`.
   */
  readonly batch?: boolean | undefined;
  /** Called just before the request that stores the file. It cancels the upload by throwing. */
  readonly beforeCommit?: (() => void) | undefined;
  /** A larger file is sent in parts of this size, in whole MiB. Default: 16 MiB. */
  readonly partBytes?: number | undefined;
  /**
   * Leaves the parts in the pool for a day if the upload is aborted, and sends only what is missing
   * if the same name, size and `mtime` come again. It does nothing with `encrypt`.
   */
  readonly resume?: boolean | undefined;
}

/** Which bytes of a file to get: [start, end), by default all. */
export interface GetOptions extends CallOptions {
  readonly start?: number | undefined;
  readonly end?: number | undefined;
  /** If the file has another version now, the whole file comes, from byte 0. */
  readonly cid?: string | undefined;
  /** The id of a version that the file's bucket keeps. Default: the present one. */
  readonly versionId?: string | undefined;
  /** Gets the file as it was at this time, in ms since the epoch. */
  readonly at?: number | undefined;
  readonly onProgress?: Progress | undefined;
  /**
   * Checks all bytes against the CID. Default: true. For a small range, whole blocks of up to 1 MiB
   * are loaded, so a program that reads many ranges may turn this off.
   */
  readonly verify?: boolean | undefined;
  /** Decrypts the content here. Ranges and sizes are then those of the plain content. */
  readonly decrypt?: DecryptWith | undefined;
  /**
   * An earlier copy of the file. Blocks that it has at the same offset are not downloaded. All
   * bytes are then checked. It does nothing with `decrypt`.
   */
  readonly old?: OldCopy | undefined;
  /** Requests the content in ranges, each when this permits it. Not with `decrypt`. */
  readonly pace?: DownloadPace | undefined;
}

/** An opened file. Read its `body`, or all of it with one of the methods, but only once. */
export interface FileContent extends Doubts, Part {
  readonly cid: string;
  readonly body: ReadableStream<Uint8Array>;
  bytes(): Promise<Uint8Array>;
  text(): Promise<string>;
}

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

/** The files of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Files {
  readonly #connection: Connection;
  readonly #nameSecret: string | undefined;
  readonly #batches: UploadBatches;
  readonly #parts: PartUploads;
  /** Files that were deleted lately. */
  readonly trash: Trash;
  /** The versions that buckets with versioning keep. */
  readonly kept: KeptVersions;
  /** Mass changes, and the restore of a folder as it was. */
  readonly undo: Undo;
  #names: Promise<NameCipher> | undefined;

  /** With a secret, nodes see encrypted names only. */
  constructor(connection: Connection, nameSecret?: string) {
    this.#connection = connection;
    this.#nameSecret = nameSecret;
    this.#batches = new UploadBatches(connection);
    this.#parts = new PartUploads(connection);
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
    const { size, chunkSize, onProgress, encrypt, partBytes, resume, mtime } = options;
    const plain = bodyOf(content, size);
    const body = encrypt === undefined
      ? plain
      : await (await import("./encryption.ts")).encryptedBody(plain, encrypt);
    const isBatched = options.batch && content instanceof Uint8Array &&
      content.length <= batchedBytesMax && encrypt === undefined && options.signal === undefined;
    const key = resume && !encrypt ? `at ${mtime}` : undefined;
    const answer = await this.#write(name, options, {
      query: { "chunk-size": chunkSize },
      sent: { body, onProgress, partBytes, key, usesBase: encrypt === undefined },
      batched: isBatched ? content : undefined,
      beforeCommit: options.beforeCommit,
    });
    const info = await this.#infoOf(answer);
    if (isBatched) onProgress?.({ done: content.length, total: content.length });
    return info;
  }

  /** Gives a name to content that the pool has. This also restores deleted files for a while. */
  async link(name: string, cid: string, options: LinkOptions = {}): Promise<FileInfo> {
    const { formerly, move, signal, patienceMs, onWait, unlessRenamed } = options;
    const old = formerly && await this.#hidden(formerly, checkOldName);
    const like = options.like && await this.#hidden(options.like, checkOldName);
    const query = { from: cid, formerly: old, like, move: move ? "1" : undefined };
    const answer = await this.#write(name, options, { query });
    const file = await this.#infoOf(answer);
    if (move && formerly && formerly !== file.name && !(answer as { moved?: boolean }).moved) {
      const removal = { signal, patienceMs, onWait, unlessRenamed, cid, moved: file.name };
      await this.delete(formerly, removal);
    }
    return file;
  }

  /** Opens a file and resolves before its content has come. */
  async get(name: string, options: GetOptions = {}): Promise<FileContent> {
    const {
      start = 0,
      end,
      cid,
      onProgress,
      verify = true,
      decrypt,
      versionId,
      at,
      old,
      pace,
      ...call
    } = options;
    if (decrypt !== undefined) {
      return await this.#getDecrypted(name, {
        ...options,
        decrypt,
        old: undefined,
        pace: undefined,
      });
    }
    // A proxy that compresses would change the length.
    const headers: Record<string, string> = { "accept-encoding": "identity" };
    const usesRanges = old !== undefined || pace !== undefined;
    if (!usesRanges && (start > 0 || end !== undefined)) {
      headers["range"] = `bytes=${start}-${end === undefined ? "" : end - 1}`;
    }
    if (cid !== undefined) headers["if-range"] = `"${cid}"`;
    const query = versionId !== undefined
      ? `?version-id=${encodeURIComponent(versionId)}`
      : at === undefined
      ? ""
      : `?at=${at}`;
    const path = await this.#path(name);
    const method = usesRanges ? "HEAD" : "GET";
    const answer = await this.#connection.ask(method, path + query, { ...call, headers });
    const found = /"(.*)"/.exec(answer.headers.get("etag") ?? "")?.[1] ?? "";
    // A proxy may drop the length of a HEAD response, or set it to 0. Any other length is verified
    // with the first block.
    const offered = usesRanges && !Number(answer.headers.get("content-length"))
      ? partIn(await verifiedSize(this.#connection, found, call), {})
      : partOf(answer);
    const part = usesRanges && (cid ?? found) === found
      ? partIn(offered.size, { start, end })
      : offered;
    const versionPath = path + (query || `?version=${found}`);
    const download = { ...call, cid: found, part, onProgress, versionPath, pace };
    const first = usesRanges ? undefined : answer;
    const bytes = old
      ? changedDownload(this.#connection, { ...download, old })
      : (verify ? checkedDownload : downloadedBytes)(this.#connection, first, download);
    return contentOf(streamOf(bytes), { ...part, cid: found, ...doubtsOf(answer.headers) });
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
    const counting = copies === true ? "" : `&copies=${copies || 0}`;
    const chosen = version === undefined ? "" : `&version=${encodeURIComponent(version)}`;
    const path = `${await this.#path(name)}?view=info${counting}${chosen}`;
    const ask = { ...options, mayBeSlow: copies === true };
    const { value, headers } = await this.#connection.askJson("GET", path, ask);
    return { ...await this.#infoOf(value), ...doubtsOf(headers) };
  }

  /** What a name held before, also if the file is deleted. link() restores a version. */
  async versions(name: string, options: CallOptions = {}): Promise<PastVersions> {
    const path = `${await this.#path(name)}?view=versions`;
    return readVersions((await this.#connection.askJson("GET", path, options)).value);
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
    const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
    const query: Record<string, string> = names === undefined
      ? { prefix, words, ...(copies ? {} : { copies: "0" }) }
      : { prefix: folder === "" ? "" : `${names.hide(folder.slice(0, -1))}/` };
    if (at !== undefined) query["at"] = String(at);
    for await (const page of pagesOf(this.#connection, "/api/files", { ...call, query })) {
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
    options: CallOptions & RenameCondition & {
      readonly cid?: string;
      readonly moved?: boolean | string;
      /** An ID by which `trash.restore()` can undo exactly this deletion. */
      readonly operation?: string;
      /** True if a file that you write there within 30 seconds keeps this one's ID and versions. */
      readonly mayBeSave?: boolean;
    } = {},
  ): Promise<void> {
    const { cid, moved, operation, mayBeSave, unlessRenamed, ...call } = options;
    const headers = renameHeaders(unlessRenamed);
    if (cid !== undefined) headers["if-match"] = `"${cid}"`;
    const to = typeof moved === "string" ? { to: await this.#hidden(moved, checkOldName) } : {};
    const fields = {
      ...moved && { moved: "1", ...to },
      ...operation && { operation },
      ...mayBeSave && { save: "1" },
    };
    const query = String(new URLSearchParams(fields));
    const path = await this.#path(name) + (query && `?${query}`);
    await this.#connection.ask("DELETE", path, { ...call, headers });
  }

  /** Changes how many copies a file has, 1 to 9. With `need`, it converts the file first. */
  async setReplicas(
    name: string,
    count: number,
    { need, ...options }: CallOptions & Pick<WriteOptions, "need"> = {},
  ): Promise<FileInfo> {
    const json = { replicas: count, need };
    const path = await this.#path(name);
    const { value } = await this.#connection.askJson("PATCH", path, { ...options, json });
    return await this.#infoOf(value);
  }

  async #write(
    name: string,
    { replicas, need, onlyIf, unlessRenamed, signal, patienceMs, onWait, mtime, mode, operation }:
      WriteOptions,
    { query, sent, batched, beforeCommit }: Pick<PutOptions, "beforeCommit"> & {
      readonly query: Readonly<Record<string, string | undefined>>;
      readonly sent?: Pick<LargeUpload, "body" | "onProgress" | "partBytes" | "key" | "usesBase">;
      /** The content, if it may share a request. */
      readonly batched?: Uint8Array | undefined;
    },
  ): Promise<unknown> {
    const attributes = { mtime: mtime?.toString(), mode: mode?.toString(8) };
    const form = { replicas: replicas?.toString(), need: need?.toString() };
    const given = Object.entries({ ...query, ...attributes, ...form, operation })
      .filter((entry): entry is [string, string] => entry[1] !== undefined);
    const headers = renameHeaders(unlessRenamed);
    if (onlyIf === "absent") headers["if-none-match"] = "*";
    else if (onlyIf !== undefined) headers["if-match"] = `"${onlyIf.cid}"`;
    const rules = mode !== undefined && kindOf({ mode }) === "folder" ? checkMark : checkName;
    const hidden = await this.#hidden(name, rules);
    const call = { signal, patienceMs, onWait };
    const sendAlone = async (more: Ask) => {
      beforeCommit?.();
      const path = `/api/files/${encodeName(hidden)}?${new URLSearchParams(given)}`;
      const ask = { ...sent && { body: sent.body, onSent: sent.onProgress }, ...call, ...more };
      return (await this.#connection.askJson("PUT", path, ask)).value;
    };
    const upload = { name: hidden, query: Object.fromEntries(given), headers, beforeCommit };
    const sendWhole = (body: SentBody) => sendAlone({ headers, body });
    const infoPath = `/api/files/${encodeName(hidden)}?view=info&copies=estimate`;
    const answer = batched
      ? this.#batches.add({ ...upload, sendAlone, signal, bytes: batched })
      : sent
      ? this.#parts.put({ ...upload, ...call, ...sent, sendWhole, infoPath })
      : sendAlone({ headers });
    return await answer;
  }

  async #getDecrypted(
    name: string,
    { decrypt, start, end, cid, onProgress, ...call }: GetOptions & {
      readonly decrypt: DecryptWith;
    },
  ): Promise<FileContent> {
    const { headerLength, openSealed } = await import("./encryption.ts");
    // The encryption also shows whether somebody has changed the bytes.
    const file = await this.get(name, { ...call, end: beginningBytes, verify: false });
    const head = await file.bytes();
    const header = headerLength(head);
    if (header === undefined) {
      throw new SkyringError("cannot_decrypt", "Cannot decrypt: the file's header is incomplete");
    }
    const sealed = await openSealed(head, { header, size: file.size, keys: decrypt });
    const { size } = sealed;
    const isOther = cid !== undefined && cid !== file.cid;
    const part = partIn(size, isOther ? {} : { start, end });
    const chunks = sealed.chunksOf(part);
    const source = chunks.end <= head.length
      ? only(head.subarray(chunks.start, chunks.end))
      : downloadedBytes(this.#connection, undefined, {
        ...call,
        cid: file.cid,
        part: { ...chunks, size: file.size },
        onProgress: undefined,
      });
    const total = part.end - part.start;
    const plain = counted(sealed.decrypt(source, part), (done) => onProgress?.({ done, total }));
    const { stale, copiesUnknown } = file;
    return contentOf(streamOf(plain), { ...part, cid: file.cid, stale, copiesUnknown });
  }

  async #cipher(): Promise<NameCipher | undefined> {
    if (this.#nameSecret === undefined) return undefined;
    const secret = this.#nameSecret;
    this.#names ??= import("./hidden_names.ts").then((names) => names.createNameCipher(secret));
    return await this.#names;
  }

  async #path(name: string): Promise<string> {
    return `/api/files/${encodeName(await this.#hidden(name, checkOldName))}`;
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

function isFound(
  name: string,
  { prefix, words }: { readonly prefix: string; readonly words: string },
): boolean {
  const folded = foldForSearch(name);
  return name.startsWith(prefix) &&
    words.split(/\s+/).every((word) => folded.includes(foldForSearch(word)));
}

/** The requested bytes of a file. @throws {SkyringError} range_unsatisfiable */
function partIn(size: number, { start = 0, end = size }: Pick<GetOptions, "start" | "end">): Part {
  if (start === 0 || start < Math.min(end, size)) return { start, end: Math.min(end, size), size };
  const text = `Cannot read that range: the file has ${size} bytes`;
  throw new SkyringError("range_unsatisfiable", text, { data: { size } });
}

async function* counted(
  pieces: AsyncGenerator<Uint8Array>,
  onDone: (done: number) => void,
): AsyncGenerator<Uint8Array> {
  let done = 0;
  for await (const piece of pieces) {
    done += piece.length;
    onDone(done);
    yield piece;
  }
}

/** Which bytes an answer has, from its headers. @throws {SkyringError} bad_message */
function partOf({ status, headers }: Response): Part {
  if (status !== 206) {
    const length = headers.get("content-length");
    const size = Number(length);
    if (length !== null && Number.isSafeInteger(size)) return { start: 0, end: size, size };
  }
  const [, first, last, all] = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(headers.get("content-range") ?? "")
    ?.map(Number) ?? [];
  if (first === undefined || last === undefined || all === undefined) {
    throw new SkyringError("bad_message", "Cannot read the response: it has no Content-Length");
  }
  return { start: first, end: last + 1, size: all };
}

function contentOf(
  body: ReadableStream<Uint8Array>,
  facts: Omit<FileContent, "body" | "bytes" | "text">,
): FileContent {
  const bytes = () => bytesIn(body);
  return { ...facts, body, bytes, text: async () => new TextDecoder().decode(await bytes()) };
}
