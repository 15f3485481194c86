// One end of a byte stream between two simulated nodes, with a window for flow control.

import type { Uint8ArrayList } from "uint8arraylist";
import type { StreamListener } from "../../../shared/peer/link.ts";
import type { Pipe } from "./pipe.ts";

const windowBytes = 256 * 1024;
/** Large frames arrive in pieces, so that a slow connection shows progress. */
const pieceBytes = 64 * 1024;

export class PeerStream extends EventTarget {
  status = "open";
  readStatus = "readable";
  writeStatus = "writable";
  writeBufferLength = 0;
  writableNeedsDrain = false;
  other: PeerStream = this;
  #listener: StreamListener | undefined;
  #unreadBytes = 0;
  readonly #arrived: Uint8Array[] = [];

  constructor(
    readonly pipe: Pipe,
    readonly protocol: string,
    readonly onReceived: (bytes: number) => void,
  ) {
    super();
  }

  listen(listener: StreamListener): void {
    this.#listener = listener;
    if (this.#arrived.length > 0) this.pipe.from.after(0, () => this.#read());
  }

  send(data: Uint8Array | Uint8ArrayList): boolean {
    const { from, to } = this.pipe;
    if (!from.isAlive || this.status !== "open") return false;
    const bytes = new Uint8Array(data.subarray());
    from.world.counts.messages++;
    from.world.note(`${from.machine.name} > ${to.machine.name} ${this.protocol}`, bytes);
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      const piece = bytes.subarray(at, at + pieceBytes);
      this.pipe.send(piece.length, () => this.other.#receive(piece));
    }
    this.#unreadBytes += bytes.length;
    this.writableNeedsDrain ||= this.#unreadBytes > windowBytes;
    return !this.writableNeedsDrain;
  }

  pause(): void {
    this.readStatus = "paused";
  }

  resume(): void {
    this.readStatus = "readable";
    this.pipe.from.after(0, () => this.#read());
  }

  abort(): void {
    if (this.status !== "open") return;
    this.pipe.send(0, () => this.other.close());
    this.close();
  }

  /** Closes this end without telling the other. */
  close(): void {
    if (this.status !== "open") return;
    this.status = this.readStatus = this.writeStatus = "closed";
    this.dispatchEvent(new Event("close"));
  }

  #receive(bytes: Uint8Array): void {
    if (this.status !== "open") return;
    this.onReceived(bytes.length);
    this.#arrived.push(bytes);
    this.#read();
  }

  #read(): void {
    while (this.readStatus === "readable" && this.#listener !== undefined) {
      const bytes = this.#arrived.shift();
      if (bytes === undefined) return;
      this.other.#acknowledge(bytes.length);
      this.#listener.onBytes(bytes);
    }
  }

  #acknowledge(bytes: number): void {
    const wasFull = this.#unreadBytes > windowBytes;
    this.#unreadBytes -= bytes;
    if (!wasFull || this.#unreadBytes > windowBytes) return;
    this.pipe.from.after(0, () => {
      this.writableNeedsDrain = this.#unreadBytes > windowBytes;
      if (!this.writableNeedsDrain) this.#listener?.onDrain();
    });
  }
}
