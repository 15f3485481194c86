// Renames a new node whose generated name its pool already uses, as when two machines have the same
// host name. A node learns the other names only once it has joined, so it then restarts.

import { judgeName } from "../../../shared/cluster/membership/netmap.ts";
import { confirmName, isNameProvisional, replaceName } from "./seat/node_name.ts";
import type { NodeParts } from "./node_parts.ts";

/** Watches the members' names until this node's is settled. @returns its stop function */
export async function avoidTakenName(
  { seat, config, log, network: { self, netmap, healthFile } }: NodeParts,
  restart: () => void,
): Promise<() => Promise<void>> {
  const { folder } = seat.lock;
  if (!await isNameProvisional(folder)) return () => Promise.resolve();
  let saving: Promise<void> | undefined;
  const rename = async (taken: readonly string[], skipped: number): Promise<void> => {
    const name = await replaceName(folder, { dataRoot: config.dataRoot, taken, skipped });
    log.warn("name_taken", {
      help: `the pool already has a node named ${seat.name}, so this one restarts as ${name}`,
    });
    restart();
  };
  const review = (): void => {
    if (saving !== undefined) return;
    const members = (netmap.roster()?.members ?? []).map(({ id }) => ({
      id,
      name: id === self
        ? seat.name
        : netmap.profileOf(id)?.name ?? healthFile.read().nodes[id]?.name,
    }));
    const { verdict, renaming } = judgeName(self, members);
    if (verdict === "unknown") return;
    const work = verdict === "free"
      ? confirmName(folder)
      : rename(members.flatMap(({ name }) => name ?? []), renaming);
    saving = work.catch((error) => log.warn("name_not_saved", { error }));
  };
  const stopListening = netmap.onEvent(review);
  review();
  return async () => {
    stopListening();
    await saving;
  };
}
