// Sets the muxer's window of a stream to the credit that was given on it. Yamux begins with 256
// KiB, and enlarges the window only after it was used up within four round trips. Between busy
// processes this happens too late, and each round waits for the other side. Our credits already
// limit the stream, so the window can be as large at once.
//
// This sets a private field (`recvWindow`), because the library has no option for one stream and
// its initial window must be equal on both sides. Streams of other muxers stay unchanged.

/**
 * The minimum size of a flow-control window update. It is small, so that delaying updates costs the
 * sender little of its window.
 */
const updateBytesMin = 8 * 1024;

interface Windowed {
  recvWindow: number;
  readonly recvWindowCapacity: number;
  sendWindowUpdate(): void;
}

/** Lets the other side send this many bytes without waiting. @returns false for other muxers */
export function widenWindow(stream: object, bytes: number): boolean {
  if (!isWindowed(stream)) return false;
  if (stream.recvWindow < bytes) {
    stream.recvWindow = bytes;
    stream.sendWindowUpdate();
  }
  return true;
}

/**
 * Combines the window updates for small messages. Yamux otherwise answers each message with an
 * extra packet. Call it only after protocol negotiation, because the first update opens the stream.
 */
export function batchWindowUpdates(stream: object): void {
  if (!isWindowed(stream)) return;
  const send = stream.sendWindowUpdate.bind(stream);
  stream.sendWindowUpdate = () => {
    if (stream.recvWindow - stream.recvWindowCapacity >= updateBytesMin) send();
  };
}

function isWindowed(stream: object): stream is Windowed {
  return "recvWindow" in stream && typeof stream.recvWindow === "number" &&
    "recvWindowCapacity" in stream && "sendWindowUpdate" in stream &&
    typeof stream.sendWindowUpdate === "function";
}
