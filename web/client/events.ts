// The pool's events as they happen. After a break the stream continues where it stopped. If events
// were lost, a `resync` tells the reader to read everything again.
// Source: HTML Living Standard, 9.2.6 (interpreting an event stream)

import { changeApi } from "../../shared/api/endpoints/change_endpoints.ts";
import { unreachable } from "./answer_error.ts";
import { requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { type Liveness, livenessOf, readSoon } from "./quiet_watch.ts";

/** Three times the node's heartbeat. Milliseconds. */
const quietMs = 45_000;

/** Something that happened. */
export interface SkyringEvent {
  /** Give it as `after`, to continue behind this event. */
  readonly id: string;
  readonly kind: "member" | "file" | "block" | "phase" | "job" | "resync";
  /** `at` is in milliseconds since the epoch; the rest depends on the kind. */
  readonly data: Readonly<Record<string, unknown>> & { readonly at: number };
}

/** Yields events until the caller stops. @throws {SkyringError} when no node answers any more */
export async function* eventsOf(
  connection: Connection,
  { after, ...call }: CallOptions & { readonly after?: string | undefined } = {},
): AsyncGenerator<SkyringEvent> {
  let last = after;
  let broken: string | undefined;
  for (;;) {
    const headers: Record<string, string> = { accept: "text/event-stream" };
    if (last !== undefined) headers["last-event-id"] = last;
    const answer = await connection.ask(...requestFor(changeApi.streamEvents, {
      ...call,
      headers,
      insists: broken !== undefined,
      except: broken === undefined ? [] : [broken],
    }));
    broken = connection.baseOf(answer);
    const reader = answer.body?.getReader();
    if (reader === undefined) throw unreachable(broken, new Error("no events were received"));
    try {
      for await (const text of linesOf(reader, { ...livenessOf.get(answer), ...call })) {
        const event = eventOf(text);
        last = event.id;
        yield event;
      }
    } finally {
      reader.cancel().catch(() => undefined); // the connection may be broken
    }
  }
}

/** The blocks of the stream that hold an event. It ends when the connection does. */
async function* linesOf(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  { signal, monitor }: CallOptions & Liveness,
): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  let rest = "";
  for (;;) {
    const read = await readSoon(reader, { signal, quietMs, monitor }).catch((error) => {
      signal?.throwIfAborted();
      // Another node continues after a broken connection.
      return { done: true, value: undefined, error } as const;
    });
    if (read.done) return;
    const blocks = (rest + decoder.decode(read.value, { stream: true })).split("\n\n");
    rest = blocks.pop() ?? "";
    yield* blocks.filter((block) => /^data:/m.test(block));
  }
}

function eventOf(block: string): SkyringEvent {
  const field = (name: string) => new RegExp(`^${name}: ?(.*)$`, "m").exec(block)?.[1] ?? "";
  const data: SkyringEvent["data"] = JSON.parse(field("data"));
  return { id: field("id"), kind: field("event") as SkyringEvent["kind"], data };
}
