// /api/token: changes the admin token of all nodes. No route gives a token away.

import * as v from "valibot";
import { tokenChangeAnswer } from "../../../shared/api/access_answers.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

/** The order for a new token. */
export const tokenBody = v.strictObject({ token: v.string() });

/** Where the dashboard posts the same order, in the field `token`. */
export const tokenFormPath = "/ui/token";

/** Adds the route. */
export function routeToken(app: App, { changeToken, config }: Services): void {
  route(app, "PUT /api/token", {
    summary: "Gives all nodes a new admin token, and revokes the old ones",
    body: tokenBody,
    gives: tokenChangeAnswer,
    handle: async ({ req: { raw } }) => {
      const { token } = await readJson(raw, tokenBody);
      return jsonResponse({ unconfirmed: [...await changeToken(checkedToken(token, config))] });
    },
  });
}

/** A text that may become the admin token. @throws {SkyringError} bad_request */
export function checkedToken(token: string, { readToken }: Services["config"]): string {
  if (/^[!-+\--~]{16,256}$/.test(token) && token !== readToken) return token;
  const text =
    "Cannot use the token: it must be 16 to 256 ASCII characters without commas or spaces, " +
    "and must differ from the read token";
  throw new SkyringError("bad_request", text);
}
