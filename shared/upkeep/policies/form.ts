// The form in which a content is stored: whole copies, or the shards of a code k+m. Both are two
// numbers, as in records. In either form, `replicas` - 1 holders may be lost.

import { codedBytesMin, needMax, needMin, spareMax } from "../../base/code_limits.ts";
import { SkyringError } from "../../base/errors.ts";
import { replicasMax } from "../../base/limits.ts";
import { counted } from "../../base/words.ts";

/** Copies have `need` 1. The code k+m has `need` k and `replicas` m+1. */
export interface Form {
  readonly need: number;
  readonly replicas: number;
}

/** Anything that names a form as records do. */
export interface Formed {
  readonly need?: number | undefined;
  readonly replicas: number;
}

const expected = `expected from 1 to ${replicasMax} copies, or an erasure code K+M such as 4+2, ` +
  `with K from ${needMin} to ${needMax} and M from 1 to ${spareMax}`;

/** The form alone. */
export function formOf({ need = 1, replicas }: Formed): Form {
  return { need, replicas };
}

/** Whether two forms are equal. */
export function isSameForm(one: Formed, other: Formed): boolean {
  return (one.need ?? 1) === (other.need ?? 1) && one.replicas === other.replicas;
}

/** The nodes that hold a part of each leaf: k+m, or the copies. */
export function nodesOfForm({ need = 1, replicas }: Formed): number {
  return need + replicas - 1;
}

/** The bytes on disks for each byte of a file. */
export function costOfForm(form: Formed): number {
  return nodesOfForm(form) / (form.need ?? 1);
}

/** Whether a change only lets holders go. It stores nothing, so it needs no room. */
export function isThinner(from: Form, to: Form): boolean {
  return from.need === to.need && to.replicas < from.replicas;
}

/** The form that a file of this size gets where `form` is wanted. */
export function formForSize(form: Form, size: number): Form {
  return size < codedBytesMin ? { need: 1, replicas: form.replicas } : form;
}

/** Whether the numbers are within the limits. */
export function isForm({ need, replicas }: Form): boolean {
  if (!Number.isInteger(need) || !Number.isInteger(replicas)) return false;
  if (need === 1) return replicas >= 1 && replicas <= replicasMax;
  return need >= needMin && need <= needMax && replicas >= 2 && replicas <= spareMax + 1;
}

/** The same form. @throws {SkyringError} bad_setting */
export function checkedForm(form: Form): Form {
  if (isForm(form)) return form;
  throw new SkyringError("bad_setting", `Cannot use ${formText(form)}: ${expected}`);
}

/** The form that people write as "4+2" or "3". @throws {SkyringError} bad_setting */
export function parseForm(text: string): Form {
  const [, first, spare] = /^\s*(\d{1,3})\s*(?:\+\s*(\d{1,3})\s*)?$/.exec(text) ?? [];
  const form = spare === undefined
    ? { need: 1, replicas: Number(first) }
    : { need: Number(first), replicas: Number(spare) + 1 };
  if (isForm(form) && (spare === undefined || form.need > 1)) return form;
  throw new SkyringError("bad_setting", `Cannot use "${text.slice(0, 40)}": ${expected}`);
}

/** "4+2" or "3", as parseForm() reads it. */
export function formText({ need = 1, replicas }: Formed): string {
  return need === 1 ? String(replicas) : `${need}+${replicas - 1}`;
}

/** "4+2" or "3 copies", for a sentence. */
export function formWords(form: Formed): string {
  return (form.need ?? 1) === 1 ? counted(form.replicas, "copy") : formText(form);
}

/** Refuses a form for which a pool is too small. @throws {SkyringError} conflict */
export function assertMembersFor(form: Form, members: number): void {
  const needed = nodesOfForm(form);
  if (members >= needed) return;
  const text = `Cannot use ${formWords(form)}: that needs ${needed} nodes, but the pool has ` +
    members;
  throw new SkyringError("conflict", text, { data: { needed, members } });
}

/**
 * The holders of a file's weakest block, and those that it should have, for people. A count in
 * copies does not tell how many shards an unreadable block has left, so that is "under k".
 */
export function holdersOfFile(
  { need = 1, replicas: { least, wanted } }: {
    readonly need?: number | undefined;
    readonly replicas: { readonly least: number; readonly wanted: number };
  },
): { readonly least: string; readonly wanted: number } {
  const held = least === 0 && need > 1 ? `under ${need}` : String(least + need - 1);
  return { least: held, wanted: wanted + need - 1 };
}
