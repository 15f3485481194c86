// The upload script of a node whose browser scripts were not built.

import assert from "node:assert/strict";
import { runInNewContext } from "node:vm";
import { plainSender } from "../../../../../server/api/app/tab_bundle.ts";

Deno.test("plainSender uploads into a folder with the globals that upload.js uses", async () => {
  const urls: string[] = [];
  const fetch = (url: string) => {
    urls.push(url);
    return Promise.resolve(new Response(null, { status: 201 }));
  };
  const upload = `new SkyringUploadFolder("photos").upload("a.jpg", (name) =>
    skyringSendFile({ wholePath: "/api/files/" + name, query: { mtime: "1" } }))`;
  const { status, name } = await runInNewContext(plainSender + upload, { fetch, URLSearchParams });
  assert.deepEqual([status, name, urls], [201, "photos/a.jpg", [
    "/api/files/photos/a.jpg?mtime=1",
  ]]);
});
