// Frames: how messages and blocks travel on one long-lived stream.
//
//   0        4      5        9
//   | u32 n  | kind | u32 id | payload ...      n counts everything after itself (5 + payload)
//
// Big-endian. Frames carry lengths, so the end of a stream never passes for the end of a message.
// The scanner reads pieces without copies. For each frame it tells a sink the header, views of the
// payload, and the end. After a frame that is too short, too long or refused by the sink, the
// scanner stops for good, and the caller resets the stream.

import { allocUnsafe } from "uint8arrays/alloc";
import { assert } from "../base/assert.ts";
import { frameBytesMax } from "../base/limits.ts";

/** Bytes before the payload. */
export const frameHeaderBytes = 9;
const countedHeaderBytes = 5;

/** The header of a frame. `kind` is 0-255, `id` 0 to 2^32 - 1. */
export interface FrameHeader {
  readonly kind: number;
  readonly id: number;
  readonly payloadBytes: number;
}

/** One whole frame. */
export interface Frame {
  readonly kind: number;
  readonly id: number;
  readonly payload: Uint8Array;
}

/** Why bytes are not valid frames. */
export type FrameFault = "frame_too_short" | "frame_too_large" | "frame_refused";

/** Receives frames as their bytes arrive. After a begin() that returned true comes one end(). */
export interface FrameSink {
  /** False refuses the frame and ends the stream. */
  begin(header: FrameHeader): boolean;
  /** The next bytes of the payload: a view, valid only during the call. False ends the stream. */
  piece(bytes: Uint8Array): boolean;
  /** The payload is complete. False ends the stream. */
  end(): boolean;
}

/** Reads frames from arriving bytes. */
export type FrameScanner = ReturnType<typeof createFrameScanner>;

/** Only the header, for payloads that are sent without a copy. @returns Uint8Array[9] */
export function encodeFrameHeader(header: FrameHeader): Uint8Array {
  assert(header.payloadBytes + frameHeaderBytes <= frameBytesMax, "a frame must fit its limit");
  const bytes = new Uint8Array(frameHeaderBytes);
  writeHeader(bytes, header);
  return bytes;
}

/** One frame in one array. @returns Uint8Array[9 + payload] */
export function encodeFrame(frame: Frame): Uint8Array {
  const payloadBytes = frame.payload.length;
  assert(payloadBytes + frameHeaderBytes <= frameBytesMax, "a frame must fit its limit");
  const bytes = allocUnsafe(frameHeaderBytes + payloadBytes);
  writeHeader(bytes, { kind: frame.kind, id: frame.id, payloadBytes });
  bytes.set(frame.payload, frameHeaderBytes);
  return bytes;
}

function writeHeader(bytes: Uint8Array, header: FrameHeader): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, frameHeaderBytes);
  view.setUint32(0, countedHeaderBytes + header.payloadBytes);
  view.setUint8(4, header.kind);
  view.setUint32(5, header.id);
}

/** A scanner that accepts payloads of at most `payloadBytesMax`. @throws never from push() */
export function createFrameScanner(sink: FrameSink, options: { readonly payloadBytesMax: number }) {
  const header = new Uint8Array(frameHeaderBytes);
  const view = new DataView(header.buffer);
  let headerHeld = 0;
  let payloadLeft = 0;
  let frames = 0;
  let broken: FrameFault | undefined;

  function finish(): FrameFault | undefined {
    headerHeld = 0;
    frames += 1;
    return sink.end() ? undefined : "frame_refused";
  }

  /** Called with a complete header, and may refuse it before any payload is stored. */
  function begin(): FrameFault | undefined {
    const counted = view.getUint32(0);
    payloadLeft = counted - countedHeaderBytes;
    const accepted = sink.begin({
      kind: view.getUint8(4),
      id: view.getUint32(5),
      payloadBytes: payloadLeft,
    });
    if (!accepted) return "frame_refused";
    return payloadLeft === 0 ? finish() : undefined;
  }

  function judgeLength(): FrameFault | undefined {
    const counted = view.getUint32(0);
    if (counted < countedHeaderBytes) return "frame_too_short";
    return counted - countedHeaderBytes > options.payloadBytesMax ? "frame_too_large" : undefined;
  }

  function step(bytes: Uint8Array, from: number): { next: number; fault: FrameFault | undefined } {
    if (headerHeld < frameHeaderBytes) {
      // The length is checked first, so a wrong one is refused at once.
      const target = headerHeld < 4 ? 4 : frameHeaderBytes;
      const next = Math.min(bytes.length, from + target - headerHeld);
      header.set(bytes.subarray(from, next), headerHeld);
      headerHeld += next - from;
      if (headerHeld === 4) return { next, fault: judgeLength() };
      return { next, fault: headerHeld === frameHeaderBytes ? begin() : undefined };
    }
    const next = Math.min(bytes.length, from + payloadLeft);
    payloadLeft -= next - from;
    if (!sink.piece(bytes.subarray(from, next))) return { next, fault: "frame_refused" };
    return { next, fault: payloadLeft === 0 ? finish() : undefined };
  }

  return {
    /** Takes the next bytes. @returns undefined, or the fault that stopped the scanner */
    push(bytes: Uint8Array): FrameFault | undefined {
      let offset = 0;
      while (broken === undefined && offset < bytes.length) {
        const { next, fault } = step(bytes, offset);
        offset = next;
        broken = fault;
      }
      return broken;
    },
    /** Whether a frame has begun but not ended. */
    get partial(): boolean {
      return headerHeld > 0;
    },
    /** Bytes that the current frame still lacks; 0 before its header is complete. */
    get missingBytes(): number {
      return payloadLeft;
    },
    /** Frames completed so far. */
    get frames(): number {
      return frames;
    },
  };
}

/** A sink that puts each payload into one array. If `onFrame` returns false, the stream ends. */
export function createFrameGatherer({ onFrame }: { onFrame(frame: Frame): boolean }): FrameSink {
  let current: FrameHeader | undefined;
  let payload = new Uint8Array(0);
  let held = 0;
  return {
    begin(header) {
      current = header;
      payload = new Uint8Array(header.payloadBytes);
      held = 0;
      return true;
    },
    piece(bytes) {
      payload.set(bytes, held);
      held += bytes.length;
      return true;
    },
    end() {
      assert(current !== undefined, "a frame ends only after it began");
      return onFrame({ kind: current.kind, id: current.id, payload });
    },
  };
}
