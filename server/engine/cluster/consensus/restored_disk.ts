// A member may show this node a later start that the node itself signed. Then the data folder was
// restored from a backup, and newer votes are missing. The node stops voting at once.
//
// It takes a new identity only when most of the council have shown it a later start, since they can
// go on without it. So a whole pool that was restored is not thrown away. If the node was the whole
// council, all other members must have shown one. They can go on once an operator forgets it by
// force.

import type { NodeId } from "../../../../shared/base/ids.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { majority } from "../../../../shared/cluster/consensus/roster_change.ts";
import type { Log } from "../../../platform/work/log.ts";

export interface RestoredDiskOptions {
  readonly self: NodeId;
  /** The roster on this disk, if any. */
  readonly roster: () => Roster | undefined;
  /** Stops this node's votes. */
  readonly halt: () => void;
  /** Ends this start. The next one takes a new identity. */
  readonly giveUp: () => void;
  readonly log: Pick<Log, "error">;
}

export interface RestoredDisk {
  /** A member showed a later start that this node signed. */
  shownBy(id: NodeId): void;
  /** Why this node does not vote, in plain words. */
  fault(): string | undefined;
}

/** The watch of one node. @throws never */
export function watchRestoredDisk(options: RestoredDiskOptions): RestoredDisk {
  const { self, roster, halt, giveUp, log } = options;
  const witnesses = new Set<NodeId>();
  let givenUp = false;
  return {
    shownBy(id) {
      if (givenUp || witnesses.has(id)) return;
      witnesses.add(id);
      const { council = [], members = [] } = roster() ?? {};
      const judges = council.some((each) => each !== self) ? council : members.map((one) => one.id);
      const agreeing = judges.filter((each) => each !== self && witnesses.has(each)).length;
      const needed = judges === council ? majority(judges.length) : Math.max(1, judges.length - 1);
      log.error("later_start_shown", { by: id, agreeing, needed });
      if (witnesses.size === 1) halt();
      givenUp = judges.length === 0 || agreeing >= needed;
      if (givenUp) giveUp();
    },
    fault: () =>
      witnesses.size === 0 ? undefined : "the node's data folder was restored from a backup. " +
        "The node restarts with a new identity once most other nodes have confirmed this. If " +
        "they no longer exist, start it with an empty data folder",
  };
}
