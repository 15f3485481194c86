// The forms that set up a backup in two steps, and the form that edits one.

import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { describeKeep, intervals } from "../../../../shared/backup/backup_plan.ts";
import { recoveryFileName } from "../../../../shared/backup/recovery_key.ts";
import { urlComponent } from "../../../../shared/base/well_formed.ts";
import { Hidden, PasteOrUpload, SelectField, SizeField, TextField } from "../../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { type FormOutcome, Outcome } from "../../base/outcome.tsx";
import { Command, Section, TextNotice } from "../../base/picture.tsx";
import { Confirm } from "../../base/sheet.tsx";
import type { PlanStatus } from "./backup_status.tsx";

/** The display name of each kind of backup target. */
export const targetKinds = {
  s3: "an S3 store",
  friend: "a friend's pool",
  disk: "a disk",
} as const;

/** The submitted field values, used to fill in the form again after an error. */
type Entered = Readonly<Record<string, string | undefined>>;

interface SetupView extends FormOutcome {
  readonly kind: keyof typeof targetKinds;
  readonly entered: Entered;
  /** The ID and label of each node that can run this kind of backup. */
  readonly nodes: readonly (readonly [string, string])[];
}

const keepRules = ["7d,4w", "7d,4w,12mo", "30d,4w,12mo,10y", "all"];

/** Step 1: the target and the schedule. */
export function SetupPage({ view, frame }: PageProps<SetupView>) {
  const { kind, nodes, entered } = view;
  const keep = kind === "friend" ? "all" : "7d,4w,12mo";
  return (
    <Page view={frame} title="Set up a backup" page="backup" look="narrow">
      <Head
        above={<Crumbs href="/ui/backup" group="Backup" here="Step 1 of 2" />}
        title={`Back up to ${targetKinds[kind]}.`}
        says="One node encrypts the backup and runs its schedule. The key and the credentials stay on that node."
      />
      <Outcome {...view} />
      <form method="post" action="/ui/backup/new" class="stack">
        <Hidden kind={kind} />
        <Preparation kind={kind} nodes={nodes} />
        {nodes.length > 0 && (
          <>
            <SelectField
              label="Node that runs the backup"
              name="node"
              value={entered["node"] ?? frame.node.id}
              options={nodes}
            />
            <TextField
              label={kind === "disk"
                ? "Folder, inside the node's backup folder"
                : "Address of the bucket"}
              name="target"
              value={entered["target"]}
              placeholder={kind === "disk" ? "pool" : "https://HOST/BUCKET/PREFIX"}
              required
            />
            {kind === "s3" && (
              <TextField
                label="Region, if the store requires one"
                name="region"
                value={entered["region"]}
                placeholder="us-east-1"
              />
            )}
            {kind !== "disk" && <CredentialFields entered={entered} />}
            <ScheduleFields entered={{ everyMs: "86400000", keep, ...entered }} />
            <details open={Boolean(entered["key"]) || view.refusal?.includes("recovery key")}>
              <summary>This target already has a backup</summary>
              <div class="stack">
                <PasteOrUpload
                  label="Its recovery key"
                  fileLabel="Or choose the key file"
                  name="key"
                  value={entered["key"]}
                />
              </div>
            </details>
            <Submit label="Test and continue" />
          </>
        )}
      </form>
    </Page>
  );
}

function Preparation({ kind, nodes }: Pick<SetupView, "kind" | "nodes">) {
  if (kind === "friend") {
    return (
      <>
        <p>
          Ask your friend to run these commands, and to send you the output. They create a bucket
          with object lock, and a key that cannot delete anything.
        </p>
        <Command text="skyring bucket backup --create --quota 500GB --lock compliance:30d --trash 0" />
        <Command text="skyring access --append-only backup" />
      </>
    );
  }
  if (kind === "s3" || nodes.length > 0) return null;
  return (
    <>
      <p>
        <b>No online node has a backup folder.</b>{" "}
        On the machine with the disk, create a folder for backups, and add this flag to the command
        that starts the node or installs its service. Then reload this page.
      </p>
      <Command text="--backup-folder /mnt/usb/backups" />
    </>
  );
}

function CredentialFields({ entered }: { readonly entered: Entered }) {
  return (
    <>
      <TextField
        label="Access key ID, unless it is in the text or file below"
        name="keyId"
        value={entered["keyId"]}
      />
      <PasteOrUpload
        label="Secret key, or the credentials as you received them"
        fileLabel="Or choose the credentials file"
        name="credentials"
        value={entered["credentials"]}
      />
    </>
  );
}

function ScheduleFields(
  { entered: { everyMs, keep = "all", rate } }: { readonly entered: Entered },
) {
  const rules = new Map([...keepRules, keep].map((rule) => [rule, describeKeep(rule)]));
  return (
    <>
      <div class="fields">
        <SelectField label="Schedule" name="everyMs" value={everyMs} options={intervals} />
        <SizeField
          label="Bandwidth limit, such as 10Mbit/s"
          name="rate"
          value={rate}
          placeholder="none"
        />
      </div>
      <SelectField label="Keep" name="keep" value={keep} options={rules} />
    </>
  );
}

function Submit({ label }: { readonly label: string }) {
  return (
    <div class="acts">
      <button type="submit" class="btn btn-main">{label}</button>
      <a class="btn" href="/ui/backup">Cancel</a>
    </div>
  );
}

/**
 * Step 2 of the backup setup. The admin saves the recovery key, and then submits the key to prove
 * that it was saved.
 */
export function RecoveryKeyPage(
  { view, frame }: PageProps<FormOutcome & CallOutput<"backup.draft"> & { readonly node: string }>,
) {
  const { draft, node, notes, recoveryFile } = view;
  return (
    <Page view={frame} title="Save the recovery key" page="backup" look="narrow">
      <Head
        above={<Crumbs href="/ui/backup" group="Backup" here="Step 2 of 2" />}
        title="The target works. Now save the recovery key."
        says="If the pool is lost, only this key can open the backup. It is never shown again."
      />
      <Outcome {...view} />
      <form method="post" action="/ui/backup/create" class="stack">
        <Hidden draft={draft} node={node} />
        {notes.map((note) => <TextNotice sign="looking">{note}</TextNotice>)}
        <pre class="recovery-key">{recoveryFile}</pre>
        <div class="acts">
          <a
            class="btn"
            download={recoveryFileName}
            href={`data:text/plain;charset=utf-8,${urlComponent(recoveryFile)}`}
          >
            Download the key and steps
          </a>
        </div>
        <p>
          Keep it{" "}
          <b>outside this pool</b>, such as in a password manager or on paper, together with any
          credentials for the target. Then check your copy:
        </p>
        <PasteOrUpload
          label="Paste or type the saved key"
          fileLabel="Or choose the saved file"
          name="key"
        />
        <Submit label="Start the backup" />
      </form>
    </Page>
  );
}

/** Changes the schedule, the retention or the credentials, or turns the backup off. */
export function EditPlanPage(
  { view, frame }: PageProps<
    FormOutcome & { readonly plan: PlanStatus; readonly entered: Entered }
  >,
) {
  const { id, name, isDisk, everyMs, keep, pending, rate } = view.plan;
  const entered = { everyMs: String(everyMs), keep: pending?.keep ?? keep, rate, ...view.entered };
  return (
    <Page view={frame} title="Backup settings" page="backup" look="narrow">
      <Head
        above={<Crumbs href="/ui/backup" group="Backup" here={name} />}
        title="Change this backup."
        says="In case the admin token is stolen, a shorter retention takes effect only after a week, and every change sends a notification."
      />
      <Outcome {...view} />
      <form method="post" action="/ui/backup/edit" class="stack">
        <Hidden id={id} />
        <ScheduleFields entered={entered} />
        {!isDisk && (
          <details open={Boolean(view.entered["credentials"])}>
            <summary>Replace the store's credentials</summary>
            <div class="stack">
              <CredentialFields entered={{ keyId: view.entered["keyId"] }} />
            </div>
          </details>
        )}
        <Submit label="Save" />
      </form>
      <Section id="off" title="Turn off">
        <form method="post" action="/ui/backup/remove">
          <Confirm
            label="Turn off this backup…"
            warning="The node deletes its copy of the key and the credentials. Existing runs stay at the target, but only your saved recovery key can open them."
          >
            <button type="submit" class="btn btn-risk" name="id" value={id}>Turn off</button>
          </Confirm>
        </form>
      </Section>
    </Page>
  );
}
