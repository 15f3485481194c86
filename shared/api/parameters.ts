// The parameters of paths and queries. Each has the type of its value, not of its text: a switch is
// a boolean, and a count is a number.

import * as v from "valibot";
import { text, whole } from "./fields.ts";

/** The schema of a parameter, with its description for the API reference. */
export type Parameter<Shape = v.GenericSchema> = Shape & { readonly about: string };

/** Items on one page of a list. */
export const pageLimitMax = 1_000;
/** The same if a request has no `limit`. */
export const pageLimitDefault = 100;

/** The query of a list. */
export const pageParameters = {
  limit: withDefault(whole(1, pageLimitMax), pageLimitDefault, "The most items to return"),
  cursor: optional(text, "The `next` of the previous page"),
};

/** A parameter that every request must have. */
export function required<Shape extends v.GenericSchema>(
  shape: Shape,
  about: string,
): Parameter<Shape> {
  return { ...shape, about };
}

/** A parameter that is undefined if a request omits it. */
export function optional<Shape extends v.GenericSchema>(
  shape: Shape,
  about: string,
): Parameter<v.OptionalSchema<Shape, undefined>> {
  return { ...v.optional(shape), about };
}

/** A parameter that has the value `usual` if a request omits it. */
export function withDefault<Shape extends v.GenericSchema>(
  shape: Shape,
  usual: v.InferInput<Shape> & (string | number | boolean),
  about: string,
): Parameter<v.OptionalSchema<Shape, typeof usual>> {
  return { ...v.optional(shape, usual), about };
}

/** A switch that is off by default. */
export function onOff(about: string) {
  return withDefault(v.boolean(), false, about);
}

/** The value of a switch in a query; undefined if the text is not a valid one. */
export function switchValue(given: string | null): boolean | undefined {
  if (given === "1" || given === "true") return true;
  return given === "0" || given === "false" ? false : undefined;
}
