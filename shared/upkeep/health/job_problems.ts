// Operations on folders that nobody is running at the moment.

import type { PoolFacts } from "./facts.ts";
import { type Problem, problem } from "./problem.ts";

/** The records of a rename and of its job may reach a node in either order. */
const renameGraceMs = 10_000;

/** One problem for each job whose node is down, and for each rename that has no job. */
export function jobProblems(
  { jobs = [], renames = [], members, now }: Pick<
    PoolFacts,
    "jobs" | "renames" | "members" | "now"
  >,
): Problem[] {
  const waiting = jobs.flatMap(({ id, what, node }) => {
    const member = members.find((one) => one.id === node);
    if (member?.state === "alive") return [];
    return problem("job_waiting", {
      nodes: member === undefined ? [] : [member],
      message: `The job "${what}" is unfinished, because ${member?.name ?? "its node"} is offline.`,
      action: `Wait until another node takes over, or run \`skyring jobs --cancel ${id}\`.`,
    });
  });
  const abandoned = renames.filter(({ job, begunAt }) =>
    now - begunAt > renameGraceMs && !jobs.some(({ id }) => id === job)
  ).map(({ from, to }) =>
    problem("rename_unfinished", {
      files: [from, to],
      message: `The rename of ${from} to ${to} is unfinished, so each name may lack files.`,
      action: "Run the same rename again to finish it, with `skyring mv` or in the dashboard.",
    })
  );
  return [...waiting, ...abandoned];
}
