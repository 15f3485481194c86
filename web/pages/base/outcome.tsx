// What became of the form that was just sent.

import type { Child } from "hono/jsx";
import { SelectField } from "./fields.tsx";
import { Refusal, TextNotice } from "./picture.tsx";

/**
 * A form with this field is refused with a warning if it would delete data. The confirmation sends
 * it again without the field, so scripts that post the form need no extra field.
 */
export const reviewField = "review";

/** A change that awaits confirmation. */
export interface PendingChange {
  readonly warning: string;
  readonly action: string;
  readonly fields: URLSearchParams;
  /** Where "Cancel" leads. */
  readonly back: string;
}

/** `told` and `refusal` are null on a page that no form led to. */
export interface FormOutcome {
  readonly told: string | null;
  readonly refusal: string | null;
  readonly pendingChange?: PendingChange | undefined;
}

/** The notice at the top of the page. */
export function Outcome({ told, refusal, pendingChange }: FormOutcome) {
  if (pendingChange) return <ConfirmChange {...pendingChange} label="Save anyway" />;
  if (told === null && refusal === null) return null;
  return (
    <div class="outcome" role={refusal === null ? "status" : "alert"}>
      <Refusal text={refusal} />
      {told !== null && <TextNotice sign="seeding">{told}</TextNotice>}
    </div>
  );
}

/** A warning with a button that submits the change. */
export function ConfirmChange(
  { warning, action, fields, back, label }: PendingChange & { readonly label: string },
) {
  return (
    <form method="post" action={action} class="stack block-end">
      <div role="alert">
        <TextNotice sign="suspect" tone="wanted">{warning}</TextNotice>
      </div>
      {[...fields].map(([name, value]) => <input type="hidden" name={name} value={value} />)}
      <div class="acts">
        <button type="submit" class="btn btn-risk">{label}</button>
        <a class="btn" href={back}>Cancel</a>
      </div>
    </form>
  );
}

/**
 * The result of a form that is answered without a redirect. It takes the focus, so that "Undo" is
 * one Tab away. visit.ts puts `address` into the address bar, so that a reload repeats nothing.
 */
export function FormResult({ address, row, children }: {
  readonly address: string;
  /** The name of the row at which the arrow keys continue (selection.ts). */
  readonly row?: string | undefined;
  readonly children?: Child;
}) {
  return (
    <div class="form-result" tabindex={-1} autofocus data-address={address} data-row={row}>
      {children}
    </div>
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
