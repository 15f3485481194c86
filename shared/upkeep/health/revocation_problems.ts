// Reports what an admin still has to do after `skyring revoke`.

import { counted } from "../../base/words.ts";
import { type Problem, problem } from "./problem.ts";

/** What remains of the pool's latest revocation. */
export interface RevocationFacts {
  readonly state: "none" | "running" | "finished";
  readonly paused: readonly unknown[];
  readonly checklist: readonly { readonly id: string }[];
}

/** One problem while a revocation is running, or has left paused credentials or open steps. */
export function revocationProblems(status: RevocationFacts | undefined): Problem[] {
  if (status === undefined) return [];
  const { state, paused, checklist } = status;
  if (state === "running") {
    return [problem("revocation_open", {
      message: "A revocation is still updating sessions, keys and links, so they may not work.",
      action: "It finishes by itself once the pool accepts writes. The new admin token works now.",
    })];
  }
  const open = [
    checklist.length > 0 &&
    `${counted(checklist.length, "open step")} (${checklist.map(({ id }) => id).join(", ")})`,
    paused.length > 0 && counted(paused.length, "paused credential"),
  ].filter(Boolean);
  if (open.length === 0) return [];
  return [problem("revocation_open", {
    message: `The last revocation has left ${open.join(" and ")}.`,
    action: "Run `skyring revoke --status` to see what remains to be replaced.",
  })];
}
