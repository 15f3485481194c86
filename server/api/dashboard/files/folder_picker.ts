// One step of the folder picker: opens or creates a folder, and lists where the visitor may write.

import { allowed, checkName, folderOf } from "../../../../shared/base/name.ts";
import { parentOf } from "../../../../shared/jobs/folders/attachment.ts";
import { isShare, sharesOfRows } from "../../../../shared/jobs/folders/row_shares.ts";
import { allowedBelow, homeOf, may } from "../../../../shared/access/people/rights.ts";
import type { PickerView } from "../../../../web/pages/files/transfer.tsx";
import { keepFolder } from "../../../engine/files/folder_marks.ts";
import { attachmentsOfRows } from "../../../engine/jobs/folders/folder_view.ts";
import type { Services } from "../../app/services.ts";
import { visitorOf } from "../views/file_views.ts";
import { queryInteger } from "../../http/requests.ts";
import { requireNoSlash } from "../../app/form_fields.ts";
import { refusalText } from "../base/page_routes.ts";

const pageFolders = 200;

/** The picker's next view. The query of `request` names the step. */
export async function pickerView(
  services: Services,
  { kind, picks, folder, fields, request }: Pick<PickerView, "kind" | "picks" | "folder"> & {
    readonly fields: URLSearchParams;
    readonly request: Request;
  },
): Promise<PickerView> {
  const { caller, pool } = services;
  const query = new URL(request.url).searchParams;
  const isWritable = (name: string) => may(caller, "create", name);
  const asked = folderOf(query.get("open") ?? folder).normalize("NFC");
  let open = isWritable(asked) ? asked : "";
  let refusal: string | null = null;
  const newName = fields.get("newFolder")?.trim().replace(/^\/+|\/+$/g, "");
  if (query.has("create") && newName) {
    try {
      const made = allowed(checkName(open + requireNoSlash(newName)));
      await keepFolder(made, pool);
      open = `${made}/`;
    } catch (error) {
      refusal = refusalText(error);
    }
  }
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
  const attached = await attachmentsOfRows(services, { folder: open, folders, files: [] });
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
    folder,
    open,
    above: above.filter((name) => name === "" || isWritable(name)),
    below: folders.filter((name) => !picked.has(name)),
    previous: from > 0 ? Math.max(0, from - pageFolders) : undefined,
    next: from + pageFolders < (level?.folderCount ?? 0) ? from + pageFolders : undefined,
    isIndexing: level?.isWhole === false,
    isTarget: isWritable(open) && !isThere,
    mayCreate: isWritable(open),
    refusal,
  };
}
