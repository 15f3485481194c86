// The forms that set up a backup in two steps, and the form that edits one.

import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { describeKeep, intervals } from "../../../../shared/backup/backup_plan.ts";
import { recoveryFileName } from "../../../../shared/backup/recovery_key.ts";
import { urlComponent } from "../../../../shared/base/well_formed.ts";
import { PasteOrUpload, SelectField, TextField } from "../../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { Command, Section, TextNotice } from "../../base/picture.tsx";
import { Confirm } from "../../base/sheet.tsx";
import type { PlanStatus } from "./backup_status.tsx";
import {
  createBackupForm,
  editBackupForm,
  removeBackupForm,
  setupBackupForm,
} from "./backup_specs.ts";
import { bindForm, type BoundForm, buttonForm, Form, FormNotice } from "../../base/form.tsx";
import type { Shown } from "../../base/form_spec.ts";

/** The display name of each kind of backup target. */
export const targetKinds = {
  s3: "an S3 store",
  friend: "a friend's pool",
  disk: "a disk",
} as const;

/** The fields that the forms of a new and an existing backup share. */
type PlanForm = { readonly form: Pick<BoundForm<typeof editBackupForm>, "text"> };

interface SetupView {
  readonly kind: keyof typeof targetKinds;
  /** The ID and label of each node that can run this kind of backup. */
  readonly nodes: readonly (readonly [string, string])[];
}

const keepRules = ["7d,4w", "7d,4w,12mo", "30d,4w,12mo,10y", "all"];

/** Step 1: the target and the schedule. */
export function SetupPage({ view, frame }: PageProps<SetupView>) {
  const { kind, nodes } = view;
  const keep = kind === "friend" ? "all" : "7d,4w,12mo";
  const shown = { node: frame.node.id, everyMs: "86400000", keep };
  const form = bindForm(frame, setupBackupForm, { subject: { kind }, shown });
  return (
    <Page view={frame} title="Set up a backup" page="backup" look="narrow">
      <Head
        above={<Crumbs href="/ui/backup" group="Backup" here="Target" />}
        title={`Back up to ${targetKinds[kind]}.`}
        says="One node encrypts the backup and runs its schedule. The key and the credentials stay on that node."
      />
      <FormNotice frame={frame} />
      <Form {...form.props} look="stack">
        <Preparation kind={kind} nodes={nodes} />
        {nodes.length > 0 && (
          <>
            <SelectField
              label="Node that runs the backup"
              {...form.text("node")}
              options={nodes}
            />
            <TextField
              label={kind === "disk"
                ? "Folder, inside the node's backup folder"
                : "Address of the bucket"}
              {...form.text("target")}
              placeholder={kind === "disk" ? "pool" : "https://HOST/BUCKET/PREFIX"}
              required
            />
            {kind === "s3" && (
              <TextField
                label="Region, if the store requires one"
                {...form.text("region")}
                placeholder="us-east-1"
              />
            )}
            {kind !== "disk" && <CredentialFields form={form} />}
            <ScheduleFields form={form} />
            <details
              open={form.text("key").value !== "" || form.refused?.data["needs"] === "key"}
            >
              <summary>This target already has a backup</summary>
              <div class="stack">
                <PasteOrUpload
                  label="Its recovery key"
                  fileLabel="Or choose the key file"
                  {...form.text("key")}
                />
              </div>
            </details>
            <Submit label="Test and continue" />
          </>
        )}
      </Form>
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

function CredentialFields({ form }: PlanForm) {
  return (
    <>
      <TextField
        label="Access key ID, unless it is in the text or file below"
        {...form.text("keyId")}
      />
      <PasteOrUpload
        label="Secret key, or the credentials as you received them"
        fileLabel="Or choose the credentials file"
        {...form.text("credentials")}
      />
    </>
  );
}

function ScheduleFields({ form }: PlanForm) {
  const keep = form.text("keep");
  const rules = new Map([...keepRules, keep.value].map((rule) => [rule, describeKeep(rule)]));
  return (
    <>
      <div class="fields">
        <SelectField label="Schedule" {...form.text("everyMs")} options={intervals} />
        <TextField
          label="Bandwidth limit, such as 10Mbit/s"
          {...form.text("rate")}
          placeholder="none"
        />
      </div>
      <SelectField label="Keep" {...keep} options={rules} />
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
  { view, frame }: PageProps<CallOutput<"backup.draft"> & { readonly node: string }>,
) {
  const { draft, node, notes, recoveryFile } = view;
  const form = bindForm(frame, createBackupForm, { subject: { node, draft } });
  return (
    <Page view={frame} title="Save the recovery key" page="backup" look="narrow">
      <Head
        above={<Crumbs href="/ui/backup" group="Backup" here="Recovery key" />}
        title="The target works. Now save the recovery key."
        says="If the pool is lost, only this key can open the backup. It is never shown again."
      />
      <FormNotice frame={frame} />
      <Form {...form.props} look="stack">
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
          {...form.text("key")}
        />
        <Submit label="Start the backup" />
      </Form>
    </Page>
  );
}

/** What the form of an existing backup shows. Its credentials never leave their node. */
export function planValues(
  { everyMs, keep, pending, rate }: PlanStatus,
): Shown<typeof editBackupForm> {
  return {
    everyMs: String(everyMs),
    keep: pending?.keep ?? keep,
    rate,
    keyId: "",
    credentials: "",
  };
}

/** Changes the schedule, the retention or the credentials, or turns the backup off. */
export function EditPlanPage({ view, frame }: PageProps<PlanStatus>) {
  const { id, name, isDisk } = view;
  const form = bindForm(frame, editBackupForm, { subject: { id }, shown: planValues(view) });
  return (
    <Page view={frame} title="Backup settings" page="backup" look="narrow">
      <Head
        above={<Crumbs href="/ui/backup" group="Backup" here={name} />}
        title="Change this backup."
        says="In case the admin token is stolen, a shorter retention takes effect only after a week, and every change sends a notification."
      />
      <FormNotice frame={frame} />
      <Form {...form.props} look="stack">
        <ScheduleFields form={form} />
        {!isDisk && (
          <details open={form.text("keyId").value + form.text("credentials").value !== ""}>
            <summary>Replace the store's credentials</summary>
            <div class="stack">
              <CredentialFields form={form} />
            </div>
          </details>
        )}
        <Submit label="Save" />
      </Form>
      <Section id="off" title="Turn off">
        <Form {...buttonForm(removeBackupForm, { id })} look="">
          <Confirm
            label="Turn off this backup…"
            warning="The node deletes its copy of the key and the credentials. Existing runs stay at the target, but only your saved recovery key can open them."
          >
            <button type="submit" class="btn btn-risk">Turn off</button>
          </Confirm>
        </Form>
      </Section>
    </Page>
  );
}
