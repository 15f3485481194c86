// The page of access keys for S3: the list, and the forms that make and revoke one. A new secret
// is only in the answer to its form.

import { revokeUserKey } from "../../../engine/access/people/user_keys.ts";
import { checkedGrants } from "../../../../shared/access/people/key_grants.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { AccessPage, type AccessView } from "../../../../web/pages/access/access.tsx";
import { placeToShow } from "../../../../shared/words/access_lines.ts";
import { grantsOfAccessChoice } from "../../../../shared/words/key_words.ts";
import { timeAfter } from "../../../../shared/base/times.ts";
import { accessRightsText, keyPage } from "./key_rows.ts";
import { encodeCursor, pageOf } from "../../http/requests.ts";
import { keyPortsOf } from "../../rest/access.ts";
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
import { page, type Ui } from "../base/page_routes.ts";

const dayMs = 86_400_000;

/** Adds the page. @throws never */
export function routeAccessPage(app: App, ui: Ui): void {
  const { services } = ui;
  const ports = keyPortsOf(services);
  const show = (request: Request, made: AccessView["made"]) =>
    page(ui, request, async (frame) => {
      const { items, next, stale } = await keyPage(services, pageOf(request.url));
      const list = { items, next: encodeCursor(next), stale, now: ports.now() };
      return AccessPage({ view: { ...list, made }, frame });
    });
  app.get("/ui/access", ({ req }) => show(req.raw, null));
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
    return seeOther("/ui/access");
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
