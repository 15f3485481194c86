// Restores versions of files, and manages those that a bucket keeps. Their page is the way to the
// versions of deleted files, which have no page of their own.

import { managesBuckets, may } from "../../../../shared/access/people/rights.ts";
import type { KeptRow } from "../../../../shared/api/version_answers.ts";
import { KeptVersionsPage } from "../../../../web/pages/files/kept_versions.tsx";
import { baseOf, topFolderOf } from "../../../../shared/base/paths.ts";
import { exactTime } from "../../../../web/pages/base/words.ts";
import { pageOf, parseCid } from "../../http/requests.ts";
import { deleteKeptVersion, keptPage, rowOf } from "../../rest/folders/kept_versions.ts";
import { type App, openTo } from "../../app/routes.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import {
  deleteKeptForm,
  restoreKeptForm,
  restoreVersionForm,
  unlockKeptForm,
} from "../../../../web/pages/files/file_forms.ts";
import { assertMay, forAdmins } from "../../../engine/access/people/guarded_pool.ts";
import { assertNoObstacles, RestoreAccess } from "../../../engine/jobs/folders/restore_access.ts";
import type { VersionCursor } from "../../../engine/files/version_queries.ts";
import { type Services } from "../../app/services.ts";
import { authorName } from "../../../../shared/jobs/undo/authors.ts";
import { currentSettings } from "../../../engine/files/buckets/settings.ts";
import { writtenAtOf } from "../../../engine/files/file_info.ts";
import { type FormContext, serveForm } from "../base/serve_form.ts";
import { ofFile } from "./file_actions.ts";
import { askingConsent } from "./jobs.ts";

/** Adds the page, and the forms that restore a version. */
export function routeVersionPages(app: App, ui: Ui): void {
  const { pool, now, caller } = ui.services;
  openTo(app, "member").get("/ui/versions", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const prefix = (req.query("prefix") ?? "").normalize("NFC");
      const { items, next } = await keptPage(pool, { prefix, ...pageOf(req.url) });
      const mayWrite = (name: string) => may(caller, "write", name);
      const view = { prefix, items, next, now: now(), mayWrite, mayUnlock: managesBuckets(caller) };
      return KeptVersionsPage({ view, frame });
    }));
  routeKeptRemovals(app, ui);
  serveForm(app, {
    ...ofFile,
    ui,
    spec: restoreKeptForm,
    async run({ subject, values: { current }, confirm, request: { signal } }) {
      const name = allowed(checkOldName(subject.name));
      const condition = await confirmReplacing(pool, { name, current, confirm });
      await pool.restore(name, { versionId: subject.id }, { condition, signal });
      return { told: `The version of ${baseOf(name)} was restored.` };
    },
  });
  serveForm(app, {
    ...ofFile,
    ui,
    spec: restoreVersionForm,
    async run({ subject, values: { replicas, current }, force, confirm, request: { signal } }) {
      const [name, cid] = [allowed(checkOldName(subject.name)), parseCid(subject.cid)];
      if (!force) await askingConsent("restored", checkVersion(ui.services, { name, cid }));
      const condition = await confirmReplacing(pool, { name, current, confirm });
      await pool.restore(name, { cid }, { replicas, condition, signal });
      return { told: `The version of ${baseOf(name)} was restored.` };
    },
  });
}

/** Asks before a restore replaces a version that its page did not show. @returns its condition */
async function confirmReplacing(
  pool: Services["pool"],
  { name, current, confirm }: Pick<FormContext, "confirm"> & {
    readonly name: string;
    readonly current: string | undefined;
  },
) {
  const file = await undefinedIf("not_found", pool.stat(name, { copies: "none" }));
  if (file === undefined) return { kind: "absent" } as const;
  if (current !== undefined && file.cid !== current) {
    const by = file.by ? ` by ${authorName(file.by)}` : "";
    confirm(
      `${baseOf(name)} was saved${by} on ${exactTime(writtenAtOf(file))}, after you opened this ` +
        "page. The restore replaces that newer version.",
    );
  }
  return { kind: "matches", cids: [file.cid] } as const;
}

function routeKeptRemovals(app: App, ui: Ui): void {
  const { services } = ui;
  serveForm(app, {
    ...ofFile,
    ui,
    spec: deleteKeptForm,
    async run({ subject, confirm }) {
      const name = allowed(checkOldName(subject.name));
      assertMay(services.caller, "delete", name);
      const version = await findKept(services, { name, id: subject.id });
      if (version.isLatest && !await isVersioned(services, name)) {
        confirm(`Delete ${name}? Its bucket has no versioning, so the file goes to the trash.`);
      } else {
        const then = version.isLatest
          ? " It is the latest, so the one before it takes its place."
          : "";
        confirm(`Delete ${describeKept(version)}? The bucket will no longer keep it.${then}`);
      }
      const { file } = await deleteKeptVersion(services, { name, versionId: subject.id });
      return { told: `The ${file ? "version" : "delete marker"} of ${baseOf(name)} was deleted.` };
    },
  });
  serveForm(app, {
    ...ofFile,
    ui,
    spec: unlockKeptForm,
    async run({ subject, confirm }) {
      const name = allowed(checkOldName(subject.name));
      if (!managesBuckets(services.caller)) throw forAdmins("lift a lock");
      const version = describeKept(await findKept(services, { name, id: subject.id }));
      confirm(`Lift the lock on ${version}? Anyone who may delete the file can then delete it.`);
      const order = { versionId: subject.id, bypassesGovernance: true };
      await services.pool.kept.setLock(name, { ...order, lock: { retention: undefined } });
      return { told: `The governance lock on the version of ${baseOf(name)} was lifted.` };
    },
  });
}

/** @throws {SkyringError} not_found if the bucket does not keep that version */
async function findKept(
  { pool }: Services,
  { name, id }: { readonly name: string; readonly id: string },
): Promise<KeptRow> {
  let after: VersionCursor | undefined;
  do {
    const { items, next } = await pool.kept.list({
      prefix: name,
      isExact: true,
      limit: 1_000,
      after,
    });
    for (const item of items) {
      if (item.kind === "version" && item.version.versionId === id) return rowOf(item.version);
    }
    after = next ?? undefined;
  } while (after !== undefined);
  throw new SkyringError("not_found", `Cannot find that version of ${name}`);
}

async function isVersioned({ own }: Services, name: string): Promise<boolean> {
  const bucket = topFolderOf(name);
  return bucket !== undefined && (await currentSettings(own, bucket)).versioning !== undefined;
}

/** A warning appears at the top of the page, far from the row that it is about. */
function describeKept({ name, cid, writtenAt }: KeptRow): string {
  return `the ${cid === null ? "delete marker" : "version"} of ${name} from ${
    exactTime(writtenAt)
  }`;
}

/** @throws {SkyringError} conflict if a newer link or public access would show that version */
async function checkVersion(
  services: Services,
  { name, cid }: { readonly name: string; readonly cid: string },
): Promise<void> {
  const versions = await undefinedIf("not_found", services.pool.versions(name));
  const version = [...versions?.items ?? [], ...versions?.deleted ?? []].find((one) =>
    one.cid === cid
  );
  if (version === undefined) return;
  assertNoObstacles(name, await new RestoreAccess(services).obstacles(name, version.replacedAt));
}
