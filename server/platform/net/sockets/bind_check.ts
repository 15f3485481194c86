// Finds out whether this process could listen on an address, before anything depends on it.

/** Linux reserves the ports below this one for privileged processes, unless told otherwise. */
export const lowPortsEnd = 1_024;

/**
 * Why listening on an address must fail, whoever holds it now. A port that is in use is no
 * obstacle, because its holder may be the node that is about to be replaced.
 */
export function bindObstacle(
  { host, port }: { readonly host: string; readonly port: number },
): "permission" | "address" | undefined {
  try {
    Deno.listen({ hostname: host, port }).close();
    return undefined;
  } catch (error) {
    if (error instanceof Deno.errors.AddrNotAvailable) return "address";
    // Windows also denies access to a port that is merely in use.
    const isDenied = error instanceof Deno.errors.PermissionDenied && Deno.build.os !== "windows";
    return isDenied ? "permission" : undefined;
  }
}

/** Whether this process may listen on port 80. Only Linux restricts that on all addresses. */
export function mayBindLowPorts(): boolean {
  return Deno.build.os !== "linux" ||
    bindObstacle({ host: "127.0.0.1", port: 80 }) !== "permission";
}

/** The advice for a port that the user may not listen on. */
export function lowPortAdvice(port: number): string {
  return "Choose a port above 1023, install the node as a system service, or allow low ports " +
    `with sudo sysctl net.ipv4.ip_unprivileged_port_start=${Math.min(port, 80)}`;
}
