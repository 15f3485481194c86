// The usual kinds of form fields, for declarations. Each message is shown at its field.

import * as v from "valibot";
import { type Reading, sizeSlip } from "../../../shared/base/units.ts";

type TextShape<Output> = v.GenericSchema<string, Output> & { readonly type: "string" };

/** Text without the spaces around it. */
export const trimmed: TextShape<string> = v.pipe(v.string(), v.trim());

/** A group of checkboxes, or a list of hidden values. */
export const ticked: v.ArraySchema<v.StringSchema<undefined>, undefined> = v.array(v.string());

/** Text that must not be empty. `prompt` is the message, such as "Enter a label". */
export function required(prompt: string): TextShape<string> {
  return v.pipe(v.string(), v.trim(), v.nonEmpty(prompt));
}

/** Text that a function reads. Its advice becomes the message. */
export function readBy<Value>(read: (text: string) => Reading<Value>): TextShape<Value> {
  return v.pipe(
    v.string(),
    v.rawTransform(({ dataset, addIssue, NEVER }) => {
      const reading = read(dataset.value.trim());
      if ("value" in reading) return reading.value;
      addIssue({ message: reading.advice });
      return NEVER;
    }),
  );
}

/** A size or a rate. A value that is probably a slip, such as one without a unit, is refused. */
export function sizeBy<Value>(read: (text: string) => Reading<Value>): TextShape<Value> {
  return readBy((text) => {
    const slip = sizeSlip(text);
    const reading = slip === undefined ? read(text) : { advice: slip };
    return "value" in reading ? reading : { advice: `Cannot use ${text}: ${reading.advice}` };
  });
}

/** The text of a size or a rate that its handler reads, checked only for slips. */
export const sizeText: TextShape<string> = sizeBy((value) => ({ value }));

/** A whole number in a range. With `empty`, the field is optional, and has that value. */
export function wholeNumber<Empty = never>(
  range: { readonly min: number; readonly max: number; readonly empty?: Empty },
): TextShape<number | Empty> {
  const { min, max } = range;
  return readBy<number | Empty>((text) => {
    if (text === "" && "empty" in range) return { value: range.empty as Empty };
    const isValid = /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max;
    const [from, to] = [min, max].map((bound) => bound.toLocaleString("en"));
    return isValid
      ? { value: Number(text) }
      : { advice: `Enter a whole number from ${from} to ${to}` };
  });
}
