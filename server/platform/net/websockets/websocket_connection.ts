// One accepted WebSocket as a raw libp2p connection. Unlike the library's own, it pauses the socket
// when the reader is full, and reports drain without polling.

import { AbstractMultiaddrConnection } from "@libp2p/utils";
import type { SendResult } from "@libp2p/utils";
import type { Logger } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Uint8ArrayList } from "uint8arraylist";
// @ts-types="@types/ws"
import type { WebSocket } from "ws";
import { connectionUnsentBytesMax } from "../../../../shared/base/limits.ts";
import { socketMessages } from "../../../../shared/peer/socket_messages.ts";

/** The protocol forbids sending "abnormal closure", so this sends "going away". */
const goingAwayCode = 1001;
/** The connection stops writing to the socket here. It is small, because there may be many tabs. */
const bufferedBytesMax = connectionUnsentBytesMax / 2;

/** A libp2p connection over an open WebSocket. */
export class WebSocketConnection extends AbstractMultiaddrConnection {
  readonly #socket: WebSocket;
  #waiting = false;

  constructor(options: {
    readonly socket: WebSocket;
    readonly remoteAddress: Multiaddr;
    readonly log: Logger;
  }) {
    super({ remoteAddr: options.remoteAddress, direction: "inbound", log: options.log });
    this.#socket = options.socket;
    this.#socket.binaryType = "nodebuffer";
    this.#socket.on("message", (data, isBinary) => {
      if (!isBinary || !(data instanceof Uint8Array)) {
        this.abort(new Error("Cannot read WebSocket message: not binary"));
        return;
      }
      this.onData(data);
    });
    // A pong may be omitted while an earlier one is unsent. Source: RFC 6455, 5.5.3
    let isPongUnsent = false;
    this.#socket.on("ping", (data) => {
      if (isPongUnsent) return;
      isPongUnsent = true;
      this.#socket.pong(data, false, () => isPongUnsent = false);
    });
    this.#socket.on("error", (error) => this.abort(error));
    this.#socket.on("close", (_code) => this.onTransportClosed());
  }

  override sendData(data: Uint8ArrayList): SendResult {
    const sentBytes = data.byteLength;
    for (const message of socketMessages(data)) {
      this.#socket.send(message, { binary: true }, this.#onSent);
    }
    const canSendMore = this.#socket.bufferedAmount < bufferedBytesMax;
    this.#waiting ||= !canSendMore;
    return { sentBytes, canSendMore };
  }

  readonly #onSent = (): void => {
    if (!this.#waiting || this.#socket.bufferedAmount > bufferedBytesMax / 2) return;
    this.#waiting = false;
    this.safeDispatchEvent("drain");
  };

  override sendReset(): void {
    this.#socket.terminate();
  }

  override sendClose(): Promise<void> {
    this.#socket.close(goingAwayCode);
    return Promise.resolve();
  }

  override sendPause(): void {
    this.#socket.pause();
  }

  override sendResume(): void {
    this.#socket.resume();
  }
}
