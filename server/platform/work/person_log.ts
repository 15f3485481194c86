// The log for a person at a terminal: warnings and errors in words, with the names of nodes instead
// of their ids. A warning that repeats is shown once a minute.

import { idEnding } from "../../../shared/base/ids.ts";
import { printable } from "../../../shared/base/visible.ts";
import { capital } from "../../../shared/base/words.ts";
import { type Log, type LogFields, plainValue } from "./log.ts";

/** Events below a warning that a person waits for, or must act on. */
const toldAnyway: ReadonlySet<string> = new Set(["looking_for_pool", "token_changed", "node_left"]);
/** These fields are sentences, and need no label. */
const sentences: ReadonlySet<string> = new Set(["help", "advice", "why", "reason", "error"]);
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
}

/** A log that tells only what needs attention. */
export function createPersonLog({ tell, now, nameOf }: PersonLogOptions): Log {
  const told = new Map<string, { readonly since: number; readonly texts: Set<string> }>();
  const line = (label: string) => (event: string, fields: LogFields = {}) => {
    if (label === "" && !toldAnyway.has(event)) return;
    const words = event.replace(/[_.]/g, " ");
    const details = Object.entries(fields)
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
