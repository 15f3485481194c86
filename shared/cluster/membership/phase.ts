// What a node is doing, in one word, since when, and why. server/engine/ decides it. The API, the
// dashboard and `cli status` show it.

export type Phase =
  | "looking for peers"
  | "joining"
  | "fetching metadata"
  | "picking blocks"
  | "fetching blocks"
  | "seeding"
  | "full"
  | "leaving"
  | "read-only";

/** A phase with its start (ms since the epoch) and its reason in plain words. */
export interface PhaseNow {
  readonly phase: Phase;
  readonly since: number;
  readonly because: string;
}
