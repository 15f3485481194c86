// The part of openLink() that joins a crowd. It fills a temporary copy as a crowd link's page does,
// whether or not the program reads it, and serves that copy until it is stopped.

import { CrowdDownload } from "./crowd_download.ts";
import { type LeafStore, StorageFailure, sweep } from "./leaf_store.ts";
import { type LinkApi, Refusal } from "./link_api.ts";
import { openCopy, openDatabase } from "./temporary_copy.ts";

/**
 * Each seeded file keeps a request open. Browsers allow six to one server over HTTP/1.1, so a
 * gallery that seeded every picture would block all its other requests.
 */
const seededFilesMax = 3;
const seededFiles = new Set<SeededFile>();

/** One file. Call start() once. */
export class SeededFile {
  readonly #api: LinkApi;
  readonly #onChange: () => void;
  readonly #ending = new AbortController();
  /** Closing the page stops seeding, but keeps the stored blocks so that a later visit resumes. */
  readonly #onPageHide = () => this.#end();
  #store: LeafStore | undefined;
  #download: CrowdDownload | undefined;
  /** A failure that a direct download would meet too. */
  #failure: unknown;
  #changed = Promise.withResolvers<void>();

  constructor(api: LinkApi, onChange: () => void) {
    this.#api = api;
    this.#onChange = onChange;
  }

  /** See LinkProgress. */
  get progress():
    & Record<"done" | "fromNode" | "fromNeighbours" | "served", number>
    & { readonly isSeeding: boolean } {
    const { fromNode = 0, fromNeighbours = 0, servedBytes: served = 0, isInRoom = false } =
      this.#download?.progress ?? {};
    const done = this.#store?.haveBytes ?? 0;
    return { done, fromNode, fromNeighbours, served, isSeeding: isInRoom };
  }

  /** Joins the crowd if this page can. @throws never */
  async start(): Promise<void> {
    if (seededFiles.size >= seededFilesMax) return this.#end();
    seededFiles.add(this);
    const [api, { signal }] = [this.#api, this.#ending];
    try {
      const values = await openDatabase();
      if (values !== undefined) await sweep(values, api.cid).catch(() => false); // as on the page
      const store = this.#store = await openCopy(api, { values, signal });
      if (signal.aborted) return;
      const onChange = () => this.#notify();
      const onError = (error: unknown) => this.#end(error);
      this.#download = new CrowdDownload({ api, store, onComplete: onChange, onChange, onError });
      addEventListener("pagehide", this.#onPageHide);
      this.#download.start();
    } catch (error) {
      // The node refuses a crowd for some files that it can send directly.
      this.#end(error instanceof Refusal ? undefined : error);
    }
  }

  /**
   * Yields the leaves in order, as they arrive. It ends early if the rest must come from the node.
   * @throws as CrowdDownload fails, except for a StorageFailure
   */
  async *leaves(): AsyncGenerator<Uint8Array> {
    const store = this.#store;
    for (let index = 0; store !== undefined && index < store.list.leaves.length;) {
      if (index < store.have) {
        const leaf = await store.read(index++).catch((error) => this.#end(error));
        if (leaf === undefined) break;
        yield leaf;
      } else if (this.#ending.signal.aborted) break;
      else await this.#changed.promise;
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Leaves the crowd, and deletes the copy. @throws never */
  async stop(): Promise<void> {
    this.#end();
    await this.#store?.delete().catch(() => undefined); // a later visit sweeps what is left
  }

  #end(error?: unknown): void {
    if (this.#ending.signal.aborted) return;
    if (!(error instanceof StorageFailure)) this.#failure = error;
    this.#ending.abort();
    this.#download?.stop();
    removeEventListener("pagehide", this.#onPageHide);
    this.#notify();
  }

  #notify(): void {
    if (!this.progress.isSeeding) seededFiles.delete(this);
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
    this.#onChange();
  }
}
