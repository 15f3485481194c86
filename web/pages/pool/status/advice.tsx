// The advice of the health report on a page. It is written for terminals, with commands between
// backticks. Where the dashboard can do the same, the command becomes a link.

import { asInstalled } from "../../base/words.ts";

/** The beginning of a command, and the name and address of what does the same. */
const places: readonly (readonly [command: RegExp, name: string, href: string])[] = [
  [/^heal\b/, "Heal", "/ui/maintenance#heal"],
  [/^collect\b/, "Delete unused blocks", "/ui/maintenance#collect"],
  [/^policy\b/, "Storage policies", "/ui/policies"],
  [/^invite\b/, "Add a machine", "/ui/node/add"],
  [/^resize\b/, "Resize", "/ui/nodes"],
  [/^forget (?!--)([\w.-]+)$/, "Forget $1", "/ui/node?order=forget&node=$1"],
  [/^forget\b/, "Stop or remove", "/ui/nodes"],
  [/^trash --empty\b/, "Empty the trash", "/ui/trash"],
  [/^workers\b/, "Workers", "/ui/peers#workers"],
  [/^health$/, "Maintenance", "/ui/maintenance"],
  [/^backup --forget\b/, "Forget", "/ui/backup"],
  [/^(restore|holds --accept)\b/, "Undo or accept", "/"],
  [/^health --accept\b/, "Accept the pool as it is", "/"],
];

/** The commands for which Remedies has buttons. */
const ofButtons =
  /`(skyring (health --accept|holds|restore)|--trash-newer)\b|^Run `skyring heal`\./;

/**
 * Matches a shell command between backticks. Single-quoted arguments in the command may themselves
 * contain backticks and full stops.
 */
const codeSpan = /`((?:'[^']*'|\\.|[^`'\\])*)`/;
const sentence = new RegExp(`(?:${codeSpan.source}|.)+?(?:\\. (?=[A-Z])|$)`, "gs");

/**
 * Advice. With `hasButtons`, the buttons of its problem follow it, and a sentence that only names
 * their commands is left out.
 */
export function Advice(
  { text, hasButtons = false }: { readonly text: string; readonly hasButtons?: boolean },
) {
  const sentences: readonly string[] = text.match(sentence) ?? [];
  const kept = sentences.filter((one) => !hasButtons || !ofButtons.test(one));
  const parts = kept.join("").trimEnd().split(codeSpan);
  return (
    <>
      {parts.map((part, index) => {
        if (index % 2 === 0) {
          const isLink = placeOf(parts[index + 1]) !== undefined;
          return isLink ? part.replace(/\brun $/, "use ").replace(/\bRun $/, "Use ") : part;
        }
        const { name, href } = placeOf(part) ?? {};
        return href === undefined ? <code>{asInstalled(part)}</code> : <a href={href}>{name}</a>;
      })}
    </>
  );
}

/** `$1` in a place's name and address stands for the argument that its pattern captures. */
function placeOf(command = ""): Record<"name" | "href", string> | undefined {
  for (const [pattern, name, href] of places) {
    const [match, argument = ""] = pattern.exec(command.replace(/^skyring /, "")) ?? [];
    if (match === undefined) continue;
    return { name: name.replace("$1", argument), href: href.replace("$1", argument) };
  }
  return undefined;
}
