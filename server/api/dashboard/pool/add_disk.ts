// The route of "Add a disk". It changes nothing: the admin runs the command on the node's machine.

import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { isGone, type NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { AddDiskPage, type DiskPlan } from "../../../../web/pages/pool/nodes/add_disk.tsx";
import type { App } from "../../app/routes.ts";
import { page, refusalText, type Ui } from "../base/page_routes.ts";
import { bytesOf } from "./sizes.ts";
import { atField } from "../base/form_values.ts";

/** Adds the page. */
export function routeAddDisk(app: App, ui: Ui): void {
  app.get("/ui/node/disk", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const form = {
        node: req.query("node") ?? ui.services.status().id,
        folder: req.query("folder")?.trim() ?? "",
        size: req.query("size") ?? "",
      };
      const nodes = ui.services.nodes().filter(({ state }) => !isGone(state));
      const view = { form, nodes, plan: null, refusal: null };
      if (form.folder === "") return AddDiskPage({ frame, view });
      try {
        const plan = await planDisk(ui, {
          ...form,
          node: nodes.find(({ id }) => id === form.node),
        });
        return AddDiskPage({ frame, view: { ...view, plan } });
      } catch (error) {
        if (!isRefusal(error)) throw error;
        const refusal = { field: String(error.data["field"] ?? "node"), text: refusalText(error) };
        return AddDiskPage({ frame, view: { ...view, refusal } });
      }
    }));
}

async function planDisk(
  { services }: Ui,
  { node, folder, size }: {
    readonly node: NodeSnapshot | undefined;
    readonly folder: string;
    readonly size: string;
  },
): Promise<DiskPlan> {
  if (node === undefined) {
    throw new SkyringError("not_found", "Cannot find that node among the online ones");
  }
  const bytes = await atField("size", Promise.try(bytesOf, size, node));
  const start = await atField(
    "folder",
    services.callNode(node.id, "disk.command", { folder, bytes }),
  );
  return { ...start, name: node.name, bytes };
}
