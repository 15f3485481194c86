// Keeps the connection of a long request alive, since proxies and HTTP clients give up on a silent
// one after a few minutes. A client that accepts `lateType` may get status 200 with that type, then
// spaces while the work advances, and finally the real response as JSON.

/** The media type of such a response. */
export const lateType = "application/x-skyring-late";

/** The real response. */
export interface LateResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}
