// A later release may add fields to an internal record, at any depth, and an edit by this release
// must not drop them. But a field of a nested object that the edit has changed may describe its old
// value, so only the record itself and its unchanged parts keep theirs.

import { isObject } from "./unreadable_record.ts";

type Fields = Readonly<Record<string, unknown>>;

/** A part of a record before an edit. */
interface Before<Value = unknown> {
  readonly stored: Value;
  /** What the schema has kept of `stored`. */
  readonly known: Value;
}

/** Adds the unknown fields of a record to its edited, stored form. */
export function withUnknownFields(edited: Fields, before: Before<Fields>): Fields {
  const unknown = Object.entries(before.stored).filter(([field]) => !(field in before.known));
  return { ...Object.fromEntries(unknown), ...withStoredParts(edited, before) };
}

function withStoredParts(edited: Fields, { stored, known }: Before<Fields>): Fields {
  return Object.fromEntries(
    Object.entries(edited).map((
      [field, part],
    ) => [field, keptPart(part, { stored: stored[field], known: known[field] })]),
  );
}

function keptPart(edited: unknown, { stored, known }: Before): unknown {
  if (isObject(edited) && isObject(stored) && isObject(known)) {
    const before = { stored, known };
    const isUnchanged = contentOf(edited) === contentOf(known);
    return isUnchanged ? withUnknownFields(edited, before) : withStoredParts(edited, before);
  }
  if (!Array.isArray(edited) || !Array.isArray(stored) || !Array.isArray(known)) return edited;
  // A schema that drops items leaves no way to pair the others with their stored forms.
  if (stored.length !== known.length) return edited;
  const indexes = new Map(known.map((item, index) => [contentOf(item), index]));
  return edited.map((item) => {
    const index = indexes.get(contentOf(item));
    return index === undefined ? item : keptPart(item, { stored: stored[index], known: item });
  });
}

/** JSON that does not depend on the order of fields. */
function contentOf(value: unknown): string {
  return JSON.stringify(value, (_field, part) => {
    if (!isObject(part)) return part;
    return Object.fromEntries(Object.keys(part).sort().map((field) => [field, part[field]]));
  });
}
