// The "S3 buckets" page with the buckets and access keys.

import * as v from "valibot";
import type { BucketView } from "../../../shared/api/bucket_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { publicWords } from "../../../shared/files/buckets/public_access.ts";
import { settingsLine } from "../../../shared/words/bucket_words.ts";
import { AccessKeys, type AccessView, NewKeyBox } from "../access/access.tsx";
import { FormerAccessField, InputField } from "../base/fields.tsx";
import { required } from "../base/field_shapes.ts";
import { bindForm, Form, FormNotice } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { counted, sizeOf } from "../base/words.ts";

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
}

/** Creates a bucket. It asks for `formerAccess` if a deleted bucket of that name has left keys. */
export const newBucketForm = {
  action: "/ui/forms/buckets/create",
  subject: [],
  fields: { name: required("Enter a name"), formerAccess: v.optional(v.picklist(["end", "keep"])) },
} as const satisfies FormSpec;

const otherFoldersMax = 10;

/** The address of the settings of a bucket. */
export function bucketHref(name: string): string {
  return `/ui/buckets?${new URLSearchParams({ name })}`;
}

/** The page with all buckets and access keys. */
export function BucketsPage({ view, frame }: PageProps<BucketsView>) {
  const { list, keys } = view;
  return (
    <Page view={frame} title="S3 buckets" page="buckets">
      <Head title="S3 buckets and access keys" />
      <FormNotice frame={frame} />
      <NewKeyBox frame={frame} />
      <Section id="buckets" title="Buckets" look="">
        {list === undefined
          ? (
            <p>
              The buckets cannot be listed right now. <a href="/ui/buckets">Try again</a>
            </p>
          )
          : <Buckets view={list} frame={frame} />}
      </Section>
      <AccessKeys view={keys} frame={frame} />
    </Page>
  );
}

function Buckets({ view: { buckets, otherFolders }, frame }: PageProps<BucketList>) {
  const form = bindForm(frame, newBucketForm, {});
  const asksForAccess = form.refused?.data["formerAccess"] ?? form.refused?.typed["formerAccess"];
  return (
    <>
      <p class="soft">
        {buckets.length === 0 ? "No buckets" : counted(buckets.length, "bucket")}. A bucket is a
        top-level folder whose name S3 allows. Its settings also apply to WebDAV, the command line
        and the dashboard.
      </p>
      <Form {...form.props} look="tools block-s">
        <InputField
          label="New bucket"
          {...form.text("name")}
          required
          pattern="[a-z0-9][a-z0-9.\-]{1,61}[a-z0-9]"
          title="3 to 63 lowercase letters, digits, dots and hyphens"
          grows
        />
        {asksForAccess !== undefined && <FormerAccessField {...form.text("formerAccess")} />}
        <button type="submit" class="btn">Create</button>
      </Form>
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
