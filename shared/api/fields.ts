// The parts from which the shapes of the API are made. A shape is the one description of a JSON
// answer: it types the handler, gives the schema in /api/openapi.json, and readers pick their
// fields from it. Later versions may add fields and values, and never take one away.

import * as v from "valibot";
import { count, time } from "../base/number_shapes.ts";

export { count, time };

/** The shape of an answer, with the name of its schema in the API's description. */
export type AnswerShape = v.GenericSchema & { readonly title: string };

/** A value that has this shape. */
export type Shaped<Shape extends v.GenericSchema> = DeepReadonly<v.InferOutput<Shape>>;

/** A value that its reader must not change. */
export type DeepReadonly<T> = T extends object ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> }
  : T;

/** Any string. */
export const text = v.string();
/** A list of strings. */
export const texts = v.array(text);
/** A size. */
export const bytes = v.pipe(count, v.description("Bytes"));
/** A part of a whole. */
export const share = v.pipe(v.number(), v.description("From 0 to 1"));
/** The id of content. */
export const cid = v.pipe(text, v.description("CIDv1 in base32"));
/** The same for a reader that puts it into a path. */
export const checkedCid = v.pipe(text, v.regex(/^[A-Za-z0-9]{1,128}$/));
/** An object whose fields the API does not promise. */
export const anyObject: v.GenericSchema<object> = v.looseObject({});
/** The fields of an address that people open. */
export const link = {
  url: v.pipe(text, v.description("The URL path on the node that responded")),
  address: v.optional(
    v.pipe(text, v.description("The same path under the pool's or --advertise URL")),
  ),
  poolAddress: v.optional(
    v.pipe(
      text,
      v.description("The same path under the address that the dashboard shows; may need mDNS"),
    ),
  ),
};

/** A whole number from `min` to `max`. */
export function whole(min: number, max: number): v.GenericSchema<number> {
  return v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max));
}

/** The shape of an answer. */
export function answer<Shape extends v.GenericSchema>(
  title: string,
  shape: Shape,
): Shape & { readonly title: string } {
  return { ...shape, title };
}

/** The shape of one page of a list. */
export function listOf<Item extends v.GenericSchema>(item: Item) {
  return v.object({
    items: v.array(item),
    next: v.nullable(v.pipe(text, v.description("The cursor of the next page"))),
  });
}

/**
 * The fields of a shape that a reader uses. The result checks only their types, because a later
 * node may send other numbers, and words that a list of this version lacks.
 */
export function fieldsOf<Entries extends v.ObjectEntries, const Key extends keyof Entries>(
  shape: { readonly entries: Entries },
  keys: readonly Key[],
): v.ObjectSchema<Pick<Entries, Key>, undefined> {
  const picked = keys.map((key) => [key, tolerant(shape.entries[key] as v.GenericSchema)]);
  return v.object(Object.fromEntries(picked) as Pick<Entries, Key>);
}

/** A whole shape for a reader, as tolerant as the result of fieldsOf(). */
export function allFieldsOf<Entries extends v.ObjectEntries>(
  shape: { readonly entries: Entries },
): v.ObjectSchema<Entries, undefined> {
  return fieldsOf(shape, Object.keys(shape.entries)) as v.ObjectSchema<Entries, undefined>;
}

/** A shape that checks only the types of another one. */
export function tolerant(shape: v.GenericSchema): v.GenericSchema {
  if (shape.type === "picklist") return v.union([v.string(), v.number()]);
  if (shape.type === "number") return v.number();
  if ("item" in shape) return v.array(tolerant(shape.item as v.GenericSchema));
  if ("wrapped" in shape) {
    const inner = tolerant(shape.wrapped as v.GenericSchema);
    if (shape.type === "nullable") return v.nullable(inner);
    return shape.type === "nullish" ? v.nullish(inner) : v.optional(inner);
  }
  if (shape.type === "union" && "options" in shape) {
    return v.union((shape.options as v.GenericSchema[]).map(tolerant));
  }
  return shape.type === "object"
    ? allFieldsOf(shape as v.ObjectSchema<v.ObjectEntries, undefined>)
    : shape;
}
