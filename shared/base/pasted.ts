// Removes what comes along when people copy a value from a page, a chat or a file.

const zeroWidth = /[\u00ad\u200b\u2060\ufeff]/g;

/** A value without zero-width characters, and without the spaces and line ends around it. */
export function trimmed(text: string): string {
  return text.replace(zeroWidth, "").trim();
}

/** The same without quotes around it, which `docker --env-file` and cmd.exe leave in place. */
export function unquoted(text: string): string {
  return trimmed(text).replace(/^(?:"(.*)"|'(.*)'|“(.*)”|‘(.*)’)$/s, "$1$2$3$4").trim();
}
