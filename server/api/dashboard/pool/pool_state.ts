// /ui/part/state: the state of the pool, which every open page of an admin polls for its header.

import { PoolStatePart } from "../../../../web/pages/base/pool_state.tsx";
import type { App } from "../../app/routes.ts";
import { part, type Ui } from "../base/page_routes.ts";

/** Serves the header's entry with the pool's state. */
export function routePoolState(app: App, { views }: Ui): void {
  app.get("/ui/part/state", ({ req }) => {
    const state = views.state(req.raw);
    return part(req.raw, state ? PoolStatePart({ state }) : "");
  });
}
