// Decides whether a port is free. A successful bind proves that only on Linux. macOS and Windows
// let one program listen on 127.0.0.1 and another on 0.0.0.0, and the first then gets all local
// requests, including those with the admin token.

import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { lowPortAdvice, lowPortsEnd } from "./bind_check.ts";

/** Windows takes seconds to report a refusal, whereas a local listener accepts immediately. */
const connectMsMax = 250;
const wildcards = ["0.0.0.0", "::"];

/** The socket calls, and the system whose rules they follow. */
export interface Sockets {
  readonly os: string;
  readonly listen: (place: { hostname: string; port: number }) => {
    readonly addr: { readonly port: number };
    close(): void;
  };
}

/**
 * The port, or any free one for 0, if it can be opened now; undefined if it is in use or reserved.
 * @throws {SkyringError} bad_setting
 */
export function openPort(
  hostname: string,
  port: number,
  sockets: Sockets = { os: Deno.build.os, listen: (place) => Deno.listen(place) },
): number | undefined {
  try {
    const listener = sockets.listen({ hostname, port });
    const found = listener.addr.port;
    listener.close();
    const mayBeShadowed = sockets.os !== "linux" && wildcards.includes(hostname);
    return mayBeShadowed ? openPort("127.0.0.1", found, sockets) : found;
  } catch (cause) {
    if (cause instanceof SkyringError) throw cause;
    if (cause instanceof Deno.errors.AddrInUse) return undefined;
    const isDenied = cause instanceof Deno.errors.PermissionDenied;
    // Windows denies the ranges that Hyper-V, WSL and Docker reserve, and exclusively held ports.
    if (isDenied && sockets.os === "windows") return undefined;
    const why = cause instanceof Deno.errors.AddrNotAvailable
      ? `this machine has no address ${hostname}. Connect that network, or change --host`
      : isDenied && port < lowPortsEnd
      ? `this user may not use that port. ${lowPortAdvice(port)}`
      : messageOf(cause);
    throw new SkyringError("bad_setting", `Cannot listen on ${hostname}:${port}: ${why}`, {
      cause,
      data: { host: hostname, port },
    });
  }
}

/**
 * Whether listening on one address would take connections from a program that listens on all of
 * them. This connects, because a trial bind to 0.0.0.0 would bring up a firewall prompt.
 */
export async function wouldShadow(
  place: { readonly hostname: string; readonly port: number },
  os: string = Deno.build.os,
): Promise<boolean> {
  if (os === "linux" || place.port === 0 || wildcards.includes(place.hostname)) return false;
  try {
    (await Deno.connect({ ...place, signal: AbortSignal.timeout(connectMsMax) })).close();
    return true;
  } catch {
    return false; // Nothing listens there.
  }
}
