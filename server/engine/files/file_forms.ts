// Whether a file is stored as copies or in a code. All writes of the pool ask here, so the rule of
// shared/upkeep/policies/policy.ts holds through every API.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { owns } from "../../../shared/access/people/rights.ts";
import {
  decodeEntry,
  type FileEntry,
  historyOf,
  pinDates,
} from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { isFormWhole } from "../../../shared/upkeep/policies/conversion.ts";
import {
  assertMembersFor,
  type Form,
  type Formed,
  formForSize,
  formText,
  formWords,
  isSameForm,
} from "../../../shared/upkeep/policies/form.ts";
import {
  type Chosen,
  formOfWrite,
  storedForm,
  type WantedForm,
  type WriteFacts,
} from "../../../shared/upkeep/policies/policy.ts";
import { needsZonesFirst } from "../../../shared/upkeep/policies/zone_risk.ts";
import { linkContent, type LinkOptions } from "../blocks/link.ts";
import { hasShards } from "../blocks/place.ts";
import type { PullPorts } from "../blocks/pull.ts";
import { changeOf } from "../names/request_mark.ts";
import { conditionFailed, fileOf } from "./file_info.ts";
import type { ChangeCaller, NameOptions } from "./write_options.ts";
import type { EntryEdit } from "./entry_edits.ts";
import type { FilePorts } from "./history_changes.ts";
import type { PoolPorts } from "./pool_ports.ts";
import { recountAfterPauses } from "./paused_writes.ts";

/** The form that a write is to have. */
export interface WriteForm extends Form {
  /** The fields of its record, from what was really stored. */
  fieldsOf(stored: { readonly need: number; readonly size: number }): Chosen;
}

type Asked = Pick<NameOptions, "need" | "replicas" | "signal" | "isMember" | "by" | "inherited">;

/**
 * Applies the rule to a write. `cid` is that of content which the pool has already.
 * @throws {SkyringError} bad_setting; conflict: too few members, one of an older release, or a
 * form that one machine's loss could destroy; forbidden: a member asks for the pool's first code
 */
export async function formFor(
  ports: PoolPorts,
  write: Asked & Pick<NameOptions, "name" | "partOf"> & {
    readonly cid?: Cid;
    /** How that content is stored under another name. */
    readonly like?: Formed | undefined;
    /** The entry that has the content; by default that of the name. */
    readonly entry?: FileEntry | undefined;
  },
): Promise<WriteForm> {
  const { name, partOf, cid } = write;
  const readValue = () => ports.catalog.getAny(fileKey(partOf ?? name))?.value;
  const known = write.entry ?? decodeEntry(await ports.catalog.whenCached(readValue));
  const policy = ports.policies.policyFor(partOf ?? name);
  const wanted = allowedForm(ports, {
    name,
    asked: write,
    source: (cid && contentIn(known, cid)) ?? write.like,
    policy,
    replaced: known.current,
    usualReplicas: ports.replicas(),
  });
  if (wanted.need > 1) await prepare(ports, wanted, write);
  return { ...wanted, fieldsOf: (stored) => storedForm(wanted, { ...stored, policy }) };
}

/**
 * Refuses a form that the pool does not place safely, since one request cannot switch its placement
 * rule. Outside of their own folder, a member cannot make a file that is there bear fewer losses.
 */
function allowedForm(
  { ring }: PoolPorts,
  facts: WriteFacts & { readonly name: string; readonly asked: Asked },
): WantedForm {
  const { name, asked: { isMember, by, inherited }, source, replaced } = facts;
  const wanted = formOfWrite(facts);
  const usual = formOfWrite({ ...facts, asked: {} });
  if (!isSameForm(wanted, usual) && needsZonesFirst(ring.placement(), wanted)) {
    const text = `Cannot store ${name} as ${formWords(wanted)}: losing one machine could destroy ` +
      "it. Keep three copies, or have an admin set a policy for its folder with `skyring policy`";
    throw new SkyringError("conflict", text, { data: { name } });
  }
  if (!isMember || owns({ name: by, inherited }, name) || (source ?? replaced) === undefined) {
    return wanted;
  }
  if (wanted.replicas >= usual.replicas) return wanted;
  const text =
    `Cannot reduce the copies of ${name}: only admins can do that outside of your own folder`;
  throw new SkyringError("forbidden", text, { data: { name } });
}

/** Makes the pool ready for a code. One that a request names must fit the pool. */
export async function prepare(ports: PoolPorts, code: Form, asked: Asked): Promise<void> {
  if (asked.need !== undefined) assertMembersFor(code, ports.ring.placement().members.length);
  // The feature cannot be switched off again.
  if (asked.need !== undefined && asked.isMember && !hasShards(ports.ring)) {
    const text = `Cannot use ${formText(code)}: only admins can enable erasure coding`;
    throw new SkyringError("forbidden", text);
  }
  await ports.policies.useCodes(asked.signal);
}

function contentIn(entry: FileEntry, cid: Cid): Chosen | undefined {
  const kept = historyOf(entry).filter((item) => item.kind === "file");
  return [...kept, ...entry.expiring].find((one) => one.cid === cid);
}

/**
 * Stores a content in a form, beside the one that it has. Call it within a counted push.
 * @returns the `sleptMs` for the change of the record
 * @throws {SkyringError} too_few_copies unless every block has all its holders; as linkContent()
 */
export async function storeInForm(
  ports: PullPorts & Pick<PoolPorts, "sleptMs">,
  { to, ...link }: Pick<LinkOptions, "cid" | "signal" | "onProgress"> & { readonly to: Form },
): Promise<number> {
  const store = async (): Promise<void> => {
    const { need, least } = await linkContent(ports, { ...link, ...to, waitsForAll: true });
    if (isFormWhole(to, { need, least, members: ports.ring.placement().members.length })) return;
    const text = `Cannot convert to ${formWords(to)} now: too few online nodes have free space`;
    throw new SkyringError("too_few_copies", text, { retriable: true });
  };
  const sleptMs = ports.sleptMs();
  await store();
  return await recountAfterPauses(ports, { sleptMs, recount: store });
}

/**
 * Gives one file another form. More or fewer holders follow by repair and trim, but another k is
 * stored first. Call it within a counted push. @returns the new record
 * @throws {SkyringError} precondition_failed if the file was replaced meanwhile; as storeInForm()
 */
export async function changeForm(
  ports: FilePorts,
  { name, ...asked }: Asked & ChangeCaller & { readonly name: string },
): Promise<Value | undefined> {
  let sleptMs = ports.sleptMs();
  const { file } = fileOf(name, (await ports.histories.renames.read(name)).value);
  const policy = ports.policies.policyFor(name);
  const wanted = allowedForm(ports, {
    name,
    asked,
    source: file,
    policy,
    usualReplicas: ports.replicas(),
  });
  const to = formForSize(wanted, file.size);
  if (wanted.need > 1) await prepare(ports, wanted, asked);
  if (to.need !== (file.need ?? 1)) {
    ports.assertWritable();
    sleptMs = await storeInForm(ports, { cid: file.cid, to, signal: asked.signal });
  }
  const fields = storedForm(wanted, { need: to.need, size: file.size, policy });
  const edit: EntryEdit = (entry) => {
    const now = entry.current;
    if (now === undefined) return undefined;
    const isStored = (now.need ?? 1) === to.need ||
      now.cid === file.cid && now.need === file.need;
    return isStored ? pinDates({ ...entry, current: { ...now, ...fields } }) : undefined;
  };
  const change = changeOf({ ...asked, sleptMs }, `copies ${formText(wanted)}`);
  const written = await ports.histories.change(name, { edit, ...change });
  if (!written.ok && written.value !== undefined) throw conditionFailed(name, written.value);
  return written.value;
}
