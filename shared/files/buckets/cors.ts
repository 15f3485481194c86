// The CORS rules of a bucket: which pages of other origins may read its answers.
// Source: Amazon S3 User Guide, "Using cross-origin resource sharing"

import * as v from "valibot";
import { fitsPattern } from "./wildcard.ts";

const texts = v.array(v.string());

/** One rule. Origins and headers may have a `*`. */
export const corsRuleShape = v.object({
  id: v.optional(v.string()),
  origins: texts,
  methods: texts,
  headers: texts,
  exposed: texts,
  maxAgeSeconds: v.optional(v.number()),
});
/** A rule as it is stored. */
export type CorsRule = v.InferOutput<typeof corsRuleShape>;

/** The first rule that allows a request with these headers. */
export function corsRuleFor(
  rules: readonly CorsRule[],
  asked: { readonly origin: string; readonly method: string; readonly headers: readonly string[] },
): CorsRule | undefined {
  const fits = (text: string, patterns: readonly string[]) =>
    patterns.some((pattern) => fitsPattern(text.toLowerCase(), pattern.toLowerCase()));
  return rules.find(({ origins, methods, headers }) =>
    fits(asked.origin, origins) && methods.includes(asked.method) &&
    asked.headers.every((name) => fits(name, headers))
  );
}
