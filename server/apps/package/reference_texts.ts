// The client library checks responses with the API's declarations. Their summaries and descriptions
// serve only the API reference, so the script that pages load omits them.

import { readdirSync } from "node:fs";
import { join } from "node:path";

const referenceText =
  /(?<![.\w])(?:summary:|v\.description\(|onOff\(|optional\([^"\n]*,)\s*("[A-Z][^"\\]* [^"\\]*")/g;
/** A string that is a summary or a call's last argument, in minified code. */
const candidate = /(?<=summary:)"[^"\\]*"(?=[,}])|(?<=[(,])"[^"\\]*"(?=\))/g;

/** The string literals of those texts, in the declarations below a folder. */
export function referenceTexts(folder: string): ReadonlySet<string> {
  const paths = readdirSync(folder, { recursive: true }).map(String);
  return new Set(
    paths.filter((path) => path.endsWith(".ts")).flatMap((path) =>
      Array.from(
        Deno.readTextFileSync(join(folder, path)).matchAll(referenceText),
        ([, literal = ""]) => literal,
      )
    ),
  );
}

/** Replaces those literals in a minified script by empty ones. */
export function withoutTexts(script: string, texts: ReadonlySet<string>): string {
  return script.replace(candidate, (literal) => texts.has(literal) ? '""' : literal);
}
