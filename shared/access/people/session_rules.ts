// The rules of browser sessions that both nodes and the dashboard's scripts need.

/** Marks a request that no user action caused, so that it does not extend an idle session. */
export const backgroundHeader = "skyring-background";

/** Whether a URL is a folder's page, which opens whether or not the folder exists. */
export function isFolderPage(
  { pathname, search }: { readonly pathname: string; readonly search: string },
): boolean {
  return pathname === "/ui/files" &&
    /^\?prefix=[^&]*(\/|%2F)(&(order|look|from)=\w+)*$/.test(search);
}
