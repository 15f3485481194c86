// Reads the command line flags of all programs: node, gateway, cluster and client. Flags may be
// anywhere, and `--` ends them. An error suggests the nearest known flag, and shows no secret.

import { parseArgs } from "node:util";
import { SkyringError } from "../../../shared/base/errors.ts";
import { withoutSecrets } from "../../../shared/base/visible.ts";

/**
 * What each flag takes: a value, nothing, or for a toggle `=true`, `=false` or nothing. A flag with
 * "values" may be repeated, and gives them one a line.
 */
export type Flags = Readonly<Record<string, "value" | "values" | "switch" | "toggle">>;

/** Flags that their first letter stands for, such as -r. */
const lettered: readonly string[] = ["recursive", "quiet", "help", "force"];

/** Reads flags and operands; a bare flag is "true". @throws {SkyringError} bad_setting */
export function readArguments(
  args: readonly string[],
  known: Flags,
): { readonly flags: ReadonlyMap<string, string>; readonly operands: readonly string[] } {
  const options = Object.entries(known).map(([name, takes]) => [name, {
    type: takes.startsWith("value") ? "string" as const : "boolean" as const,
    ...(lettered.includes(name) ? { short: name.charAt(0) } : {}),
  }]);
  const { tokens, positionals } = parseArgs({
    args: [...args],
    options: Object.fromEntries(options),
    strict: false,
    tokens: true,
  });
  const flags = new Map<string, string>();
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    const { name, value, rawName } = token;
    const takes = Object.hasOwn(known, name) ? known[name] : undefined;
    if (takes === undefined) {
      throw refusal(rawName, `unknown${hint(name, Object.keys(known), "--")}`);
    }
    const earlier = flags.get(name);
    if (earlier !== undefined && takes !== "values") throw refusal(rawName, "it is given twice");
    // In `--data $UNSET --public`, the next flag is no name of a folder.
    const isFlag = token.inlineValue === false &&
      Object.hasOwn(known, /^--([^=]+)/.exec(value ?? "")?.[1] ?? "");
    if (takes.startsWith("value") && (value === undefined || isFlag)) {
      throw refusal(rawName, "its value is missing");
    }
    if (takes === "switch" && value !== undefined) throw refusal(rawName, "it takes no value");
    flags.set(name, earlier === undefined ? value ?? "true" : `${earlier}\n${value}`);
  }
  return { flags, operands: positionals };
}

function refusal(flag: string, reason: string): SkyringError {
  const value = withoutSecrets(flag);
  return new SkyringError("bad_setting", `Cannot use flag ${value}: ${reason}`, {
    data: { value },
  });
}

/** "; did you mean ...?" with the candidate most similar to `word`, or nothing. @throws never */
export function hint(word: string, candidates: readonly string[], prefix = ""): string {
  let best: string | undefined;
  let bestDistance = Math.min(word.length, Math.max(3, Math.floor(word.length / 3) + 1));
  for (const candidate of candidates) {
    const distance = editDistance(word, candidate);
    if (distance < bestDistance) [best, bestDistance] = [candidate, distance];
  }
  return best === undefined ? "; see --help" : `; did you mean ${prefix}${best}?`;
}

/** Source: Levenshtein 1966, by the row-wise method of Wagner and Fischer 1974. */
function editDistance(first: string, second: string): number {
  let row = Array.from({ length: second.length + 1 }, (_, index) => index);
  for (let i = 1; i <= first.length; i++) {
    const next = [i];
    for (let j = 1; j <= second.length; j++) {
      const swap = (row[j - 1] ?? 0) + (first[i - 1] === second[j - 1] ? 0 : 1);
      next.push(Math.min(swap, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[second.length] ?? 0;
}
