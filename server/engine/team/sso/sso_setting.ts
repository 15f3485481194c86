// The setting for the login by OpenID Connect. It is one record, so it holds at all nodes at once.

import type { SsoChange, SsoSetting, SsoView } from "../../../../shared/api/sso_answers.ts";
import { ssoSettingShape } from "../../../../shared/api/sso_answers.ts";
import { isDeepStrictEqual } from "node:util";
import * as v from "valibot";
import { checkedLabel, randomId } from "../../access/auth/credentials.ts";
import { openingKeys } from "../../access/auth/former_keys.ts";
import { openSecret, sealSecret } from "../../access/auth/stored_keys.ts";
import { ssoId, ssoRecords, type StoredSso } from "../../access/people/account_records.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import { assertAdmin, type PeoplePorts } from "../../access/people/user_changes.ts";
import { ssoCallbackPath } from "../../../../shared/access/people/sso.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { unquoted } from "../../../../shared/base/pasted.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { checkProvider, isForAnyTenant, type Provider } from "./provider.ts";
import { keepPauses, moveLinks } from "./sso_users.ts";

const defaults = {
  allowGroups: [],
  adminGroups: [],
  everybody: false,
  groupsClaim: "groups",
  scope: "",
  passwords: true,
  keyDays: 30,
} satisfies Partial<SsoSetting>;
const pastedFields = ["issuer", "client", "url", "groupsClaim", "scope"] as const;

/** The setting without its secret. @throws {SkyringError} forbidden */
export async function ssoView({ accounts, caller }: PeoplePorts): Promise<SsoView> {
  assertAdmin(caller, "read");
  return viewOf((await accounts.directory()).sso);
}

function viewOf(stored: StoredSso | undefined): SsoView {
  if (stored === undefined) return { setting: null, redirect: null };
  return { setting: v.parse(ssoSettingShape, stored), redirect: stored.url + ssoCallbackPath };
}

/**
 * Sets or changes it. A new provider must answer first, but an admin can switch passwords back on
 * while the present one is down. @throws {SkyringError} bad_setting, unavailable, conflict
 */
export async function changeSso(ports: PeoplePorts, typed: SsoChange): Promise<SsoView> {
  const { own } = ports;
  const change = { ...typed };
  for (const field of pastedFields) change[field] &&= unquoted(change[field]);
  assertAdmin(ports.caller);
  const present = (await own.get(ssoRecords, ssoId))?.value.sso ?? undefined;
  // With or without a last slash, the address of a host is the same issuer.
  const [asked, known] = [change.issuer, present?.issuer].map((one) => URL.parse(one ?? "")?.href);
  const kept = change.issuer === undefined || asked === known ? present : undefined;
  const lasting = present && { passwords: present.passwords, keyDays: present.keyDays };
  const given = Object.fromEntries(Object.entries(change).filter(([, one]) => one !== undefined));
  const setting = checked({
    ...defaults,
    ...lasting,
    ...kept,
    ...given,
    ...kept && { issuer: kept.issuer },
  });
  const secret = change.secret ?? (kept && providerOf(kept, ports).secret) ?? "";
  if (secret === "") throw badSetting("the client secret is required");
  if (kept === undefined) await checkProvider({ ...setting, secret });
  const sso = {
    ...v.parse(ssoSettingShape, setting),
    sealed: sealSecret({ id: ssoId, secret }, ports.accessKeys()),
    stateKey: kept?.stateKey ?? randomId(),
  };
  const admitted = sso.everybody ? "everybody" : sso.allowGroups.join(" ") || "nobody else";
  const detail = `admins: ${sso.adminGroups.join(" ") || "none"}, admitted: ${admitted}, ` +
    `passwords ${sso.passwords ? "on" : "off"}`;
  await withAudit(ports, { action: "sso.set", subject: sso.issuer, detail }, async () => {
    if (kept === undefined) await keepPauses(ports);
    if (present && !kept && narrowsTenant(present, sso)) {
      await moveLinks(ports, { from: present.issuer, to: sso.issuer });
    }
    await replaceSso(ports, { present, next: { ...kept, ...sso } });
  });
  return viewOf(sso);
}

/** @throws {SkyringError} conflict if the stored setting is no longer `present` */
function replaceSso(
  { own }: PeoplePorts,
  { present, next }: { readonly present: StoredSso | undefined; readonly next: StoredSso },
): Promise<void> {
  return own.change(ssoRecords, {
    id: ssoId,
    edit(record) {
      const found = record?.sso ?? undefined;
      if ([present, next].some((one) => isDeepStrictEqual(one, found))) return { sso: next };
      const text = "Cannot configure single sign-on: it was changed concurrently";
      throw new SkyringError("conflict", text);
    },
  });
}

/** Entra gives a person the same subject for one client, whichever issuer URL the client uses. */
function narrowsTenant(before: StoredSso, after: StoredSso): boolean {
  return isForAnyTenant(before.issuer) && before.client === after.client &&
    new URL(before.issuer).origin === new URL(after.issuer).origin;
}

/** Ends it. Users and their folders stay. @throws {SkyringError} not_found, forbidden */
export async function removeSso(ports: PeoplePorts): Promise<void> {
  assertAdmin(ports.caller);
  const { issuer } = await requireSso(ports);
  await withAudit(ports, { action: "sso.remove", subject: issuer }, async () => {
    await keepPauses(ports);
    await ports.own.change(ssoRecords, { id: ssoId, edit: () => ({ sso: null }) });
  });
}

/** The setting. @throws {SkyringError} not_found; not_ready until this node has caught up */
export async function requireSso({ accounts }: Pick<PeoplePorts, "accounts">): Promise<StoredSso> {
  const { sso } = await accounts.current();
  if (sso !== undefined) return sso;
  throw new SkyringError("not_found", "Cannot use single sign-on: it is not set up for this pool");
}

/** The setting with its secret. @throws {SkyringError} conflict if no key of the pool opens that */
export function providerOf(sso: StoredSso, { accessKeys, formerKeys }: PeoplePorts): Provider {
  const { issuer, client, url, scope, sealed } = sso;
  const keys = openingKeys({ current: accessKeys(), former: formerKeys() });
  const secret = openSecret({ id: ssoId, sealed }, keys);
  if (secret !== undefined) return { issuer, client, url, scope, secret };
  const text = "Cannot read the client secret: it was encrypted with an earlier pool secret. An " +
    "admin must enter it again";
  throw new SkyringError("conflict", text);
}

function checked(wish: Partial<SsoSetting> & Pick<SsoSetting, keyof typeof defaults>): SsoSetting {
  const { issuer = "", client = "", url = "", label, ...rest } = wish;
  const [provider, own] = [URL.parse(issuer), URL.parse(url)];
  if (provider === null || provider.search + provider.hash + provider.username !== "") {
    throw badSetting("the issuer must be an address such as https://id.example");
  }
  if (
    provider.protocol !== "https:" &&
    !(provider.protocol === "http:" && isLoopback(provider.hostname))
  ) {
    throw badSetting("the issuer needs https, unless it runs on this machine");
  }
  // With such an address, the library would accept any issuer that the document names.
  if (provider.pathname.includes("/.well-known/")) {
    throw badSetting("give the issuer without /.well-known/openid-configuration");
  }
  if (own === null || !/^https?:$/.test(own.protocol) || own.href !== `${own.origin}/`) {
    throw badSetting(
      "specify the address of this pool without a path, such as https://files.example",
    );
  }
  if (client === "") throw badSetting("the client ID is required");
  const groups = [...rest.allowGroups, ...rest.adminGroups];
  if (groups.some((group) => unquoted(group) === "")) throw badSetting("a group has no name");
  if (!rest.everybody && groups.length === 0) {
    throw badSetting(
      "nobody would be able to log in. Specify an allowed group, or allow everybody",
    );
  }
  if (rest.scope !== "" && !rest.scope.split(" ").includes("openid")) {
    throw badSetting("the scope must include openid");
  }
  return {
    ...rest,
    issuer,
    client,
    url: own.origin,
    label: checkedLabel(label || provider.hostname.slice(0, 64)),
  };
}

function badSetting(why: string): SkyringError {
  return new SkyringError("bad_setting", `Cannot configure single sign-on: ${why}`);
}
