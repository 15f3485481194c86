// The routes that report the state of this node's file index, and start a background check or
// rebuild of the index.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes that report, check and rebuild the file index. @throws never */
export function routeFileIndex(app: App, { fileIndex }: Services): void {
  serve(app, healthApi.getFileIndex, async () => jsonResponse(await fileIndex.status()));
  serve(app, healthApi.checkFileIndex, async () => {
    void fileIndex.check();
    return jsonResponse(await fileIndex.status());
  });
  serve(app, healthApi.rebuildFileIndex, async () => {
    fileIndex.rebuild();
    return jsonResponse(await fileIndex.status());
  });
}
