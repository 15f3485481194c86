// Labelled form fields.

import type { Child, JSX } from "hono/jsx";
import { refusalId, type TypedValues } from "./form_spec.ts";

type InputAttributes = JSX.IntrinsicElements["input"] & Refusable;

/** bindForm() sets it for the field whose value was refused. */
interface Refusable {
  readonly "data-refusal"?: string | undefined;
}

interface FieldProps extends Refusable {
  readonly label: string;
  readonly name: string;
  readonly value?: string | undefined;
  readonly placeholder?: string;
  readonly required?: boolean;
}

/**
 * Input attributes that disable autocomplete, automatic capitalization and spell checking. A spell
 * checker could send the field's text to a server.
 */
const verbatim = { autocomplete: "off", autocapitalize: "none", spellcheck: false } as const;

/** A labelled input. With `grows`, it takes the free width of its row. */
export function InputField(
  { label, grows, ...input }: InputAttributes & { readonly label: string; readonly grows?: true },
) {
  return (
    <>
      <label class={grows ? "field grow" : "field"}>
        <span>{label}</span>
        <input class="input" {...input} />
      </label>
      <FieldRefusal {...input} />
    </>
  );
}

/** The attributes of a field whose value was refused. */
export function refusalAttributes(reason: string) {
  return {
    "aria-invalid": "true",
    "aria-describedby": refusalId,
    "data-refusal": reason,
    autofocus: true,
  } as const;
}

/** The reason why a field's value was refused. It follows the field's label. */
export function FieldRefusal({ "data-refusal": text }: Refusable) {
  if (text === undefined) return null;
  return <p id={refusalId} class="field-refusal" role="alert">{text}</p>;
}

/** A field for a folder, which suggests `folders`. Its handler checks it with typedFolder(). */
export function FolderField(
  { folders, ...input }: Parameters<typeof InputField>[0] & { readonly folders: readonly string[] },
) {
  const list = `folders-${input.name}`;
  return (
    <>
      <InputField {...verbatim} {...input} list={list} />
      <datalist id={list}>{folders.map((folder) => <option value={folder} />)}</datalist>
    </>
  );
}

/** A labelled single-line input for technical text, such as an address. */
export function TextField(props: Parameters<typeof InputField>[0]) {
  return <InputField {...verbatim} {...props} />;
}

/** A search input whose label only screen readers announce. */
export function SearchField({ label, ...input }: InputAttributes & { readonly label: string }) {
  return (
    <label class="grow">
      <span class="sr">{label}</span>
      <input class="input" type="search" {...input} />
    </label>
  );
}

/** A checkbox, labelled by its children. */
export function Checkbox({ children, ...input }: InputAttributes & { readonly children?: Child }) {
  return (
    <>
      <label class="check">
        <input type="checkbox" {...input} />
        {children}
      </label>
      <FieldRefusal {...input} />
    </>
  );
}

/** A choice among `options`, each a value and its text, or among `<option>` children. */
export function SelectField(
  { label, value, options = [], grows, children, ...select }: FieldProps & {
    readonly grows?: true;
    readonly options?: Iterable<readonly [string | number, string]>;
    readonly children?: Child;
  },
) {
  return (
    <>
      <label class={grows ? "field grow" : "field"}>
        <span>{label}</span>
        <select class="select" {...select}>
          {[...options].map(([one, text]) => (
            <option value={one} selected={String(one) === value}>{text}</option>
          ))}
          {children}
        </select>
      </label>
      <FieldRefusal {...select} />
    </>
  );
}

/** The choice that a new user or bucket needs if others can reach the folder of that name. */
export function FormerAccessField({ value }: { readonly value?: string }) {
  const options = [["", "choose"], ["end", "revoke it"], ["keep", "keep it"]] as const;
  return (
    <SelectField
      label="Existing access"
      name="formerAccess"
      value={value}
      options={options}
      required
    />
  );
}

/**
 * A form field whose text can be pasted or loaded from a file. Loading needs the script
 * controls.ts. Its form lists it in `uploads`.
 */
export function PasteOrUpload(
  { label, name, value, fileLabel, ...area }: FieldProps & { readonly fileLabel: string },
) {
  return (
    <>
      <label class="field">
        <span>{label}</span>
        <textarea class="input" name={name} rows={2} {...verbatim} {...area}>{value}</textarea>
      </label>
      <FieldRefusal {...area} />
      <label class="field" data-script hidden>
        <span>{fileLabel}</span>
        <input type="file" data-file-field />
        <input type="hidden" name={`${name}File`} />
      </label>
    </>
  );
}

/** Values that a form sends without showing them. A list is sent once for each item. */
export function Hidden(values: Readonly<Record<string, TypedValues[string] | number>>) {
  return (
    <>
      {Object.entries(values).flatMap(([name, given]) =>
        (typeof given === "boolean" ? given ? ["on"] : [] : [given].flat())
          .map((value) => <input type="hidden" name={name} value={value} />)
      )}
    </>
  );
}
