// /api/device-logins: the requests of `skyring connect`, which has no key yet.

import * as v from "valibot";
import { text } from "../../../shared/api/fields.ts";
import { deviceLoginAnswer, deviceStateAnswer } from "../../../shared/api/login_answers.ts";
import { pollDeviceLogin, startDeviceLogin } from "../../engine/access/people/device_logins.ts";
import { addressOf } from "../app/gateway_word.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

const startShape = v.object({ computer: text });
const pollShape = v.object({ deviceCode: text });

/** Adds the routes. */
export function routeDeviceLogins(app: App, services: Services): void {
  route(app, "POST /api/device-logins", {
    summary: "Requests a key for a computer, which a user must approve in the dashboard",
    access: "public",
    body: startShape,
    gives: deviceLoginAnswer,
    handle: async ({ req: { raw }, env: connection }) => {
      const from = addressOf(raw, { config: services.config, connection });
      const { computer } = await readJson(raw, startShape);
      const { request, ...codes } = startDeviceLogin(services, { computer, from });
      const shortUrl = "/ui/connect";
      return jsonResponse({
        ...codes,
        shortUrl,
        url: `${shortUrl}?${new URLSearchParams(request)}`,
      });
    },
  });
  route(app, "POST /api/device-logins/poll", {
    summary: "Returns the user's decision, and an approved computer's key until its first use",
    access: "public",
    body: pollShape,
    gives: deviceStateAnswer,
    handle: async ({ req: { raw } }) =>
      jsonResponse(await pollDeviceLogin(services, (await readJson(raw, pollShape)).deviceCode)),
  });
}
