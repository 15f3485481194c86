// The admins' "Activity" page, and the members' "Recent" page, which is one part of it.

import { RecentPage, RecentPart, type RecentView } from "../../../../web/pages/files/recent.tsx";
import { ActivityPage } from "../../../../web/pages/pool/status/activity.tsx";
import { cancelJobForm, JobsPart, type JobsView } from "../../../../web/pages/pool/status/jobs.tsx";
import { TransfersPart } from "../../../../web/pages/files/running_transfers.tsx";
import { isMember } from "../../../../shared/access/people/rights.ts";
import { within } from "../../../platform/work/until_aborted.ts";
import { type App, openTo } from "../../app/routes.ts";
import { page, part, routeLive, type Ui, unlessRefused } from "../base/page_routes.ts";
import { recentView } from "../files/recent.ts";
import { serveForm } from "../base/serve_form.ts";

/** Jobs matter most during an outage, so their page does not wait long for the file changes. */
const recentMsMax = 1_000;

/** Adds the pages, their live parts, and the form that cancels a job. */
export function routeActivity(app: App, ui: Ui): void {
  const { services, views } = ui;
  const jobs = (): JobsView => ({
    ...views.pool(),
    jobs: services.nodeActions.jobs().toReversed(),
  });
  const read = ({ url }: Request): Promise<RecentView> =>
    recentView(services, new URL(url).searchParams);
  const transfers = () => services.transfers(services.caller);
  openTo(app, "member").get(
    "/ui/part/transfers",
    async ({ req }) =>
      part(
        req.raw,
        TransfersPart({ view: await transfers(), isMember: isMember(services.caller) }),
      ),
  );
  routeLive(app, ui, {
    path: "recent",
    access: "member",
    read,
    Page: ({ view, frame }) =>
      services.caller.role === "admin"
        ? ActivityPage({ view: { jobs: jobs(), recent: view }, frame })
        : RecentPage({ view, frame }),
    Part: RecentPart,
  });
  app.get("/ui/jobs", async ({ req }) => {
    const [recent, running] = await Promise.all([
      within(unlessRefused(read(req.raw)), recentMsMax),
      within(transfers(), recentMsMax),
    ]);
    const view = { jobs: jobs(), recent, transfers: running };
    return page(ui, req.raw, (frame) => ActivityPage({ view, frame }));
  });
  app.get("/ui/part/jobs", ({ req }) => part(req.raw, JobsPart({ view: jobs() })));
  serveForm(app, {
    ui,
    spec: cancelJobForm,
    run: ({ subject }) => services.nodeActions.cancel(subject.id).then(() => ({})),
  });
}
