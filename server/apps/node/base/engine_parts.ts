// The parts of a node that its other parts need.

import type { Prng } from "../../../../shared/base/prng.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { Config } from "../../launch/config.ts";
import type { NodeDisk } from "./node_disk.ts";
import type { NodeNetwork } from "./node_network.ts";
import type { Timings } from "./node_timings.ts";
import type { Seat } from "../seat/seat.ts";
import type { LiveSettings } from "../../../engine/upkeep/admin/live_settings.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";

/** What all of them need. */
export interface CommonParts {
  readonly config: Config;
  /** Read the pool-wide settings here, not in `config`. */
  readonly live: LiveSettings;
  readonly seat: Seat;
  readonly log: Log;
  readonly disk: NodeDisk;
  readonly network: NodeNetwork;
}

/** What the engines need. */
export interface EngineParts extends CommonParts {
  readonly conditions: Conditions;
  readonly timings: Timings;
  readonly prng: Prng;
  /** Throws read_only or not_ready while this node cannot write. */
  readonly assertWritable: () => void;
  /** Throws clock_off while this node's clock is too wrong for timestamps. */
  readonly assertClock: () => void;
  readonly clockCatchUp: () => Promise<unknown> | undefined;
  /** Whether this node's clock agrees with those of the others. */
  readonly clockIsRight: () => boolean;
  /** Time since the last pass over this node's registers that found nothing to do. */
  readonly quietMs: () => number | undefined;
}
