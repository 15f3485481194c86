// The writers of S3. Each operation that stores something needs a template here.

import { createHmac } from "node:crypto";
import { operations } from "../../../server/api/s3/operations.ts";
import { type Facts, file, fill, keptFile } from "./office.ts";
import {
  type Exemptions,
  isExempt,
  type Template,
  templateWriter,
  uploadForm,
  type Writer,
  type Writers,
} from "./writer.ts";

const exemptions: Exemptions = {
  "it only refers to something that exists": /^(Delete(?!Objects?$)|Abort|Complete|UploadPartCopy)/,
  "it has only fixed choices": /(Acl|AccessBlock|OwnershipControls|Versioning|LegalHold)$/,
};

const object = `/kept/{key=${keptFile.slice("kept/".length)}}`;
const tag = "<Tag><Key>{tagKey=a}</Key><Value>{tagValue=a}</Value></Tag>";
const tagging = { body: `<Tagging><TagSet>${tag}</TagSet></Tagging>` };
const metadata = {
  "content-type": "{type=text/plain}",
  "content-disposition": "{disposition=inline}",
  "x-amz-meta-note": "{note=a}",
  "x-amz-meta-mtime": "{mtime=1000}",
  "x-amz-tagging": "{tagKey=a}={tagValue=a}",
  "x-amz-website-redirect-location": "/{redirect=a}",
  "x-amz-object-lock-mode": "GOVERNANCE",
  "x-amz-object-lock-retain-until-date": "{until=$tomorrowIso}",
};

function lifecycle(rule: string): Partial<Template> {
  const inner = `<Rule><Status>Enabled</Status>${rule}</Rule>`;
  return { body: `<LifecycleConfiguration>${inner}</LifecycleConfiguration>` };
}

function defaultRetention(period: string): Partial<Template> {
  return {
    body: "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>" +
      `<DefaultRetention><Mode>GOVERNANCE</Mode>${period}</DefaultRetention>` +
      "</Rule></ObjectLockConfiguration>",
  };
}

/** By default, the target is the bucket `kept` or its file, with the operation's subresource. */
const templates: Readonly<Record<string, readonly Partial<Template>[]>> = {
  CreateBucket: [{ target: "/{bucket=fresh}" }],
  PutObject: [{ target: object, headers: metadata, body: "x" }],
  CopyObject: [{ target: object, headers: { "x-amz-copy-source": file } }],
  DeleteObject: [{ target: object }],
  DeleteObjects: [{ body: "<Delete><Object><Key>{key=docs/a.txt}</Key></Object></Delete>" }],
  CreateMultipartUpload: [{ target: `${object}?uploads` }],
  UploadPart: [{ target: `/${keptFile}?uploadId=$upload&partNumber={number=1}`, body: "x" }],
  PutBucketTagging: [tagging],
  PutObjectTagging: [tagging],
  PutBucketPolicy: [{
    body: '{"Version":"2012-10-17","Statement":[{"Sid":"{id=a}","Effect":"Allow","Principal":"*",' +
      '"Action":"s3:GetObject","Resource":"arn:aws:s3:::kept/{prefix=docs/}*"}]}',
  }],
  PutBucketCors: [{
    body: "<CORSConfiguration><CORSRule><ID>{id=a}</ID><AllowedMethod>GET</AllowedMethod>" +
      "<AllowedOrigin>{origin=https://a.test}</AllowedOrigin><ExposeHeader>{header=a}" +
      "</ExposeHeader><MaxAgeSeconds>{age=1}</MaxAgeSeconds></CORSRule></CORSConfiguration>",
  }],
  PutBucketWebsite: [{
    body: "<WebsiteConfiguration><IndexDocument><Suffix>{index=a}</Suffix></IndexDocument>" +
      "<ErrorDocument><Key>{error=a}</Key></ErrorDocument></WebsiteConfiguration>",
  }],
  PutBucketLifecycleConfiguration: [
    lifecycle("<ID>{id=a}</ID><Filter/><Expiration><Days>{days=1}</Days></Expiration>"),
    lifecycle("<Filter/><Expiration><Date>{date=2100-01-01T00:00:00Z}</Date></Expiration>"),
    lifecycle(
      `<Filter><And><Prefix>{prefix=docs/}</Prefix>${tag}<ObjectSizeLessThan>{size=9}` +
        "</ObjectSizeLessThan></And></Filter><NoncurrentVersionExpiration><NoncurrentDays>" +
        "{days=1}</NoncurrentDays><NewerNoncurrentVersions>{versions=1}" +
        "</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
    ),
  ],
  PutObjectLockConfiguration: [
    defaultRetention("<Days>{days=1}</Days>"),
    defaultRetention("<Years>{years=1}</Years>"),
  ],
  PutObjectRetention: [{
    body: "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{until=$tomorrowIso}" +
      "</RetainUntilDate></Retention>",
  }],
};

export function s3Writers({ variables, keys }: Facts): Writers {
  const writing = operations.filter(({ method, name }) =>
    !/GET|HEAD/.test(method) && !isExempt(name, exemptions)
  );
  const writers = writing.flatMap(({ name, method, on, when = [] }) =>
    (templates[name] ?? []).map((given, index) => {
      const target = `/${on === "bucket" ? "kept" : keptFile}?${when.join("&")}`;
      const template = JSON.stringify({ method, target, isS3: true, ...given });
      const label = `S3 ${name}${index > 0 ? ` (${index + 1})` : ""}`;
      return templateWriter(label, "admin", JSON.parse(fill(template, variables)));
    })
  );
  const uncovered = writing.map(({ name }) => name).filter((one) => !templates[one]);
  return { writers: [...writers, postObjectWriter(keys.admin)], uncovered };
}

/** PostObject is not in the table of operations. Its fields can carry what no header can. */
function postObjectWriter({ id, secret }: Facts["keys"]["admin"]): Writer {
  const fields = {
    key: "{key=docs/a.txt}",
    "content-type": "{type=text/plain}",
    "content-disposition": "{disposition=inline}",
    "x-amz-meta-note": "{note=a}",
    "x-amz-website-redirect-location": "/{redirect=a}",
  };
  const conditions = ["bucket", ...Object.keys(fields)].map((
    one,
  ) => ["starts-with", `$${one}`, ""]);
  const policy = btoa(JSON.stringify({ expiration: "2999-01-01T00:00:00Z", conditions }));
  const signature = createHmac("sha1", secret).update(policy).digest("base64");
  const form = uploadForm({ ...fields, policy, signature, awsaccesskeyid: id });
  return templateWriter("S3 PostObject", "admin", {
    method: "POST",
    target: "/kept",
    isS3: true,
    ...form,
  });
}
