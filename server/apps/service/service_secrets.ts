// Gets secrets to `service install` without its command line. sudo logs that line, with any
// variables before the command, and every user can read it in the process list.

import { isInvite } from "../../../shared/peer/invite.ts";
import { misuse } from "../../command/cli_failure.ts";
import { askHidden, readInputText } from "../../command/secrets.ts";
import { minioNames } from "../launch/config.ts";
import { environmentName, type Setting, settingTable } from "../launch/setting_table.ts";
import { installedIn } from "./service_files.ts";
import type { ServiceManager } from "./service_manager.ts";
import { proxyVariables } from "./service_plan.ts";

const settings: readonly Setting<unknown>[] = Object.values(settingTable);
const secretFlags = ["join", ...settings.flatMap(({ flag, isSecret }) => isSecret ? [flag] : [])];
const secretVariables = [...secretFlags.map(environmentName), minioNames[1], "SKYRING_PASSPHRASE"];
/** The secrets, their files, and the variables that are useless without them. */
const keptVariables = [
  ...secretVariables,
  ...["token-file", "secret-file"].map(environmentName),
  environmentName("access-key"),
  minioNames[0],
  "SKYRING_NODE",
  ...[...proxyVariables, "no_proxy"].flatMap((name) => [name, name.toUpperCase()]),
];
/** For each variable of a node, those that are another way to give the same secret. */
const alternatives: Readonly<Record<string, readonly string[]>> = {
  [environmentName("token")]: [environmentName("token-file")],
  [environmentName("token-file")]: [environmentName("token")],
  [environmentName("secret-file")]: [environmentName("secret")],
  [environmentName("secret")]: [environmentName("secret-file")],
  [environmentName("access-key")]: minioNames,
  [environmentName("secret-key")]: minioNames,
};

/**
 * Replaces the value `-` of each secret flag with a line of standard input, in order. A terminal
 * is asked for each, and does not show it.
 * @throws {CliFailure} usage, if a line is missing or left over
 */
export async function withTypedSecrets(words: readonly string[]): Promise<readonly string[]> {
  const flagAt = (index: number): string | undefined =>
    secretFlags.find((flag) =>
      words[index] === `--${flag}=-` || words[index] === "-" && words[index - 1] === `--${flag}`
    );
  if (words.every((_, index) => flagAt(index) === undefined)) return words;
  const lines = Deno.stdin.isTerminal()
    ? undefined
    : (await readInputText()).split("\n").filter((line) => line.trim() !== "");
  const filled = words.map((word, index) => {
    const flag = flagAt(index);
    if (flag === undefined) return word;
    const wanted = flag === "join" ? "invitation" : `value of --${flag}`;
    const text = (lines ? lines.shift() : askHidden(`Paste the ${wanted} (not shown): `))?.trim();
    if (!text) throw misuse(`Cannot use --${flag} -: no ${wanted} was given on standard input`);
    return word.slice(0, -1) + text;
  });
  if (!lines?.length) return filled;
  throw misuse("Cannot read secrets from standard input: it has more lines than flags with -");
}

/** The secrets that an installed service has now. @throws {CliFailure} usage, if there is none */
export function savedSecrets(manager: ServiceManager, name: string): Record<string, string> {
  if (!installedIn(manager).includes(name)) {
    const advice = "see skyring service status, or omit the flag";
    throw misuse(`Cannot use --keep-secrets: ${name} is not installed; ${advice}`);
  }
  const saved = Object.entries(manager.variablesOf(name));
  return Object.fromEntries(saved.filter(([variable]) => keptVariables.includes(variable)));
}

/** Omits the saved secrets of a node that `given` sets through another variable. */
export function withoutReplaced(
  saved: Readonly<Record<string, string>>,
  given: Readonly<Record<string, string>>,
): Record<string, string> {
  const isReplaced = (name: string) => alternatives[name]?.some((other) => other in given);
  return Object.fromEntries(Object.entries(saved).filter(([name]) => !isReplaced(name)));
}

/** The names of the secrets that occur in a command line, such as the one that sudo has logged. */
export function secretsIn(line: string, secrets: Readonly<Record<string, string>>): string[] {
  return secretVariables.filter((name) => {
    const parts = secrets[name]?.split(/[\s,]+/) ?? [];
    return parts.some((part) =>
      part !== "" && line.includes(part) && (name !== environmentName("join") || isInvite(part))
    );
  });
}
