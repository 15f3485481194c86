// The client library of Skyring, for browsers, Node.js and Deno.
//
//   const skyring = new SkyringClient("http://127.0.0.1:8000", { token });
//   await skyring.files.put("notes/today.txt", "Hello");
//   console.log(await (await skyring.files.get("notes/today.txt")).text());

import {
  type Ask,
  type CallOptions,
  connect,
  type Connection,
  type ConnectionOptions,
} from "./connection.ts";
import { eventsOf, type SkyringEvent } from "./events.ts";
import { Files } from "./files.ts";
import { Folders } from "./folders.ts";
import { Keys } from "./keys.ts";
import { Links } from "./links.ts";
import { NodeList } from "./node_list.ts";
import { Nodes } from "./nodes.ts";
import { readPoolTime } from "./pool_clock.ts";
import { pagesOf } from "./pages.ts";
import { Policies } from "./policies.ts";
import { memoryStore, type SetStore } from "./set_store.ts";
import type { Primitives } from "./primitives.ts";
import { Sets } from "./sets.ts";

export { SkyringError } from "../../shared/base/errors.ts";
export type { DecryptWith, EncryptFor } from "./encryption.ts";
export type { FileContent, GetOptions } from "./file_reads.ts";
export type { PutOptions } from "./file_writes.ts";
export type { Entry, Files } from "./files.ts";
export type { OldCopy } from "./changed_leaves.ts";
export type { ChangeOptions, ChangePage } from "./changes.ts";
export type { Copied, CopyOptions } from "./copy.ts";
export type { Moved, MoveOptions } from "./folder_moves.ts";
export type { JobProgress } from "./jobs.ts";
export type {
  DataSet,
  DeletedFolder,
  DeleteFolderOptions,
  FolderAttachment,
  FolderInfo,
  Folders,
  FreezeOptions,
} from "./folders.ts";
export type { FileInfo } from "./file_info.ts";
export type { KeptVersion, KeptVersions, Retention } from "./kept_versions.ts";
export type { KeyInfo, Keys, KeyValue } from "./keys.ts";
export type { LinkInfo, LinkOptions, Links } from "./links.ts";
export type { FollowOptions, FollowState } from "./node_list.ts";
export type { NodeInfo, Nodes, NodeStatus } from "./nodes.ts";
export type { Policies, PolicyChange, PolicyInfo, PolicyOptions } from "./policies.ts";
export { fileStore } from "./file_store.ts";
export { browserStore, memoryStore, type SetRoot, type SetStore } from "./set_store.ts";
export type { Content } from "./sent_body.ts";
export type { SetInfo, Sets } from "./sets.ts";
export type { Hold, PlanAuthor, PlanOptions, RestoreOptions, RestorePlan, Undo } from "./undo.ts";
export type { SkyringEvent };

/** How a client reaches its pool. */
export interface ClientOptions extends ConnectionOptions {
  /** Where the roots of file sets are remembered. Default: in memory. */
  readonly store?: SetStore;
  /** Encrypts the names and content of files with this secret, so that nodes cannot read them. */
  readonly nameSecret?: string | undefined;
  /** Faster implementations of the algorithms for encrypted files. */
  readonly primitives?: Primitives | undefined;
}

/** A pool. All methods throw SkyringError with the node's `code`, or the reason of an abort. */
export class SkyringClient {
  readonly files: Files;
  readonly folders: Folders;
  readonly keys: Keys;
  readonly links: Links;
  readonly sets: Sets;
  readonly nodes: Nodes;
  readonly policies: Policies;
  readonly #connection: Connection;
  readonly #nodeList: NodeList;
  readonly #options: ClientOptions;

  /** `urls` are nodes or gateways. The first one that answers is used until it fails. */
  constructor(urls: string | readonly string[] | NodeList, options: ClientOptions = {}) {
    this.#nodeList = urls instanceof NodeList ? urls : new NodeList([urls].flat(), options);
    this.#options = options;
    this.#connection = connect(this.#nodeList, options);
    this.files = new Files(this.#connection, options.nameSecret, options.primitives);
    const { nameSecret, primitives } = options;
    const hideName = nameSecret === undefined
      ? undefined
      : async (name: string) =>
        (await (await import("./hidden_names.ts")).createNameCipher(nameSecret, primitives)).hide(
          name,
        );
    this.folders = new Folders(this.#connection, hideName);
    this.keys = new Keys(this.#connection);
    this.sets = new Sets(this.#connection, options.store ?? memoryStore());
    this.links = new Links(this.#connection, options.nameSecret !== undefined);
    this.nodes = new Nodes(this.#connection);
    this.policies = new Policies(this.#connection, options.nameSecret !== undefined);
  }

  /** The address in use. */
  get url(): string {
    return this.#connection.base;
  }

  /** The pool's time in ms since the epoch. Count an expiry from it, not from `Date.now()`. */
  now(options: CallOptions = {}): Promise<number> {
    return readPoolTime(this.#connection, options);
  }

  /** Returns a client with the same nodes and options, but with `signal` as its abort signal. */
  withSignal(signal: AbortSignal, changes: ClientOptions = {}): SkyringClient {
    return new SkyringClient(this.#nodeList, { ...this.#options, ...changes, signal });
  }

  /** The pool's events as they happen, or all that followed the event `after`. */
  events(options: CallOptions & { readonly after?: string } = {}): AsyncGenerator<SkyringEvent> {
    return eventsOf(this.#connection, options);
  }

  /** All items of a list of the HTTP API, such as `items("/api/jobs")`. */
  async items(path: string, options: CallOptions = {}): Promise<readonly unknown[]> {
    const all: unknown[] = [];
    for await (const { items } of pagesOf(this.#connection, path, options)) all.push(...items);
    return all;
  }

  /** Sends any request of the HTTP API, such as `request("POST", "/api/heal")`. */
  request(method: string, path: string, options: Ask = {}): Promise<Response> {
    return this.#connection.ask(method, path, options);
  }

  /** The same for answers in JSON. */
  async json(
    method: string,
    path: string,
    options: Ask = {},
  ): Promise<Readonly<Record<string, unknown>>> {
    return (await this.#connection.askJson(method, path, options)).value;
  }
}
