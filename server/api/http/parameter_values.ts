// Converts the texts of a path or a query into the values that their declarations describe.

import * as v from "valibot";
import { countMax } from "../../../shared/api/inputs.ts";
import { switchValue } from "../../../shared/api/parameters.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { queryInteger, validate } from "./requests.ts";

type Shapes = Readonly<Record<string, v.GenericSchema>>;
type Texts = Iterable<readonly [name: string, text: string]>;

const nameCharactersMax = 40;

/** The value of each declared parameter. Ignores others. @throws {SkyringError} bad_setting */
export function parseParameters<Declared extends Shapes>(
  shapes: Declared,
  given: Texts,
): v.InferOutput<v.ObjectSchema<Declared, undefined>> {
  const values: Record<string, unknown> = {};
  for (const [name, text] of given) {
    const shape = Object.hasOwn(shapes, name) ? shapes[name] : undefined;
    if (shape === undefined) continue;
    const value = validate(shape, { value: typedValue(text, { name, shape }), subject: name });
    if (name in values && values[name] !== value) {
      throw new SkyringError("bad_setting", `Cannot use ${name}: it has two different values`);
    }
    values[name] = value;
  }
  for (const [name, shape] of Object.entries(shapes)) {
    if (name in values) continue;
    if (shape.type !== "optional") {
      throw new SkyringError("bad_setting", `Cannot read query: the parameter ${name} is required`);
    }
    values[name] = v.getDefault(shape);
  }
  return values as v.InferOutput<v.ObjectSchema<Declared, undefined>>;
}

/** @throws {SkyringError} bad_setting if a parameter is not declared */
export function refuseUnknown(shapes: Shapes, given: Texts): void {
  for (const [name] of given) {
    if (Object.hasOwn(shapes, name)) continue;
    const known = Object.keys(shapes).join(", ") || "no parameters";
    const shown = name.slice(0, nameCharactersMax);
    const text = `Cannot use the parameter ${shown}: this operation takes ${known}`;
    throw new SkyringError("bad_setting", text);
  }
}

function typedValue(
  text: string,
  { name, shape }: { readonly name: string; readonly shape: v.GenericSchema },
): string | number | boolean {
  const inner = "wrapped" in shape ? shape.wrapped as v.GenericSchema : shape;
  if (inner.type === "number") {
    const [min = 0, max = countMax] = [boundOf(inner, "min_value"), boundOf(inner, "max_value")];
    return queryInteger(text, { name, min, max });
  }
  const value = inner.type === "boolean" ? switchValue(text) : text;
  if (value !== undefined) return value;
  throw new SkyringError("bad_setting", `Cannot use ${name}: expected 1, true, 0 or false`);
}

/** The last bound of this kind in a schema's pipe, which may contain other pipes. */
function boundOf(step: object, kind: "min_value" | "max_value"): number | undefined {
  const { type, requirement, pipe } = step as {
    readonly type: string;
    readonly requirement?: number;
    readonly pipe?: readonly object[];
  };
  if (type === kind) return requirement;
  return pipe?.map((one) => boundOf(one, kind)).findLast((bound) => bound !== undefined);
}
