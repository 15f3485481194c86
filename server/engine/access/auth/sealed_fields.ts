// Finds the encrypted secrets in any internal record. Each is the field `sealed` of the record, or
// of an object inside it.

import * as v from "valibot";

const holder = v.looseObject({ id: v.optional(v.string()), sealed: v.array(v.string()) });

/** An encrypted secret, with the ID of its object or else of its record. */
export interface SealedSecret {
  readonly id: string;
  readonly sealed: readonly string[];
}

interface Resealing {
  /** The record's ID. */
  readonly id: string;
  /** Returns undefined to leave a secret unchanged. */
  readonly reseal: (secret: SealedSecret) => string[] | undefined;
}

/** Applies `reseal` to every secret in a JSON value. Returns the same object if none changed. */
export function mapSealed<Value>(value: Value, resealing: Resealing): Value {
  if (typeof value !== "object" || value === null) return value;
  if ("sealed" in value && v.is(holder, value)) {
    const sealed = resealing.reseal({ id: value.id ?? resealing.id, sealed: value.sealed });
    return sealed === undefined ? value : { ...value, sealed };
  }
  let copy: Value & object | undefined;
  for (const [name, field] of Object.entries(value)) {
    const mapped = mapSealed(field, resealing);
    if (mapped !== field) copy = Object.assign(copy ?? structuredClone(value), { [name]: mapped });
  }
  return copy ?? value;
}
