// The problems of the health report, each with what to do and the buttons that do it.

import { isAcceptable, type Problem } from "../../../shared/health/problem.ts";
import { Advice } from "./advice.tsx";
import { lookOf } from "./health.ts";
import { orderHref } from "./order.tsx";
import { Notice, Section } from "../base/picture.tsx";
import { counted, fileHref } from "../base/words.ts";

const shownMax = 12;

/** The problems below the headline, and those that the owner has accepted. */
export function ProblemList(
  { problems, accepted }: {
    readonly problems: readonly Problem[];
    readonly accepted: readonly Problem[];
  },
) {
  if (problems.length + accepted.length === 0) return null;
  const title = problems.length > 0 ? "Notices" : "Accepted";
  return (
    <Section id="problems" title={title} look="problems">
      {problems.slice(0, shownMax).map((problem) => <ProblemNotice problem={problem} />)}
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

/** One problem. */
export function ProblemNotice({ problem }: { readonly problem: Problem }) {
  return (
    <Notice {...lookOf(problem)}>
      <div data-problem={problem.code}>
        <p>
          <b>{problem.message}</b> <Advice text={problem.action} hasButtons />
        </p>
        <Remedies problem={problem} />
      </div>
    </Notice>
  );
}

/** The files of a problem, and its buttons. Forget shows what it would lose before it acts. */
export function Remedies({ problem: { code, files, forget } }: { readonly problem: Problem }) {
  if (code === "mass_change") {
    return (
      <div class="acts">
        <a
          class="btn btn-main"
          href={`/ui/undo?${new URLSearchParams({ folder: files[0] ?? "" })}`}
        >
          Undo or accept…
        </a>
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
      {(forget.length > 0 || isAcceptable(code)) && (
        <form method="post" action="/ui/health/accept" class="acts">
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
