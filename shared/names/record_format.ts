// How the JSON of an internal record becomes the value that the engine uses, and back. A kind whose
// stored form has changed over the releases has a format in shared/formats/. For any other kind,
// the schema's output is the value.

import * as v from "valibot";

/** The pure conversions between all stored forms of a record and the engine's one type. */
export interface RecordFormat<Value, Stored = unknown> {
  /** Accepts what any release has stored. */
  readonly schema: v.GenericSchema<unknown, Stored>;
  /** Runs once, when a record is decoded. It keeps the fields that it does not know. */
  upgrade(stored: Stored): Value;
  /** The inverse. The previous release must read its result with the same meaning. */
  toStored(value: Value): Stored;
}

/** A kind's format, or only its schema if it needs no conversion. */
export type RecordShape<Value> = v.GenericSchema<unknown, Value> | RecordFormat<Value>;

/** The format of a kind. That of a plain schema converts nothing. */
export function formatOf<Value>(shape: RecordShape<Value>): RecordFormat<Value> {
  if ("upgrade" in shape) return shape;
  return { schema: shape, upgrade: (stored) => stored as Value, toStored: (value) => value };
}

/**
 * The schema of a stored object that keeps unknown fields, which a later release may have written.
 * Unlike that of v.looseObject(), its type has only the known fields.
 */
export function storedObject<const Entries extends v.ObjectEntries>(
  entries: Entries,
): v.ObjectSchema<Entries, undefined> {
  return v.looseObject(entries) as unknown as v.ObjectSchema<Entries, undefined>;
}

/** A stored type in which each field of `Absent` is required, and may have that field's value. */
export type Explicit<Stored, Absent> =
  & {
    [Field in keyof Stored as Exclude<Field, keyof Absent>]: Stored[Field];
  }
  & {
    [Field in keyof Absent & keyof Stored]: Exclude<Stored[Field], undefined> | Absent[Field];
  };

/**
 * The format of a record that only lacks fields. In memory, each has its value in `absent`. A field
 * with that value is not stored, so no release has to understand it.
 */
export function withExplicitAbsences<
  Stored extends object,
  const Absent extends { readonly [Field in keyof Stored]?: string | boolean | null },
>(
  schema: v.GenericSchema<unknown, Stored>,
  absent: Absent,
): RecordFormat<Explicit<Stored, Absent>, Stored> {
  const absences = new Map<string, unknown>(Object.entries(absent));
  return {
    schema,
    upgrade: (stored) => ({ ...absent, ...stored }) as Explicit<Stored, Absent>,
    toStored: (value) =>
      Object.fromEntries(
        Object.entries(value).filter(([field, one]) => one !== absences.get(field)),
      ) as Stored,
  };
}
