// Refuses the administrative commands that could defeat object lock, even with the admin token
// (engine/files/buckets/lock_guard.ts).

import type { Services } from "../../../api/app/services.ts";
import type { OrderOptions } from "../../../engine/upkeep/admin/node_actions.ts";
import { assertNoLock } from "../../../engine/files/buckets/lock_guard.ts";

type Orders = Pick<Services, "invite" | "nodeActions" | "revocations">;

const byFolder = ", or run `skyring invite --folder DIR` with the data folder of a running node";

/** The same orders, but invites and force are refused while a bucket has object lock. */
export function guardedOrders({ own, invite, nodeActions, revocations }: Services): Orders {
  const checked = async (verb: string, options: OrderOptions): Promise<OrderOptions> => {
    if (options.force && !options.dryRun) await assertNoLock(own, `${verb} by force`);
    return options;
  };
  return {
    invite: () => assertNoLock(own, "create an invite", byFolder).then(invite),
    revocations: {
      ...revocations,
      revoke: (request) => checked("revoke", request).then(() => revocations.revoke(request)),
    },
    nodeActions: {
      ...nodeActions,
      async collect(options) {
        // Blocks whose records were lost may be those of locked versions.
        if (options?.force) await assertNoLock(own, "force a collection");
        return await nodeActions.collect(options);
      },
      leave: async (node, options) => nodeActions.leave(node, await checked("leave", options)),
      kill: async (node, options) => nodeActions.kill(node, await checked("kill", options)),
      forget: async (node, options) => nodeActions.forget(node, await checked("forget", options)),
      resize: async (node, bytes, options) =>
        nodeActions.resize(node, bytes, await checked("resize", options)),
    },
  };
}
