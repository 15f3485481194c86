// Complete responses for fake nodes, because clients check every field that an answer declares.

import type * as v from "valibot";

const emptyValues: Readonly<Record<string, unknown>> = {
  string: "",
  number: 0,
  boolean: false,
  nullable: null,
  record: {},
};

/** The value with this shape that has the `given` fields, and empty ones otherwise. */
export function exampleOf(shape: v.GenericSchema, given?: unknown): unknown {
  const { type, entries, item, options } = shape as v.GenericSchema & {
    readonly entries?: v.ObjectEntries;
    readonly item?: v.GenericSchema;
    readonly options?: readonly unknown[];
  };
  if (item) return ((given ?? []) as readonly unknown[]).map((one) => exampleOf(item, one));
  if (!entries) return given ?? (type === "picklist" ? options?.[0] : emptyValues[type]);
  return Object.fromEntries(
    Object.entries(entries).map(([key, field]) => [key, exampleOf(field, Object(given)[key])]),
  );
}
