// The "S3 buckets" page with the buckets and access keys, and the settings of one bucket.

import type { BucketView } from "../../../shared/api/bucket_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { settingOptions } from "../../../shared/files/buckets/bucket_settings.ts";
import { publicWords } from "../../../shared/files/buckets/public_access.ts";
import type { FormField } from "../../../shared/files/buckets/setting_declaration.ts";
import { settingsLine } from "../../../shared/words/bucket_words.ts";
import { AccessKeys, type AccessView, type CreatedKey, NewKeyBox } from "../access/access.tsx";
import { Checkbox, InputField, Shown, SizeField } from "../base/fields.tsx";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { versionsHref } from "../files/kept_versions.tsx";
import { policiesHref } from "../pool/settings/policies.tsx";
import { FormerAccessField, type FormOutcome, Outcome, reviewField } from "../base/outcome.tsx";
import { Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { counted, sizeOf } from "../base/words.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { UnreadableNotice } from "../base/unreadable_notice.tsx";

/** A bucket with the bytes that count for its quota. */
type SizedBucket = BucketView & { readonly used: number };

/** The buckets, and the top-level folders whose names S3 does not allow. */
export interface BucketList {
  readonly buckets: readonly SizedBucket[];
  readonly otherFolders: readonly string[];
}

/** `list` and `keys` are undefined if they cannot be read. */
interface BucketsView {
  readonly list: BucketList | undefined;
  readonly keys: AccessView | undefined;
  readonly made?: CreatedKey | undefined;
  readonly outcome?: FormOutcome;
  /** The name of a new bucket that was refused, perhaps because it has keys from before. */
  readonly name?: string | undefined;
  readonly asksForAccess?: boolean;
}

const otherFoldersMax = 10;

/** The address of the settings of a bucket. */
export function bucketHref(name: string): string {
  return `/ui/buckets?${new URLSearchParams({ name })}`;
}

/** The page with all buckets and access keys. */
export function BucketsPage({ view, frame }: PageProps<BucketsView>) {
  const { list, keys, made, outcome } = view;
  return (
    <Page view={frame} title="S3 buckets" page="buckets">
      <Head title="S3 buckets and access keys" />
      {outcome && <Outcome {...outcome} />}
      {made && <NewKeyBox made={made} />}
      <Section id="buckets" title="Buckets" look="">
        {list === undefined
          ? (
            <p>
              The buckets cannot be listed right now. <a href="/ui/buckets">Try again</a>
            </p>
          )
          : <Buckets {...view} list={list} />}
      </Section>
      <AccessKeys view={keys} />
    </Page>
  );
}

function Buckets({ list, name, asksForAccess }: BucketsView & { readonly list: BucketList }) {
  const { buckets, otherFolders } = list;
  return (
    <>
      <p class="soft">
        {buckets.length === 0 ? "No buckets" : counted(buckets.length, "bucket")}. A bucket is a
        top-level folder whose name S3 allows. Its settings also apply to WebDAV, the command line
        and the dashboard.
      </p>
      <form method="post" action="/ui/buckets/create" class="tools block-s">
        <InputField
          label="New bucket"
          name="name"
          value={name}
          required
          pattern="[a-z0-9][a-z0-9.\-]{1,61}[a-z0-9]"
          title="3 to 63 lowercase letters, digits, dots and hyphens"
          grows
        />
        {asksForAccess && <FormerAccessField />}
        <button type="submit" class="btn">Create</button>
      </form>
      {buckets.length > 0 && (
        <Table
          label="List of buckets"
          look="table-stack table-pairs"
          columns={["Bucket", ["Size", "num"], "Access", "Settings"]}
        >
          {buckets.map((bucket) => (
            <tr>
              <td class="name clip">
                <a href={bucketHref(bucket.name)}>{bucket.name}</a>
              </td>
              <td class="num">
                {bucket.quota === null
                  ? formatSize(bucket.used)
                  : sizeOf(bucket.used, bucket.quota)}
              </td>
              <td class="soft">{publicWords[bucket.public]}</td>
              <td class="soft">{settingsLine(bucket)}</td>
            </tr>
          ))}
        </Table>
      )}
      {otherFolders.length > 0 && <OtherFolders names={otherFolders} />}
    </>
  );
}

function OtherFolders({ names }: { readonly names: readonly string[] }) {
  return (
    <p class="caption said">
      S3 clients do not see {names.slice(0, otherFoldersMax).map((name, index) => (
        <>
          {index > 0 && ", "}
          <a href={bucketHref(name)}>{name}</a>
        </>
      ))}
      {names.length > otherFoldersMax && " and other folders"}. To make a folder a bucket, rename it
      to 3 to 63 lowercase letters, digits, dots and hyphens.
    </p>
  );
}

/** The page with the settings of one bucket. */
export function BucketPage(
  { view, frame, outcome, edits }: PageProps<SizedBucket> & {
    readonly outcome: FormOutcome;
    /** The edited fields of a refused form, so that correcting one does not lose the others. */
    readonly edits: ReadonlyMap<string, string>;
  },
) {
  const { name, used, versioning } = view;
  const fields = settingOptions.filter(({ isForAnyFolder }) => isForAnyFolder || isBucketName(name))
    .flatMap(({ form }) => form?.fields ?? []);
  const more = settingsLine(view);
  return (
    <Page view={frame} title={name} page="buckets" look="settings">
      <Head
        title={`${name}: ${publicWords[view.public]}.`}
        says={`${formatSize(used)} stored${more && `; ${more}`}.`}
      />
      <Outcome {...outcome} />
      {view.isUnreadable && <UnreadableNotice />}
      <div class="tools block-s">
        <a class="btn" href={`/ui/files?${new URLSearchParams({ prefix: `${name}/` })}`}>
          Show files
        </a>
        {versioning !== null && <a class="btn" href={versionsHref(`${name}/`)}>Show versions</a>}
        <a class="btn" href={policiesHref(`${name}/`)}>Copies or erasure code…</a>
      </div>
      <form method="post" action="/ui/buckets" class="stack block-s">
        <input type="hidden" name={reviewField} value="1" />
        <input type="hidden" name="name" value={name} />
        <div class="fields">
          {fields.map((field) => (
            <SettingField field={field} view={view} edit={edits.get(field.name)} />
          ))}
        </div>
        {!isBucketName(name) && (
          <p class="soft">
            This name is not valid for an S3 bucket, so the folder can have only a quota and the
            hold setting.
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
      </form>
      {isBucketName(name) && <ObjectLock view={view} />}
    </Page>
  );
}

function SettingField(
  { field, view, edit }: {
    readonly field: FormField<BucketView>;
    readonly view: BucketView;
    readonly edit: string | undefined;
  },
) {
  const stored = field.show(view);
  if (stored === undefined) return null;
  const value = edit ?? stored;
  const props = { label: field.label, field: field.name, value, stored };
  switch (field.kind) {
    case "choice":
      return <Choice {...props} choices={field.choices(view)} />;
    case "days":
      return <Days {...props} />;
    case "size":
      return (
        <>
          <SizeField label={field.label} name={field.name} value={value} placeholder="not set" />
          <Shown field={field.name} value={stored} />
        </>
      );
    case "text":
      return <Text {...props} />;
  }
}

/** It has a form of its own, because it cannot be taken back. */
function ObjectLock({ view: { name, lock } }: { readonly view: BucketView }) {
  const { mode = "", days = 0, years = 0 } = lock?.retention ?? {};
  return (
    <Section id="lock" title="Object lock" small={lock === null ? "off" : "on"}>
      <p class="block-end">
        A locked version cannot be deleted until its retention period ends. In governance mode an
        admin can remove a lock early; in compliance mode nobody can. While any bucket has object
        lock, node invites and forced operations are refused, except on a node started with{" "}
        <code class="nowrap">--allow-despite-lock</code>.
      </p>
      <form method="post" action="/ui/buckets/lock" class="stack">
        <input type="hidden" name="name" value={name} />
        <div class="fields">
          <Choice
            label="Lock each new version"
            field="mode"
            value={mode}
            choices={[
              ["", "only if the upload requests it"],
              ["GOVERNANCE", "in governance mode"],
              ["COMPLIANCE", "in compliance mode"],
            ]}
          />
          <Days label="Retention (days)" field="days" value={String(days + 365 * years || "")} />
        </div>
        <Checkbox name="sure" value="1" required>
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
      </form>
    </Section>
  );
}

interface FieldProps {
  readonly label: string;
  readonly field: string;
  readonly value: string;
  /** The saved value, if `value` may be an unsaved edit. */
  readonly stored?: string;
}

function Days(field: FieldProps) {
  return <Text {...field} type="number" min="0" />;
}

function Text(
  { label, field, value, stored = value, ...kind }: FieldProps & { type?: "number"; min?: string },
) {
  return (
    <label class="field">
      <span>{label}</span>
      <input class="input" {...kind} name={field} value={value} placeholder="not set" />
      <Shown field={field} value={stored} />
    </label>
  );
}

function Choice(
  { label, field, value, stored = value, choices }: FieldProps & {
    readonly choices: readonly (readonly [value: string, words: string])[];
  },
) {
  return (
    <label class="field">
      <span>{label}</span>
      <select class="select" name={field}>
        {choices.map(([one, words]) => <option value={one} selected={one === value}>{words}
        </option>)}
      </select>
      <Shown field={field} value={stored} />
    </label>
  );
}
