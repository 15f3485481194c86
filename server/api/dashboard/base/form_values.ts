// Reads a submission by its form's declaration, and names the field of a refusal.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import { type ErrorCode, isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import {
  type FormSpec,
  isEdited,
  listEdit,
  type RefusedForm,
  type Typed,
  type TypedValues,
} from "../../../../web/pages/base/form_spec.ts";
import { decodeText } from "../../../platform/disk/text_file.ts";

/** What a browser has sent. */
export type Submission = Pick<RefusedForm, "action" | "subject" | "typed" | "shown">;

const quotedMax = 200;
const ownFields = ["_page", "_once", "_shown", "_consent"];
const shownShape = v.pipe(
  v.string(),
  v.parseJson(),
  v.record(v.string(), v.union([v.string(), v.boolean(), v.array(v.string())])),
);
/** For a schema without a message of its own, such as that of a select. */
const message = "Choose one of the offered values";

/** The refusal of one field's value. The form shows `text` at that field. */
export function fieldError(
  field: string,
  text: string,
  code: ErrorCode = "bad_setting",
): SkyringError {
  return new SkyringError(code, text, { data: { field } });
}

/** Shows a refusal of this work at a field. An outage or a warning concerns no field. */
export async function atField<Result>(field: string, work: Promise<Result>): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    throw isRefusal(error) && !error.retriable ? withField(field, error) : error;
  }
}

/** The same refusal, shown at a field. */
export function withField(field: string, { code, message, data }: SkyringError): SkyringError {
  return new SkyringError(code, message, { data: { ...data, field } });
}

/** @throws {SkyringError} conflict if the fields come from no page of this release */
export function readSubmission(spec: FormSpec, fields: URLSearchParams): Submission {
  const shown = v.safeParse(shownShape, fields.get("_shown"));
  const isStamped = fields.has("_page") && (spec.onlyReads || fields.get("_once"));
  if (!isStamped || (spec.edits && !shown.success)) {
    throw new SkyringError("conflict", "Cannot use this form: its page is outdated. Reload it");
  }
  for (const name of spec.uploads ?? []) takeUpload(fields, name);
  const typed: Record<string, Typed> = {};
  for (const [name, { type }] of Object.entries(spec.fields)) {
    if (type === "array") typed[name] = fields.getAll(name);
    else if (type === "boolean") typed[name] = fields.has(name);
    else if (fields.has(name)) typed[name] = fields.get(name) ?? "";
  }
  return {
    action: spec.action,
    subject: Object.fromEntries(spec.subject.map((name) => [name, fields.get(name) ?? ""])),
    typed,
    shown: spec.edits && shown.success ? shown.output : undefined,
  };
}

/** Refuses a field that the handler would silently drop. @throws {SkyringError} bad_setting */
export function refuseStrayFields(spec: FormSpec, fields: URLSearchParams): void {
  const known = [...ownFields, ...spec.subject, ...Object.keys(spec.fields), ...spec.ignores ?? []];
  const stray = [...fields.keys()].find((name) => !known.includes(name));
  if (stray === undefined) return;
  throw new SkyringError("bad_setting", `This form cannot save the field “${stray.slice(0, 64)}”`);
}

/** The checked values; of a form that edits, only the edited ones. @throws as fieldError() */
export function valuesOf(spec: FormSpec, { typed, shown }: Submission): Record<string, unknown> {
  const values: Record<string, unknown> = {};
  for (const [name, shape] of Object.entries(spec.fields)) {
    if (shown !== undefined && !isEdited(shown[name], typed[name])) continue;
    if (shown !== undefined && shape.type === "array") {
      values[name] = listEdit(shown[name], typed[name]);
      continue;
    }
    const input = typed[name] ?? (shape.type === "optional" ? undefined : "");
    const parsed = v.safeParse(shape, input, { abortEarly: true, message });
    if (!parsed.success) throw fieldError(name, parsed.issues[0].message);
    values[name] = parsed.output;
  }
  return values;
}

/**
 * Refuses if the user and someone else have changed one field to different values. The error's
 * `seen` has the stored values as JSON, which the refused form then counts as shown.
 * @throws {SkyringError} conflict
 */
export function refuseConflict(
  { isOneValue }: FormSpec,
  { typed, shown = {}, stored }: Submission & { readonly stored: TypedValues },
): void {
  const names = Object.keys(stored)
    .filter((name) => typeof stored[name] === "string" && shown[name] !== undefined);
  for (const parts of isOneValue ? [names] : names.map((name) => [name])) {
    const differ = (one: TypedValues, other: TypedValues) =>
      parts.some((name) => isEdited(one[name], other[name]));
    if (!differ(shown, typed) || !differ(shown, stored) || !differ(stored, typed)) continue;
    const [field = ""] = parts;
    const now = parts.map((name) => stored[name]).join(" ").trim();
    const quoted = now.length > quotedMax ? `${now.slice(0, quotedMax).toWellFormed()}…` : now;
    const change = stored[field] === ""
      ? "cleared this field"
      : `changed this field to “${quoted}”`;
    const text = `Someone else has ${change} since you opened the page. ` +
      "Save again to replace their change with yours";
    const seen = JSON.stringify(Object.fromEntries(parts.map((name) => [name, stored[name]])));
    throw new SkyringError("conflict", text, { data: { field, seen } });
  }
}

/** Puts a chosen file's text into its field, where a refusal also shows it. */
function takeUpload(fields: URLSearchParams, name: string): void {
  const bytes = Buffer.from(fields.get(`${name}File`) ?? "", "base64");
  fields.delete(`${name}File`);
  if (bytes.length === 0) return;
  try {
    fields.set(name, decodeText(bytes));
  } catch {
    // The handler refuses a file that is no text as it does any other wrong value.
    fields.set(name, bytes.toString());
  }
}
