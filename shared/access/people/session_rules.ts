// The rules of browser sessions that both nodes and the dashboard's scripts need.

/** Marks a request that no user action caused, so that it does not extend an idle session. */
export const backgroundHeader = "skyring-background";

/** The response header of /api/me with the milliseconds until the browser's session expires. */
export const sessionLeftHeader = "skyring-session-left";

/** Whether a URL is a folder's page, which opens whether or not the folder exists. */
export function isFolderPage(
  { pathname, search }: { readonly pathname: string; readonly search: string },
): boolean {
  return pathname === "/ui/files" &&
    /^\?prefix=[^&]*(\/|%2F)(&(order|look|from)=\w+)*$/.test(search);
}
