// The decisions of a conversion: which contents of a record do not have the form that they should,
// when their new form is safe, and what the record then becomes.
//
// Invariants: only `need` and `replicas` of a content change. A record gets a form only for the CID
// whose blocks were confirmed in it. A locked version never bears fewer losses than before.

import { equals } from "uint8arrays/equals";
import type { Cid } from "../../base/ids.ts";
import type { Value } from "../../cluster/consensus/value.ts";
import {
  decodeEntry,
  encodeEntry,
  type FileEntry,
  markIn,
  noEntry,
} from "../../files/file_entry.ts";
import type { FileContent, VersionLock } from "../../files/file_record.ts";
import type { HistoryItem, OpenPage } from "../../files/kept_list.ts";
import { retainedFrom } from "../../files/linked_versions.ts";
import { isLocked } from "../../files/object_lock.ts";
import { withEnd } from "../../files/version_fates.ts";
import { type Form, formForSize, formOf, isForm, isSameForm, nodesOfForm } from "./form.ts";
import { type Chosen, chosenForm, type PolicyForm } from "./policy.ts";
import type { TrustedTime } from "../../base/trusted_time.ts";

/** What the contents of one name are judged by. Times in ms since the epoch. */
export interface ConversionRule {
  readonly policy: PolicyForm | undefined;
  readonly now: TrustedTime;
  /** Earlier versions that were replaced until then have lost their blocks. */
  readonly keptSince: number;
  /** The members of the roster. */
  readonly members: number;
}

/** A content, and the form that it is to get. */
export interface Conversion extends Pick<FileContent, "cid" | "size" | "blocks"> {
  readonly from: Form;
  readonly to: Form;
}

type Version = FileContent & VersionLock & Chosen & {
  readonly replacedAt?: number;
  readonly linkedUntil?: number | undefined;
};

/** The form that a version is to get; undefined if it stays as it is. */
export function targetOf(version: Version, rule: ConversionRule): Form | undefined {
  const wanted = chosenForm(version, rule.policy) ?? rule.policy;
  if (wanted === undefined || version.size === 0) return undefined;
  if (retainedFrom({ replacedAt: Infinity, ...version }) <= rule.keptSince) return undefined;
  let target = formForSize(formOf(wanted), version.size);
  if (!isForm(target)) return undefined;
  if (target.replicas < version.replicas && isLocked(version, rule.now)) {
    target = { ...target, replicas: version.replicas };
    if (!isForm(target) || nodesOfForm(target) > rule.members) return undefined;
  }
  return isSameForm(version, target) ? undefined : target;
}

/** All that is still to convert in a record, each content once. @throws what `open` throws */
export function conversionsIn(
  { current, objectVersions, expiring }: FileEntry,
  { rule, open }: { readonly rule: ConversionRule; readonly open: OpenPage },
): readonly Conversion[] {
  const kept = objectVersions.flatMap((item) => item.kind === "page" ? open(item) : [item]);
  const versions = [
    ...current ? [current] : [],
    ...kept.filter((item) => item.kind === "file"),
    ...expiring,
  ];
  const found = new Map<string, Conversion>();
  for (const version of versions) {
    const [to, { cid, size, blocks }] = [targetOf(version, rule), version];
    if (to === undefined) continue;
    found.set(`${cid} ${to.need} ${to.replicas}`, { cid, size, blocks, from: formOf(version), to });
  }
  return [...found.values()];
}

/**
 * Whether the old form may go. A push is content with one spare shard, but a conversion must not
 * leave a file weaker than its form promises. `least` counts in copies.
 */
export function isFormWhole(
  to: Form,
  { need, least, members }: {
    readonly need: number;
    readonly least: number;
    readonly members: number;
  },
): boolean {
  return need === to.need && least >= (need === 1 ? Math.min(to.replicas, members) : to.replicas);
}

/**
 * The record in which the versions with this content have their new form; undefined if none wants
 * it. Of the pages that have such a version, one is unfolded, so that the record stays small.
 * @throws what `open` throws
 */
export function converted(
  entry: FileEntry,
  { cid, to, rule, open }: {
    readonly cid: Cid;
    readonly to: Form;
    readonly rule: ConversionRule;
    readonly open: OpenPage;
  },
): FileEntry | undefined {
  const isIt = (version: Version) => {
    const target = version.cid === cid ? targetOf(version, rule) : undefined;
    return target !== undefined && isSameForm(target, to);
  };
  const isKept = (item: HistoryItem) => item.kind === "file" && isIt(item);
  const { current, expiring, objectVersions: listed } = entry;
  const page = listed.find((item) => item.kind === "page" && open(item).some(isKept));
  const kept = listed.flatMap((item): readonly HistoryItem[] =>
    item === page && item.kind === "page" ? open(item) : [item]
  );
  if (!(current && isIt(current)) && !expiring.some(isIt) && !kept.some(isKept)) return undefined;
  const changed = <One extends Version>(version: One): One => {
    if (!isIt(version)) return version;
    const choice = rule.policy && chosenForm(version, rule.policy) && version.choice;
    return { ...version, replicas: to.replicas, need: to.need === 1 ? undefined : to.need, choice };
  };
  return {
    ...entry,
    current: current && changed(current),
    objectVersions: kept.map((item) => item.kind === "file" ? changed(item) : item),
    expiring: expiring.map(changed),
  };
}

/** Whether a change was a conversion's. That keeps the record's time, and is no news to anybody. */
export function isConversion(before: Value | undefined, after: Value): boolean {
  if (before?.stamp[0] !== after.stamp[0] || before.deleted !== after.deleted) return false;
  // The write that marks the source of a rename changes nothing else that is compared.
  if (after.n === before.n + 1 && markIn(after.body) !== undefined) return true;
  return equals(withoutForms(before.body), withoutForms(after.body));
}

/** Pages come and go in a conversion, so only the newest kept version is compared. */
function withoutForms(body: Uint8Array): Uint8Array {
  const plain = { replicas: 1, need: undefined, choice: undefined, isRenamed: undefined };
  const { current, expiring, objectVersions: [newest] } = decodeEntry({ body });
  return encodeEntry({
    ...noEntry,
    // Compare records without the file ID and without each version's `fate` (overwritten, deleted
    // or moved). Any write adds these fields to a record from an earlier release, even if the file
    // itself has not changed.
    current: current && { ...current, ...plain, fileId: undefined },
    expiring: expiring.map((one) =>
      withEnd({ ...one, ...plain, linkedUntil: undefined }, undefined)
    ),
    objectVersions: newest?.kind === "marker" ? [newest] : [],
  }).body;
}
