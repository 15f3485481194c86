// Checks answers of nodes by a schema.

import * as v from "valibot";
import { tolerant } from "../../shared/api/fields.ts";
import { SkyringError } from "../../shared/base/errors.ts";

const tolerantShapes = new WeakMap<v.GenericSchema, v.GenericSchema>();

/** `value` itself, once its fields have the declared types. @throws as readShape() */
export function checkAnswer<Shape extends v.GenericSchema>(
  shape: Shape,
  value: unknown,
): v.InferOutput<Shape> {
  const check = tolerantShapes.get(shape) ?? tolerant(shape);
  tolerantShapes.set(shape, check);
  readShape(check, value);
  return value;
}

/** `value` in the schema's type. @throws {SkyringError} bad_message, which names the field */
export function readShape<Shape extends v.GenericSchema>(
  shape: Shape,
  value: unknown,
): v.InferOutput<Shape> {
  const parsed = v.safeParse(shape, value);
  if (parsed.success) return parsed.output;
  const field = v.getDotPath(parsed.issues[0]) ?? "it";
  throw new SkyringError("bad_message", `Cannot read the response: ${field} is invalid`);
}
