// The pages of buckets, and the forms that create one and change its settings.

import * as v from "valibot";
import { type BucketChange, bucketChangeShape } from "../../../../shared/api/bucket_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { settingOptions } from "../../../../shared/files/buckets/bucket_settings.ts";
import { bucketHref, BucketPage, BucketsPage } from "../../../../web/pages/data/buckets.tsx";
import { bucketView, changeBucket } from "../../../engine/files/buckets/bucket_changes.ts";
import type { App } from "../../app/routes.ts";
import { formerAccessIn } from "../../../../shared/api/people_answers.ts";
import { claimBucket } from "../../../engine/jobs/folders/reused_names.ts";
import { type Asked, fieldOf, formPage, isEdited } from "../base/form_page.ts";
import { type Ui, unlessRefused } from "../base/page_routes.ts";
import { readAccessKeys, readBucketList } from "./bucket_overview.ts";
import { reviewField } from "../../../../web/pages/base/outcome.tsx";

const path = "/ui/buckets";

/** Adds the pages. */
export function routeBucketPages(app: App, ui: Ui): void {
  const { services } = ui;
  const page = formPage(app, {
    ui,
    path,
    done: { saved: "The settings were saved." },
    async render({ request, fields, frame, outcome, error }) {
      const name = fields.get("name")?.normalize("NFC");
      if (name !== undefined && new URL(request.url).pathname !== `${path}/create`) {
        const edits = new Map(error ? [...fields].filter(([one]) => isEdited(fields, one)) : []);
        return BucketPage({ view: await bucketView(services, name), frame, outcome, edits });
      }
      const asksForAccess = error?.data["formerAccess"] !== undefined;
      const [list, keys] = await Promise.all([
        readBucketList(services, request.signal),
        unlessRefused(readAccessKeys(services, request.url)),
      ]);
      const view = { list, keys, outcome, name, asksForAccess };
      return BucketsPage({ view, frame: { ...frame, here: path } });
    },
  });
  const save = async (
    { fields }: Asked,
    order: Pick<Parameters<typeof changeBucket>[1], "change" | "claim">,
  ) => {
    const bucket = nameOf(fields);
    await changeBucket(services, {
      bucket,
      ...order,
      force: !order.claim && !fields.has(reviewField),
    });
    return bucketHref(bucket) + (order.claim ? "" : "&done=saved");
  };
  page.form(path, (asked) => save(asked, { change: checked(changeIn(asked.fields)) }));
  page.form(`${path}/lock`, (asked) => save(asked, { change: checked(lockIn(asked)) }));
  page.form(`${path}/create`, (asked) => {
    const wish = { name: nameOf(asked.fields), formerAccess: formerAccessIn(asked.fields) };
    const change = checked(changeIn(asked.fields));
    return save(asked, { change, claim: (create) => claimBucket(services, wish, create) });
  });
}

function nameOf(form: URLSearchParams): string {
  return (form.get("name") ?? "").normalize("NFC");
}

function lockIn(asked: Asked): object {
  const [mode, days] = [fieldOf(asked, "mode"), fieldOf(asked, "days")];
  const fault = fieldOf(asked, "sure") !== "1"
    ? "this change cannot be undone, so tick the confirmation box first"
    : (mode === "") !== (days === "") &&
      "to lock each new version, choose a mode and a number of days";
  if (fault) throw new SkyringError("bad_setting", `Cannot set object lock: ${fault}`);
  return { lock: mode === "" ? {} : { retention: { mode, days: Number(days) } } };
}

/** The settings whose fields were edited. */
function changeIn(fields: URLSearchParams): object {
  const change: Record<string, unknown> = {};
  for (const { field, form } of settingOptions) {
    const names = form?.fields.map(({ name }) => name) ?? [];
    if (form === null || !fields.has(names[0] ?? "")) continue;
    if (!names.some((name) => isEdited(fields, name))) continue;
    const texts = names.map((name) => fieldOf({ fields }, name));
    const reading = form.read(...texts);
    if ("advice" in reading) {
      const text = `Cannot use ${texts[0]} for ${field}: ${reading.advice}`;
      throw new SkyringError("bad_setting", text);
    }
    if (reading.value !== undefined) change[field] = reading.value;
  }
  return change;
}

function checked(change: object): BucketChange {
  const read = v.safeParse(bucketChangeShape, change);
  if (read.success) return read.output;
  const [issue] = read.issues;
  throw new SkyringError("bad_setting", `Cannot use ${issue.received} for ${v.getDotPath(issue)}`);
}
