// Keeps a node's latest log lines in memory for the dashboard. Secrets are removed before a line is
// stored, so a search cannot reveal them either.

import { createMatcher } from "../../../shared/names/search_words.ts";
import { addressFolder, settingsFolder } from "../../../shared/names/own_names.ts";
import type { CallInput, CallOutput } from "../../../shared/upkeep/admin/node_calls.ts";
import { createLog, type Log, type LogFields, type LogLevel, logLevels } from "./log.ts";

type Line = CallOutput<"log.read">["lines"][number];

/** The number of lines kept per log level, so that routine lines cannot evict errors. */
const keptLinesMax = 500;
/** Limits on the number and length of returned log lines, so that they fit in a control message. */
const [shownLinesMax, lineCharactersMax] = [200, 800];
const hidden = "[hidden]";
/** Patterns of secrets to redact. The first capture group is kept, and the rest is hidden. */
const secretPatterns = [
  /()\bsky1[a-z0-9]{16,}/gi,
  /(\/\/)[^\s/@"]+(?=@)/g,
  /(\/(?:s|invitation|api\/package)\/)[^\s"]+/g,
  // These records are named after the pool's ID, from which it may derive its keys.
  new RegExp(`(${settingsFolder}|${addressFolder})\\w+`, "g"),
  /(\bBearer )[^\s"]+/g,
  /((?:token|secret|password|signature|credential|cookie)\w*=)("(\\.|[^"\\])*"|[^\s"&]+)/gi,
  /((?:token|secret|password)\w*\\":\\")[^"]+/gi,
];

/** Hides everything in a message that has the form of a credential. */
export function hideSecrets(message: string): string {
  return secretPatterns.reduce((text, pattern) => text.replace(pattern, `$1${hidden}`), message);
}

/** A logger that keeps recent lines in memory, and forwards each line to the regular logger. */
export class RecentLog implements Log {
  /** Returns the node's current secrets, which are hidden wherever they appear. */
  secrets: () => readonly (string | undefined)[] = () => [];
  readonly #open: (level: LogLevel) => Log;
  readonly #lines: Record<LogLevel, Line[]> = { debug: [], info: [], warn: [], error: [] };
  #outputs: readonly Log[] = [];
  #hasDebug = false;
  #lastId = 0;

  /** @param open creates the process's regular logger with a given minimum level */
  constructor(open: (level: LogLevel) => Log, level: LogLevel) {
    this.#open = open;
    this.setLevel(level);
  }

  readonly debug: Log["debug"] = this.#writer("debug");
  readonly info: Log["info"] = this.#writer("info");
  readonly warn: Log["warn"] = this.#writer("warn");
  readonly error: Log["error"] = this.#writer("error");

  /** Sets the log level. The in-memory log for the dashboard always includes `info` lines. */
  setLevel(level: LogLevel): void {
    this.#hasDebug = level === "debug";
    const memory = createLog({
      format: "text",
      level: this.#hasDebug ? "debug" : "info",
      now: Date.now,
      write: (line, level) => this.#store(line, level),
    });
    this.#outputs = [this.#open(level), memory];
  }

  /** The lines at or above `level` that contain all `words`, as a file search matches. */
  read({ level, words }: CallInput<"log.read">): CallOutput<"log.read"> {
    const matches = createMatcher(words);
    const found = logLevels.slice(logLevels.indexOf(level)).flatMap((one) => this.#lines[one])
      .filter(({ text }) => matches(text))
      .sort((one, other) => other.id - one.id);
    return {
      lines: found.slice(0, shownLinesMax),
      matches: found.length,
      hasDebug: this.#hasDebug,
    };
  }

  #writer(level: LogLevel): (event: string, fields?: LogFields) => void {
    return (event, fields) => this.#outputs.forEach((log) => log[level](event, fields));
  }

  #store(line: string, level: LogLevel): void {
    let text = line.replace(/^\S+ \w+ +/, "");
    for (const secret of this.secrets()) {
      if (secret) text = text.replaceAll(JSON.stringify(secret).slice(1, -1), hidden);
    }
    text = hideSecrets(text).slice(0, lineCharactersMax);
    const lines = this.#lines[level];
    if (lines.push({ id: ++this.#lastId, at: Date.now(), level, text }) > keptLinesMax) {
      lines.shift();
    }
  }
}
