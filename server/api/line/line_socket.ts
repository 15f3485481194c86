// One connection of the line protocol. It reads one piece at a time and writes with back-pressure.
// The client can tell a clean end from a reset.
//
// Each direction ends on its own: a client that has sent everything still gets its answers.
// Invariant: every wait ends, by bytes, an end, a timeout or destroy().

import type { Socket } from "node:net";
import { lineLingerBytesMax, lineLingerMs, lineStallMs } from "../../../shared/base/limits.ts";

/** The result of read(): bytes, the client's end, or a timeout. */
export type LinePiece = Uint8Array | "end" | "idle";

/** The socket of one client. */
export class LineSocket {
  readonly #socket: Socket;
  readonly #onWritten: ((bytes: Uint8Array) => void) | undefined;
  readonly #waiting: Uint8Array[] = [];
  readonly #gone = new AbortController();
  #ended = false;
  #isReading = false;
  #wake: () => void = () => undefined;

  /** @param onWritten gets bytes that have left, so that their buffer can be used again */
  constructor(socket: Socket, onWritten?: (bytes: Uint8Array) => void) {
    this.#socket = socket;
    this.#onWritten = onWritten;
    socket.pause();
    socket.on("data", (bytes: Uint8Array) => {
      socket.pause();
      this.#waiting.push(bytes);
      this.#wake();
    });
    socket.on("end", () => {
      this.#ended = true;
      this.#wake();
    });
    // The reason does not matter: the connection is over, and `close` follows.
    socket.on("error", () => this.#leave());
    socket.on("close", () => this.#leave());
  }

  /** Aborts when the connection is over in both directions. */
  get signal(): AbortSignal {
    return this.#gone.signal;
  }

  get remoteAddress(): string {
    return this.#socket.remoteAddress ?? "";
  }

  /** The bytes moved so far. */
  moved(): number {
    const { bytesRead, bytesWritten, writableLength } = this.#socket;
    return bytesRead + bytesWritten - writableLength;
  }

  /** Whether a read or a write is waiting for the client. */
  isWaiting(): boolean {
    return this.#isReading || this.#socket.writableLength > 0;
  }

  /** The next bytes, or "idle" after `idleMs`. @throws never */
  async read(idleMs: number): Promise<LinePiece> {
    const next = this.#waiting.shift();
    if (next !== undefined) return next;
    if (this.#ended || this.#gone.signal.aborted) return "end";
    this.#isReading = true;
    const how = await this.#woken(idleMs);
    this.#isReading = false;
    if (how === "idle" && this.#waiting.length === 0 && !this.#ended) return "idle";
    return this.#waiting.shift() ?? "end";
  }

  /** Writes, and waits while the client does not read. @returns false once the client is gone */
  async write(bytes: Uint8Array | string): Promise<boolean> {
    if (this.#gone.signal.aborted || this.#socket.writableEnded) return false;
    const written = (error?: Error | null) => {
      if (!error && typeof bytes !== "string") this.#onWritten?.(bytes);
    };
    if (this.#socket.write(bytes, written)) return true;
    return await new Promise((resolve) => {
      const done = (open: boolean) => () => {
        clearTimeout(timer);
        this.#socket.off("drain", drained);
        this.#gone.signal.removeEventListener("abort", left);
        resolve(open);
      };
      const drained = done(true);
      const left = done(false);
      const timer = setTimeout(() => this.reset(), lineStallMs);
      this.#socket.on("drain", drained);
      this.#gone.signal.addEventListener("abort", left);
    });
  }

  /** Sends the rest, then ends. For a while, it reads and drops what the client still sends. */
  async end(): Promise<void> {
    if (this.#gone.signal.aborted) return;
    let bytes = 0;
    this.#waiting.length = 0;
    this.#socket.on("data", (piece: Uint8Array) => {
      bytes += piece.length;
      this.#waiting.length = 0;
      if (bytes > lineLingerBytesMax) this.#socket.destroy();
      else this.#socket.resume();
    });
    this.#socket.resume();
    await new Promise<void>((resolve) => {
      this.#gone.signal.addEventListener("abort", () => resolve());
      this.#socket.end(() => {
        if (this.#ended) return void this.#socket.destroy();
        const timer = setTimeout(() => this.#socket.destroy(), lineLingerMs);
        this.#gone.signal.addEventListener("abort", () => clearTimeout(timer));
        this.#socket.once("end", () => this.#socket.destroy());
      });
    });
  }

  /** Breaks the connection (RST), so that the client does not see a clean end. */
  reset(): void {
    this.#socket.resetAndDestroy();
    this.#leave();
  }

  /** Closes at once. */
  destroy(): void {
    this.#socket.destroy();
    this.#leave();
  }

  #leave(): void {
    this.#gone.abort();
    this.#wake();
  }

  #woken(idleMs: number): Promise<"woken" | "idle"> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve("idle"), idleMs);
      this.#wake = () => {
        clearTimeout(timer);
        resolve("woken");
      };
      this.#socket.resume();
    });
  }
}
