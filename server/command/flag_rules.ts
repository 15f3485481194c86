// The notation in which a mode says which of its flags belong together:
//
//   --read | --write               at most one of them
//   --id --secret-file             both or neither
//   --encrypt [--key-pair | --to]  the flags in brackets require --encrypt

/** The names of the flags in a rule's text. */
export type NamesIn<Text> = Text extends `${string}--${infer Rest}` ? Leading<Rest> | NamesIn<Rest>
  : never;

type Leading<Text> = Text extends `${infer Name} ${string}` ? Leading<Name>
  : Text extends `${infer Name}]${string}` ? Name
  : Text;

/** Alternatives, each of which lists required flags and optional rules. */
type Rule = readonly (readonly (string | Rule)[])[];

/** The names of the flags in a rule, in their order. */
export function namesIn(text: string): string[] {
  return [...text.matchAll(/--([\w-]+)/g)].map(([, name = ""]) => name);
}

/** Explains how the given flags break a rule. Giving none of its flags breaks no rule. */
export function ruleFault(text: string, isGiven: (name: string) => boolean): string | undefined {
  return faultOf(parseRule(text.match(/--[\w-]+|[[\]|]/g) ?? []), isGiven);
}

/** Consumes the tokens up to the closing bracket. */
function parseRule(tokens: string[]): Rule {
  const alternatives: (string | Rule)[][] = [[]];
  for (let token = tokens.shift(); token !== undefined && token !== "]"; token = tokens.shift()) {
    if (token === "|") alternatives.push([]);
    else alternatives.at(-1)?.push(token === "[" ? parseRule(tokens) : token.slice("--".length));
  }
  return alternatives;
}

function faultOf(rule: Rule, isGiven: (name: string) => boolean): string | undefined {
  const [chosen, other] = rule.flatMap((parts) => {
    const flag = flagsBelow(parts).find(isGiven);
    return flag === undefined ? [] : [{ flag, parts }];
  });
  if (chosen === undefined) return undefined;
  if (other !== undefined) return `Cannot use --${chosen.flag} with --${other.flag}`;
  return chosen.parts.map((part) => {
    if (typeof part !== "string") return faultOf(part, isGiven);
    return isGiven(part) ? undefined : `Cannot use --${chosen.flag} without --${part}`;
  }).find((fault) => fault !== undefined);
}

function flagsBelow(parts: Rule[number]): string[] {
  return parts.flatMap((part) => typeof part === "string" ? part : part.flatMap(flagsBelow));
}
