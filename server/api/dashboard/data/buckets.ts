// The pages of buckets, and the forms that create one and change its settings.

import * as v from "valibot";
import { type BucketChange, bucketChangeShape } from "../../../../shared/api/bucket_answers.ts";
import { settingOptions } from "../../../../shared/files/buckets/bucket_settings.ts";
import { publicWords } from "../../../../shared/files/buckets/public_access.ts";
import { capital } from "../../../../shared/base/words.ts";
import {
  bucketForm,
  BucketPage,
  bucketValues,
  lockForm,
} from "../../../../web/pages/data/bucket_page.tsx";
import { hasTopFolder } from "../../../engine/files/buckets/buckets.ts";
import { bucketHref, BucketsPage, newBucketForm } from "../../../../web/pages/data/buckets.tsx";
import { bucketView, changeBucket } from "../../../engine/files/buckets/bucket_changes.ts";
import type { App } from "../../app/routes.ts";
import { originsFor } from "../../app/shared_urls.ts";
import { urlComponent } from "../../../../shared/base/well_formed.ts";
import { claimBucket } from "../../../engine/jobs/folders/reused_names.ts";
import { atField, fieldError } from "../base/form_values.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";
import { readAccessKeys, readBucketList } from "./bucket_overview.ts";

type Edits = FormInput<typeof bucketForm>;

/** Adds the pages. */
export function routeBucketPages(app: App, ui: Ui): void {
  const { services } = ui;
  app.get("/ui/buckets", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const name = req.query("name")?.normalize("NFC");
      if (name !== undefined) {
        const address = `${originsFor(req.raw, services.config).link.url}/${urlComponent(name)}/`;
        return BucketPage({ view: { ...await bucketView(services, name), address }, frame });
      }
      const [list, keys] = await Promise.all([
        readBucketList(services, req.raw.signal),
        unlessRefused(readAccessKeys(services, req.url)),
      ]);
      return BucketsPage({ view: { list, keys }, frame });
    }));
  serveForm(app, {
    ui,
    spec: bucketForm,
    stored: async ({ name }) => bucketValues(await bucketView(services, name)),
    async run(edits) {
      const { subject: { name: bucket }, force, confirm } = edits;
      const change = checked(changeIn(edits));
      if (change.public !== undefined && change.public !== "none") {
        confirm(`You are about to open ${bucket}/ without a login: ${publicWords[change.public]}.`);
      }
      await changeBucket(services, { bucket, change, force });
      return { told: "The settings were saved." };
    },
  });
  serveForm(app, {
    ui,
    spec: lockForm,
    async run({ subject: { name: bucket }, values, force }) {
      await bucketView(services, bucket); // changeBucket() would create a missing one
      await changeBucket(services, { bucket, change: checked(lockIn(values)), force });
      return { told: "Object lock was set." };
    },
  });
  serveForm(app, {
    ui,
    spec: newBucketForm,
    async run({ values }) {
      const bucket = values.name;
      if (await hasTopFolder(services, { bucket, isSure: true })) {
        throw fieldError("name", `Cannot create bucket ${bucket}: it already exists`, "conflict");
      }
      const claim = (create: () => Promise<void>) => claimBucket(services, values, create);
      await atField("name", changeBucket(services, { bucket, change: {}, claim }));
      return { told: "The bucket was created.", next: bucketHref(bucket) };
    },
  });
}

function lockIn({ mode, days, sure }: FormInput<typeof lockForm>["values"]): object {
  if (!sure) throw fieldError("sure", "Tick this box to set object lock");
  if (mode === "" && days === "") return { lock: {} };
  if (mode === "") throw fieldError("mode", "Choose a mode, or clear the retention");
  if (!/^0*[1-9]\d{0,5}$/.test(days)) throw fieldError("days", "Enter a whole number of days");
  return { lock: { retention: { mode, days: Number(days) } } };
}

/** The settings whose fields were edited. */
function changeIn({ values, stored }: Edits): object {
  const change: Record<string, unknown> = {};
  for (const { field, form } of settingOptions) {
    const names = form?.fields.map(({ name }) => name) ?? [];
    if (form === null || !names.some((name) => name in values)) continue;
    const reading = form.read(...names.map((name) => values[name] ?? stored[name] ?? ""));
    if ("advice" in reading) throw fieldError(names[0] ?? field, capital(reading.advice));
    if (reading.value !== undefined) change[field] = reading.value;
  }
  return change;
}

function checked(change: object): BucketChange {
  const read = v.safeParse(bucketChangeShape, change);
  if (read.success) return read.output;
  const [issue] = read.issues;
  throw fieldError(v.getDotPath(issue) ?? "", `Cannot use ${issue.received}: ${issue.message}`);
}
