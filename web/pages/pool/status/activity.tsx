// "Activity", for admins: the transfers, jobs and events of all nodes, and recent changes to files.

import type { TransferList } from "../../../../shared/api/load_answers.ts";
import { Head, Live, Page, type PageProps } from "../../base/frame.tsx";
import { Section } from "../../base/picture.tsx";
import { RecentChanges, type RecentView } from "../../files/recent.tsx";
import { JobsPart, type JobsView } from "./jobs.tsx";
import { RunningTransfers } from "../../files/running_transfers.tsx";

export interface ActivityView {
  readonly jobs: JobsView;
  /** Undefined if the changes could not be read in time. The page then asks for them again. */
  readonly recent: RecentView | undefined;
  readonly transfers?: TransferList | undefined;
}

/** The whole page. */
export function ActivityPage(
  { view: { jobs, recent, transfers }, frame }: PageProps<ActivityView>,
) {
  return (
    <Page view={frame} title="Activity" page="activity" look="activity">
      <Head title="Activity" />
      <RunningTransfers view={transfers} />
      <div class="cols cols-2">
        <Live part="/ui/part/jobs">
          <JobsPart view={jobs} />
        </Live>
        <Section id="recent" title="Recent changes" look="">
          {recent === undefined
            ? (
              <Live id="changes" part="/ui/part/recent" seconds={5}>
                <p class="soft">The changes are not available yet.</p>
              </Live>
            )
            : <RecentChanges id="changes" view={recent} />}
        </Section>
      </div>
    </Page>
  );
}
