// Reads a form into a draft, and writes a draft back.
//
// A draft has all fields and the version that they were based on. A restored form is therefore the
// same as a page that stayed open, and the node detects a conflict in the same way.

import { fingerprint } from "../page/storage.ts";
import type { Draft } from "./draft_store.ts";

type Field = HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement;

const basisNames = /^(_shown|cid|version)$/;
/** A field with such a name is a secret even if its page does not mark it with `data-secret`. */
const secretNames = /password|passphrase|secret|token|credentials|^(key|code|url|link)$/i;
const urlWithPassword = /^\s*\w+:\/\/[^/\s]*@/;
const textTypes = /^(text|textarea|search|url|email|number|date|time|datetime-local)$/;

/** Identifies a form by its action and its subject. */
export function keyOf(form: HTMLFormElement): string {
  const subject = hiddenFieldsOf(form)
    .filter((field) => !field.matches("[name^=_], [data-secret]") && !basisNames.test(field.name))
    .map(({ name, value }) => [name, value]);
  return fingerprint(JSON.stringify([form.getAttribute("action"), subject]));
}

/** The form's input as a draft. One `withSecrets` must not be stored. */
export function draftOf(form: HTMLFormElement, { withSecrets = false } = {}): Draft {
  const values: Record<string, string> = {};
  const omitted: string[] = [];
  for (const [key, field] of fieldsOf(form)) {
    if (withSecrets || !isSecret(field)) {
      values[key] = isBox(field) ? String(field.checked) : field.value;
    } else if (field.value !== "") omitted.push(key);
  }
  const basis = hiddenFieldsOf(form).filter(({ name }) => basisNames.test(name));
  return { values, omitted, basis: Object.fromEntries(basis.map((it) => [it.name, it.value])) };
}

/** The text fields in which a draft differs from what the page came with. */
export function editedFields(form: HTMLFormElement, { values }: Draft): Field[] {
  return [...fieldsOf(form)].filter(([key, field]) =>
    textTypes.test(field.type) && "defaultValue" in field && values[key] !== undefined &&
    values[key] !== field.defaultValue.replace(/\r\n?/g, "\n")
  ).map(([, field]) => field);
}

/** Fills a form. @returns a function that puts back what the page came with */
export function applyDraft(form: HTMLFormElement, { values, basis, omitted }: Draft): () => void {
  const undos: (() => void)[] = [() => HTMLFormElement.prototype.reset.call(form)];
  for (const [key, field] of fieldsOf(form)) {
    const value = values[key];
    // Without its password, a restored form could create an open link.
    if (omitted.includes(key) && !field.required) {
      field.required = true;
      undos.push(() => field.required = false);
      reveal(field);
    }
    if (value === undefined) continue;
    if (isBox(field)) field.checked = value === "true";
    else field.value = value;
  }
  for (const field of hiddenFieldsOf(form)) {
    const { name, value } = field;
    if (!basisNames.test(name)) continue;
    field.value = basis[name] ?? value;
    undos.push(() => field.value = value);
  }
  return () => undos.forEach((undo) => undo());
}

/** Opens the folded boxes around a field. */
export function reveal(field: Element): void {
  for (let box; (box = field.closest("details:not([open])"));) box.setAttribute("open", "");
}

/** The fields that the user can change, each under a key that is unique in the form. */
function fieldsOf(form: HTMLFormElement): Map<string, Field> {
  const fields = new Map<string, Field>();
  for (const field of form.querySelectorAll<Field>("input[name], textarea[name], select[name]")) {
    // Consent must be given anew: names with "_", and boxes that must be ticked.
    const skipped = "[name^=_], [type=hidden], [type=file], [type=checkbox][required], [readonly]";
    if (field.matches(skipped)) continue;
    let key = isBox(field) ? `${field.name}=${field.value}` : field.name;
    while (fields.has(key)) key += "+";
    fields.set(key, field);
  }
  return fields;
}

function hiddenFieldsOf(form: HTMLFormElement): HTMLInputElement[] {
  return [...form.querySelectorAll<HTMLInputElement>("input[type=hidden]")];
}

function isBox(field: Field): field is HTMLInputElement & { type: "checkbox" | "radio" } {
  return field.type === "checkbox" || field.type === "radio";
}

function isSecret(field: Field): boolean {
  if (field.matches("[type=password], [data-secret], [autocomplete=one-time-code]")) return true;
  if (field.form?.getAttribute("data-never-shown")?.split(" ").includes(field.name)) return true;
  if (!textTypes.test(field.type)) return false;
  return secretNames.test(field.name) ||
    field.type !== "textarea" && urlWithPassword.test(field.value);
}
