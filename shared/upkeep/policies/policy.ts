// Storage policies, and the one rule that gives new content its form through every API:
//
//   1. what the request asks for
//   2. the form that the content has already, if it only gets another name (a move, a copy, a
//      restore). No byte moves then, and conversion.ts applies the policy afterwards.
//   3. the policy of the longest folder that has one
//   4. the form of the file that it replaces
//   5. the node's --replicas

import * as v from "valibot";
import { codedBytesMin } from "../../base/code_limits.ts";
import { sha256Text, toHex } from "../../base/hash.ts";
import { replicasDefault } from "../../base/limits.ts";
import { allowed, checkMark } from "../../base/name.ts";
import type { FormChoice } from "../../files/file_record.ts";
import { isOwnName, ownNameRefused, policyFolder } from "../../names/own_names.ts";
import {
  checkedForm,
  type Form,
  type Formed,
  formOf,
  isForm,
  isSameForm,
  nodesOfForm,
} from "./form.ts";
import { readablePart, type UnreadableRecord } from "../../names/unreadable_record.ts";

/** Every node has all of them in memory. */
export const policiesMax = 1_000;

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

const policyShape = v.pipe(
  v.object({
    /** It ends with a slash, or is "" for the pool. */
    folder: v.string(),
    need: whole,
    replicas: whole,
    /** When it got this form, in ms since the epoch. Records name a policy by it. */
    setAt: whole,
    /** It was unset, and stays until its files are converted. Policies above it come first. */
    isUnset: v.boolean(),
    /** Which node converts the stored files, since when and in which job; null after that. */
    conversion: v.nullable(v.object({
      node: v.string(),
      since: whole,
      job: v.nullable(v.string()),
      /** An operator has cancelled the job. */
      isStopped: v.boolean(),
    })),
  }),
  v.check((policy) => isForm(policy)),
);

/** The form of the files below a folder. */
export type Policy = Readonly<v.InferOutput<typeof policyShape>>;

/** A policy in a list. A restore can bring one whose erasure code needs more nodes than exist. */
export type ListedPolicy = Policy & { readonly nodesMissing?: number };

/** Adds what a pool of `members` nodes lacks for a policy. */
export function listedPolicy(policy: Policy, members: number): ListedPolicy {
  const nodesMissing = policy.need > 1 && !policy.isUnset ? nodesOfForm(policy) - members : 0;
  return nodesMissing > 0 ? { ...policy, nodesMissing } : policy;
}

/** Policies as records of the pool itself. */
export const policyRecords = {
  folder: policyFolder,
  shape: policyShape,
  isUrgent: true,
  /** It keeps the form if that is readable, and converts nothing. */
  safeValue({ stored, modifiedAt }: UnreadableRecord): Policy | undefined {
    const { kept } = readablePart(policyShape, stored);
    const read = v.safeParse(policyShape, {
      setAt: modifiedAt,
      isUnset: false,
      ...kept,
      // With null, the conversion loop would convert the files, possibly to fewer copies.
      conversion: { node: "", since: Math.floor(modifiedAt), job: null, isStopped: true },
    });
    return read.success ? read.output : undefined;
  },
} as const;

/** Policies by their folders. */
export type PolicyTable = ReadonlyMap<string, Policy>;

/** The id of a folder's record. The folder itself may be as long as a name. */
export function policyIdOf(folder: string): string {
  return toHex(sha256Text(folder)).slice(0, 32);
}

/** A folder as policies have it. @throws {SkyringError} bad_name, forbidden */
export function policyFolderOf(text: string): string {
  if (text === "" || text === "/") return "";
  const folder = allowed(checkMark(text.endsWith("/") ? text : `${text}/`));
  if (isOwnName(folder)) throw ownNameRefused(folder);
  return folder;
}

/** The policies of the folders that a name lies in, the longest first. */
export function policiesAbove(table: PolicyTable, name: string): readonly Policy[] {
  if (table.size === 0 || isOwnName(name)) return [];
  const found: Policy[] = [];
  for (let end = 0;;) {
    const policy = table.get(name.slice(0, end));
    if (policy !== undefined) found.unshift(policy);
    end = name.indexOf("/", end) + 1;
    if (end === 0) return found;
  }
}

/** The policy that holds for a name. */
export function policyFor(table: PolicyTable, name: string): Policy | undefined {
  const above = policiesAbove(table, name);
  return above.find(({ isUnset }) => !isUnset) ?? above[0];
}

/** What the rule needs to know of a policy. */
export type PolicyForm = Pick<Policy, "need" | "replicas" | "setAt">;

/** A content of a record, with what its request chose. */
export interface Chosen extends Formed {
  readonly choice?: FormChoice | undefined;
}

/** The form that a request chose for a content, unless another policy has come since. */
export function chosenForm(
  { choice, replicas }: Chosen,
  policy: PolicyForm | undefined,
): Form | undefined {
  if (choice === undefined || choice.despite !== (policy?.setAt ?? 0)) return undefined;
  return { need: choice.need, replicas };
}

/** What decides the form of a write. */
export interface WriteFacts {
  readonly asked: { readonly need?: number | undefined; readonly replicas?: number | undefined };
  readonly source?: Chosen | undefined;
  readonly policy: PolicyForm | undefined;
  readonly replaced?: Chosen | undefined;
  readonly usualReplicas: number;
}

/** The form that a write is to have, and whether a request chose it. */
export interface WantedForm extends Form {
  readonly isChosen: boolean;
}

/**
 * Applies the rule. `replicas` without `need` means whole copies, unless it is the number that the
 * file would get anyway: programs that know no codes send a file's own number when they move it.
 * @throws {SkyringError} bad_setting
 */
export function formOfWrite(facts: WriteFacts): WantedForm {
  const { asked, source, policy, replaced, usualReplicas } = facts;
  const chosen = source && chosenForm(source, policy);
  const before = replaced && (chosenForm(replaced, undefined) ?? replaced);
  const usual = formOf(chosen ?? source ?? policy ?? before ?? { replicas: usualReplicas });
  if (asked.need === undefined) {
    const { replicas = usual.replicas } = asked;
    if (replicas !== usual.replicas) return { need: 1, replicas, isChosen: true };
    return { ...usual, isChosen: chosen !== undefined };
  }
  const { need } = asked;
  const fitting = isForm({ ...usual, need }) ? usual.replicas : replicasDefault;
  return { ...checkedForm({ need, replicas: asked.replicas ?? fitting }), isChosen: true };
}

/**
 * The fields of the record once the content is stored with `need`. A choice is noted only where a
 * conversion must know it, so a pool without policies and codes writes records as it always did.
 */
export function storedForm(
  wanted: WantedForm,
  { need, size, policy }: {
    readonly need: number;
    readonly size: number;
    readonly policy: PolicyForm | undefined;
  },
): Chosen {
  const isNoted = policy === undefined
    ? need !== wanted.need && size >= codedBytesMin
    : wanted.isChosen && !isSameForm(wanted, policy);
  return {
    replicas: wanted.replicas,
    need: need === 1 ? undefined : need,
    choice: isNoted ? { despite: policy?.setAt ?? 0, need: wanted.need } : undefined,
  };
}
