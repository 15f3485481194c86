// Turns an address that a member typed for `connect` into an origin.

import type { Command } from "../../../command/command.ts";
import { originsOf } from "./node_choice.ts";

const probeMsMax = 5_000;

/** The path of a typed address; "" if it has none. */
export function pathIn(typed: string): string {
  return /^(?:[a-z]+:\/\/)?[^/?#]+(\/[^/?#][^?#]*)/i.exec(typed)?.[1] ?? "";
}

/**
 * Returns the origin of a typed address. A name without a scheme or port gets HTTPS, unless only
 * HTTP works. @throws {SkyringError} bad_setting
 */
export async function resolveOrigin(
  typed: string,
  { signal, request = fetch }: Pick<Command, "signal"> & { readonly request?: typeof fetch },
): Promise<string> {
  const [origin = ""] = originsOf(typed);
  if (/^[a-z]+:\/\/|^[^/]*:\d+(\/|$)/i.test(typed)) return origin;
  const servesSkyring = async (url: string): Promise<boolean> => {
    const response = await request(`${url}/health`, {
      redirect: "manual",
      signal: AbortSignal.any([signal, AbortSignal.timeout(probeMsMax)]),
    }).catch(() => undefined); // The request that follows reports the reason.
    await response?.body?.cancel();
    return response?.ok === true && response.headers.has("skyring-version");
  };
  const secure = origin.replace(/^http:/, "https:");
  return await servesSkyring(secure) || !await servesSkyring(origin) ? secure : origin;
}
