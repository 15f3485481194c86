// Renders declared forms (form_spec.ts), with the input and the reason of a refusal.
//
// Fields get their values as props. A JSX context would not reach them: the compiler renders a
// component inside a plain element before the provider around that element runs.

import { raw } from "hono/html";
import type { Child, JSX } from "hono/jsx";
import { Checkbox, Hidden, refusalAttributes } from "./fields.tsx";
import {
  type FormSpec,
  isEdited,
  listEdit,
  type PageForms,
  refusalId,
  type RefusedForm,
  type Shown,
  stampMarks,
  type Subject,
  type Typed,
  type TypedValues,
} from "./form_spec.ts";
import { Notice, Refusal, TextNotice } from "./picture.tsx";

/** The props of `<Form>` that bindForm() makes. */
export interface FormProps {
  readonly spec: Pick<FormSpec, "action" | "onlyReads" | "neverShown" | "takesFiles">;
  readonly hidden: TypedValues;
  readonly refused?: RefusedForm | undefined;
}

interface FieldAttributes {
  readonly name: string;
  readonly "aria-invalid"?: "true";
  readonly "aria-describedby"?: string;
  readonly autofocus?: true;
  readonly required?: true;
  /** The components of fields.tsx show it below the field. */
  readonly "data-refusal"?: string;
}

/** The attributes of a text field or a select. */
export type BoundField = FieldAttributes & { readonly value: string };

/** A form with the values of its fields. */
export interface BoundForm<Spec extends FormSpec> {
  readonly props: FormProps;
  /** Set if this form was just refused. */
  readonly refused: RefusedForm | undefined;
  text(name: keyof Spec["fields"] & string): BoundField;
  /** The attributes of a checkbox, or with `value` of one of several boxes or radio buttons. */
  box(
    name: keyof Spec["fields"] & string,
    value?: string,
  ): FieldAttributes & { readonly value?: string; readonly checked: boolean };
}

type WithForms = { readonly forms: PageForms };
type Binding<Spec extends FormSpec> =
  & (Spec["subject"] extends readonly [] ? { readonly subject?: undefined }
    : { readonly subject: Subject<Spec> })
  & (Spec extends { edits: true } ? { readonly shown: Shown<Spec> }
    : { readonly shown?: Partial<Shown<Spec>> })
  & {
    /** Hidden fields that a refusal renews, such as the version that the page shows. */
    readonly given?: Partial<Shown<Spec>>;
  };

const noticeMark = "data-form-notice";

/** Binds a form to the values that it shows, or to those that were just refused. */
export function bindForm<Spec extends FormSpec>(
  { forms }: WithForms,
  spec: Spec,
  binding: Binding<Spec>,
): BoundForm<Spec> {
  const { subject = {}, shown = {}, given } = binding as Partial<Record<string, TypedValues>>;
  const isThis = forms.refused?.action === spec.action && !forms.refused.isAtTop &&
    Object.entries(subject).every(([name, value]) => forms.refused?.subject[name] === value);
  const refused = isThis ? forms.refused : undefined;
  // The user's number must not appear beside someone else's unit.
  const before = spec.isOneValue ? { ...shown, ...refused?.shown, ...refused?.typed } : shown;
  const { values, base } = refused ? withEdits(before, refused) : { values: shown, base: shown };
  const compared = spec.isOneValue ? { ...shown, ...refused?.shown } : base;
  const attributesOf = (name: string): FieldAttributes => ({
    name,
    // Without it, the retry would save the other fields and silently keep the old secret.
    ...refused?.omitted.includes(name) && { required: true },
    ...refused?.field === name && refused.consent === undefined &&
      refusalAttributes(refused.message),
  });
  const hidden = { ...subject, ...given, ...spec.edits && { _shown: JSON.stringify(compared) } };
  return {
    props: { spec, hidden, refused },
    refused,
    text: (name) => ({ ...attributesOf(name), value: String(values[name] ?? "") }),
    box: (name, value) => ({
      ...attributesOf(name),
      ...value !== undefined && { value },
      checked: value === undefined ? values[name] === true : [values[name]].flat().includes(value),
    }),
  };
}

/** The props of a form without visible fields. Its refusal appears at the top of the page. */
export function buttonForm<Spec extends FormSpec>(
  spec: Spec,
  hidden: NoInfer<Subject<Spec> & Partial<Shown<Spec>>>,
): FormProps {
  return { spec, hidden: { ...hidden as TypedValues, ...spec.edits && { _shown: "{}" } } };
}

/** The `<form>`. A reason that none of its fields shows appears above them. */
export function Form(
  { spec, hidden, refused, look = "form", children, ...attributes }:
    & FormProps
    & Omit<JSX.IntrinsicElements["form"], "hidden">
    & { readonly look?: string; readonly children?: Child },
) {
  const content = htmlOf(children);
  return (
    <form
      method="post"
      action={spec.action}
      class={look || undefined}
      enctype={spec.takesFiles && "multipart/form-data"}
      autocomplete="off"
      data-never-shown={spec.neverShown?.join(" ")}
      {...attributes}
    >
      {raw(stampMarks.page + (spec.onlyReads ? "" : stampMarks.once))}
      <Hidden {...hidden} />
      {!content.includes(` id="${refusalId}"`) && <FormRefusal refused={refused} />}
      {raw(content)}
      <WayOut refused={refused} />
    </form>
  );
}

/** A form that is one button, for table rows and live parts. `given` are its hidden values. */
export function ActionButton<Spec extends FormSpec>(
  { spec, given, look = "btn", children }: {
    readonly spec: Spec;
    readonly given: NoInfer<Subject<Spec> & Partial<Shown<Spec>>>;
    /** The classes of the button. */
    readonly look?: string;
    readonly children?: Child;
  },
) {
  return (
    <Form {...buttonForm(spec, given)} look="">
      <button type="submit" class={look || undefined}>{children}</button>
    </Form>
  );
}

/** The reason for a refusal, or a warning with the box that accepts it. */
export function FormRefusal({ refused }: Pick<FormProps, "refused">) {
  if (refused === undefined) return null;
  return (
    <div id={refusalId} class="form-refusal" role="alert" tabindex={-1} autofocus>
      {refused.consent === undefined ? <Refusal text={refused.message} /> : (
        <>
          <Warning text={refused.message} />
          <Checkbox name="_consent" value={refused.consent}>Do it anyway</Checkbox>
          <p class="quiet">Nothing has changed yet. To go ahead, tick the box and submit again.</p>
        </>
      )}
    </div>
  );
}

/** What the last form did, or why it was refused if no form on the page says that. */
export function FormNotice({ frame: { forms } }: { readonly frame: WithForms }) {
  const { refused, sent } = forms;
  const mark = { [noticeMark]: "" };
  if (refused?.isAtTop) {
    return (
      <div id={refusalId} class="outcome" role="alert" tabindex={-1} autofocus {...mark}>
        {refused.consent === undefined && !refused.maySendAgain
          ? <Refusal text={refused.message} />
          : <Confirmation refused={refused} />}
        <WayOut refused={refused} />
      </div>
    );
  }
  if (sent?.told === undefined) return null;
  return (
    <div class="outcome" role="status" {...mark}>
      <TextNotice sign="seeding">{sent.told}</TextNotice>
    </div>
  );
}

/** A page's content, with the notice at the start of `<main>` unless the page has placed it. */
export function withFormNotice(children: Child, frame: WithForms): Child {
  const notice = htmlOf(<FormNotice frame={frame} />);
  if (notice === "") return children;
  const content = htmlOf(children);
  if (content.includes(` ${noticeMark}=""`)) return raw(content);
  return raw(content.replace(/<main[^>]*>/, (start) => start + notice));
}

/** Leads from a refusal to the page that removes its cause. */
function WayOut({ refused }: Pick<FormProps, "refused">) {
  const { held, quota } = refused?.data ?? {};
  if (!held && quota === undefined) return null;
  return (
    <p class="way-out">
      <a href="/ui/space">{held ? "Review the hold…" : "Free up space…"}</a>
    </p>
  );
}

function Warning({ text }: { readonly text: string }) {
  const [first, ...lines] = text.split("\n");
  if (lines.length === 0) return <TextNotice sign="suspect" tone="wanted">{first}</TextNotice>;
  return (
    <Notice sign="suspect" tone="wanted">
      <div>
        <p>{first}</p>
        <ul class="lines">{lines.map((line) => <li>{line}</li>)}</ul>
      </div>
    </Notice>
  );
}

/** Carries the submission itself, because the page may lack its form, such as an "Undo". */
function Confirmation({ refused }: { readonly refused: RefusedForm }) {
  const { action, subject, typed, shown, consent } = refused;
  const hidden = {
    ...subject,
    ...typed,
    ...shown && { _shown: JSON.stringify(shown) },
    ...consent !== undefined && { _consent: consent },
  };
  return (
    <Form spec={{ action: action as FormSpec["action"] }} hidden={hidden} look="stack">
      <Warning text={refused.message} />
      <div class="acts">
        <button type="submit" class="btn btn-risk">
          {consent === undefined ? "Send again" : "Do it anyway"}
        </button>
        <a class="btn" href={refused.page}>Cancel</a>
      </div>
    </Form>
  );
}

/**
 * Applies the user's edits to the stored values, so that untouched fields are up to date. An edited
 * field keeps its old `base`, because a conflict on it may not have been reported yet.
 */
function withEdits(
  stored: TypedValues,
  { typed, shown }: RefusedForm,
): Record<"values" | "base", TypedValues> {
  if (shown === undefined) return { values: { ...stored, ...typed }, base: stored };
  const [values, base]: [Record<string, Typed>, Record<string, Typed>] = [{}, {}];
  for (const [name, now] of Object.entries(stored)) {
    const [before = now, after] = [shown[name], typed[name]];
    [values[name], base[name]] = [now, now];
    if (after === undefined || !isEdited(before, after)) continue;
    if (typeof now === "object") {
      const { add, remove } = listEdit(before, after);
      values[name] = [...now.filter((one) => !remove.includes(one)), ...add];
    } else [values[name], base[name]] = [after, before];
  }
  return { values, base };
}

function htmlOf(children: Child): string {
  return String(<>{children}</>);
}
