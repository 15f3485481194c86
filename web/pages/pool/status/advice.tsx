// Sentences that name commands, on a page.

import type { Wording } from "../../../../shared/upkeep/health/remedy.ts";
import { unbroken } from "../../base/unbroken.tsx";
import { asInstalled } from "../../base/words.ts";

/** A shell command between backticks. Its single-quoted arguments may contain backticks. */
const codeSpan = /`((?:'[^']*'|\\.|[^`'\\])*)`/;

interface AdviceProps {
  readonly text: string | Wording;
  /** Whether the buttons of its problem follow it. */
  readonly hasButtons?: boolean;
}

/** Advice, with links in the place of the commands that a page can replace. */
export function Advice({ text, hasButtons = false }: AdviceProps) {
  return (
    <>
      {[text].flat().map((part) => {
        if (typeof part === "string") return withCode(part);
        const { text, link, lead, hasButton } = part;
        if (link === undefined) return hasButton && hasButtons ? null : withCode(text);
        return [lead, <a href={link[1]}>{link[0]}</a>];
      })}
    </>
  );
}

function withCode(text: string) {
  return text.split(codeSpan)
    .map((part, index) => index % 2 === 0 ? unbroken(part) : <code>{asInstalled(part)}</code>);
}
