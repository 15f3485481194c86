// `completion`: a script by which a shell completes verbs, flags and local files. It is made from
// the table of verbs, so it knows them all.

import { settingFlags } from "../../launch/config.ts";
import { flagsOf, type VerbUsage } from "../../../command/cli_arguments.ts";
import { misuse } from "../../../command/cli_failure.ts";
import { programHelp } from "../base/cli_help.ts";
import type { Command, Verb } from "../../../command/command.ts";
import { shellWord } from "../../../../shared/base/shell.ts";

interface Word {
  readonly name: string;
  readonly help: string;
  readonly flags: readonly string[];
}

type Verbs = Readonly<Record<string, VerbUsage>>;

/** The verb `completion`, which completes the verbs that `all` gives. */
export function completionVerb(all: () => Verbs): Verb {
  return {
    group: "This computer",
    usage: "completion bash|zsh|fish",
    help: "prints a shell completion script",
    examples: ["completion bash > skyring.bash"],
    operands: [1, 1],
    run: (command) => completion(command, all()),
  };
}

/** Runs `completion SHELL`. @throws {CliFailure} usage, for another shell */
async function completion(
  { args, terminal }: Command,
  verbs: Verbs,
): Promise<void> {
  const [shell = ""] = args.operands;
  const script = completionScript(shell, verbs);
  if (script === undefined) {
    throw misuse(`Cannot generate completions for ${shell}: expected bash, zsh or fish`);
  }
  if (!terminal.json) await terminal.writeBytes(new TextEncoder().encode(`${script}\n`));
  terminal.give({ shell, script });
}

/** The script for a shell; undefined for one that is not known. @throws never */
export function completionScript(shell: string, verbs: Verbs): string | undefined {
  const words = wordsOf(verbs);
  if (shell === "bash") return bashScript(words);
  if (shell === "zsh") return zshScript(words);
  return shell === "fish" ? fishScript(words) : undefined;
}

function wordsOf(verbs: Verbs): readonly Word[] {
  const programFlags: Readonly<Record<string, readonly string[]>> = {
    node: ["temporary"],
    cluster: ["nodes", "base-port", "wipe", "force"],
    gateway: ["nodes"],
    service: ["user", "system", "run-as", "print"],
  };
  const programs = Object.entries(programHelp).map(([name, help]) => ({
    name,
    help,
    flags: [...Object.keys(settingFlags), ...programFlags[name] ?? []],
  }));
  const commands = Object.entries(verbs).map(([name, verb]) => ({
    name,
    help: verb.help,
    flags: Object.keys(flagsOf(verb)),
  }));
  return [...programs, ...commands.filter(({ name }) => !Object.hasOwn(programHelp, name))];
}

function bashScript(words: readonly Word[]): string {
  const cases = words.map(({ name, flags }) =>
    `    ${name}) flags="${flags.map((flag) => `--${flag}`).join(" ")}" ;;`
  );
  return [
    "_skyring() {",
    "  local word=${COMP_WORDS[COMP_CWORD]} flags=",
    "  if [ $COMP_CWORD -eq 1 ]; then",
    `    COMPREPLY=($(compgen -W "${words.map(({ name }) => name).join(" ")}" -- "$word"))`,
    "    return",
    "  fi",
    "  case ${COMP_WORDS[1]} in",
    ...cases,
    "  esac",
    "  case $word in",
    '    -*) COMPREPLY=($(compgen -W "$flags" -- "$word")) ;;',
    '    *) COMPREPLY=($(compgen -f -- "$word")) ;;',
    "  esac",
    "}",
    "complete -o filenames -F _skyring skyring",
  ].join("\n");
}

/** The end serves both ways to load it: from a folder of `$fpath`, and by `source`. */
function zshScript(words: readonly Word[]): string {
  return [
    "#compdef skyring",
    "_skyring() {",
    "  local -a verbs flags",
    "  if (( CURRENT == 2 )); then",
    `    verbs=(${words.map(({ name, help }) => shellWord(`${name}:${help}`)).join("\n      ")})`,
    "    _describe verb verbs",
    "    return",
    "  fi",
    "  case $words[2] in",
    ...words.map(({ name, flags }) =>
      `    ${name}) flags=(${flags.map((flag) => `--${flag}`).join(" ")}) ;;`
    ),
    "  esac",
    "  if [[ $PREFIX == -* ]]; then compadd -- $flags; else _files; fi",
    "}",
    'if [[ $funcstack[1] == _skyring ]]; then _skyring "$@"; else compdef _skyring skyring; fi',
  ].join("\n");
}

function fishScript(words: readonly Word[]): string {
  return words.flatMap(({ name, help, flags }) => [
    `complete -c skyring -n __fish_use_subcommand -f -a ${name} -d ${shellWord(help)}`,
    ...flags.map((flag) =>
      `complete -c skyring -n '__fish_seen_subcommand_from ${name}' -l ${flag}`
    ),
  ]).join("\n");
}
