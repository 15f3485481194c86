// Reads an S3 access key from text as people save it: a bare secret, JSON, a table, or assignments
// in the syntax of a shell or a configuration file. Errors never quote the text.

import stripJsonComments from "strip-json-comments";
import { trimmed, unquoted } from "../../../shared/base/pasted.ts";
import { misuse } from "../../command/cli_failure.ts";

/** How providers and their tools name the fields of a key, without case and separators. */
const fieldNames = {
  id: /^(aws)?accesskey(id)?$|^(application)?keyid$|^id$|^miniorootuser$/,
  secret: /^(aws)?secret(access)?(key)?$|^applicationkey$|^miniorootpassword$/,
  token: /^(aws)?sessiontoken$/,
};

type Kind = keyof typeof fieldNames;
type Credentials = Partial<Record<Kind, string | undefined>>;
type Field = readonly [name: string, value: string];

const comment = /^(#|;|\/\/|::|@?rem(\s|$))/i;
const blockComment = /^[ \t]*(<#[^]*?#>|\/\*[^]*?\*\/)/gm;
/** Matches the text before the variable name in an assignment, such as `export ` or `$env:`. */
const commandPrefix =
  /^[\s,;&{$>*-]*(@?(export|setx?|setenv|declare|env|aws configure set)\s+([-/]\w+\s+)*|env:)?/i;
const assignment = /^["']?([\w .-]+?)["']?\s*[=:]\s*("[^"]*"|'[^']*'|[^\s"'{]*)/;
/** Where an unquoted value ends. Any other `;`, `&`, `,` or `#` is part of the secret. */
const statementEnd =
  /(;|&&)($|\$env:|(export|setx?)$|\w*(key|id|token|region|url|endpoint)=)|,+($|\w+[=:])|^#$/i;
const dotNetAssignment = /^\[[\w.]+\]::SetEnvironmentVariable\(\s*["'](\w+)["']\s*,/i;
const providerPrefix = /^(s3|b2|r2|scw|minio(?!root))/;
const labelAndValue = /^["']?([\w -]+?)["']?[\s,;|]+("[^"]*"|'[^']*'|[^\s,;]+)(\s+\/m|[\s,;]*)$/i;

/**
 * Finds the one access key in `text`. `source` names the text in errors.
 * @throws {SkyringError} bad_setting if the text is ambiguous or has no secret
 */
export function credentialsIn(
  text: string,
  source = "--secret-file",
): Credentials {
  const refuse = (why: string): Error => misuse(`Cannot use ${source}: ${why}`);
  if (text.startsWith("{\\rtf")) throw refuse("it is rich text; save it as plain text");
  const plain = trimmed(text).replace(/[“”„]/g, '"').replace(/[‘’]/g, "'").replace(/\p{Zs}/gu, " ");
  const lines = linesOf(plain.replace(blockComment, "")).filter((line) =>
    !comment.test(line.trim())
  );
  const fields = jsonFields(plain) ?? tableFields(lines) ?? lineFields(lines);
  const valuesOf = (kind: Kind): string[] =>
    fields.filter(([name]) => kindOf(name) === kind).map(([, value]) => unquoted(value))
      .filter((value) => value !== "");
  const [ids, secrets] = [valuesOf("id"), valuesOf("secret")];
  const namesSecret = /(secret.?(access)?.?key|applicationkey)["']?[\s=:,;]|secret access key/i;
  // Treat one unlabelled line as the secret, even if it looks like a comment or an assignment.
  if (ids.length === 0 && linesOf(plain).length <= 1 && !namesSecret.test(plain)) {
    return { secret: unquoted(text) };
  }
  const [secret] = secrets;
  const isAmbiguous = new Set(secrets).size > 1 || new Set(ids).size > 1;
  if (secret !== undefined && !isAmbiguous) {
    return { id: ids[0], secret, token: valuesOf("token")[0] };
  }
  if (isAmbiguous) throw refuse("it contains several keys; keep only the one for this store");
  const active = lines.join("\n");
  if (namesSecret.test(`${active}\n`)) {
    throw refuse("its secret key has no value, or is not in a form such as secret_key = SECRET");
  }
  if (ids.length === 0 && /^[^\s[]\S*$/.test(active.trim())) return { secret: unquoted(active) };
  if (namesSecret.test(plain)) throw refuse("its secret key is commented out");
  throw refuse(
    "found no secret key. Give the secret alone, or a line such as aws_secret_access_key = SECRET",
  );
}

function linesOf(text: string): string[] {
  return text.split(/[\r\n]+/).filter((line) => line.trim() !== "");
}

function kindOf(name: string): Kind | undefined {
  const plain = name.replace(/^.*\./, "").toLowerCase().replace(/[\W_]/g, "").replace(
    providerPrefix,
    "",
  );
  return (Object.keys(fieldNames) as Kind[]).find((kind) => fieldNames[kind].test(plain));
}

/** Extracts the string fields of JSON objects that contain a secret, and ignores other objects. */
function jsonFields(text: string): Field[] | undefined {
  const walk = (value: unknown): Field[] => {
    const entries = typeof value === "object" && value !== null ? Object.entries(value) : [];
    const own: Field[] = entries.filter(([, inner]) => typeof inner === "string");
    const hasKeyId = own.some(([name]) => kindOf(name) === "id" && !/^id$/i.test(name));
    return own.some(([name]) => kindOf(name) === "secret")
      ? own.filter(([name]) => !hasKeyId || !/^id$/i.test(name))
      : entries.flatMap(([, inner]) => walk(inner));
  };
  try {
    return walk(JSON.parse(stripJsonComments(text, { trailingCommas: true })));
  } catch {
    return undefined;
  }
}

/**
 * Parses credentials in table form, such as CSV, into [column name, value] pairs. Returns undefined
 * if no header row has a column for the secret key.
 */
function tableFields(lines: readonly string[]): Field[] | undefined {
  for (const [at, line] of lines.entries()) {
    for (const separator of [",", ";", "\t", "|", " {2,}"]) {
      const outsideQuotes = new RegExp(
        `${separator.replace("|", "\\|")}(?=(?:(?:[^"]*"){2})*[^"]*$)`,
      );
      const names = line.split(outsideQuotes);
      const kinds = names.filter((name) => name.trim() !== "").map(kindOf);
      // Accept "ID,Secret" or "Secret,ID" as a header row, but not "Secret,abc123", which is a
      // label followed by its value.
      const isHeader = kinds.indexOf("secret") >= (kinds.includes("id") ? 0 : 1);
      if (!isHeader || line.includes("=")) continue;
      return lines.slice(at + 1).map((row) => row.split(outsideQuotes))
        .filter((cells) => /\w/.test(cells[names.map(kindOf).indexOf("secret")] ?? ""))
        .flatMap((cells) => names.map((name, column): Field => [name, cells[column] ?? ""]));
    }
  }
  return undefined;
}

function lineFields(lines: readonly string[]): Field[] {
  return lines.flatMap((line, at): Field[] => {
    // Text copied from a provider's console has each value on the line after its label.
    const next = lines[at + 1]?.trim() ?? "";
    const isLabel = /^[\w\s]+:?\s*$/.test(line) && kindOf(line) !== undefined;
    if (isLabel) return /^[^\s=:]+=*$/.test(next) && !kindOf(next) ? [[line, next]] : [];
    return fieldsInLine(line.trim());
  });
}

function fieldsInLine(line: string): Field[] {
  // Strip command syntax, and turn "NAME=value" (as in cmd.exe and Compose) into NAME="value".
  const rest = line.replace(dotNetAssignment, "$1=").replace(commandPrefix, "").replace(
    /^(["'])(\w+)=/,
    "$2=$1",
  );
  const [, label = "", word = ""] = labelAndValue.exec(rest) ?? [];
  if (kindOf(label) !== undefined && !/^[=:]/.test(word)) return [[label, word]];
  const [whole, name = "", written = ""] = assignment.exec(rest) ?? [];
  if (whole === undefined) return [];
  const value = /^["']/.test(written)
    ? written
    : written.slice(0, statementEnd.exec(written)?.index);
  const after = rest.slice(whole.length - written.length + value.length);
  return [[name, value.replaceAll("\\/", "/")], ...fieldsInLine(after.replace(/^\s+;.*/, ""))];
}
