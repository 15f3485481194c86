// The columns of a problem's row in problem_kinds.ts.

import type { Link } from "./remedy.ts";

/**
 * `critical`: requests fail now. `warning`: they work, but somebody must act. `info`: the pool is
 * at work, or has something to report; this ends by itself.
 */
export type Severity = "critical" | "warning" | "info";

/** Everything that the problems of one code have in common. */
export interface ProblemKind {
  readonly severity: Severity;
  readonly title: string;
  /** Its explanation in the manual, in Markdown. */
  readonly meaning: string;
  /** The page of its remedy. The default is the page of the affected node. */
  readonly link?: Link;
  /** The check of `doctor` under which it appears. */
  readonly subject?: string;
  /** Its icon in the dashboard. */
  readonly sign?:
    | "dead"
    | "fetching"
    | "full"
    | "leaving"
    | "looking"
    | "metadata"
    | "picking"
    | "readonly"
    | "stopped";
  /**
   * `design`: the pool was built this way, and the owner may accept it. `absence`: a node is
   * offline. `outage`: requests fail, usually because nodes are offline.
   */
  readonly group?: "design" | "absence" | "outage";
  /** Whether it stays the same problem while the nodes that it names change. */
  readonly isPoolWide?: true;
  /** The dashboard's own sentences, if the usual ones name IDs that mean nothing on a page. */
  readonly onPage?: { readonly message: string; readonly action: string };
}

type Columns = Omit<ProblemKind, "severity" | "title">;

/** The row of a problem with the severity `critical`. */
export function critical(title: string, columns: Columns): ProblemKind {
  return { severity: "critical", title, ...columns };
}

/** The row of a problem with the severity `warning`. */
export function warning(title: string, columns: Columns): ProblemKind {
  return { severity: "warning", title, ...columns };
}

/** The row of a problem with the severity `info`. */
export function info(title: string, columns: Columns): ProblemKind {
  return { severity: "info", title, ...columns };
}
