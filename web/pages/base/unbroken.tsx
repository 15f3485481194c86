// Keeps a number and its unit on one line. It uses markup instead of no-break spaces, so that the
// text can still be copied into a field or a command.

import type { Child } from "hono/jsx";

const quantity = /(\b\d[\d.,]* (?:[kMGTP]?B|[KMGTP]iB|ms|s|min|h|days?)\b)/;

/** Marks the parts of a text that must not wrap. Anything other than text is returned as it is. */
export function unbroken(text: Child): Child {
  if (typeof text !== "string") return text;
  return text.split(quantity)
    .map((part, index) => index % 2 === 0 ? part : <span class="nowrap">{part}</span>);
}
