// The page of storage policies and voters, the plan of a change, and the form that makes it.

import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { VoterCount } from "../../../../shared/cluster/ring/roster.ts";
import { type Form, parseForm } from "../../../../shared/upkeep/policies/form.ts";
import {
  PlanPage,
  PoliciesPage,
  PoliciesPart,
  type PoliciesView,
} from "../../../../web/pages/pool/settings/policies.tsx";
import { VotersPlanPage } from "../../../../web/pages/pool/settings/voters.tsx";
import type { App } from "../../app/routes.ts";
import { seeOther } from "../../app/page_answer.ts";
import { readForm } from "../../app/form_fields.ts";
import { page, part, type Ui } from "../base/page_routes.ts";

const commonForms = ["2", "3", "2+1", "2+2", "3+2", "4+2", "6+3", "8+3"];

/** Adds the pages. */
export function routePolicyPages(app: App, ui: Ui): void {
  const { policies, voters, nodeActions, nodes, now } = ui.services;
  const read = (): PoliciesView => {
    const { items, usual } = policies.known();
    const ids = new Set(items.map(({ conversion }) => conversion?.job));
    const jobs = nodeActions.jobs().filter((job) =>
      ids.has(job.id) && (!jobEnded(job) || job.state === "failed")
    );
    return { now: now(), items, usual, jobs };
  };
  app.get("/ui/policies", ({ req }) => {
    const choices = policies.outlooks(commonForms.map(parseForm));
    const state = choices.length === 0 ? undefined : voters.state();
    const folder = req.query("folder") ?? "";
    const view = { ...read(), choices, voters: state, folder, nodes: nodes() };
    return page(ui, req.raw, (frame) => PoliciesPage({ view, frame }));
  });
  app.get("/ui/part/policies", ({ req }) => part(req.raw, PoliciesPart({ view: read() })));
  app.get("/ui/policies/plan", async ({ req: { raw } }) => {
    const { folder, form } = changeIn(new URL(raw.url).searchParams);
    const order = { form, dryRun: true, force: false, signal: raw.signal };
    const { plan } = await policies.change(folder, order);
    return page(ui, raw, (frame) => PlanPage({ view: { plan, form, nodes: nodes() }, frame }));
  });
  app.post("/ui/policies", async ({ req: { raw } }) => {
    const fields = await readForm(raw);
    const { folder, form } = changeIn(fields);
    const force = fields.get("force") === "1";
    await policies.change(folder, { form, dryRun: false, force, signal: raw.signal });
    return seeOther("/ui/policies");
  });
  app.get("/ui/voters/plan", async ({ req: { raw } }) => {
    const count = countIn(new URL(raw.url).searchParams);
    const plan = await voters.change(count, { dryRun: true, signal: raw.signal });
    const view = { count, plan, nodes: nodes() };
    return page(ui, raw, (frame) => VotersPlanPage({ view, frame }));
  });
  app.post("/ui/voters", async ({ req: { raw } }) => {
    await voters.change(countIn(await readForm(raw)), { dryRun: false, signal: raw.signal });
    return seeOther("/ui/policies#voters");
  });
}

function countIn(fields: URLSearchParams): VoterCount {
  const count = Number(fields.get("count"));
  if (count === 3 || count === 5) return count;
  throw new SkyringError("bad_request", "Cannot set the number of voters: choose 3 or 5");
}

function changeIn(
  fields: URLSearchParams,
): { readonly folder: string; readonly form: Form | undefined } {
  const text = fields.get("form") ?? "";
  return {
    folder: fields.get("folder") ?? "",
    form: text === "unset" ? undefined : parseForm(text),
  };
}
