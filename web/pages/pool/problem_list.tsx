// The problems of the health report, each with what to do and the buttons that do it.

import {
  type Advice as HealthAdvice,
  isAcceptable,
  isByDesign,
  isCalmChange,
  type Problem,
} from "../../../shared/upkeep/health/problem.ts";
import { Advice } from "./advice.tsx";
import { lookOf } from "./health.ts";
import { orderHref } from "./order.tsx";
import { Notice, Section } from "../base/picture.tsx";
import type { PoolView } from "../base/pool_view.ts";
import { counted, fileHref } from "../base/words.ts";
import { quotaPurgeCode } from "../../../shared/upkeep/health/early_purge.ts";
import { colocatedCode } from "../../../shared/upkeep/health/disk_advice.ts";
import { startPath } from "./start_help.tsx";
import { recordsPath } from "../base/unreadable_notice.tsx";

const shownMax = 12;

interface ProblemProps {
  readonly problem: Problem;
  /** A local cluster can start the nodes that the problem names. */
  readonly cluster?: PoolView["cluster"];
}

/** The problems below the headline, and those that the owner has accepted. */
export function ProblemList(
  { problems, accepted, cluster }: Pick<PoolView, "cluster"> & {
    readonly problems: readonly Problem[];
    readonly accepted: readonly Problem[];
  },
) {
  if (problems.length + accepted.length === 0) return null;
  const title = problems.length > 0 ? "Notices" : "Accepted";
  return (
    <Section id="problems" title={title} look="problems">
      {problems.slice(0, shownMax).map((problem) => (
        <ProblemNotice problem={problem} cluster={cluster} />
      ))}
      {problems.length > shownMax && (
        <p class="caption">
          <a href="/ui/maintenance">Maintenance</a> lists{" "}
          {counted(problems.length - shownMax, "more problem")}.
        </p>
      )}
      {accepted.length > 0 && (
        <Notice sign="seeding">
          <div>
            <p>
              <b>You have accepted this:</b> {accepted.map(({ message }) => message).join(" ")}
            </p>
            <form method="post" action="/ui/health/unaccept" class="acts">
              <button type="submit" class="btn">Warn me again</button>
            </form>
          </div>
        </Notice>
      )}
    </Section>
  );
}

/** One piece of advice from the health report, with a button or link that follows it. */
export function Recommendation({ code, message, action, graceDays }: HealthAdvice) {
  if (code === colocatedCode) {
    return (
      <div class="block-end">
        <Notice sign="suspect" tone="wanted">
          <p>
            <b>{message}</b> {action} <a href="/ui/nodes">Review capacities</a>
          </p>
        </Notice>
      </div>
    );
  }
  if (graceDays === undefined) {
    return (
      <p class="block-end">
        {message} {code === quotaPurgeCode
          ? <a href="/ui/buckets">Review quotas</a>
          : <a href="/ui/settings#address">Review the pool's address</a>}
      </p>
    );
  }
  return (
    <div class="problems">
      <Notice sign="stopped">
        <div>
          <p>
            <b>{message}</b>{" "}
            A longer wait avoids that, but also delays repair after any node fails. Blocks with only
            one copy left are still repaired at once.
          </p>
          <form method="post" action="/ui/settings/storage" class="acts">
            <input type="hidden" name="flag" value="grace" />
            <input type="hidden" name="value" value={`${graceDays}d`} />
            <button type="submit" class="btn">
              Wait {counted(graceDays, "day")} for offline nodes
            </button>
          </form>
        </div>
      </Notice>
    </div>
  );
}

/** One problem. */
export function ProblemNotice({ problem, cluster = null }: ProblemProps) {
  return (
    <Notice {...lookOf(problem)}>
      <div data-problem={problem.code}>
        <p>
          <b>{problem.message}</b> <Advice text={problem.action} hasButtons />
        </p>
        <Remedies problem={problem} cluster={cluster} />
      </div>
    </Notice>
  );
}

/** The files of a problem, and its buttons. Forget shows what it would lose before it acts. */
export function Remedies({ problem, cluster }: ProblemProps) {
  const { code, id, files, forget, nodes } = problem;
  const stopped = (isByDesign(code) ? [] : cluster?.processes ?? [])
    .filter(({ name, state }) => state === "ended" && nodes.some((node) => node.name === name));
  const offline = !cluster && ["node_down", "node_expelled", "no_quorum"].includes(code)
    ? nodes
    : [];
  if (code === "revocation_open" || code === "record_unreadable") {
    return (
      <div class="acts">
        <a class="btn" href={code === "revocation_open" ? "/ui/revocation" : recordsPath}>
          Review…
        </a>
      </div>
    );
  }
  if (code === "mass_change") {
    const query = new URLSearchParams({ folder: files[0] ?? "", ...id && { change: id } });
    return (
      <div class="acts">
        {isCalmChange(problem)
          ? <a class="btn" href={`/ui/undo?${query}`}>Review…</a>
          : <a class="btn btn-main" href={`/ui/undo?${query}`}>Recover…</a>}
      </div>
    );
  }
  return (
    <>
      {files.length > 0 && (
        <p>
          Among them: {files.map((name, index) => (
            <>
              {index > 0 && ", "}
              <a href={fileHref(name)}>{name}</a>
            </>
          ))}
        </p>
      )}
      {(stopped.length + offline.length + forget.length > 0 || isAcceptable(code)) && (
        <form method="post" action="/ui/health/accept" class="acts">
          {stopped.map(({ name }) => (
            <button
              type="submit"
              class="btn btn-main"
              formaction="/ui/cluster/start"
              name="node"
              value={name}
            >
              Start {name}
            </button>
          ))}
          {offline.map(({ id, name }) => (
            <a class="btn" href={`${startPath}?node=${id}`}>Start {name}…</a>
          ))}
          {forget.map(({ id, name }) => (
            <a class="btn" href={orderHref(id, "forget")}>Forget {name}…</a>
          ))}
          {isAcceptable(code) && (
            <button type="submit" class="btn">Accept the pool as it is</button>
          )}
        </form>
      )}
    </>
  );
}
