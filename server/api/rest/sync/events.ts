// /api/events: Server-Sent Events, one stream per client. Unread events wait in the hub, where each
// client has a bounded queue.
// Source: HTML Living Standard, 9.2 (server-sent events)

import { changeApi } from "../../../../shared/api/endpoints/change_endpoints.ts";
import { eventHeartbeatMs } from "../../../../shared/base/limits.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { App } from "../../app/routes.ts";
import type { EventHub, SentEvent, Subscription } from "../../app/event_hub.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";

/** Adds the route. */
export function routeEvents(app: App, services: Services): void {
  serve(app, changeApi.streamEvents, ({ request }) => {
    const lastId = request.headers.get("last-event-id") ?? undefined;
    return eventResponse(eventStream(services.events, lastId));
  });
}

/** The answer with a stream of events, which no proxy may hold back. @throws never */
export function eventResponse(stream: ReadableStream<Uint8Array>): Response {
  return new Response(stream, {
    headers: {
      "content-type": "text/event-stream",
      "x-accel-buffering": "no",
    },
  });
}

/** The stream of one client: a greeting, the events that it missed, then new ones. */
export function eventStream(
  hub: EventHub,
  lastId: string | undefined,
  { heartbeatMs = eventHeartbeatMs, onEnd }: { heartbeatMs?: number; onEnd?: () => void } = {},
): ReadableStream<Uint8Array> {
  let wakeUp: () => void = () => undefined;
  const subscription: Subscription = hub.subscribe(lastId, () => wakeUp());
  let greeted = false;
  return new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        const encoder = new TextEncoder();
        if (!greeted) {
          greeted = true;
          controller.enqueue(encoder.encode(": skyring\nretry: 2000\n\n"));
          return;
        }
        let events = subscription.take();
        if (events.length === 0 && !hub.stopped) {
          const woken = new AbortController();
          wakeUp = () => woken.abort();
          await waitFor(heartbeatMs, woken.signal);
          events = subscription.take();
        }
        if (hub.stopped) {
          subscription.stop();
          onEnd?.();
          controller.close();
          return;
        }
        const text = events.length === 0 ? ": heartbeat\n\n" : events.map(eventText).join("");
        controller.enqueue(encoder.encode(text));
      },
      cancel() {
        subscription.stop();
        onEnd?.();
        wakeUp();
      },
    },
    { highWaterMark: 0 },
  );
}

/** JSON holds no line break, so `data` is one line. */
function eventText(event: SentEvent): string {
  return `id: ${event.id}\nevent: ${event.kind}\ndata: ${event.data}\n\n`;
}
