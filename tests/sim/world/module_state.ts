// All simulations in a real process share the product's modules. This isolates the module-level
// state that could make a trace depend on another node, an earlier test or an imported fixture.

import { passwordCost } from "../../../server/engine/access/auth/passwords.ts";
import { decodedBlocks, keptBytesMax } from "../../../server/engine/blocks/decoded_blocks.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import type { Overrides } from "./overrides.ts";
import type { Process } from "./world.ts";

export function isolateModuleState(overrides: Overrides): void {
  // Stored hashes contain their cost, and loading the HTTP fixture lowers it.
  overrides.value(passwordCost, "N", 2 ** 9);
  overrides.value(passwordCost, "p", 1);
  // A hit saves a disk read or a message, and can hide a lost block.
  const caches = new WeakMap<Process, typeof decodedBlocks>();
  overrides.methods(decodedBlocks, {
    get: (process, cid) => caches.get(process)?.get(cid),
    set(process, cid, block, bytes) {
      if (!caches.has(process)) caches.set(process, new RecentMap(keptBytesMax));
      caches.get(process)?.set(cid, block, bytes);
    },
  });
}
