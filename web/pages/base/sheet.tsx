// A form in a dialog. With script it opens over the page; without it, its own address shows it.

import type { Child } from "hono/jsx";
import { Form, type FormProps, FormRefusal } from "./form.tsx";
import { refusalId } from "./form_spec.ts";

interface SheetProps {
  /** Also the end of the link that opens it. */
  readonly id: string;
  readonly form: FormProps;
  readonly title: string;
  readonly says?: string;
  readonly deed: string;
  readonly risky?: boolean;
  readonly children?: Child;
}

/** The dialog of a declared form. After a refusal it is open. Its first button changes nothing. */
export function FormSheet(
  { id, form, title, says, deed, risky = false, children }: SheetProps,
) {
  const { refused } = form;
  const isAtField = refused && String(<>{children}</>).includes(` id="${refusalId}"`);
  return (
    <dialog class="sheet" id={id} aria-labelledby={`${id}-h`} open={refused !== undefined}>
      <Form {...form} look="">
        <div class="sheet-head">
          <h2 class="sheet-title" id={`${id}-h`}>{title}</h2>
          {says !== undefined && <p>{says}</p>}
        </div>
        {(children !== undefined || refused) && (
          <div class="sheet-body">
            {!isAtField && <FormRefusal refused={refused} />}
            {children}
          </div>
        )}
        <div class="sheet-foot">
          <a class="btn" href={refused?.page ?? "#main"} data-close>Cancel</a>
          <button type="submit" class={`btn ${risky ? "btn-risk" : "btn-main"}`}>{deed}</button>
        </div>
      </Form>
    </dialog>
  );
}

/** A button in a table row that first shows a warning, and then the button that acts. */
export function Confirm({ label, warning, children }: {
  readonly label: Child;
  readonly warning: string;
  readonly children?: Child;
}) {
  return (
    <details class="confirm">
      <summary class="btn">{label}</summary>
      <p>{warning}</p>
      {children}
    </details>
  );
}
