// The settings of an edge node without the admin token, read from environment variables.

import { SkyringError } from "../../shared/base/errors.ts";

export interface EdgeSettings {
  /** The origins of the pool's nodes. */
  readonly nodes: readonly string[];
  readonly key: string | undefined;
  /** Whether it also forwards the HTTP API and WebDAV, with each client's own key. */
  readonly servesApi: boolean;
}

/** Visitors may see the errors, so none repeats a value. @throws {SkyringError} bad_setting */
export function readEdgeSettings(variable: (name: string) => unknown): EdgeSettings {
  const read = (name: string) => String(variable(name) ?? "").trim();
  const nodes = read("SKYRING_JOIN").split(/[\s,]+/).filter((url) => url !== "");
  if (nodes.length === 0 || !nodes.every((url) => /^https?:\/\//.test(url) && URL.canParse(url))) {
    throw badSetting("SKYRING_JOIN", "node URLs, such as https://files.example.org");
  }
  const key = read("SKYRING_EDGE_KEY") || undefined;
  if (key !== undefined && !/^edge-[0-9a-f]{12}-[0-9a-f]{48}$/.test(key)) {
    throw badSetting("SKYRING_EDGE_KEY", "a key from the dashboard's Edge nodes page");
  }
  const api = read("SKYRING_EDGE_API");
  if (!/^(true|false|1|0|)$/.test(api)) throw badSetting("SKYRING_EDGE_API", "true or false");
  const servesApi = api === "true" || api === "1";
  return { nodes: nodes.map((url) => new URL(url).origin), key, servesApi };
}

function badSetting(name: string, expected: string): SkyringError {
  return new SkyringError("bad_setting", `Cannot use ${name}: expected ${expected}`);
}
