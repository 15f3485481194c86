// /api/ring.svg: the ring as a complete picture, with colours for light and dark themes inside. It
// has its own policy, because it contains a style element.

import { pageApi } from "../../../../shared/api/endpoints/page_endpoints.ts";
import { ring, standalone } from "../../../../web/charts/ring.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { serve } from "../../app/serve.ts";
import { textResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Ui } from "../base/page_routes.ts";

/** Adds the route. */
export function routeRingPicture(app: App, { views }: Ui): void {
  serve(app, pageApi.getRingPicture, () => {
    const pool = views.pool();
    if (pool.ring === null) {
      throw new SkyringError(
        "not_ready",
        "Cannot draw the ring: the node has not joined a pool yet",
      );
    }
    const { arcs, slotCount } = pool.ring;
    const title = `The ring of ${pool.status.group}`;
    const centre = [String(slotCount), "slots"];
    return textResponse(standalone(ring(arcs, { title, centre })), {
      type: "image/svg+xml",
      headers: {
        "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'; sandbox",
      },
    });
  });
}
