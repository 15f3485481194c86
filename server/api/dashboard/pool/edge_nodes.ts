// The page that offers the edge node's script, and manages edge keys.

import { edgeKeyBody } from "../../../../shared/api/edge_answers.ts";
import { EdgeNodesPage, edgeScriptPath } from "../../../../web/pages/pool/nodes/edge_nodes.tsx";
import { listEdgeKeys } from "../../../engine/access/links/edge_keys.ts";
import { originsFor } from "../../app/shared_urls.ts";
import type { App } from "../../app/routes.ts";
import { requireScript } from "../../app/tab_bundle.ts";
import { checkForm } from "../../http/requests.ts";
import { bytesResponse } from "../../http/responses.ts";
import { createEdgeKey, revokeEdgeKey } from "../../rest/people/edge_keys.ts";
import { fieldOf, formPage } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";

const path = "/ui/edge";

/** Adds the page and the download. */
export function routeEdgePage(app: App, ui: Ui): void {
  const { services } = ui;
  const { config } = services;
  const page = formPage<string>(app, {
    ui,
    path,
    done: { revoked: "The key was revoked." },
    async render({ frame, outcome, request, secret: newKey }) {
      const poolUrl = originsFor(request, config).link.url;
      const keys = await listEdgeKeys(services.own);
      return EdgeNodesPage({ frame, view: { poolUrl, keys, newKey, outcome } });
    },
  });
  page.form(`${path}/keys`, async (asked) => {
    const { name } = checkForm(edgeKeyBody, { name: fieldOf(asked, "label") });
    return await page.show(asked, (await createEdgeKey(services, name)).key);
  });
  page.form(`${path}/keys/revoke`, async (asked) => {
    await revokeEdgeKey(services, fieldOf(asked, "id"));
    return `${path}?done=revoked`;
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
