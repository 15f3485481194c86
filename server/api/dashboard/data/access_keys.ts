// The forms that create and revoke S3 access keys. Only the form's response has a new secret.

import { revokeUserKey } from "../../../engine/access/people/user_keys.ts";
import { checkedGrants } from "../../../../shared/access/people/key_grants.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { CreatedKey } from "../../../../web/pages/access/access.tsx";
import { BucketsPage } from "../../../../web/pages/data/buckets.tsx";
import { placeToShow } from "../../../../shared/words/access_lines.ts";
import { grantsOfAccessChoice } from "../../../../shared/words/key_words.ts";
import { timeAfter } from "../../../../shared/base/times.ts";
import { accessRightsText } from "../access/key_rows.ts";
import { readAccessKeys, readBucketList } from "./bucket_overview.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { keyPortsOf } from "../../rest/people/access.ts";
import type { App } from "../../app/routes.ts";
import {
  grantsOfKey,
  type KeyWish,
  makeKey,
  revokeKey,
} from "../../../engine/access/auth/access_keys.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import { seeOther } from "../../app/page_answer.ts";
import { readForm } from "../../app/form_fields.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";

const dayMs = 86_400_000;
/** Listing the buckets needs a quorum, and must not hold up the keys. */
const bucketsMsMax = 2_000;

/** Adds the page. @throws never */
export function routeAccessPage(app: App, ui: Ui): void {
  const { services } = ui;
  const ports = keyPortsOf(services);
  const show = (request: Request, made?: CreatedKey) =>
    page(ui, request, async (frame) => {
      const [keys, list] = await Promise.all([
        readAccessKeys(services, request.url),
        within(unlessRefused(readBucketList(services, request.signal)), bucketsMsMax),
      ]);
      return BucketsPage({ view: { list, keys, made }, frame });
    });
  app.get("/ui/access", ({ req }) => show(req.raw));
  app.post("/ui/access", async ({ req: { raw } }) => {
    const wish = wishIn(await readForm(raw), ports.now());
    const key = await makeKey(ports, { wish, caller: services.caller });
    const [bucket, rights] = [placeToShow(grantsOfKey(wish)), accessRightsText(wish)];
    return show(raw, { ...key, bucket, rights, endpoint: visitedOrigin(raw, services.config) });
  });
  app.post("/ui/access/revoke", async ({ req }) => {
    const form = await readForm(req.raw);
    const [name, id] = [form.get("name"), form.get("id") ?? ""];
    await (name === null ? revokeKey(ports, id) : revokeUserKey(services, { name, id }));
    return seeOther("/ui/access#keys");
  });
}

function wishIn(form: URLSearchParams, now: number): KeyWish {
  const field = (name: string) => form.get(name)?.trim() ?? "";
  const days = Number(field("days"));
  if (!Number.isInteger(days) || days < 0) {
    throw new SkyringError(
      "bad_setting",
      "Cannot create the key: the number of days must be a whole number",
    );
  }
  const [level, places] = [field("rights"), field("bucket") === "" ? [] : [field("bucket")]];
  const grants = grantsOfAccessChoice({ level, places, allowed: field("allow") });
  return {
    label: field("label") || undefined,
    grants: grants && checkedGrants(grants),
    buckets: grants || places.length === 0 ? undefined : places,
    isAdmin: level === "admin",
    mayWrite: level !== "read",
    expiresAt: days === 0 ? undefined : timeAfter(now, days * dayMs),
  };
}
