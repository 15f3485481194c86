// The rows of the `terabytes` benchmark that measure requests for files and plans.

import { GiB } from "../../../shared/base/limits.ts";
import { hugeFile } from "./model_folder.ts";
import type { ModelRows } from "./model_row.ts";

const json = (method: string, body: object): RequestInit => ({
  method,
  headers: { "content-type": "application/json" },
  body: JSON.stringify(body),
});

export const fileRows: ModelRows = {
  async browse(model) {
    const node = await model.node();
    const paths = {
      "page of 16 videos": "/ui/files?prefix=videos/0/",
      "listing of 16 videos": "/api/files?prefix=videos/1/",
      "listing of 64 photos": "/api/files?prefix=photos/1/",
      // The whole page would read the first leaf, which is a hole.
      "huge file's page, without its preview": `/ui/part/file?name=${hugeFile}`,
    };
    for (const [name, path] of Object.entries(paths)) {
      await model.measure(name, () => node.request(path));
    }
    await model.measure("huge file's download, up to its headers", async () => {
      await node.request(`/api/files/${hugeFile}?view=info&copies=0`);
      await node.request(`/api/files/${hugeFile}`, { method: "HEAD" });
    });
  },

  async plans(model) {
    const node = await model.node();
    const resize = json("PUT", { bytes: model.gib * GiB / 2 });
    await model.measure(
      "plan of a resize",
      () => node.request("/api/nodes/node-1/capacity?dry-run=1", resize),
    );
    await model.measure(
      "plan of a kill",
      () => node.request("/api/nodes/node-1/kill?dry-run=1", { method: "POST" }),
    );
  },

  async rename(model) {
    const node = await model.node();
    const to = "images/renamed.img";
    await model.measure("rename of the huge file", async () => {
      await node.request("/api/moves", json("POST", { from: hugeFile, to }));
      await node.settle();
      await node.stop(); // pages count as written when they move from the log to the database
    });
    await model.node();
    await node.request("/api/moves", json("POST", { from: to, to: hugeFile }));
  },
};
