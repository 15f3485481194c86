// The log for a person at a terminal: warnings and errors in words, with the names of nodes instead
// of their ids. A warning that repeats is shown once a minute.

import { idEnding } from "../../../shared/base/ids.ts";
import { printable } from "../../../shared/base/visible.ts";
import { capital } from "../../../shared/base/words.ts";
import { type Log, type LogFields, plainValue } from "./log.ts";

/** Words for events whose names say too little. These are told also below a warning. */
const phrases: ReadonlyMap<string, string> = new Map([
  ["mesh.join_failed", "cannot join yet"],
  ["mesh.alone", "no other node is connected"],
  ["looking_for_pool", "looking for the pool"],
  ["secret_stored", "the pool now has a secret"],
  ["token_changed", "the pool has a new admin token"],
  ["node_left", "this node has left the pool"],
  [
    "node_paused",
    "this node was suspended or overloaded, and is catching up before it accepts writes",
  ],
  ["node_resumed", "this node has caught up"],
]);
/** These fields are sentences, and need no label. */
const sentences: ReadonlySet<string> = new Set([
  "help",
  "advice",
  "why",
  "reason",
  "error",
  "address",
]);
/** The `help` of these events says all that their other fields do. */
const selfExplaining: ReadonlySet<string> = new Set(["peer_refused"]);
/** The fields of these events matter only for debugging. */
const withoutDetails: ReadonlySet<string> = new Set(["node_left"]);
const repeatMs = 60_000;
/** Peers can cause warnings that differ, so those of one event are limited, too. */
const linesOfEventMax = 5;
const peerId = /\b12D3KooW[1-9A-HJ-NP-Za-km-z]{44}\b/g;

/** What a person's log needs. */
export interface PersonLogOptions {
  /** Shows one message. */
  readonly tell: (text: string) => void;
  /** Milliseconds of a steady clock. */
  readonly now: () => number;
  readonly nameOf: (id: string) => string | undefined;
  /** In a cluster, nodes miss each other while they start, and one of them tells who is offline. */
  readonly isInCluster: boolean;
}

/** A log that tells only what needs attention. */
export function createPersonLog({ tell, now, nameOf, isInCluster }: PersonLogOptions): Log {
  const told = new Map<string, { readonly since: number; readonly texts: Set<string> }>();
  const line = (label: string) => (event: string, fields: LogFields = {}) => {
    if (label === "" && (isInCluster || !phrases.has(event))) return;
    if (isInCluster && /^gateway_(node_silent|netmap_failed)$/.test(event)) return;
    const words = phrases.get(event) ?? event.replace(/[_.]/g, " ");
    const { help } = fields;
    const shown = withoutDetails.has(event)
      ? {}
      : help && selfExplaining.has(event)
      ? { help }
      : fields;
    const details = Object.entries(shown)
      .filter(([name, value]) => value !== undefined && name !== "stack")
      .map(([name, value]) => `${sentences.has(name) ? "" : `${name} `}${plainValue(value)}`);
    const text = printable([capital(label + words), details.join("; ")].filter(Boolean).join(": "))
      .replace(peerId, (id) => nameOf(id) ?? `…${idEnding(id)}`);
    let lately = told.get(event);
    if (lately === undefined || now() - lately.since >= repeatMs) {
      told.set(event, lately = { since: now(), texts: new Set() });
    }
    if (lately.texts.has(text) || lately.texts.size >= linesOfEventMax) return;
    lately.texts.add(text);
    tell(text);
  };
  return { debug: () => {}, info: line(""), warn: line("warning: "), error: line("error: ") };
}
