// The page of storage policies and voters, the plan of a change, and the form that makes it.

import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { VoterCount } from "../../../../shared/cluster/ring/roster.ts";
import { type Form, parseForm } from "../../../../shared/upkeep/policies/form.ts";
import {
  PlanPage,
  PoliciesPage,
  type PoliciesPageView,
  PoliciesPart,
  type PoliciesView,
  policyForm,
} from "../../../../web/pages/pool/settings/policies.tsx";
import { votersForm, VotersPlanPage } from "../../../../web/pages/pool/settings/voters.tsx";
import type { App } from "../../app/routes.ts";
import { page, part, refusalText, type Ui } from "../base/page_routes.ts";
import { serveForm } from "../base/serve_form.ts";
import { folderSuggestions } from "../base/typed_folders.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";

const commonForms = ["2", "3", "2+1", "2+2", "3+2", "4+2", "6+3", "8+3"];

/** Adds the pages. */
export function routePolicyPages(app: App, ui: Ui): void {
  const { policies, voters, nodeActions, nodes, now, own } = ui.services;
  const locked = () =>
    [...own.localIndex(bucketRecords).all()].filter(({ value }) => value.lock !== undefined)
      .map(({ id }) => `${id}/`);
  const read = (): PoliciesView => {
    const { items, usual } = policies.known();
    const ids = new Set(items.map(({ conversion }) => conversion?.job));
    const jobs = nodeActions.jobs().filter((job) =>
      ids.has(job.id) && (!jobEnded(job) || job.state === "failed")
    );
    return { now: now(), items, usual, jobs, locked: locked() };
  };
  const showPolicies = async (request: Request, refusal?: PoliciesPageView["refusal"]) => {
    const query = new URL(request.url).searchParams;
    const choices = policies.outlooks(commonForms.map(parseForm));
    const view = {
      ...read(),
      choices,
      voters: choices.length === 0 ? undefined : voters.state(),
      folder: query.get("folder") ?? "",
      form: query.get("form") ?? "",
      folders: await folderSuggestions(ui.services),
      nodes: nodes(),
      refusal,
    };
    return await page(ui, request, (frame) => PoliciesPage({ view, frame }));
  };
  app.get("/ui/policies", ({ req }) => showPolicies(req.raw));
  app.get("/ui/part/policies", ({ req }) => part(req.raw, PoliciesPart({ view: read() })));
  app.get("/ui/policies/plan", async ({ req }) => {
    try {
      const form = formIn(req.query("form") ?? "");
      const order = { form, dryRun: true, force: false, signal: req.raw.signal };
      const { plan } = await policies.change(req.query("folder") ?? "", order);
      const view = { plan, form, nodes: nodes(), locked: locked() };
      return page(ui, req.raw, (frame) => PlanPage({ view, frame }));
    } catch (error) {
      const field = hasCode(error, "bad_name", "not_found") ? "folder" : "form";
      return await showPolicies(req.raw, { field, text: refusalText(error) });
    }
  });
  serveForm(app, {
    ui,
    spec: policyForm,
    async run({ subject, values: { force }, request: { signal } }) {
      const [{ folder }, form] = [subject, formIn(subject.form)];
      await policies.change(folder, { form, dryRun: false, force, signal });
      return { told: `The policy was ${form ? "saved" : "unset"}.`, next: "/ui/policies" };
    },
  });
  routeVoters(app, ui);
}

function routeVoters(app: App, ui: Ui): void {
  const { voters, nodes } = ui.services;
  app.get("/ui/voters/plan", async ({ req }) => {
    const count = countIn(req.query("count"));
    const plan = await voters.change(count, { dryRun: true, signal: req.raw.signal });
    const view = { count, plan, nodes: nodes() };
    return page(ui, req.raw, (frame) => VotersPlanPage({ view, frame }));
  });
  serveForm(app, {
    ui,
    spec: votersForm,
    async run({ subject, request: { signal } }) {
      await voters.change(countIn(subject.count), { dryRun: false, signal });
      return { next: "/ui/policies#voters" };
    },
  });
}

function countIn(text: string | undefined): VoterCount {
  const count = Number(text);
  if (count === 3 || count === 5) return count;
  throw new SkyringError("bad_request", "Cannot set the number of voters: choose 3 or 5");
}

function formIn(text: string): Form | undefined {
  return text === "unset" ? undefined : parseForm(text);
}
