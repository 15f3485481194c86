// Explains a refused connection between two nodes in one sentence, with the remedy.

import type { RefusalReason } from "./admission.ts";

/** A failed handshake, as one of its two sides saw it. */
export interface PeerRefusal {
  readonly code: RefusalReason;
  readonly by: "us" | "them";
  /** Whether a revocation has shut the peer out. */
  readonly isRevoked?: boolean;
}

const invitation = "--join and an invitation from `skyring invite`";

/** Why a node has refused a tab, for the user of that tab. */
export function explainToTab(code: RefusalReason): string {
  switch (code) {
    case "other_version":
      return "the pool has been upgraded; if seeding does not resume, reload this page";
    case "penalty":
      return "the node received invalid data from this tab, and blocks it for a while";
    case "too_many_connections":
      return "the node has reached its limit of tabs";
    case "bad_ticket":
    case "expired_ticket":
      return "the node did not accept this tab's ticket";
    default:
      return "the handshake with the node did not finish";
  }
}

/** The sentence for a log. It is the same whichever side dialled. `peer` is a name or an ID. */
export function explainRefusal({ code, by, isRevoked }: PeerRefusal, peer: string): string {
  const [refuser, refused] = by === "us" ? ["this node", peer] : [peer, "this node"];
  switch (code) {
    case "no_secret":
    case "not_loopback":
      return `${peer} runs an older release without a pool secret; upgrade it, and if it is in ` +
        `another pool, restart the node that should join with ${invitation}`;
    case "wrong_secret":
      if (isRevoked) {
        return `${peer} was revoked, and is still running; it stays shut out, so do nothing`;
      }
      return `${peer} and this node have different pool secrets; if they belong to one pool and ` +
        `neither was revoked, restart the one that is outside the pool with ${invitation}`;
    case "other_group":
      return `${peer} belongs to a pool with another name; check --group and --join`;
    case "other_version":
      return `${peer} and this node run incompatible releases; upgrade the older one`;
    case "copied_identity":
      return `${refused} runs twice, from copies of one data folder; stop one of the two`;
    case "restored_disk":
      return `${refused} runs on a data folder that was restored from a backup; restart it, ` +
        "and it joins as a new node";
    case "bad_ticket":
    case "expired_ticket":
      return `the browser tab or edge node ${peer} has no valid ticket; it requests a new one ` +
        "as long as its login is valid";
    case "penalty":
      return `the browser tab ${peer} sent invalid data, and is blocked for a while; reload it later`;
    case "too_many_connections":
      return `${refuser} has reached its limit of connections; ${refused} retries by itself`;
    case "bad_message":
    case "timeout":
      return `the handshake with ${peer} did not finish, and is retried; if it keeps failing, ` +
        "check that machine's load and network with `skyring doctor`";
    default:
      return code satisfies never;
  }
}
