// Reads what a request for /s/ asks for. Nodes and gateways must agree: a gateway checks the bytes
// of a file by their CID, and cannot check a page.

/** Whether a person asks. Over plain HTTP, browsers tell that only by Accept. */
export function wantsPage({ headers }: Request): boolean {
  const purpose = headers.get("sec-fetch-dest");
  if (purpose !== null) return purpose === "document";
  const accept = headers.get("accept") ?? "";
  // Java's HttpURLConnection asks for HTML by default, and is known by this oddity.
  return accept.includes("text/html") && !accept.includes("*; q=.2");
}

/** Whether somebody opened a link itself, and gets a page. */
export function isLinkVisit(request: Request): boolean {
  const asked = new URL(request.url).searchParams;
  return request.method === "GET" && wantsPage(request) &&
    !asked.has("raw") && !asked.has("download") && !asked.has("view");
}

/** Whether the answer is the content of one file. */
export function wantsContent(request: Request): boolean {
  const { pathname, searchParams } = new URL(request.url);
  const isFile = !pathname.endsWith("/") && !/^\/s\/(upload\.|folder\.[^/]*$)/.test(pathname);
  return isFile && ["GET", "HEAD"].includes(request.method) && !searchParams.has("view") &&
    !isLinkVisit(request);
}
