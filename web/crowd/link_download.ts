// A program's download of a link's file. Every block is verified against the file's CID before the
// stream yields it.
//
// A seeded file is read from the browser's temporary copy (seeded_file.ts). All other files come
// straight from the node, as does the rest of a seeded one if the browser's storage fails.

import { equals } from "uint8arrays/equals";
import { linkFileAnswer } from "../../shared/api/link_answers.ts";
import { crowdFileBytesMin } from "../../shared/base/crowd_limits.ts";
import { isSkyringError, messageOf, SkyringError } from "../../shared/base/errors.ts";
import { asCid, type Cid } from "../../shared/base/ids.ts";
import { checkedBytes } from "../../shared/blocks/checked_content.ts";
import { digestOf } from "../../shared/blocks/cid.ts";
import { orAborted } from "../../shared/peer/wait.ts";
import { blockingHint } from "../client/answer_error.ts";
import { checkAnswer } from "../client/answer_shape.ts";
import { hashPieces } from "../client/checked_download.ts";
import { askLink, LinkApi, type LinkTarget, wrongBlock } from "./link_api.ts";
import type { SeededFile } from "./seeded_file.ts";

/** The path of a link to one file, or of a file in a folder link. */
const filePath = /\/s\/(?!upload\.)[^/]+\/.*[^/]$/;

/** The address of a link to a fixed version contains that version's CID. */
const cidInPath = /\/s\/(b[a-z2-7]{58})\./;

/** How to open a link. */
export interface OpenLinkOptions {
  /**
   * Exchanges blocks with the link's other visitors in the same network, until stop(). It requires
   * a crowd link. If this browser or this file cannot take part, the file comes from the node.
   */
  readonly seed?: boolean | undefined;
  readonly password?: string | undefined;
  /** Called after each block that was received or served. */
  readonly onProgress?: ((progress: LinkProgress) => void) | undefined;
  /** Aborting it has the effect of stop(). */
  readonly signal?: AbortSignal | undefined;
}

/** The state of a download, in verified bytes. */
export interface LinkProgress {
  /** Includes the blocks that an earlier visit has left in the browser. */
  readonly done: number;
  readonly total: number;
  readonly fromNode: number;
  readonly fromNeighbours: number;
  /** Sent to other visitors. */
  readonly served: number;
  /** Whether other visitors can get the file from this page. */
  readonly isSeeding: boolean;
}

type LinkFile = Pick<LinkDownload, "name" | "size" | "type" | "cid">;

/** An opened link. Read its `body`, or call blob(), but only once. */
export class LinkDownload {
  readonly name: string;
  readonly size: number;
  /** The media type. */
  readonly type: string;
  readonly cid: string;
  /** Fails with a SkyringError. Cancelling it has the effect of stop(). */
  readonly body: ReadableStream<Uint8Array>;
  readonly #api: LinkApi;
  readonly #options: OpenLinkOptions;
  readonly #stopping = new AbortController();
  readonly #onAbort = () => this.#abandon(this.#options.signal?.reason);
  #seeded: SeededFile | undefined;
  /** The bytes that the stream has yielded, and those that came from the temporary copy. */
  #position = 0;
  #copiedBytes = 0;

  private constructor(file: LinkFile, target: LinkTarget, options: OpenLinkOptions) {
    ({ name: this.name, size: this.size, type: this.type, cid: this.cid } = file);
    this.#api = new LinkApi({ ...target, cid: file.cid });
    this.#options = options;
    const blocks = this.#blocks();
    this.body = new ReadableStream(
      {
        pull: async (controller) => {
          const { done, value } = await blocks.next();
          if (done) controller.close();
          else controller.enqueue(value);
        },
        cancel: () => this.stop(),
      },
      { highWaterMark: 0 },
    );
  }

  /** See openLink(). */
  static async open(url: string, options: OpenLinkOptions): Promise<LinkDownload> {
    const { seed, password, signal } = options;
    const target = { path: url.replace(/[?#].*/s, ""), password };
    if (!filePath.test(target.path)) {
      throw new SkyringError("bad_setting", "Cannot open link: it is not a link to a single file");
    }
    try {
      const response = await askLink(target, "view=info", { signal });
      const file = checkAnswer(linkFileAnswer, await response.json());
      if (file.cid !== (await cidNamedBy(target, signal) ?? file.cid)) throw wrongBlock();
      if (seed && !file.crowd) {
        throw new SkyringError("bad_setting", "Cannot seed the file: its link is not a crowd link");
      }
      const download = new LinkDownload(file, target, options);
      await download.#start();
      return download;
    } catch (error) {
      throw signal?.aborted ? signal.reason : publicError(error, blockingHint(url));
    }
  }

  get progress(): LinkProgress {
    const { done = 0, fromNode = 0, fromNeighbours = 0, served = 0, isSeeding = false } =
      this.#seeded?.progress ?? {};
    return {
      done: Math.max(done, this.#position),
      total: this.size,
      fromNode: fromNode + Math.max(0, this.#position - this.#copiedBytes),
      fromNeighbours,
      served,
      isSeeding,
    };
  }

  /** Reads the whole file. The result stays usable after stop(). */
  async blob(): Promise<Blob> {
    const parts: Blob[] = [];
    // Response.blob() would replace the stream's error with a TypeError.
    const reader = this.body.getReader();
    for (let read = await reader.read(); !read.done; read = await reader.read()) {
      parts.push(new Blob([read.value as Uint8Array<ArrayBuffer>]));
    }
    return new Blob(parts, { type: this.type });
  }

  /** Stops downloading and seeding, and deletes the browser's temporary copy. */
  async stop(): Promise<void> {
    this.#stopping.abort(new SkyringError("stopped", "Cannot read the file: it was stopped"));
    this.#options.signal?.removeEventListener("abort", this.#onAbort);
    await this.#seeded?.stop();
  }

  async #start(): Promise<void> {
    const { seed, signal } = this.#options;
    if (seed && this.size >= crowdFileBytesMin && "RTCPeerConnection" in globalThis) {
      const { SeededFile } = await import("./seeded_file.ts");
      this.#seeded = new SeededFile(this.#api, () => this.#report());
    }
    signal?.throwIfAborted();
    signal?.addEventListener("abort", this.#onAbort);
    if (this.#seeded !== undefined) await orAborted(this.#seeded.start(), signal);
  }

  #abandon(reason: unknown): void {
    this.#stopping.abort(reason);
    void this.stop();
  }

  #report(): void {
    // An error in the caller's function must not look like a failure of the transfer.
    const { onProgress } = this.#options;
    if (onProgress !== undefined) queueMicrotask(() => onProgress(this.progress));
  }

  async *#blocks(): AsyncGenerator<Uint8Array> {
    const { signal } = this.#stopping;
    try {
      const { size } = this;
      const whole = {
        cid: asCid(this.cid),
        shows: "file",
        start: 0,
        end: size,
        total: size,
      } as const;
      const check = { load: (cid: Cid) => this.#innerBlock(cid), hash: hashPieces };
      for await (const piece of checkedBytes(this.#receivedBytes(), whole, check)) {
        signal.throwIfAborted();
        this.#position += piece.length;
        if (this.#position > this.#copiedBytes) this.#report();
        yield piece;
      }
      if (!this.progress.isSeeding) await this.stop();
    } catch (error) {
      const failure = signal.aborted ? signal.reason : publicError(error);
      this.#abandon(failure);
      throw failure;
    }
  }

  async *#receivedBytes(): AsyncGenerator<Uint8Array> {
    for await (const leaf of this.#seeded?.leaves() ?? []) {
      this.#copiedBytes += leaf.length;
      yield leaf;
    }
    yield* this.#api.read({ start: this.#copiedBytes, end: this.size }, this.#stopping.signal);
  }

  /** checkedBytes() asks for a block only after it has yielded all the bytes before it. */
  async #innerBlock(cid: Cid): Promise<Uint8Array> {
    const block = await this.#api.innerBlock(cid, this.#position, this.#stopping.signal);
    if (!equals(await hashPieces([block]), digestOf(cid))) throw wrongBlock();
    return block;
  }
}

/** The CID that follows from a link's URL; undefined if the link serves the current version. */
async function cidNamedBy(
  target: LinkTarget,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  if (!target.path.includes("/s/frozen.")) return cidInPath.exec(target.path)?.[1];
  const { provenCid } = await import("./data_set_proof.ts");
  return await provenCid(target, signal);
}

/** The node's own error if there is one. Anything else is a failure of the network. */
function publicError(error: unknown, hint = ""): SkyringError {
  const known = [error, error instanceof Error && error.cause].find(isSkyringError);
  const text = `Cannot reach the link's node: ${messageOf(error)}${hint}`;
  return known ?? new SkyringError("unreachable", text, { cause: error, retriable: true });
}
