// An internal record whose value does not match its schema: which fields are at fault, and what
// can be kept. An earlier release may have stored such a value.

import * as v from "valibot";
import { SkyringError } from "../base/errors.ts";
import { folderOf } from "../base/paths.ts";
import { isUnlistedName } from "./own_names.ts";
import { formatOf, type RecordShape } from "./record_format.ts";

/** A record that its schema rejects. Times are in ms since the epoch. */
export interface UnreadableRecord {
  /** Its full name, and the part after the folder of its kind. */
  readonly name: string;
  readonly id: string;
  readonly madeAt: number;
  readonly modifiedAt: number;
  /** The rejected fields, such as `user.keys.3.expiresAt`. Empty if the whole value is rejected. */
  readonly fields: readonly string[];
  /** The parsed JSON; undefined if it is malformed, or no object. It may contain secrets. */
  readonly stored: unknown;
}

/** What is left of an object without the fields that a schema rejects. */
export interface ReadablePart<Value> {
  /** A list keeps its readable items. Fields that the schema does not know are kept too. */
  readonly kept: Partial<Value>;
  /** Whether the schema rejected all or part of a field. A record that is no object loses all. */
  isLost(field: keyof Value & string): boolean;
}

const fieldsMax = 10;
const jsonShape = v.pipe(v.string(), v.parseJson());

/** A record's JSON after parsing. `value` is undefined if the schema rejects it. */
export interface ParsedRecord<Value> extends Pick<UnreadableRecord, "fields" | "stored"> {
  readonly value: Value | undefined;
  /** The part of `stored` that the schema knows, before the upgrade. */
  readonly known?: unknown;
}

/** Parses and upgrades a record's JSON. A record without any has the value `{}`. */
export function parseRecord<Value>(shape: RecordShape<Value>, json = "{}"): ParsedRecord<Value> {
  const parsed = v.safeParse(jsonShape, json);
  // Object schemas accept an array.
  if (!parsed.success || !isObject(parsed.output)) {
    return { value: undefined, stored: undefined, fields: [] };
  }
  const [format, stored] = [formatOf(shape), parsed.output];
  const { success, output: known, issues = [] } = v.safeParse(format.schema, stored);
  if (success) return { value: format.upgrade(known), known, stored, fields: [] };
  const fields = [...new Set(issues.flatMap((issue) => v.getDotPath(issue) ?? []))];
  return { value: undefined, stored, fields: fields.slice(0, fieldsMax) };
}

/**
 * Checks a value, as its reader will see it, before it is stored.
 * @throws {SkyringError} bad_setting if the reader's schema rejects it
 */
export function assertStorable(shape: v.GenericSchema, stored: unknown): void {
  const [issue] = v.safeParse(shape, stored, { abortEarly: true }).issues ?? [];
  if (issue === undefined) return;
  const field = v.getDotPath(issue) ?? "value";
  const text = `Cannot store this ${field}: it is out of range, or has the wrong type`;
  throw new SkyringError("bad_setting", text, { data: { field } });
}

/** Splits a stored object into the fields that an object schema accepts and those it rejects. */
export function readablePart<Value>(
  shape: v.GenericSchema<unknown, Value>,
  stored: unknown,
): ReadablePart<Value> {
  if (!isObject(stored)) return { kept: {}, isLost: () => true };
  const paths = v.safeParse(shape, stored).issues?.map(({ path = [] }) => path) ?? [];
  const lost = Map.groupBy(paths, ([first]) => first?.key);
  const kept = Object.entries(stored).flatMap(([field, value]) => {
    const places = lost.get(field)?.map(([, item]) => item?.type === "array" && item.key);
    if (places === undefined) return [[field, value]];
    if (!Array.isArray(value) || places.includes(false)) return [];
    return [[field, value.filter((_, place) => !places.includes(place))]];
  });
  return { kept: Object.fromEntries(kept), isLost: (field) => lost.has(field) };
}

/** One field of a stored value, whatever its type; undefined if the value is no object. */
export function storedField(stored: unknown, field: string): unknown {
  return isObject(stored) ? stored[field] : undefined;
}

/** The error of every operation that depends on an unreadable record. It hides a secret ID. */
export function unreadableError(name: string): SkyringError {
  const shown = isUnlistedName(name) ? `in ${folderOf(name)}` : name;
  const text = `Cannot read internal record ${shown}: it has an unknown format. ` +
    "An admin can reset it with `skyring records`";
  return new SkyringError("corrupt", text);
}

/** Whether a JSON value is an object, and no array. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
