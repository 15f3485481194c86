// Reads JSON that may be missing or damaged, such as a state file or another process's output.

import * as v from "valibot";

/** Parses and validates JSON. @returns undefined if it is missing, malformed or of another shape */
export function parseJsonAs<Value>(
  shape: v.GenericSchema<unknown, Value>,
  json: string | Uint8Array | undefined,
): Value | undefined {
  const text = json instanceof Uint8Array ? new TextDecoder().decode(json) : json;
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), shape), text);
  return parsed.success ? parsed.output : undefined;
}
