// The address under which other people reach a path of this pool.

import { isLoopback } from "../../../platform/net/loopback.ts";
import { readWord } from "../../app/gateway_word.ts";
import { guestOrigin } from "../../app/shared_urls.ts";
import type { Ui } from "./page_routes.ts";

/** The address of a path for others. If the visitor's own host is local, the node's may not be. */
export function linkTo(path: string, request: Request, { services }: Ui) {
  const word = readWord(request.headers, services.config);
  const seen = guestOrigin(request, services.config) ?? word?.origin ?? request.url;
  const own = word?.httpsOrigin ?? services.config.publicUrl ?? services.status().http;
  const origins = own === null ? [seen] : [seen, own];
  const isLocal = (origin: string) => isLoopback(new URL(origin).hostname);
  const open = origins.find((origin) => !isLocal(origin));
  const start = word?.cluster ? "cluster" as const : "node" as const;
  return { url: new URL(path, open ?? seen).href, isLocal: open === undefined, start };
}
