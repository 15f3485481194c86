// The settings of one bucket. Object lock cannot be undone, so "Save" does not include it.

import * as v from "valibot";
import type { BucketView } from "../../../shared/api/bucket_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { settingOptions } from "../../../shared/files/buckets/bucket_settings.ts";
import { publicWords } from "../../../shared/files/buckets/public_access.ts";
import type { FormField } from "../../../shared/files/buckets/setting_declaration.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { settingsLine } from "../../../shared/words/bucket_words.ts";
import { sizeText, trimmed } from "../base/field_shapes.ts";
import { Checkbox, InputField, SelectField, TextField } from "../base/fields.tsx";
import { bindForm, type BoundForm, Form, FormNotice } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { CopyField, Section } from "../base/picture.tsx";
import { UnreadableNotice } from "../base/unreadable_notice.tsx";
import { counted } from "../base/words.ts";
import { versionsHref } from "../files/kept_versions.tsx";
import { policiesHref } from "../pool/settings/policies.tsx";

const lockModes = [
  ["", "only if the upload requests it"],
  ["GOVERNANCE", "in governance mode"],
  ["COMPLIANCE", "in compliance mode"],
] as const;

const fields: Readonly<Record<string, typeof trimmed>> = Object.fromEntries(
  settingOptions.flatMap(({ form }) => form?.fields ?? [])
    .map(({ name, kind }) => [name, kind === "size" ? sizeText : trimmed]),
);

/** "Save". */
export const bucketForm = {
  action: "/ui/forms/buckets/save",
  subject: ["name"],
  edits: true,
  fields,
} as const satisfies FormSpec;

/** Sets object lock to exactly the mode and days that the page shows. */
export const lockForm = {
  action: "/ui/forms/buckets/lock",
  subject: ["name"],
  fields: { mode: v.picklist(lockModes.map(([mode]) => mode)), days: trimmed, sure: v.boolean() },
} as const satisfies FormSpec;

interface FormPart {
  readonly view: BucketView;
  readonly form: BoundForm<typeof bucketForm>;
}

/** What the form shows for a bucket. */
export function bucketValues(view: BucketView): Record<string, string> {
  return Object.fromEntries(fieldsOf(view).map(({ name, show }) => [name, show(view) ?? ""]));
}

/** The whole page. `used` is the bytes that count for the quota. */
export function BucketPage(
  { view, frame }: PageProps<BucketView & { readonly used: number; readonly address: string }>,
) {
  const { name, used, versioning, address } = view;
  const form = bindForm(frame, bucketForm, { subject: { name }, shown: bucketValues(view) });
  const more = settingsLine(versioning === null ? { ...view, expireVersionDays: null } : view);
  return (
    <Page view={frame} title={name} page="buckets" look="settings">
      <Head
        title={`${name}: ${publicWords[view.public]}.`}
        says={`${formatSize(used)} stored${more && `; ${more}`}.`}
      />
      <FormNotice frame={frame} />
      {view.isUnreadable && <UnreadableNotice />}
      <div class="tools block-s">
        <a class="btn" href={`/ui/files?${new URLSearchParams({ prefix: `${name}/` })}`}>
          Show files
        </a>
        {versioning !== null && <a class="btn" href={versionsHref(`${name}/`)}>Show versions</a>}
        <a class="btn" href={policiesHref(`${name}/`)}>Copies or erasure code…</a>
      </div>
      {view.public !== "none" && (
        <div class="block-s">
          <CopyField label="Public address; add a file's name to it" value={address} />
        </div>
      )}
      <Form {...form.props} look="block-s">
        <div class="stack block-s">
          <div class="fields fields-wide">
            {fieldsOf(view).map((field) => <SettingField field={field} view={view} form={form} />)}
          </div>
          {!isBucketName(name) && (
            <p class="soft">
              This name is not valid for an S3 bucket, so the folder can have only a quota and the
              hold setting.
            </p>
          )}
          {versioning === null && view.expireVersionDays !== null && (
            <p class="soft">
              “Delete old versions after” has no effect while versioning is off. The pool's
              retention applies to earlier versions instead.
            </p>
          )}
          {view.otherRules > 0 && (
            <p class="soft">
              S3 clients have set{" "}
              {counted(view.otherRules, "more lifecycle rule")}, which may delete files, too.
            </p>
          )}
          <div class="acts">
            <button type="submit" class="btn btn-main">Save</button>
          </div>
        </div>
      </Form>
      {isBucketName(name) && <ObjectLock view={view} frame={frame} />}
    </Page>
  );
}

function fieldsOf(view: BucketView): FormField<BucketView>[] {
  return settingOptions.filter(({ isForAnyFolder }) => isForAnyFolder || isBucketName(view.name))
    .flatMap(({ form }) => form?.fields ?? []).filter(({ show }) => show(view) !== undefined);
}

function SettingField({ field, view, form }: FormPart & { readonly field: FormField<BucketView> }) {
  const props = { label: field.label, ...form.text(field.name) };
  if (field.kind === "choice") return <SelectField {...props} options={field.choices(view)} />;
  return field.kind === "days"
    ? <InputField {...props} type="number" min="0" placeholder="not set" />
    : <TextField {...props} placeholder="not set" />;
}

function ObjectLock({ view: { name, lock }, frame }: PageProps<BucketView>) {
  const { mode = "", days = 0, years = 0 } = lock?.retention ?? {};
  const shown = { mode, days: String(days + 365 * years || "") };
  const form = bindForm(frame, lockForm, { subject: { name }, shown });
  return (
    <Section id="lock" title="Object lock" small={lock === null ? "off" : "on"}>
      <p class="block-end">
        A locked version cannot be deleted until its retention period ends. In governance mode an
        admin can remove a lock early; in compliance mode nobody can. While any bucket has object
        lock, the pool's Copies, timeouts and cleanup delay are frozen, and node invites and forced
        operations are refused, except on a node started with{" "}
        <code class="nowrap">--allow-despite-lock</code>.
      </p>
      <Form {...form.props} look="stack">
        <div class="fields fields-wide">
          <SelectField label="Lock each new version" {...form.text("mode")} options={lockModes} />
          <InputField
            label="Retention (days)"
            {...form.text("days")}
            type="number"
            min="0"
            placeholder="not set"
          />
        </div>
        <Checkbox {...form.box("sure")} required>
          <span>
            {lock === null
              ? "I understand that object lock and versioning cannot be disabled later"
              : "I understand that versions that are already locked keep their retention date"}
          </span>
        </Checkbox>
        <div class="acts">
          <button type="submit" class="btn btn-risk">
            {lock === null ? "Enable object lock" : "Change the lock"}
          </button>
        </div>
      </Form>
    </Section>
  );
}
