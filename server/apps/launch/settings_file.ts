// Reads the text of skyring.json: one JSON object, which may have comments and trailing commas.
// Errors name the line, and never quote the text, which may hold a secret.

import stripJsonComments from "strip-json-comments";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { variableValue } from "../../platform/program/typed_values.ts";

/**
 * The settings of a file as texts, by their flags: `p2pPort` and `P2P_PORT` mean `p2p-port`. A
 * setting that is null or empty has no text.
 * @throws {SkyringError} bad_setting
 */
export function settingsIn(text: string, path: string): Map<string, string | undefined> {
  const refuse = (reason: string) =>
    new SkyringError("bad_setting", `Cannot read settings file ${path}: ${reason}`);
  // A full disk leaves such a file, and the defaults would start another node.
  if (text.trim() === "") throw refuse("it is empty; write {} for no settings");
  const json = stripJsonComments(text, { trailingCommas: true });
  let parsed: unknown;
  try {
    parsed = json.trim() === "" ? {} : JSON.parse(json);
  } catch (error) {
    throw refuse(syntaxFault(json, messageOf(error)));
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) {
    throw refuse("it does not contain a JSON object");
  }
  const found = new Map<string, string | undefined>();
  for (const [name, value] of Object.entries(parsed)) {
    const fault = valueFault(value);
    if (fault !== undefined) throw refuse(`"${name}": ${fault}`);
    // A path may have a comma.
    const joined = Array.isArray(value) && flagOf(name) === "data" ? value.join("\n") : value;
    found.set(flagOf(name), value === null ? undefined : variableValue(String(joined)));
  }
  // JSON.parse() keeps the last of two equal keys without a word.
  const flags = [...json.matchAll(/"((?:[^"\\]|\\.)*)"(\s*:)?/g)]
    .flatMap(([, name = "", colon]) => colon === undefined ? [] : [flagOf(name)]);
  const twice = flags.find((flag, index) => flags.indexOf(flag) !== index);
  if (twice !== undefined) throw refuse(`"${twice}" is given twice`);
  return found;
}

function flagOf(name: string): string {
  return name.trim().replace(/^(?:--|SKYRING_)/, "").replace(/([a-z])([A-Z])/g, "$1-$2")
    .replaceAll("_", "-").toLowerCase();
}

function valueFault(value: unknown): string | undefined {
  if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    return "a number this long would lose digits; put it in quotes";
  }
  const isFlat = value === null || typeof value !== "object" ||
    (Array.isArray(value) && value.every((item) => typeof item === "string"));
  return isFlat ? undefined : "expected a string, number, boolean or list of strings";
}

/** Takes whole tokens of JSON from the start, so it ends where the first wrong one begins. */
const goodTokens = /^(?:\s|[{}[\]:,]|"(?:[^"\\\n]|\\["\\/bfnrtu])*"|[-\d.eE+]|true|false|null)*/;

function syntaxFault(json: string, message: string): string {
  const tokensEnd = goodTokens.exec(json)?.[0].length ?? 0;
  const at = Math.min(tokensEnd, Number(/position (\d+)/.exec(message)?.[1] ?? tokensEnd));
  const line = json.slice(0, at).split("\n").length;
  const [rest = ""] = json.slice(at).split("\n");
  const advice = at < tokensEnd || rest === ""
    ? "a comma, a colon or a bracket is missing or out of place"
    : /^"[^"]*\\/.test(rest)
    ? "write each \\ of a path as \\\\ or /"
    : rest.startsWith("#")
    ? "a comment begins with //"
    : 'keys and strings need straight double quotes: "name"';
  return `line ${line} is not JSON; ${advice}`;
}
