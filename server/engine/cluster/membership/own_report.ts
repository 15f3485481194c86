// Collects what the parts of this node know about its health, for the node's profile.

import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";

/** The report of this node. */
export interface OwnReport {
  /** Adds a source of some fields. It is asked twice a second, so it is cheap and never throws. */
  add(source: () => NodeReport): void;
  /** The fields of all sources, without those that are undefined. */
  read(): NodeReport;
}

/** A report without sources. */
export function createOwnReport(): OwnReport {
  const sources: (() => NodeReport)[] = [];
  return {
    add: (source) => void sources.push(source),
    read: () =>
      Object.fromEntries(
        sources.flatMap((source) => Object.entries(source()))
          .filter(([, value]) => value !== undefined),
      ),
  };
}
