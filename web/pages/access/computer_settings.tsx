// The controls of one syncing computer: its folders and their sizes, its pause and its rate limit.

import * as v from "valibot";
import { formatRate, formatSize } from "../../../shared/base/units.ts";
import { bare, foldersAbove, parentOf } from "../../../shared/base/paths.ts";
import { shareKey } from "../../../shared/team/computers/shares.ts";
import type { SyncDetails } from "../../../shared/team/computers/sync_report.ts";
import { folderActions, type FolderChoice } from "../../../shared/team/computers/sync_settings.ts";
import { TextField } from "../base/fields.tsx";
import { computerHref, type FrameView } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import type { ShownComputer } from "./computers.tsx";
import { sizeBy } from "../base/field_shapes.ts";
import { bindForm, buttonForm, Form } from "../base/form.tsx";
import type { FormSpec, Shown } from "../base/form_spec.ts";

/** One page of the folders that a computer can sync. */
export interface FolderPage {
  /** The computer's own folder in the pool, followed by the shares that it is offered. */
  readonly roots: readonly string[];
  /** The folder whose subfolders are listed, or "" if the rows are the roots. */
  readonly open: string;
  readonly rows: readonly {
    readonly prefix: string;
    readonly bytes: number;
    readonly isReadOnly: boolean;
    readonly isLocalOnly?: boolean;
  }[];
  /** The index of the first row of the next page, if there is one. */
  readonly next: number | undefined;
}

interface SettingsProps {
  readonly computer: ShownComputer;
  readonly settings: NonNullable<SyncDetails["settings"]>;
  readonly page: FolderPage;
  readonly frame: FrameView;
}

const labels: Readonly<Record<FolderChoice["action"], string>> = {
  select: "Sync",
  deselect: "Stop syncing",
  free: "Free up space",
};

/** Pauses sync if `action` is "pause", and resumes it otherwise. */
export const pauseSyncForm = {
  action: "/ui/forms/computers/pause",
  subject: ["name", "action"],
  fields: {},
} as const satisfies FormSpec;

/** "Save limit". */
export const syncRateForm = {
  action: "/ui/forms/computers/rate",
  subject: ["name"],
  edits: true,
  fields: { rate: sizeBy((text) => ({ value: text })) },
} as const satisfies FormSpec;

/** The buttons beside a folder. */
export const syncFolderForm = {
  action: "/ui/forms/computers/folder",
  subject: ["name", "folder"],
  fields: { action: v.picklist(folderActions) },
} as const satisfies FormSpec;

/** What "Save limit" shows. A pending request counts as applied. */
export function syncRateValues(
  { requests = [], report }: Pick<ShownComputer, "requests" | "report">,
): Shown<typeof syncRateForm> {
  const rate = requests.find((one) => one.rate !== undefined)?.rate ??
    report.details?.settings?.rate ?? 0;
  return { rate: rate > 0 ? formatRate(rate) : "" };
}

/** The forms that change a computer's settings. They show pending requests as if applied. */
export function ComputerSettings(props: SettingsProps) {
  const { computer: { id, requests = [] }, settings, page } = props;
  const isPaused = requests.find((one) => one.isPaused !== undefined)?.isPaused ??
    settings.isPaused;
  const shown = syncRateValues(props.computer);
  const form = bindForm(props.frame, syncRateForm, { subject: { name: id }, shown });
  return (
    <>
      {page.roots.length > 0 && <Folders {...props} />}
      <Section id="transfers" title="Transfers">
        <div class="folder-choice">
          <Form
            {...buttonForm(pauseSyncForm, { name: id, action: isPaused ? "resume" : "pause" })}
            look="acts"
          >
            <button type="submit" class="btn">{isPaused ? "Resume sync" : "Pause sync"}</button>
          </Form>
          <Form {...form.props} look="folder-choice">
            <TextField
              label="Rate limit in each direction, such as 2 MB/s"
              {...form.text("rate")}
              placeholder="No limit"
            />
            <div class="acts">
              <button type="submit" class="btn">Save limit</button>
            </div>
          </Form>
        </div>
      </Section>
    </>
  );
}

function Folders(props: SettingsProps) {
  const { computer: { id }, page: { roots, open, rows, next } } = props;
  const hrefOf = (folder: string, from = 0) =>
    `${computerHref(id)}&${new URLSearchParams({ open: folder, from: String(from) })}#folders`;
  return (
    <Section
      id="folders"
      title="Folders on this computer"
      small="Open one to choose its subfolders."
    >
      <div class="folder-choice">
        {open && (
          <p>
            <b>{bare(open)}</b>
            {rows.length === 0 && " has no subfolders"} ·{" "}
            <a href={hrefOf(roots.includes(open) ? "" : parentOf(open))}>Up one level</a>
          </p>
        )}
        {rows.map(({ prefix, bytes, isReadOnly, isLocalOnly }) => {
          const isSynced = isSelected(prefix, props);
          const toggle = isSynced ? "deselect" : "select";
          const actions: FolderChoice["action"][] = isLocalOnly ? [toggle] : [toggle, "free"];
          return (
            <Form {...buttonForm(syncFolderForm, { name: id, folder: prefix })} look="folder-row">
              <span>
                <a href={hrefOf(prefix)}>{bare(prefix.slice(open.length))}</a>{" "}
                <span class="quiet">
                  {isLocalOnly ? "only on this computer" : formatSize(bytes)}
                  {isReadOnly && ", read only"}
                  {!isSynced && ", not synced"}
                </span>
              </span>
              {prefix !== roots[0] &&
                actions.map((action) => (
                  <button
                    type="submit"
                    class="btn"
                    name="action"
                    value={action}
                    aria-label={`${labels[action]}: ${bare(prefix)}`}
                  >
                    {labels[action]}
                  </button>
                ))}
            </Form>
          );
        })}
        {next !== undefined && <a href={hrefOf(open, next)}>More folders</a>}
        <p>
          "Free up space" stops syncing a folder, and removes its files from this computer. Unsent
          edits stay, and nothing is deleted in the pool. New folders and shares sync automatically.
        </p>
      </div>
    </Section>
  );
}

function isSelected(folder: string, { computer, settings, page }: SettingsProps): boolean {
  const pending = computer.requests?.findLast(({ choice }) =>
    choice && folder.startsWith(choice.folder)
  );
  if (pending !== undefined) return pending.choice?.action === "select";
  const stopped = computer.report.details?.shares?.deselected ?? [];
  const path = foldersAbove(`${folder}.`);
  return path.some((one) => page.roots.includes(one) && !stopped.includes(shareKey(one))) &&
    !path.some((one) => settings.deselected?.includes(shareKey(one.normalize("NFC"))));
}
