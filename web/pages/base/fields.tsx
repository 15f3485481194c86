// Labelled form fields.

interface FieldProps {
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

/** A labelled single-line input for technical text, such as an address. */
export function TextField({ label, ...input }: FieldProps) {
  return (
    <label class="field">
      <span>{label}</span>
      <input class="input" {...verbatim} {...input} />
    </label>
  );
}

/** A choice among `options`, each a value and its text. */
export function SelectField({ label, name, value, options }: FieldProps & {
  readonly options: Iterable<readonly [string | number, string]>;
}) {
  return (
    <label class="field">
      <span>{label}</span>
      <select class="select" name={name}>
        {[...options].map(([one, text]) => (
          <option value={one} selected={String(one) === value}>{text}</option>
        ))}
      </select>
    </label>
  );
}

/**
 * A form field whose text can be pasted or loaded from a file. Loading needs the script
 * file_field.js. The server reads the submitted value with pastedOrUploaded().
 */
export function PasteOrUpload(
  { label, name, value, fileLabel }: FieldProps & { readonly fileLabel: string },
) {
  return (
    <>
      <label class="field">
        <span>{label}</span>
        <textarea class="input" name={name} rows={2} {...verbatim}>{value}</textarea>
      </label>
      <label class="field" data-script hidden>
        <span>{fileLabel}</span>
        <input type="file" data-file-field />
        <input type="hidden" name={`${name}File`} />
      </label>
    </>
  );
}

/** Values that a form sends without showing them. */
export function Hidden(values: Readonly<Record<string, string | number>>) {
  return (
    <>
      {Object.entries(values).map(([name, value]) => (
        <input type="hidden" name={name} value={value} />
      ))}
    </>
  );
}
