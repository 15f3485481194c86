// Keeps what is made for a caller, such as their pool, for as long as their rights stay the same.

import { RecentMap } from "../../../../shared/base/recent_map.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";

/** More people than this at one node only make it slower. */
const callersMax = 128;

/** `make`, called once for each user and set of rights. `max` lowers the number that is kept. */
export function perCaller<Made>(
  make: (caller: Caller) => Made,
  max: number = callersMax,
): (caller: Caller) => Made {
  const kept = new RecentMap<string, Made>(Math.min(max, callersMax));
  return (caller) => kept.getOrCreate(JSON.stringify(caller), () => make(caller));
}
