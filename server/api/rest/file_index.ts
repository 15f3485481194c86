// The routes that report the state of this node's file index, and start a background check or
// rebuild of the index.

import { fileIndexAnswer } from "../../../shared/api/node_answers.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the routes that report, check and rebuild the file index. @throws never */
export function routeFileIndex(app: App, { fileIndex }: Services): void {
  route(app, "GET /api/index", {
    summary: "The state of this node's file index",
    gives: fileIndexAnswer,
    handle: async () => jsonResponse(await fileIndex.status()),
  });
  route(app, "POST /api/index/check", {
    summary: "Starts checking this node's file index against its catalog, and repairs it",
    gives: fileIndexAnswer,
    handle: async () => {
      void fileIndex.check();
      return jsonResponse(await fileIndex.status());
    },
  });
  route(app, "POST /api/index/rebuild", {
    summary: "Starts rebuilding this node's file index from its catalog",
    gives: fileIndexAnswer,
    handle: async () => {
      fileIndex.rebuild();
      return jsonResponse(await fileIndex.status());
    },
  });
}
