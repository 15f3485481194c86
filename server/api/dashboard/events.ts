// /ui/events: the pool's events for open pages. Over HTTP/1.1, a browser keeps at most six
// connections to one origin, and each stream holds one. So one address gets at most four streams.
// Further pages get 204 and work by polls alone.

import { eventResponse, eventStream } from "../rest/sync/events.ts";
import { readWord } from "../app/gateway_word.ts";
import { type App, openTo } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

/** The other two of the six connections stay free for pages and polls. */
const pageStreamsMax = 4;

/** Adds the route. @throws never */
export function routeUiEvents(app: App, services: Services): void {
  const open = new Set<{ readonly address: string }>();
  openTo(app, "member").get("/ui/events", (context) => {
    // Behind a gateway, all visitors have the gateway's address, so its header names the real one.
    // Tests call the app without a socket.
    const visitor = readWord(context.req.raw.headers, services.config)?.client;
    const address = visitor ?? context.env?.remoteAddress ?? "";
    const streams = [...open].filter((stream) => stream.address === address).length;
    if (streams >= pageStreamsMax) {
      return new Response(null, { status: 204 });
    }
    const stream = { address };
    const onEnd = () => open.delete(stream);
    const body = eventStream(services.events, context.req.header("last-event-id"), { onEnd });
    open.add(stream);
    return eventResponse(body);
  });
}
