// Finds the submissions that a page offers, and fills them in with the samples.

import { attributeOf, type Control, formsIn, type PageForm } from "../../http/html_forms.ts";
import { recoveryKeyIn } from "../backup_setup.ts";
import { samples } from "./samples.ts";

/** A form with the button that sends it to `action`. */
export interface Offer extends PageForm {
  /** The name and value of that button, if it has them. */
  readonly button: readonly [string, string] | undefined;
  /** False for a button with its own action in another action's form. */
  readonly isMain: boolean;
}

/** A field's value. That of a group is its ticked boxes. */
export type Values = Record<string, readonly string[]>;

/** The first offer of each action on a page. */
export function offersIn(page: string): Map<string, Offer> {
  const offers = new Map<string, Offer>();
  for (const form of formsIn(page)) {
    const buttons = (form.html.match(/<button\b[^>]*>/g) ?? [])
      .filter((tag) => attributeOf(tag, "type") !== "button");
    for (const tag of buttons) {
      const [name, value = ""] = [attributeOf(tag, "name"), attributeOf(tag, "value")];
      const action = attributeOf(tag, "formaction") ?? form.action;
      if (offers.has(action) || !action.startsWith("/ui/forms/")) continue;
      const button = name === undefined ? undefined : [name, value] as const;
      offers.set(action, { ...form, action, button, isMain: action === form.action });
    }
  }
  return offers;
}

/** What the visible fields hold. */
export function valuesOf({ controls, fields }: Offer): Values {
  const names = controls.filter(isVisible).map(({ name }) => name);
  return Object.fromEntries(names.map((name) => [name, fields.getAll(name)]));
}

/** The values that each visible field could get instead of its own. */
export function choicesOf(
  offer: Offer,
  known: Readonly<Record<string, string>>,
): Record<string, (readonly string[])[]> {
  const variables = { ...known, shownKey: recoveryKeyIn(offer.html) };
  return Object.fromEntries(
    Object.entries(valuesOf(offer)).map(([name, now]) => {
      const all = offer.controls.filter((one) => one.name === name && isVisible(one));
      const [{ type, options, value }] = all as [Control];
      const isText = !/^(select|radio|checkbox)$/.test(type);
      const given = samples[sampleKey(offer, name)] ??
        (isText ? samples[name] ?? [] : undefined);
      const choices = given?.map((text) => [text.replace(/\$(\w+)/, (_, one) => variables[one])]) ??
        (type === "checkbox"
          ? [now.includes(value) ? now.filter((one) => one !== value) : [...now, value]]
          : (type === "radio" ? all.map((one) => one.value) : options).map((one) => [one]));
      return [name, choices.filter((one) => String(one) !== String(now))];
    }),
  );
}

/** The fields that a user fills in or ticks so that a form that edits nothing succeeds. */
export function neededIn(offer: Offer): string[] {
  return offer.controls.filter(isVisible).filter(({ name, type, tag }) =>
    !/^(select|radio|checkbox)$/.test(type) || /^(force|pick)$/.test(name) ||
    sampleKey(offer, name) in samples ||
    attributeOf(tag, "required") !== undefined && !offer.fields.get(name)
  ).map(({ name }) => name);
}

/** What a browser sends after these edits. */
export function bodyOf({ fields, button }: Offer, edits: Values): URLSearchParams {
  const body = new URLSearchParams(fields);
  for (const [name, values] of Object.entries(edits)) {
    body.delete(name);
    for (const value of values) body.append(name, value);
  }
  if (button) body.append(...button);
  return body;
}

function sampleKey({ action }: Offer, name: string): string {
  return `${action.replace("/ui/forms/", "")} ${name}`;
}

function isVisible({ name, type, tag }: Control): boolean {
  return !/^(hidden|submit|file)$/.test(type) && !name.startsWith("_") &&
    !/\s(disabled|readonly|hidden)\b/.test(tag.slice(0, tag.indexOf(">")));
}
