// Feeds the members' states into the count of absences, stores it, and reports the machines that
// sleep for longer than the grace period.

import { idEnding } from "../../../../shared/base/ids.ts";
import { Absences, type SavedAbsences } from "../../../../shared/cluster/membership/absences.ts";
import {
  type NodeReport,
  reportedNodesMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import type { Netmap } from "./netmap.ts";
import { hearsCouncil } from "./opinions.ts";
import type { Remembered } from "./goodbyes.ts";

interface AbsencePorts {
  readonly netmap: Pick<Netmap, "roster" | "stateOf">;
  readonly saved: SavedAbsences | undefined;
  /** Must not reject. */
  readonly save: (absences: SavedAbsences) => Promise<void>;
  /** The configured grace period; undefined if it is automatic. */
  readonly graceMs: () => number | undefined;
  /** Milliseconds that this process has run. */
  readonly now: () => number;
}

export interface AbsenceWatch extends Pick<Absences, "countedMs"> {
  /** Takes in SWIM's current beliefs about all other members. */
  follow(members: readonly Remembered[]): void;
  report(): Pick<NodeReport, "absent" | "sleepers">;
  save(): Promise<void>;
}

const hourMs = 3_600_000;

/** Continues the saved counts. No method throws. */
export function watchAbsences(ports: AbsencePorts): AbsenceWatch {
  const { netmap } = ports;
  const absences = new Absences(ports.saved);
  const save = (): Promise<void> => ports.save(absences.checkpoint());
  return {
    save,
    countedMs: (id, state) => absences.countedMs(id, state),
    follow(members) {
      if (netmap.roster() === undefined) return;
      // A member may have returned while this node was off. SWIM forgets that when all nodes
      // restart, but the nodes that saw it have stored the higher incarnation.
      const reported = members.flatMap(({ facts }) => facts?.report?.absent ?? []);
      const observed = members.map(({ id, incarnation, heardAt }) => ({
        id,
        incarnation: reported.reduce(
          (last, one) => id.endsWith(one.node) ? Math.max(last, one.incarnation) : last,
          incarnation,
        ),
        state: netmap.stateOf(id),
        wasHeard: heardAt !== undefined,
      }));
      const times = { now: ports.now(), wallMs: Date.now() };
      absences.observe(observed, { ...times, hearsCouncil: hearsCouncil(netmap) });
      if (absences.needsSaving) void save();
    },
    report() {
      const sleepers = absences.sleepers(Date.now())
        .filter(({ longestMs }) => longestMs > (ports.graceMs() ?? 0))
        .map(({ id, longestMs }) => ({ node: idEnding(id), hours: Math.ceil(longestMs / hourMs) }));
      const absent = absences.absent().map(({ id, incarnation }) => ({
        node: idEnding(id),
        incarnation,
      }));
      return { absent: forReport(absent), sleepers: forReport(sleepers) };
    },
  };
}

function forReport<Item>(items: readonly Item[]): Item[] | undefined {
  return items.length > 0 ? items.slice(0, reportedNodesMax) : undefined;
}
