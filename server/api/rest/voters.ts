// /api/voters: how many nodes vote on each name. ?dry-run=1 answers the plan and changes nothing.

import { isOn } from "../../../shared/api/fields.ts";
import { votersAnswer, votersBody, votersPlanAnswer } from "../../../shared/api/policy_answers.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { optionsOf } from "./node_actions.ts";

/** Adds the routes. */
export function routeVoters(app: App, { voters }: Services): void {
  route(app, "GET /api/voters", {
    summary: "The number of voters per file name, and how many failures writes can tolerate",
    gives: votersAnswer,
    handle: () => jsonResponse(voters.state()),
  });
  route(app, "PUT /api/voters", {
    summary: "Sets the number of voters; poll GET to see when the new voters are ready",
    query: { "dry-run": isOn },
    body: votersBody,
    gives: votersPlanAnswer,
    handle: async ({ req: { raw } }) => {
      const { count } = await readJson(raw, votersBody);
      const order = { dryRun: optionsOf(raw.url).dryRun, signal: raw.signal };
      return jsonResponse({ plan: await voters.change(count, order) });
    },
  });
}
