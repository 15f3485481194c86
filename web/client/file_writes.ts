// Stores a file, or gives stored content a name. Content goes in one request, in a batch with other
// small files, or in parts.

import { fileApi } from "../../shared/api/endpoints/file_endpoints.ts";
import { partApi } from "../../shared/api/endpoints/part_endpoints.ts";
import type { FileAttributes } from "../../shared/files/file_attributes.ts";
import { pathFor, queryTexts, requestFor } from "./api_call.ts";
import type { Ask, CallOptions, Connection } from "./connection.ts";
import type { EncryptFor } from "./encryption.ts";
import { type LargeUpload, PartUploads } from "./part_uploads.ts";
import type { Progress } from "./sent_body.ts";
import { UploadBatches } from "./upload_batches.ts";
import { type LockCondition, lockHeaders, type RenameCondition, renameHeaders } from "./changes.ts";

/** How a name gets its content. */
export interface WriteOptions extends CallOptions, FileAttributes, RenameCondition, LockCondition {
  /** Copies of each block, 1 to 9. Default: the pool's own number, normally 3. */
  readonly replicas?: number | undefined;
  /** The k of a code k+m, with `replicas` as m+1; 1 for whole copies. Default: the policy's. */
  readonly need?: number | undefined;
  /** An ID by which `versions()` shows whether this write was applied. */
  readonly operation?: string | undefined;
  /** Also waits for a node that refuses connections, as during a restart. */
  readonly insists?: boolean | undefined;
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
  /** The media type with which the file is served. Default: that of a Blob, or of the name. */
  readonly type?: string | undefined;
  readonly chunkSize?: string | undefined;
  readonly onProgress?: Progress | undefined;
  /** Encrypts the content here, in the age format. Nodes never see a key. */
  readonly encrypt?: EncryptFor | undefined;
  /**
   * Lets bytes of up to 256 KiB share a request with other such calls that wait at the same time,
   * which is much faster for many files. It does nothing with `signal`.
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

/** What one write sends, besides its options. */
export interface Write extends Pick<PutOptions, "beforeCommit"> {
  readonly query:
    | { readonly "chunk-size": string | undefined; readonly type: string | undefined }
    | Pick<LinkOptions, "formerly" | "like" | "move"> & { readonly from: string };
  readonly sent?: Pick<LargeUpload, "body" | "onProgress" | "partBytes" | "key" | "usesBase">;
  /** The content, if it may share a request. */
  readonly batched?: Uint8Array | undefined;
}

/** The writes of one connection. Names are those that nodes know. */
export class FileWrites {
  readonly #connection: Connection;
  readonly #batches: UploadBatches;
  readonly #parts: PartUploads;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#batches = new UploadBatches(connection);
    this.#parts = new PartUploads(connection);
  }

  /** @returns the node's description of the file */
  async write(
    name: string,
    { replicas, need, onlyIf, mtime, mode, operation, ...options }: WriteOptions,
    { sent, batched, beforeCommit, ...write }: Write,
  ): Promise<unknown> {
    const { signal, patienceMs, onWait, insists = false, unlessRenamed, unlessLocked } = options;
    const attributes = { mtime: mtime?.toString(), mode: mode?.toString(8) };
    const query = { ...write.query, ...attributes, replicas, need, operation };
    const headers = { ...renameHeaders(unlessRenamed), ...lockHeaders(unlessLocked) };
    if (onlyIf === "absent") headers["if-none-match"] = "*";
    else if (onlyIf !== undefined) headers["if-match"] = `"${onlyIf.cid}"`;
    const [call, params] = [{ signal, patienceMs, onWait, insists }, { name }];
    const sendAlone = async (more: Omit<Ask, "json">) => {
      beforeCommit?.();
      const ask = { ...sent && { body: sent.body, onSent: sent.onProgress }, ...call, ...more };
      const request = requestFor(fileApi.uploadFile, { ...ask, params, query });
      return (await this.#connection.askJson(...request)).value;
    };
    const upload = { name, query: queryTexts(query), headers, beforeCommit };
    if (batched) return await this.#batches.add({ ...upload, sendAlone, signal, bytes: batched });
    if (sent === undefined) return await sendAlone({ headers });
    return await this.#parts.put({
      ...upload,
      ...call,
      ...sent,
      sendWhole: (body) => sendAlone({ headers, body }),
      partsPath: pathFor(partApi.startUpload),
      infoPath: pathFor(fileApi.getFile, { params, query: { view: "info", copies: "estimate" } }),
    });
  }
}
