// The "Space" page and its actions. Admins see the whole pool, and members the folders they own.

import { controls, homeOf } from "../../../../shared/access/people/rights.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { topFolderOf } from "../../../../shared/base/name.ts";
import { type FolderSpace, spaceOnDisks } from "../../../../shared/files/space_usage.ts";
import { spaceHref, SpacePage } from "../../../../web/pages/files/space.tsx";
import type { DiskUsage, SpaceView } from "../../../../web/pages/files/space_view.ts";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { discardStalledUploads } from "../../../engine/files/buckets/uploads.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { formPage } from "../base/form_page.ts";
import { type Ui, unlessRefused } from "../base/page_routes.ts";
import { runOrShowJob } from "./jobs.ts";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import { seeOther } from "../../app/page_answer.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";

const path = "/ui/space";
/** How long the page waits for a node's count of unused blocks. */
const nodeWaitMs = 3_000;

/** Adds the page and its forms. */
export function routeSpacePage(app: App, ui: Ui): void {
  const { services } = ui;
  const { form } = formPage(app, {
    ui,
    path,
    access: "member",
    done: {
      purged: "The earlier versions and the trash were deleted permanently.",
      held: "The earlier versions and the trash were deleted, except those on hold.",
      discarded: "The unfinished uploads were discarded.",
      active: "Uploads that finished a part in the last hour were kept. Any others were discarded.",
    },
    async render({ frame, outcome, fields }) {
      const view = await spaceView(services, ownedFolder(services, fields.get("folder")));
      return SpacePage({ frame, view: { ...view, outcome } });
    },
  });
  form(`${path}/purge`, async ({ fields }) => {
    const folder = folderToChange(services, fields);
    const purge = { kind: "purge", prefix: folder, includesVersions: true } as const;
    return await runOrShowJob(ui, purge, {
      folder,
      answer({ stayed, held }) {
        assertNoFailure(stayed);
        return Promise.resolve(
          seeOther(`${spaceHref(folder)}&done=${held > 0 ? "held" : "purged"}`),
        );
      },
    });
  });
  form(`${path}/uploads`, async ({ fields }) => {
    const folder = folderToChange(services, fields);
    const bucket = topFolderOf(folder);
    if (bucket !== undefined && folder !== `${bucket}/`) {
      const text = "Cannot discard the uploads of a subfolder: choose its top-level folder";
      throw new SkyringError("bad_request", text);
    }
    const kept = await withAudit(
      services,
      { action: "uploads.discard", subject: folder || "the pool" },
      () => discardStalledUploads(services.own, { bucket, now: services.own.clock.trusted() }),
    );
    return `${spaceHref(folder)}&done=${kept > 0 ? "active" : "discarded"}`;
  });
}

/** The requested folder; by default the caller's home, or the pool. @throws forbidden, bad_name */
function ownedFolder({ caller }: Services, name: string | null): string {
  const folder = name ? checkedFolder(name) : homeOf(caller) ?? "";
  if (controls(caller, folder)) return folder;
  const text = "Cannot manage the space of this folder: only its owner and admins can";
  throw new SkyringError("forbidden", text);
}

function folderToChange(services: Services, fields: URLSearchParams): string {
  // A form without the field must not apply to the whole pool.
  if (!fields.has("folder")) throw new SkyringError("bad_request", "No folder is selected");
  const folder = ownedFolder(services, fields.get("folder"));
  assertMay(services.caller, "delete", folder);
  return folder;
}

async function spaceView(services: Services, folder: string): Promise<Omit<SpaceView, "outcome">> {
  const { pool, caller, buckets, poolSettings } = services;
  const space = await pool.space(folder);
  const top = topFolderOf(folder);
  // A quota's usage would wait for the index to be complete.
  const showsQuota = top !== undefined && folder === `${top}/` && space.isWhole;
  return {
    ...space,
    now: services.now(),
    folder,
    home: homeOf(caller),
    inherited: caller.inherited ?? [],
    retentionMs: poolSettings.get("keep-versions"),
    quota: showsQuota ? await buckets.quotaOf(top) : undefined,
    disks: folder === "" ? await diskUsage(services, space) : undefined,
  };
}

async function diskUsage(services: Services, { forms }: FolderSpace): Promise<DiskUsage> {
  const nodes = services.nodes();
  const replies = await Promise.all(
    nodes.map(({ id }) =>
      within(unlessRefused(services.callNode(id, "blocks.unused", {})), nodeWaitMs)
    ),
  );
  const unused = replies.filter((reply) => reply !== undefined);
  return {
    used: nodes.reduce((sum, { used }) => sum + used, 0),
    capacity: nodes.reduce((sum, { capacity }) => sum + capacity, 0),
    room: services.health.report().room,
    bytes: spaceOnDisks(forms, nodes.filter(({ capacity }) => capacity > 0).length),
    unusedBytes: unused.reduce((sum, { bytes }) => sum + bytes, 0),
    isEstimate: unused.some(({ isEstimate }) => isEstimate),
    dueAt: Math.max(0, ...unused.map(({ dueAt }) => dueAt)),
    uncountedNodes: nodes.filter((_, index) => !replies[index]).map(({ name }) => name),
  };
}
