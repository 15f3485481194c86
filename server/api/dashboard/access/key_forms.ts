// The forms that create and revoke keys: those of users, and access keys for S3.

import { keyLoss } from "../../../../shared/access/people/access_losses.ts";
import { checkedGrants } from "../../../../shared/access/people/key_grants.ts";
import { timeAfter } from "../../../../shared/base/times.ts";
import { isBucketName } from "../../../../shared/names/bucket_name.ts";
import { placeToShow } from "../../../../shared/words/access_lines.ts";
import {
  grantsOfAccessChoice,
  type KeyChoice,
  limitsOfChoice,
} from "../../../../shared/words/key_words.ts";
import { newAccessKeyForm } from "../../../../web/pages/access/access.tsx";
import { revokeAccessKeyForm, revokeUserKeyForm } from "../../../../web/pages/access/key_parts.tsx";
import { newUserKeyForm } from "../../../../web/pages/access/user_keys.tsx";
import { makeKey, revokeKey } from "../../../engine/access/auth/access_keys.ts";
import { checkedLabel } from "../../../engine/access/auth/credentials.ts";
import { accountNameOf } from "../../../engine/access/people/user_changes.ts";
import { makeUserKey, revokeUserKey } from "../../../engine/access/people/user_keys.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { keyPortsOf } from "../../rest/people/access.ts";
import { atField, fieldError } from "../base/form_values.ts";
import type { Ui } from "../base/page_routes.ts";
import { type FormDone, type FormInput, serveForm } from "../base/serve_form.ts";
import { typedFolder } from "../base/typed_folders.ts";
import { accessRightsText } from "./key_rows.ts";

const dayMs = 86_400_000;
const revoked = "The key was revoked, along with all links and keys that were created with it.";

/** Adds the forms. */
export function serveKeyForms(app: App, ui: Ui): void {
  const { services } = ui;
  serveForm(app, {
    ui,
    spec: newUserKeyForm,
    access: "member",
    run: (input) => createUserKey(services, input),
  });
  serveForm(app, { ui, spec: newAccessKeyForm, run: (input) => createAccessKey(services, input) });
  serveForm(app, {
    ui,
    spec: revokeUserKeyForm,
    access: "member",
    async run({ subject: { name, id, label }, confirm }) {
      confirm(keyLoss(label || id));
      await revokeUserKey(services, { name, id });
      return { told: revoked };
    },
  });
  serveForm(app, {
    ui,
    spec: revokeAccessKeyForm,
    async run({ subject: { id, label }, confirm }) {
      confirm(keyLoss(label || id));
      await revokeKey(keyPortsOf(services), id);
      return { told: "The key was revoked." };
    },
  });
}

async function createUserKey(
  services: Services,
  { values, confirm, request }: FormInput<typeof newUserKeyForm>,
): Promise<FormDone<typeof newUserKeyForm>> {
  const { access: level, folder: typed, days, allow: allowed } = values;
  const label = await atField("label", Promise.try(checkedLabel, values.label));
  await checkFurtherGrants({ level, allowed });
  const isPlain = !/^\/?$|\*/.test(typed);
  const place = isPlain ? await typedFolder(services, { field: "folder", typed, confirm }) : typed;
  const wish = {
    name: accountNameOf(services.caller),
    label,
    ...limitsOfChoice({ level, places: place === "" ? [] : [place], allowed }),
    expires: days === 0 ? null : services.now() + days * dayMs,
  };
  const making = makeUserKey(services, wish);
  const key = await (typed !== "" && allowed === "" ? atField("folder", making) : making);
  return { result: { ...key, endpoint: visitedOrigin(request, services.config) } };
}

async function createAccessKey(
  services: Services,
  { values, confirm, request }: FormInput<typeof newAccessKeyForm>,
): Promise<FormDone<typeof newAccessKeyForm>> {
  const { rights: level, bucket, days, allow: allowed } = values;
  const label = values.label && await atField("label", Promise.try(checkedLabel, values.label));
  await checkFurtherGrants({ level, allowed });
  const places = bucket === "" ? [] : [bucket];
  const chosen = grantsOfAccessChoice({ level, places, allowed });
  const grants = chosen && await atField("bucket", Promise.try(checkedGrants, chosen));
  if (grants === undefined && !places.every(isBucketName)) {
    throw fieldError("bucket", "A bucket's name has 3 to 255 characters from A-Z a-z 0-9 . _ -");
  }
  // A prefix may end inside a name, so only its folder must exist.
  const typed = bucket.replace(/(?<=.\/)[^/]*$/, "");
  if (!/^\/?$|\*/.test(typed)) await typedFolder(services, { field: "bucket", typed, confirm });
  const wish = {
    label: label || undefined,
    grants,
    buckets: grants || places.length === 0 ? undefined : places,
    isAdmin: level === "admin",
    mayWrite: level !== "read",
    expiresAt: days === 0 ? undefined : timeAfter(services.now(), days * dayMs),
  };
  const key = await makeKey(keyPortsOf(services), { wish, caller: services.caller });
  const { id, secret } = key;
  const shown = { bucket: placeToShow(key.grants), rights: accessRightsText(key) };
  const endpoint = visitedOrigin(request, services.config);
  return { result: { id, secret, ...shown, endpoint } };
}

/** Checks the field "Also allow" alone, so that its mistakes are shown there. */
async function checkFurtherGrants({ level, allowed }: Omit<KeyChoice, "places">): Promise<void> {
  if (allowed === "" && level === "none") {
    throw fieldError("allow", "Enter a grant such as read:media/, or choose another permission");
  }
  if (allowed === "") return;
  const read = () =>
    checkedGrants(grantsOfAccessChoice({ level: "none", places: [], allowed }) ?? []);
  await atField("allow", Promise.try(read));
}
