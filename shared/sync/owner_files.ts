// Owner files: Microsoft Office and LibreOffice create one beside each document that is open.

import { lastSegment } from "../base/paths.ts";

/** Word replaces the first characters of a longer name with `~$`. */
const wordStemMax = 6;

/** Whether a path has the name of an owner file. */
export function isOwnerFile(name: string): boolean {
  return /^(?:~\$.+|\.~lock\..+#)$/s.test(lastSegment(name));
}

/**
 * Returns those of a folder's files that the owner file `owner` can belong to. There can be
 * several: `Q1 report.docx` and `Q2 report.docx` both have `~$ report.docx`.
 */
export function documentsOf(owner: string, siblings: readonly string[]): string[] {
  return siblings.filter((name) => {
    if (owner === `~$${name}` || owner === `.~lock.${name}#`) return true;
    const [, stem = ""] = /^(.*)\.(?:do[ct][xm]?|rtf|odt)$/is.exec(name) ?? [];
    const replaced = Math.min(2, stem.length - wordStemMax);
    return replaced > 0 && name !== owner && owner === `~$${name.slice(replaced)}`;
  });
}
