// `completion`: a script by which a shell completes commands, flags and local files. It is made
// from the modes of all verbs.

import { settingFlags } from "../../launch/config.ts";
import type { VerbUsage } from "../../../command/cli_arguments.ts";
import { programHelp } from "../base/cli_help.ts";
import { firstWordsOf, flagsOfMode, type ModeSyntax } from "../../../command/modes.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { shellWord } from "../../../../shared/base/shell.ts";

interface Word {
  readonly name: string;
  readonly help: string;
  readonly flags: readonly string[];
  /** The flags after each of its subcommands, such as `add`. */
  readonly subcommands: ReadonlyMap<string, readonly string[]>;
}

type Verbs = Readonly<Record<string, VerbUsage>>;

/** The verb `completion`, which completes the verbs that `all` gives. */
export function completionVerb(all: () => Verbs): Verb {
  return defineVerb({
    name: "completion",
    group: "This computer",
    help: "prints a shell completion script",
    examples: ["completion bash > skyring.bash"],
    modes: (mode) => [mode({
      operands: "bash|zsh|fish",
      isLocal: true,
      async run({ terminal }, [shell]) {
        const script = completionScript(shell, all());
        if (!terminal.json) await terminal.writeBytes(new TextEncoder().encode(`${script}\n`));
        terminal.give({ shell, script });
      },
    })],
  });
}

/** The completion script for a shell. */
export function completionScript(shell: "bash" | "zsh" | "fish", verbs: Verbs): string {
  return { bash: bashScript, zsh: zshScript, fish: fishScript }[shell](wordsOf(verbs));
}

function wordsOf(verbs: Verbs): readonly Word[] {
  const programFlags: Readonly<Record<string, readonly string[]>> = {
    node: ["temporary"],
    cluster: ["nodes", "base-port", "wipe", "force"],
    gateway: ["nodes"],
    service: ["user", "system", "run-as", "print"],
  };
  const commands = Object.entries(verbs).map(([name, { help, modes }]) => ({
    name,
    help,
    flags: flagsIn(modes),
    subcommands: new Map(
      modes.flatMap(firstWordsOf).map((
        word,
      ) => [word, flagsIn(modes.filter((mode) => firstWordsOf(mode).includes(word)))]),
    ),
  }));
  const programs = Object.entries(programHelp).map(([name, help]) => ({
    name,
    help,
    flags: [...Object.keys(settingFlags), ...programFlags[name] ?? []],
    // `cluster` is both a program and a command that controls that program.
    subcommands: commands.find((command) => command.name === name)?.subcommands ?? new Map(),
  }));
  return [...programs, ...commands.filter(({ name }) => !Object.hasOwn(programHelp, name))];
}

function flagsIn(modes: readonly ModeSyntax[]): string[] {
  return [...new Set(modes.flatMap(flagsOfMode)), "help"];
}

/** The branches of a `case` on the first two words. They set `flags` and `next`. */
function caseLines(words: readonly Word[], list: (items: string) => string): string[] {
  const assign = (flags: readonly string[]): string =>
    `flags=${list(flags.map((flag) => `--${flag}`).join(" "))}`;
  return words.flatMap(({ name, flags, subcommands }) => [
    ...[...subcommands].map(([word, own]) => `    "${name} ${word}") ${assign(own)} ;;`),
    `    "${name} "*) ${assign(flags)}; next=${list([...subcommands.keys()].join(" "))} ;;`,
  ]);
}

function bashScript(words: readonly Word[]): string {
  return [
    "_skyring() {",
    "  local word=${COMP_WORDS[COMP_CWORD]} flags= next=",
    "  if [ $COMP_CWORD -eq 1 ]; then",
    `    COMPREPLY=($(compgen -W "${words.map(({ name }) => name).join(" ")}" -- "$word"))`,
    "    return",
    "  fi",
    '  case "${COMP_WORDS[1]} ${COMP_WORDS[2]}" in',
    ...caseLines(words, (items) => `"${items}"`),
    "  esac",
    "  case $word in",
    '    -*) COMPREPLY=($(compgen -W "$flags" -- "$word")) ;;',
    '    *) if [ $COMP_CWORD -eq 2 ] && [ -n "$next" ]; then',
    '         COMPREPLY=($(compgen -W "$next" -- "$word"))',
    '       else COMPREPLY=($(compgen -f -- "$word")); fi ;;',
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
    "  local -a verbs flags next",
    "  if (( CURRENT == 2 )); then",
    `    verbs=(${words.map(({ name, help }) => shellWord(`${name}:${help}`)).join("\n      ")})`,
    "    _describe verb verbs",
    "    return",
    "  fi",
    '  case "$words[2] $words[3]" in',
    ...caseLines(words, (items) => `(${items})`),
    "  esac",
    "  if [[ $PREFIX == -* ]]; then compadd -- $flags",
    "  elif (( CURRENT == 3 && $#next )); then compadd -- $next",
    "  else _files; fi",
    "}",
    'if [[ $funcstack[1] == _skyring ]]; then _skyring "$@"; else compdef _skyring skyring; fi',
  ].join("\n");
}

function fishScript(words: readonly Word[]): string {
  return words.flatMap(({ name, help, flags, subcommands }) => {
    const seen = (...some: string[]): string => `__fish_seen_subcommand_from ${some.join(" ")}`;
    const offer = (condition: string, names: readonly string[]): string =>
      `complete -c skyring -n '${condition}' ${names.map((flag) => `-l ${flag}`).join(" ")}`;
    const next = [...subcommands.keys()];
    const atStart = next.length === 0 ? seen(name) : `${seen(name)}; and not ${seen(...next)}`;
    return [
      `complete -c skyring -n __fish_use_subcommand -f -a ${name} -d ${shellWord(help)}`,
      offer(atStart, flags),
      ...next.length === 0 ? [] : [`complete -c skyring -n '${atStart}' -f -a '${next.join(" ")}'`],
      ...[...subcommands].map(([word, own]) => offer(`${seen(name)}; and ${seen(word)}`, own)),
    ];
  }).join("\n");
}
