// What both nodes and the dashboard's scripts know about browser sessions.

/** Marks a request that no user action caused, so that it does not extend an idle session. */
export const backgroundHeader = "skyring-background";

/** When a session expires, in ms since the epoch. Its ID begins with that time. */
export function expiryOfSession(id: string): number {
  return parseInt(id, 36) * 1_000;
}
