// `completion`: a script by which a shell completes commands, flags and local files. It is made
// from the modes of all verbs.

import { settingFlags } from "../../launch/config.ts";
import { programHelp } from "../base/cli_help.ts";
import { onceOnlyFlags, serviceSyntax } from "../base/service_syntax.ts";
import { flagsOfMode, type ModeSyntax, subcommandsOf } from "../../../command/modes.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { shellWord } from "../../../../shared/base/shell.ts";

interface Word {
  readonly name: string;
  readonly help: string;
  /** The command and its subcommands. Each comes before those that are a prefix of it. */
  readonly contexts: readonly Context[];
}

/** What can follow some words, such as `service install`. */
interface Context {
  readonly words: readonly string[];
  readonly flags: readonly string[];
  readonly next: readonly string[];
}

/** The words of a mode, from its command's name on, and its flags. */
type Usage = Omit<Context, "next">;

type Verbs = Readonly<Record<string, Verb>>;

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
  const settings = Object.keys(settingFlags);
  const installed = (name: string): string[] => {
    const modes = verbs[name]?.modes.filter(({ keepsRunning }) => keepsRunning);
    const flags = modes?.flatMap(flagsOfMode) ?? settings;
    return flags.filter((flag) => !onceOnlyFlags.includes(flag));
  };
  const programs: Readonly<Record<string, readonly Usage[]>> = {
    node: [{ words: ["node"], flags: [...settings, "temporary"] }],
    cluster: [{ words: ["cluster"], flags: [...settings, "nodes", "base-port", "wipe", "force"] }],
    service: serviceSyntax.modes.flatMap((mode) =>
      usagesOf("service", mode, mode.installs && installed(mode.installs))
    ),
    gateway: [{ words: ["gateway"], flags: [...settings, "nodes"] }],
    edge: [{ words: ["edge"], flags: settings }],
  };
  const helps = Object.entries(verbs).filter(([name]) => !Object.hasOwn(programHelp, name))
    .map(([name, { help }]) => [name, help] as const);
  return [...Object.entries(programHelp), ...helps].map(([name, help]) => {
    // `cluster` is both a program and a command that controls that program.
    const modes = verbs[name]?.modes.flatMap((mode) => usagesOf(name, mode)) ?? [];
    return { name, help, contexts: contextsOf([name], [...programs[name] ?? [], ...modes]) };
  });
}

function usagesOf(name: string, mode: ModeSyntax, moreFlags: readonly string[] = []): Usage[] {
  const [subcommands, flags] = [subcommandsOf(mode), [...flagsOfMode(mode), ...moreFlags]];
  if (subcommands.length === 0) return [{ words: [name], flags }];
  return subcommands.map((words) => ({ words: [name, ...words], flags }));
}

/** `usages` all begin with `words`. */
function contextsOf(words: readonly string[], usages: readonly Usage[]): Context[] {
  const next = [...new Set(usages.flatMap((usage) => usage.words[words.length] ?? []))];
  const inner = next.flatMap((word) =>
    contextsOf([...words, word], usages.filter((usage) => usage.words[words.length] === word))
  );
  const flags = [...new Set(usages.flatMap((usage) => usage.flags)), "help"];
  return [...inner, { words, flags, next }];
}

/** The branches of a `case` on the words before the cursor. They set `flags` and `next`. */
function caseLines(commands: readonly Word[], list: (items: string) => string): string[] {
  return commands.flatMap(({ contexts }) => contexts).flatMap(({ words, flags, next }) => {
    const typed = `    "${words.join(" ")} "`;
    const assign = `flags=${list(flags.map((flag) => `--${flag}`).join(" "))}`;
    return [
      ...next.length === 0 ? [] : [`${typed}) ${assign}; next=${list(next.join(" "))} ;;`],
      `${typed}*) ${assign} ;;`,
    ];
  });
}

function bashScript(words: readonly Word[]): string {
  return [
    "_skyring() {",
    "  local word=${COMP_WORDS[COMP_CWORD]} flags= next=",
    "  if [ $COMP_CWORD -eq 1 ]; then",
    `    COMPREPLY=($(compgen -W "${words.map(({ name }) => name).join(" ")}" -- "$word"))`,
    "    return",
    "  fi",
    '  case "${COMP_WORDS[*]:1:COMP_CWORD-1} " in',
    ...caseLines(words, (items) => `"${items}"`),
    "  esac",
    "  case $word in",
    '    -*) COMPREPLY=($(compgen -W "$flags" -- "$word")) ;;',
    '    *) if [ -n "$next" ]; then',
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
    '  case "${(j: :)words[2,CURRENT-1]} " in',
    ...caseLines(words, (items) => `(${items})`),
    "  esac",
    "  if [[ $PREFIX == -* ]]; then compadd -- $flags",
    "  elif (( $#next )); then compadd -- $next",
    "  else _files; fi",
    "}",
    'if [[ $funcstack[1] == _skyring ]]; then _skyring "$@"; else compdef _skyring skyring; fi',
  ].join("\n");
}

function fishScript(commands: readonly Word[]): string {
  const seen = (...some: string[]): string => `__fish_seen_subcommand_from ${some.join(" ")}`;
  return commands.flatMap(({ name, help, contexts }) => [
    `complete -c skyring -n __fish_use_subcommand -f -a ${name} -d ${shellWord(help)}`,
    ...contexts.flatMap(({ words, flags, next }) => {
      const isOpen = next.length === 0 ? [] : [`not ${seen(...next)}`];
      // `service status` is not the command `status`, so the name must be the first word.
      const isCommand = `contains -- ${name} (commandline -opc)[2]`;
      const tests = [isCommand, ...words.slice(1).map((word) => seen(word)), ...isOpen];
      const start = `complete -c skyring -n '${tests.join("; and ")}'`;
      return [
        `${start} ${flags.map((flag) => `-l ${flag}`).join(" ")}`,
        ...next.length === 0 ? [] : [`${start} -f -a '${next.join(" ")}'`],
      ];
    }),
  ]).join("\n");
}
