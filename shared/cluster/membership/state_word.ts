// What people call the states of a node. The API keeps the names of the membership protocol.

import type { Liveness } from "./status.ts";

const words: Readonly<Record<Liveness, string>> = {
  alive: "online",
  suspect: "not answering",
  dead: "offline",
  // It said goodbye, and is still a member.
  left: "stopped",
};

/** A state as pages and messages say it. */
export function stateWord(state: Liveness): string {
  return words[state];
}
