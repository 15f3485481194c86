// The grant in a link: `<subject>.<id>.<mac>`. The subject is a CID, `file`, `folder`, `upload`, or
// `frozen` for a data set. The id is the initial expiry, in seconds in base 36, a hyphen and a
// random part. The MAC covers the name too, so nobody can show the content under another name. All
// nodes share the key, so each can reject a forged URL without reading a record.
//
// An unlisted link, which a pool that cannot store a record issues, has only the expiry as its id.

import { createHash } from "node:crypto";
import { isSame, sign } from "../auth/signing.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { encodeName } from "../../../../shared/base/name.ts";
import { randomBytes } from "../../../platform/work/random.ts";
import { dataSetPath } from "../../../../shared/api/data_set_urls.ts";

/** What a link grants. */
export interface Grant {
  readonly subject: string;
  readonly id: string;
  /** The name under which a CID is shown. A slash ends that of a list. Others have "". */
  readonly name: string;
}

/** Why a link opens nothing. With `noAccess`, its creator is suspended or lacks a permission. */
export type LinkFault =
  | "damaged"
  | "expired"
  | "ended"
  | "deleted"
  | "paused"
  | "noAccess"
  | "secretReplaced";

const faultWords: Readonly<Record<LinkFault, string>> = {
  damaged: "it is incomplete or has been replaced; ask its owner for the current URL",
  expired: "it has expired",
  ended: "it was revoked",
  deleted: "its file was deleted",
  paused: "its folder was deleted",
  secretReplaced: "it is paused, because the pool's secret was replaced; ask its owner about it",
  noAccess: "it is paused, because its creator has no access",
};
const unlistedMark = "-old";

/** The error of a link that opens nothing. */
export function linkRefused(fault: LinkFault, data: { expires?: number } = {}): SkyringError {
  const code = fault === "deleted" ? "not_found" : "forbidden";
  const why = fault === "noAccess" ? { fault: "paused", lacksAccess: true } : { fault };
  return new SkyringError(code, `Cannot open link: ${faultWords[fault]}`, {
    data: { ...data, ...why },
  });
}

/** The id of a new link; `expiresAt` is cut to whole seconds. */
export function newLinkId(expiresAt: number): string {
  return `${Math.floor(expiresAt / 1_000).toString(36)}-${randomBytes(6).toString("hex")}`;
}

/** The initial expiry of the link with this id, in ms since the epoch. */
export function expiryOfId(id: string): number {
  return parseInt(id, 36) * 1_000;
}

/** Whether a link has a record only once it is revoked. */
export function isUnlisted(id: string): boolean {
  return id.includes(unlistedMark);
}

/** The id in an id, a grant or the whole address of a link; undefined for other texts. */
export function linkIdIn(text: string): string | undefined {
  const grant = /(?:^|\/s\/)\w+\.([\w-]+)\.([\w-]{43})(?:[/?]|$)/.exec(text);
  const [, id = text, mac] = grant ?? [];
  const whole = mac === undefined || id.includes("-")
    ? id
    : id + unlistedMark + createHash("sha256").update(mac).digest("hex").slice(0, 12);
  return /^[0-9a-z]{1,8}-(old)?[0-9a-f]{12}$/.test(whole) ? whole : undefined;
}

/** The path of a link. */
export function linkPath(
  grant: Grant & { readonly dataSet?: string | undefined },
  key: Uint8Array,
): string {
  const { subject, id, name, dataSet } = grant;
  const below = dataSet === undefined ? encodeName(name) : dataSetPath(dataSet);
  return `/s/${subject}.${id}.${macOf(grant, key)}/${below}`;
}

/**
 * Verifies and parses the signed token in a link's URL.
 * @throws {SkyringError} forbidden if the token is forged, or was signed for a different name
 */
export function openGrant(
  text: string,
  { name, key }: { readonly name: string; readonly key: Uint8Array },
): Grant {
  const [subject = "", given = "", mac = "", ...rest] = text.split(".");
  const wanted = macOf({ subject, id: given, name }, key);
  const isRight = rest.length === 0 && isSame(mac, wanted);
  const id = isRight ? linkIdIn(text) : undefined;
  if (id === undefined) throw linkRefused("damaged");

  return { subject, id, name };
}

function macOf({ subject, id, name }: Grant, key: Uint8Array): string {
  // The name comes last, because it may hold any character.
  const text = `skyring share\n${subject}\n${id}\n${name}`;
  return sign(text, key);
}
