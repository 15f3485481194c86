// The forms of the names of users and groups, of passwords, and of the keys of users.

import { SkyringError } from "../../base/errors.ts";
import { sha256Text, toHex } from "../../base/hash.ts";
import { allowed, checkMark } from "../../base/name.ts";
import { isNewBucketName } from "../../names/bucket_name.ts";
import { isOwnName, ownNameRefused } from "../../names/own_names.ts";

/** What isAccountName() allows, for messages. */
export const accountNameRule = "2 to 32 of a-z, 0-9, `.` and `-`";
/** The author of files that came through a link. No user's name has a space. */
export const visitorName = "upload link";
/** The fewest characters of a password. */
export const passwordLengthMin = 10;
const passwordLengthMax = 256;

/** A secret holds the id of its key. So programs that take one token need only the secret. */
const secretForm = /^sky_([A-Z2-7]{14})[A-Za-z0-9]{22}$/;

/** Whether a user or a group may have this name. From 3 characters on, it is also a bucket's. */
export function isAccountName(name: string): boolean {
  return /^[a-z0-9]{2}$/.test(name) || name.length <= 32 && isNewBucketName(name);
}

/** Latin letters that are not a plain letter with an accent, and their usual spellings. */
const spellings: Readonly<Record<string, string>> = Object.fromEntries(
  "ßss æae œoe øo łl đd ðd þth ıi ħh ŧt ŋng ĸk əe ǝe ɛe ɔo ɓb ɗd ɖd ƙk ƴy ɲny ƒf ɣg ɨi ʉu ʋv ʒz"
    .split(" ").map((pair) => [pair.slice(0, 1), pair.slice(1)]),
);

/** A text in lower case, with Latin letters in ASCII and without apostrophes. */
function inAscii(text: string): string {
  return text.normalize("NFKD").toLowerCase().replace(/[\p{M}\p{Cf}'’ʻʼ·]/gu, "")
    .replace(/[^ -~]/g, (letter) => spellings[letter] ?? letter);
}

/** The letters, digits and dots of a text, with hyphens for the rest. It may be empty. */
export function slugOf(text: string, lengthMax: number): string {
  return inAscii(text).replace(/[^a-z0-9.]+/g, "-").replace(/[.-]{2,}/g, "-")
    .replace(/^[.-]+/, "").slice(0, lengthMax).replace(/[.-]+$/, "");
}

/**
 * The name that stands for any text, such as `sales-team` for `Sales Team`. If that would drop more
 * than accents and separators, it ends in a hash, so that `C++` and `C#` stay apart.
 */
export function accountNameFor(text: string): string {
  if (isAccountName(text.toLowerCase())) return text.toLowerCase();
  const slug = slugOf(text, Infinity);
  if (isAccountName(slug) && /^[\w\s./,=:@&()–-]+$/.test(inAscii(text))) return slug;
  const hash = toHex(sha256Text(text.normalize("NFC").toLowerCase())).slice(0, 12);
  return [`${slugOf(text, 19)}-${hash}`].find(isAccountName) ?? `group-${hash}`;
}

/** The most characters of the name by which pages show a user. */
export const displayNameLengthMax = 64;

/** Such a name in one line, without invisible characters; undefined if nothing is left. */
export function tidyDisplayName(text: string): string | undefined {
  const line = text.toWellFormed().normalize("NFC").replace(/[\s\p{Cc}]+/gu, " ")
    .replace(/[\p{Bidi_Control}\u200b]/gu, "").trim();
  return [...line].slice(0, displayNameLengthMax).join("") || undefined;
}

/** Refuses a password that is too short or too long. @throws {SkyringError} bad_setting */
export function assertPasswordFits(password: string): void {
  const { length } = [...password];
  if (length >= passwordLengthMin && length <= passwordLengthMax) return;
  const text = `Cannot use this password: expected ${passwordLengthMin} to ${passwordLengthMax} ` +
    "characters";
  throw new SkyringError("bad_setting", text);
}

/** A folder as rights name it. "/" is the whole pool. @throws {SkyringError} bad_name, forbidden */
export function folderOfRight(text: string): string {
  if (text === "/" || text === "") return "";
  const folder = allowed(checkMark(text.replace(/^\//, "")));
  if (isOwnName(folder)) throw ownNameRefused(folder);
  return folder;
}

/** Whether an id is in the form of a user's key. */
export function isUserKeyId(id: string): boolean {
  return /^SKY[A-Z2-7]{14}$/.test(id);
}

/** The id of the key that a secret belongs to; undefined if it is no secret of a user's key. */
export function keyIdIn(secret: string): string | undefined {
  const id = secretForm.exec(secret)?.[1];
  return id === undefined ? undefined : `SKY${id}`;
}
