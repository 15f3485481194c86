// Reads a command line as people on Windows mean it. They write `\` between folders, also in names
// of the pool, and their shells leave patterns such as `*.txt` to the program.

import { resolve } from "node:path";
import {
  argumentsOf,
  type CliArguments,
  type CommandLine,
  type VerbUsage,
} from "../../command/cli_arguments.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { infoAt, isAbsence } from "./local_entry.ts";
import { isOwnName } from "./local_name.ts";

/** Flags whose values have names of the pool, or patterns of names. */
const nameFlags = ["as", "allow", "exclude", "folder"];

/** The arguments with `/` between folders, and with patterns expanded. @throws {CliFailure} */
export function asOnWindows(
  args: CommandLine,
  { verb, userFolder }: { readonly verb: VerbUsage; readonly userFolder: string },
): CliArguments {
  const typed = verb.takesTexts ? args.operands : args.operands.map(withSlashes);
  const operands = typed.flatMap((operand, index) =>
    verb.isPattern?.(typed, index) ? expanded(operand, userFolder) : [operand]
  );
  const texts = [...args.texts].map(([flag, text]) =>
    [flag, nameFlags.includes(flag) ? withSlashes(text) : text] as const
  );
  return argumentsOf(verb, { verb: args.verb, operands, texts: new Map(texts) });
}

/** Tab completes a folder to `"My Docs\"`, which a program gets as `My Docs"`. */
function withSlashes(text: string): string {
  return text.replace(/^([^"]+)"$/, "$1/").replaceAll("\\", "/");
}

function expanded(operand: string, userFolder: string): string[] {
  // The question mark of a long path, \\?\C:\, is no pattern.
  const [, start = "", rest = ""] = /^(\/\/\?\/|[a-z]:|)(.*)$/is.exec(operand) ?? [];
  if (!/[*?]/.test(rest)) return [operand];
  let paths = [start];
  for (const part of rest.split(/(?<=\/)/)) {
    paths = paths.flatMap((path) =>
      (/[*?]/.test(part) ? matches(part, resolve(userFolder, path)) : [part])
        .map((name) => path + name)
    );
  }
  const found = paths.filter((path) => infoAt(resolve(userFolder, path)) !== undefined);
  if (found.length > 0) return found;
  throw new CliFailure(exitCodes.notFound, `Cannot find ${operand}: no file matches`);
}

/** The names in a folder that fit a pattern. One that ends with `/` finds only folders. */
function matches(pattern: string, folder: string): string[] {
  const end = pattern.endsWith("/") ? "/" : "";
  // As in `dir`, *.* also finds names without a dot.
  const source = pattern.replace(/\/$/, "").replace(/^\*\.\*$/, "*")
    .replace(/[$()+.[\]^{|}]/g, "\\$&").replaceAll("?", ".").replace(/\*+/g, ".*");
  const fits = new RegExp(`^${source}$`, "isu");
  try {
    return [...Deno.readDirSync(folder)]
      .filter(({ name, isFile }) => fits.test(name) && !isOwnName(name) && !(end && isFile))
      .map(({ name }) => name + end).sort();
  } catch (error) {
    if (isAbsence(error)) return [];
    throw error;
  }
}
