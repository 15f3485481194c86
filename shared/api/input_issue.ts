// Explains why an input failed its schema, by naming the field and the limit or the expected type.

import * as v from "valibot";
import { counted } from "../base/words.ts";

/** Why an input was refused. */
export interface InputFault {
  /** Such as `names: it has 3,000 items; the limit is 1000`. */
  readonly text: string;
  readonly limit: number | undefined;
}

type Issue = v.BaseIssue<unknown>;

/** Explains one of Valibot's issues. A message that the schema declares is kept. */
export function explainIssue(outer: Issue): InputFault {
  const { issue, path } = findCause(outer);
  const isLimit = /^(max|min)_/.test(issue.type) && typeof issue.requirement === "number";
  const reason = issue.message.startsWith("Invalid ") ? reasonOf(issue) : issue.message;
  const text = path.length === 0 ? reason : `${path.join(".")}: ${reason}`;
  return { text, limit: isLimit ? issue.requirement as number : undefined };
}

/**
 * A union reports only that no alternative fits. The one that the input was meant for is the one
 * that got furthest into it, or whose type matched.
 */
function findCause(issue: Issue): { readonly issue: Issue; readonly path: readonly string[] } {
  const path = issue.path?.map(({ key }) => String(key)) ?? [];
  const progress = (cause: ReturnType<typeof findCause>): number =>
    cause.issue.kind === "validation" ? Infinity : cause.path.length;
  const [best] = (issue.issues ?? []).map(findCause).filter((cause) => progress(cause) > 0)
    .sort((one, other) => progress(other) - progress(one) || 0);
  return best ? { issue: best.issue, path: [...path, ...best.path] } : { issue, path };
}

function reasonOf(issue: Issue): string {
  const { type, input, expected, received, requirement, message } = issue;
  if (issue.path?.at(-1)?.origin === "key" && type.endsWith("object")) {
    return expected === "never" ? "it is not a known field" : "it is required";
  }
  const [, bound, measure] = /^(max|min)_(length|bytes|entries|value)$/.exec(type) ?? [];
  if (measure !== undefined) {
    const item = typeof input === "string" ? "character" : "item";
    const unit = measure === "bytes" ? "byte" : item;
    const size = measure === "value" ? `is ${received}` : `has ${counted(+received, unit)}`;
    return `it ${size}; the ${bound === "max" ? "limit" : "minimum"} is ${requirement}`;
  }
  if (type === "integer" || type === "safe_integer") return `${received} is not a whole number`;
  return issue.kind === "schema" ? `expected ${expected}, but got ${received}` : message;
}
