// The "Space" page and its actions. Admins see the whole pool, and members the folders they own.

import { controls, homeOf } from "../../../../shared/access/people/rights.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { topFolderOf } from "../../../../shared/base/paths.ts";
import { type FolderSpace, spaceOnDisks } from "../../../../shared/files/space_usage.ts";
import { SpacePage } from "../../../../web/pages/files/space.tsx";
import type { DiskUsage, SpaceView } from "../../../../web/pages/files/space_view.ts";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { discardStalledUploads } from "../../../engine/files/buckets/uploads.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";
import { trashTotals } from "../views/trash_totals.ts";
import { counted } from "../../../../shared/base/words.ts";
import { holdsBelow, releaseTicked } from "./holds.ts";
import { runOrShowJob } from "./jobs.ts";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { discardUploadsForm, purgeSpaceForm } from "../../../../web/pages/files/past_forms.ts";
import { type Outcome } from "../../../engine/jobs/folders/operations.ts";
import { serveForm } from "../base/serve_form.ts";
import { visitorOf } from "../views/file_views.ts";
import { freeSpaceIn } from "../../app/free_space.ts";

/** How long the page waits for a node's count of unused blocks. */
const nodeWaitMs = 3_000;

/** Adds the page and its forms. */
export function routeSpacePage(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").get("/ui/space", async ({ req }) => {
    const view = await spaceView(services, ownedFolder(services, req.query("folder")));
    return await page(ui, req.raw, (frame) => SpacePage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: purgeSpaceForm,
    access: "member",
    async run({ values }) {
      const [folder, { until }] = [folderToChange(services, values.folder), values];
      await releaseTicked(services, values.release);
      const answer = ({ stayed, held }: Outcome) => {
        assertNoFailure(stayed);
        const told = held > 0
          ? `A hold has kept ${
            counted(held, "file")
          } from being purged. Release it to free that space.`
          : "The earlier versions and the trash were deleted permanently.";
        return { told };
      };
      const purge = { kind: "purge", prefix: folder, includesVersions: true, until } as const;
      return await runOrShowJob(ui, purge, { folder, answer });
    },
  });
  serveForm(app, {
    ui,
    spec: discardUploadsForm,
    access: "member",
    run: ({ values }) => discardUploads(services, folderToChange(services, values.folder)),
  });
}

async function discardUploads(services: Services, folder: string): Promise<{ told: string }> {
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
  return {
    told: kept > 0
      ? "Uploads that finished a part in the last hour were kept. Any others were discarded."
      : "The unfinished uploads were discarded.",
  };
}

/** The requested folder; by default the caller's home, or the pool. @throws forbidden, bad_name */
function ownedFolder({ caller }: Services, name: string | undefined): string {
  const folder = name ? checkedFolder(name) : homeOf(caller) ?? "";
  if (controls(caller, folder)) return folder;
  const text = "Cannot manage the space of this folder: only its owner and admins can";
  throw new SkyringError("forbidden", text);
}

function folderToChange(services: Services, name: string | undefined): string {
  // A form without the field must not apply to the whole pool.
  if (name === undefined) throw new SkyringError("bad_request", "No folder is selected");
  const folder = ownedFolder(services, name);
  assertMay(services.caller, "delete", folder);
  return folder;
}

async function spaceView(services: Services, folder: string): Promise<SpaceView> {
  const { pool, caller, poolSettings, buckets } = services;
  const until = services.own.clock.cutoff();
  const space = await pool.space(folder);
  const holds = holdsBelow(services, folder);
  return {
    ...space,
    holds,
    held: holds.length > 0 ? (await trashTotals(services, folder)).held : { files: 0, bytes: 0 },
    now: services.now(),
    until,
    folder,
    ...await visitorOf(services),
    inherited: caller.inherited ?? [],
    retentionMs: Math.min(poolSettings.get("keep-versions"), await buckets.trashMsOf(folder)),
    // A quota's usage would wait for the index to be complete.
    free: space.isWhole ? await freeSpaceIn(services, folder) : undefined,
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
    room: services.health.room(),
    bytes: spaceOnDisks(forms, nodes.filter(({ capacity }) => capacity > 0).length),
    unusedBytes: unused.reduce((sum, { bytes }) => sum + bytes, 0),
    isEstimate: unused.some(({ isEstimate }) => isEstimate),
    dueAt: Math.max(0, ...unused.map(({ dueAt }) => dueAt)),
    isConverting: services.policies.known().items.some(({ conversion }) =>
      conversion?.isStopped === false
    ),
    uncountedNodes: nodes.filter((_, index) => !replies[index]).map(({ name }) => name),
  };
}
