// Writes any text into JSON, XML, CSV or a URL. Stored text can contain control characters and
// unpaired surrogates, and a parser that rejects one of them rejects the whole list. Characters
// that a format cannot represent become U+FFFD.

const replacement = "\ufffd";

/** Source: XML 1.0, 2.2 */
const notInXml = /[^\t\n\r\x20-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;
/** Escaped backslashes and whole pairs are matched first, so that they stay intact. */
const surrogateEscape = /\\\\|\\ud[89ab]..\\ud[c-f]..|(\\ud[89a-f]..)/gi;

/** JSON without unpaired surrogates, which strict parsers reject. Source: RFC 7493, 2.1 */
export function jsonText(value: unknown): string {
  const json = JSON.stringify(value);
  return json?.includes("\\ud") ? repairedJson(json) : json;
}

/** The same for a document that is stored as text. The rest of it stays exactly as it is. */
export function repairedJson(json: string): string {
  return json.replace(surrogateEscape, (escape, unpaired) => unpaired ? replacement : escape);
}

/** Text with only the characters that XML allows. Markup is not escaped. */
export function xmlCharacters(text: string): string {
  return text.replace(notInXml, replacement);
}

/** One record of CSV. A cell that a spreadsheet would run as a formula gets a leading `'`. */
export function csvLine(cells: readonly string[]): string {
  const quoted = cells.map((cell) =>
    `"${xmlCharacters(cell).replace(/^(?=[=+\-@\t\r])/, "'").replaceAll('"', '""')}"`
  );
  return `${quoted.join(",")}\r\n`;
}

/** Like encodeURIComponent(), which throws on an unpaired surrogate. */
export function urlComponent(text: string): string {
  return encodeURIComponent(text.toWellFormed());
}
