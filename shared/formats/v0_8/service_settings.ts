// A service that 0.8.0 installed does not identify itself, but always has the same settings.

/** Whether a node was started with the variables and flags of such a service. */
export function isUnmarkedService(
  { log, data }: { readonly log: string; readonly data: string | undefined },
  environment: Readonly<Record<string, string | undefined>>,
): boolean {
  return Boolean(environment["SKYRING_HOME"] && environment["SKYRING_CWD"] && data) &&
    log === "json";
}
