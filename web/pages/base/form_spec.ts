// A form is declared once. Its page binds the declaration to the values that it shows (form.tsx),
// and serveForm() reads a submission by the same declaration.

import * as v from "valibot";

/** What a browser sends for a field: text, whether a box is ticked, or the ticked values. */
export type Typed = string | boolean | readonly string[];
/** The same for the fields of a form. A text field that was not sent is absent. */
export type TypedValues = Readonly<Record<string, Typed>>;

/** A form with one action. */
export interface FormSpec {
  readonly action: `/ui/forms/${string}`;
  /** The hidden fields that say what the form is about. They tell the rows of a table apart. */
  readonly subject: readonly string[];
  /** An array is a group of checkboxes, and a boolean is one checkbox. The rest is text. */
  readonly fields: Readonly<Record<string, v.GenericSchema>>;
  /** Whether it shows stored values. Its handler then gets only the fields that were edited. */
  readonly edits?: true;
  /** Set if its fields are parts of one stored value, such as a number and its unit. */
  readonly isOneValue?: true;
  /** The fields of `<PasteOrUpload>`. A chosen file replaces their text. */
  readonly uploads?: readonly string[];
  /** Set if its last field chooses files of any size, which its handler reads as they arrive. */
  readonly takesFiles?: true;
  /** Fields that a refusal leaves empty, such as a login's password. It makes them `required`. */
  readonly neverShown?: readonly string[];
  /** The fields of other actions that share its `<form>`. Any other unknown field is refused. */
  readonly ignores?: readonly string[];
  /** Set if it changes nothing in the pool, as a download does. It then needs no receipt. */
  readonly onlyReads?: true;
  readonly bytesMax?: number;
  /** What its handler passes to the next page, such as a new secret. See resultType(). */
  readonly result?: v.GenericSchema;
}

/** The values that a page shows in a form's fields. */
export type Shown<Spec extends FormSpec> = {
  readonly [Name in keyof Spec["fields"]]: Spec["fields"][Name]["type"] extends "array"
    ? readonly string[]
    : Spec["fields"][Name]["type"] extends "boolean" ? boolean
    : string;
};

/** What a form is about. */
export type Subject<Spec extends FormSpec> = Readonly<Record<Spec["subject"][number], string>>;

/** What a form passes to the next page. */
export type ResultOf<Spec extends FormSpec> = Spec extends { result: v.GenericSchema }
  ? v.InferOutput<Spec["result"]>
  : never;

/** The values that were ticked and unticked in a group of checkboxes. */
export interface ListEdit {
  readonly add: readonly string[];
  readonly remove: readonly string[];
}

/** A submission that was refused, for the page that shows its form again. */
export interface RefusedForm {
  readonly action: string;
  readonly subject: Readonly<Record<string, string>>;
  readonly typed: TypedValues;
  /** The fields of `neverShown` that were filled in. */
  readonly omitted: readonly string[];
  /** The stored values against which the user edited, if the form edits. */
  readonly shown: TypedValues | undefined;
  /** The address of its page, to which "Cancel" leads. */
  readonly page: string;
  readonly message: string;
  readonly field: string | undefined;
  /** Set if `message` is a warning that the user may accept. Its further lines are a list. */
  readonly consent: string | undefined;
  /** Whether its outcome is unknown, and `typed` has all that it takes to send it again. */
  readonly maySendAgain: boolean;
  /** The `data` of the error, for a page that offers a way out. */
  readonly data: Readonly<Record<string, unknown>>;
  /** Whether it is shown at the top of the page, because no form there can show it. */
  readonly isAtTop: boolean;
}

/** The submission that has led to a page. */
export interface SentForm {
  readonly action: string;
  readonly told?: string | undefined;
  readonly result?: unknown;
}

/** What the forms of a page know about the last submission. */
export interface PageForms {
  readonly refused?: RefusedForm | undefined;
  readonly sent?: SentForm | undefined;
}

/** The ID of the element that has the reason for a refusal. */
export const refusalId = "refusal";

/**
 * Placeholders that stampForms() replaces in a finished page or live part, so that a component deep
 * in a table needs nothing from the request. Text cannot contain them, because JSX escapes it.
 */
export const stampMarks = {
  page: "<!--form-page-->",
  once: "<!--form-once-->",
  live: "form-stamp",
} as const;

/** Declares the type of a form's result, which must survive JSON. */
export function resultType<Result>(): v.GenericSchema<Result> {
  return v.custom<Result>(() => true);
}

/** The result of this form, if it has led to the page. */
export function resultOf<Spec extends FormSpec>(
  { forms: { sent } }: { readonly forms: PageForms },
  spec: Spec,
): ResultOf<Spec> | undefined {
  return sent?.action === spec.action ? sent.result as ResultOf<Spec> : undefined;
}

/** Compares the boxes that a page showed with those that came back. */
export function listEdit(shown: Typed | undefined, typed: Typed | undefined): ListEdit {
  const [before = [], after = []] = [shown, typed].map((one) => typeof one === "object" ? one : []);
  return {
    add: after.filter((one) => !before.includes(one)),
    remove: before.filter((one) => !after.includes(one)),
  };
}

/** Whether the user changed a field. Browsers send every line break as CR LF. */
export function isEdited(shown: Typed | undefined, typed: Typed | undefined): boolean {
  if (typed === undefined) return false;
  if (typeof typed === "boolean") return typed !== (shown ?? false);
  if (typeof typed === "string") {
    return typeof shown !== "string" ||
      typed.replace(/\r\n?/g, "\n") !== shown.replace(/\r\n?/g, "\n");
  }
  const { add, remove } = listEdit(shown, typed);
  return add.length + remove.length > 0;
}
