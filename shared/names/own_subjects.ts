// Names the pool's own records for people: those that give access, or decide what becomes of files.

import * as v from "valibot";
import { counted, listed } from "../base/words.ts";
import {
  accountFolder,
  edgeKeyFolder,
  loginPolicyFolder,
  notifyFolder,
  ownFolders,
  policyFolder,
  repairFolder,
  settingsFolder,
  sharingFolder,
  ssoFolder,
} from "./own_names.ts";

const nouns: readonly (readonly [folder: string, noun: string])[] = [
  [ownFolders.access, "access key"],
  [`${ownFolders.secret}keys/`, "access key"],
  [edgeKeyFolder, "edge key"],
  [`${ownFolders.records}buckets/`, "the settings of bucket"],
  [`${accountFolder}users/`, "user"],
  [`${accountFolder}groups/`, "group"],
];

const fields = v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.unknown()));

/** Words such as "access key app"; null for other records. `json` is the record's value. */
export function subjectOfRecord(name: string, json: string | undefined): string | null {
  const read = v.safeParse(fields, json);
  const value = read.success ? read.output : {};
  if (name.startsWith(policyFolder)) {
    return `the storage policy of ${value["folder"] || "the pool"}`;
  }
  if (name.startsWith(ssoFolder)) return value["sso"] === null ? null : "the single sign-on";
  if (name.startsWith(sharingFolder)) return "the member sharing setting";
  if (name.startsWith(loginPolicyFolder)) return "the login policy";
  if (name.startsWith(notifyFolder)) return "the notification address";
  if (name.startsWith(repairFolder)) return "the repair limit";
  if (name.startsWith(settingsFolder)) return "the pool settings";
  // A removed user or group keeps a record, so that nothing of it comes back.
  if (value["user"] === null || value["group"] === null) return null;
  const [folder, noun] = nouns.find(([one]) => name.startsWith(one)) ?? [];
  return folder === undefined ? null : `${noun} ${name.slice(folder.length)}`;
}

/** Sums up subjects, as in "2 users, 1 access key and 3 settings". */
export function countedSubjects(subjects: readonly string[]): string {
  const nounOf = (subject: string) =>
    /^(?:user|group|access key|edge key)(?= )/.exec(subject)?.[0] ?? "setting";
  return listed([...Map.groupBy(subjects, nounOf)].map(([noun, all]) => counted(all.length, noun)));
}
