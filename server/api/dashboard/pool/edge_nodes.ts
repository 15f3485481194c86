// The page that offers the edge node's script, and manages edge keys.

import {
  edgeKeyForm,
  EdgeNodesPage,
  edgeScriptPath,
  revokeEdgeKeyForm,
} from "../../../../web/pages/pool/nodes/edge_nodes.tsx";
import { listEdgeKeys } from "../../../engine/access/links/edge_keys.ts";
import { originsFor } from "../../app/shared_urls.ts";
import type { App } from "../../app/routes.ts";
import { requireScript } from "../../app/tab_bundle.ts";
import { bytesResponse } from "../../http/responses.ts";
import { createEdgeKey, revokeEdgeKey } from "../../rest/people/edge_keys.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { serveForm } from "../base/serve_form.ts";

/** Adds the page and the download. */
export function routeEdgePage(app: App, ui: Ui): void {
  const { services } = ui;
  const { config } = services;
  app.get("/ui/edge", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const poolUrl = originsFor(req.raw, config).link.url;
      return EdgeNodesPage({ frame, view: { poolUrl, keys: await listEdgeKeys(services.own) } });
    }));
  serveForm(app, {
    ui,
    spec: edgeKeyForm,
    async run({ values }) {
      return { result: (await createEdgeKey(services, values.label)).key, next: "#keys" };
    },
  });
  serveForm(app, {
    ui,
    spec: revokeEdgeKeyForm,
    async run({ subject: { id, name }, confirm }) {
      confirm(`You are about to revoke the edge key “${name}”. This cannot be undone.`);
      await revokeEdgeKey(services, id);
      return { told: "The key was revoked." };
    },
  });
  app.get(edgeScriptPath, () => {
    const script = requireScript("edge.js");
    const headers = { "content-type": "text/javascript", "content-disposition": "attachment" };
    const banner =
      `// Skyring edge node ${config.version}. Set SKYRING_JOIN to the URLs of nodes.\n` +
      "// Optional variables: SKYRING_EDGE_KEY and SKYRING_EDGE_API.\n";
    const text = banner + new TextDecoder().decode(script.plain);
    return bytesResponse(new TextEncoder().encode(text), { status: 200, headers });
  });
}
