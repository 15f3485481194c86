// The rules of browser sessions that both nodes and the dashboard's scripts need.

/** Marks a request that no user action caused, so that it does not extend an idle session. */
export const backgroundHeader = "skyring-background";

/** Marks a form that a script sends. Its redirect gets status 204, which a script can read. */
export const visitHeader = "skyring-visit";

/** The script of the login form, which anyone may load. A path outside /ui/ could be an object. */
export const loginScriptPath = "/ui/login.js";

/** The response header of /api/me with the milliseconds until the browser's session expires. */
export const sessionLeftHeader = "skyring-session-left";

/** The response header of /api/me with the pool's idle timeout, if it has one. */
export const idleMinutesHeader = "skyring-idle-minutes";

/** Set while a browser stores offline files under an HTTP origin, which is the cookie's value. */
export const httpFilesCookie = "skyring-http-files";

/** Whether a URL is a folder's page, which opens whether or not the folder exists. */
export function isFolderPage(
  { pathname, search }: { readonly pathname: string; readonly search: string },
): boolean {
  return pathname === "/ui/files" &&
    /^\?prefix=[^&]*(\/|%2F)(&(order|look|from)=\w+)*$/.test(search);
}
