// The folder picker. Each of its pages lists the folders in which the visitor may write.

import { folderOf, parentOf } from "../../../../shared/base/paths.ts";
import { isShare, sharesOfRows } from "../../../../shared/jobs/folders/row_shares.ts";
import { allowedBelow, homeOf, may } from "../../../../shared/access/people/rights.ts";
import {
  pickerPath,
  type PickerView,
  TransferPage,
} from "../../../../web/pages/files/transfer.tsx";
import { accessPortsOf } from "../../links/link_ports.ts";
import { attachmentsOfRows } from "../../../engine/jobs/folders/folder_view.ts";
import type { Services } from "../../app/services.ts";
import { visitorOf } from "../views/file_views.ts";
import { queryInteger } from "../../http/requests.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { pickTargetForm } from "../../../../web/pages/files/list_forms.ts";
import { type App, openTo } from "../../app/routes.ts";
import { serveForm } from "../base/serve_form.ts";
import { listQueryOf, picksOf, selectionIn, selectionParameter } from "./selections.ts";

const pageFolders = 200;
const sharedParameters = [
  "kind",
  "folder",
  "list",
  "pick",
  "picks",
  "all",
  "asOf",
  "search",
  "except",
];

/** Adds the page, and the form that opens it. */
export function routeFolderPicker(app: App, ui: Ui): void {
  openTo(app, "member").get(pickerPath, async ({ req }) => {
    const view = await pickerView(ui.services, new URL(req.url).searchParams);
    return await page(ui, req.raw, (frame) => TransferPage({ view, frame }));
  });
  serveForm(app, {
    ui,
    spec: pickTargetForm,
    access: "member",
    async run({ subject: { folder }, values, page }) {
      await picksOf(values, ui.services.pool);
      const list = listQueryOf(page, folder);
      const query = { kind: values.kind, folder, list, ...selectionParameter(values) };
      return { next: pickerPath, query };
    },
  });
}

async function pickerView(services: Services, query: URLSearchParams): Promise<PickerView> {
  const { caller, pool } = services;
  const kind = query.get("kind") === "copy" ? "copy" : "move";
  const [folder, list] = [query.get("folder") ?? "", query.get("list") ?? ""];
  const selection = selectionIn(query);
  const isWritable = (name: string) => may(caller, "create", name);
  const asked = folderOf(query.get("open") ?? folder).normalize("NFC");
  const open = isWritable(asked) ? asked : "";
  const picks = await picksOf(selection, pool);
  const home = homeOf(caller);
  const from = queryInteger(query.get("from") ?? "0", { name: "from", min: 0, max: 2 ** 31 });
  const level = isWritable(open) ? await pool.level(open, { from, limit: pageFolders }) : undefined;
  const folders = level
    ? level.folders.map(({ prefix }) => prefix)
    : allowedBelow(caller, { action: "create", prefix: "" }).filter((name) => name.endsWith("/"))
      .toSorted((one, other) => Number(other === home) - Number(one === home));
  const above: string[] = [];
  for (let inner = open; inner !== ""; inner = parentOf(inner)) above.unshift(parentOf(inner));
  const picked = new Set(picks);
  const isThere = kind === "move" && picks.every((pick) => folderOf(pick.slice(0, -1)) === open);
  const attached = await attachmentsOfRows(accessPortsOf(services), {
    folder: open,
    folders,
    files: [],
  });
  return {
    ...await visitorOf(services),
    user: caller.name,
    shares: sharesOfRows(folders, attached),
    access: attached.filter((item) =>
      item.kind !== "file-link" && open.startsWith(item.folder) &&
      (isShare(item) || item.kind === "own-folder")
    ),
    isForeign: home !== undefined && open !== "" && !open.startsWith(home),
    kind,
    picks,
    selection: selection.all === undefined ? { pick: picks } : selection,
    query: [...query].filter(([name]) => sharedParameters.includes(name)),
    folder,
    list,
    open,
    above: above.filter((name) => name === "" || isWritable(name)),
    below: folders.filter((name) => !picked.has(name)),
    previous: from > 0 ? Math.max(0, from - pageFolders) : undefined,
    next: from + pageFolders < (level?.folderCount ?? 0) ? from + pageFolders : undefined,
    isIndexing: level?.isWhole === false,
    isTarget: isWritable(open) && !isThere,
    mayCreate: isWritable(open),
  };
}
