// The end of every request, whether it is for the API, a page, WebDAV or S3: its answer is counted,
// and a failure is logged. Code that turns an error into an answer logs nothing itself. It names
// the error with causedBy(), so that "an internal error was logged" is always true.

import type { Log } from "../../platform/work/log.ts";

/** How many answers had one method and status. */
export interface AnswerCount {
  readonly labels: { readonly method: string; readonly status: string };
  readonly value: number;
}

/** What the end needs to know of a request. */
export interface EndedRequest {
  readonly method?: string | undefined;
  /** The target, or the whole URL. */
  readonly url?: string | undefined;
}

export interface RequestEnd {
  /** Counts and logs an answer. `hasLeft`: the client has gone, which makes any work fail. */
  finish(request: EndedRequest, response: Response, hasLeft?: boolean): Response;
  counts(): readonly AnswerCount[];
}

/** Clients choose the method, and must not be able to add labels without end. */
const methods: ReadonlySet<string> = new Set(["GET", "HEAD", "PUT", "POST", "PATCH", "DELETE"]);
const causes = new WeakMap<Response, unknown>();

/** The answer to a failure, with the error that the log shall show. */
export function causedBy(response: Response, error: unknown): Response {
  if (response.status >= 500) causes.set(response, error);
  return response;
}

/** An end whose counts start at zero. */
export function createRequestEnd(log: Log): RequestEnd {
  const counts = new Map<string, number>();
  return {
    finish(request, response, hasLeft = false) {
      const { method = "" } = request;
      const { status } = response;
      const key = `${methods.has(method) ? method : "other"} ${status}`;
      counts.set(key, (counts.get(key) ?? 0) + 1);
      if (status < 500 || !causes.has(response)) return response;
      const requestId = response.headers.get("x-amz-request-id") ?? undefined;
      const error = causes.get(response);
      const fields = { ...loggedOf(request), status, requestId, error };
      // The other statuses describe the pool's state, and their answers tell the whole reason.
      if (status !== 500 || hasLeft) log.debug("http_refused", fields);
      else log.error("http_failed", { ...fields, stack: stackOf(error) });
      return response;
    },
    counts: () =>
      [...counts].map(([key, value]) => {
        const [method = "", status = ""] = key.split(" ");
        return { labels: { method, status }, value };
      }),
  };
}

/** A request as the log names it: without the secrets in queries and share links. */
export function loggedOf({ method, url = "" }: EndedRequest): Readonly<Record<string, unknown>> {
  const [path = ""] = url.replace(/^https?:\/\/[^/]*/i, "").split("?", 1);
  return { method, path: path.replace(/^\/(s|invitation)\/[^/]+/, "/$1/...") };
}

function stackOf(error: unknown): string | undefined {
  return error instanceof Error ? error.stack : undefined;
}
