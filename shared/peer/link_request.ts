// Reads what a request for /s/ asks for. Nodes and gateways must agree: a gateway checks the bytes
// of a file by their CID, and cannot check a page.

/** An upload link, or the root of another folder's link without its slash. */
const rootPath = /^\/s\/(upload\.|folder\.[^/]*$|frozen\.[^/]*\/ipfs\/[^/]*$)/;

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
    !asked.has("raw") && !asked.has("download") && !asked.has("view") && !wantsBlocks(request);
}

/** Whether a request asks a data set's link for a raw block or a CAR. Its client checks those. */
export function wantsBlocks({ url, headers }: Request): boolean {
  const { pathname, searchParams } = new URL(url);
  return pathname.startsWith("/s/frozen.") &&
    (searchParams.has("format") || /vnd\.ipld\.(raw|car)/i.test(headers.get("accept") ?? ""));
}

/** Whether the answer is the content of one file. */
export function wantsContent(request: Request): boolean {
  const { pathname, searchParams } = new URL(request.url);
  const isFile = !pathname.endsWith("/") && !rootPath.test(pathname);
  return isFile && ["GET", "HEAD"].includes(request.method) && !searchParams.has("view") &&
    !isLinkVisit(request) && !wantsBlocks(request);
}
