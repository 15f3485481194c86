// The overview's list of what an admin should do next.

import type { Origins } from "../../../shared/access/address/origins.ts";
import { emptyPoolCode } from "../../../shared/upkeep/health/disk_advice.ts";
import type { PoolView } from "../base/pool_view.ts";
import { BackupReminder } from "./backup.tsx";
import { type SpareSpace, SpareSpaceOffer } from "./disk_notices.tsx";
import type { Headline } from "./health.ts";
import { AccessReminder } from "./network_access.tsx";
import { ProblemList, Recommendation } from "./problem_list.tsx";

export interface NextStepsProps {
  readonly view: PoolView;
  readonly headline: Headline;
  readonly origins?: Origins;
  readonly lacksBackup?: boolean;
  readonly spareSpace?: readonly SpareSpace[];
}

/** Lists the problems that the headline omits, and the standing advice. */
export function NextSteps(
  { view, headline, origins, lacksBackup, spareSpace = [] }: NextStepsProps,
) {
  return (
    <>
      {lacksBackup && <BackupReminder />}
      {origins && <AccessReminder origins={origins} />}
      <ProblemList
        problems={headline.others}
        accepted={view.health.accepted}
        cluster={view.cluster}
      />
      {view.health.advice?.filter(({ code }) => code !== emptyPoolCode).map((advice) => (
        <Recommendation key={advice.message} {...advice} />
      ))}
      <SpareSpaceOffer nodes={spareSpace} />
    </>
  );
}
