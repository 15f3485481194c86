// Reads values as people type them in flags, variables and files. Sizes and durations are in
// shared/base/units.ts. Each reader returns undefined for a text that it does not understand.

import { isAbsolute, join, resolve } from "node:path";
import { controlCharacter } from "../../../shared/base/visible.ts";
import { unquoted } from "../../../shared/base/pasted.ts";

const portsMax = 65_535;

/** The value of an environment variable. An empty one is not set. */
export function variableValue(text: string | undefined): string | undefined {
  return text === undefined || unquoted(text) === "" ? undefined : text;
}

/** Yes or no, in the words that other programs take. */
export function readBoolean(text: string): boolean | undefined {
  if (/^(?:1|true|on|yes|y)$/i.test(text)) return true;
  return /^(?:0|false|off|no|n)$/i.test(text) ? false : undefined;
}

/** A whole number from `min` to `max`. */
export function readWhole(
  text: string,
  { min, max }: { readonly min: number; readonly max: number },
): number | undefined {
  const value = /^\d{1,15}$/.test(text) ? Number(text) : NaN;
  return value >= min && value <= max ? value : undefined;
}

/** A port, also as `:8080`; 0 is any free one. */
export function readPort(text: string): number | undefined {
  return readWhole(text.replace(/^:/, ""), { min: 0, max: portsMax });
}

/** The origin of a URL, or of `host:port`, which means HTTP unless the port is that of HTTPS. */
export function readOrigin(text: string): string | undefined {
  const scheme = /^[a-z]+:\/\//i.test(text) ? "" : /:443\/?$/.test(text) ? "https://" : "http://";
  if (!URL.canParse(scheme + text)) return undefined;
  const { protocol, origin } = new URL(scheme + text);
  return protocol === "http:" || protocol === "https:" ? origin : undefined;
}

/** The items of a list: commas, semicolons, spaces or line ends separate them. */
export function itemsOf(text: string): string[] {
  return text.split(/[,;]/).flatMap((part) =>
    // A mail program breaks an invite token into lines. Its base32 has no dot, colon or digit 1.
    unquoted(part).replace(
      /\bsky1[a-z2-7]*(?:\s+[a-z2-7]+(?!\S))+/gi,
      (token) => token.replace(/\s+/g, ""),
    ).split(/\s+/)
  ).filter((item) => item !== "");
}

/** What a path depends on. */
export interface PathPlaces {
  /** Where relative paths start; absolute. */
  readonly userFolder: string;
  /** What `~` stands for. */
  readonly tildeFolder: () => string;
  readonly exists: (path: string) => boolean;
}

/**
 * An absolute path, or why the text is none. No shell has seen a path in a file or a service, so
 * `~/` and quotes are read here. But a folder that has this very name wins: it may hold data.
 */
export function readPath(
  text: string,
  { userFolder, tildeFolder, exists }: PathPlaces,
): { readonly path: string } | { readonly doubt: string } {
  const absolute = (path: string) => isAbsolute(path) ? path : resolve(userFolder, path);
  const path = unquoted(text);
  const doubt = pathDoubt(path);
  const isInHome = /^~(?:$|[/\\])/.test(path);
  const isPlain = path === text && !isInHome && doubt === undefined;
  if (isPlain || (text !== "" && exists(absolute(text)))) return { path: absolute(text) };
  if (doubt !== undefined) return { doubt };
  return { path: isInHome ? join(tildeFolder(), path.slice(2)) : absolute(path) };
}

function pathDoubt(path: string): string | undefined {
  if (path === "") return "the path is empty";
  if (controlCharacter(path) !== undefined) {
    return "the path has a control character; in JSON, write each \\ as \\\\";
  }
  if (/^~[^/\\]/.test(path)) return "only ~/ is expanded; use the full path";
  if (/^(?:\$[{A-Za-z_]|%\w+%)|\$\{\w+\}/.test(path)) {
    return "variables are not expanded here; use the full path, or ~/ for your home folder";
  }
  return undefined;
}
