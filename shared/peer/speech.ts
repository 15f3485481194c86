// Decides whether two programs can work together, from what each says in admission.
//
// A program speaks a range of protocols and knows some features. It needs the features that its
// pool has switched on. Two programs fit if their ranges overlap, each knows what the other
// needs, and neither is more than one release behind.

import * as v from "valibot";
import { featureNames } from "../base/feature_name.ts";
import {
  isOlderRelease,
  knownFeatures,
  memberOnlyFeatures,
  oldestPeerVersion,
  protocolOldest,
  protocolVersion,
  upgradeDetour,
  version,
} from "../base/version.ts";
import type { PeerRole } from "./caller.ts";

const protocolNumber = v.pipe(v.number(), v.safeInteger(), v.minValue(1));
const versionText = v.pipe(v.string(), v.regex(/^[0-9A-Za-z.+-]{1,32}$/));

const offerShape = v.object({
  /** A one-time X25519 key, in hex. */
  publicKey: v.pipe(v.string(), v.maxLength(64)),
  sealed: v.pipe(v.string(), v.maxLength(512)),
});

/** A pool's first secret, encrypted to one node's identity. */
export type SecretOffer = v.InferOutput<typeof offerShape>;

/** Unknown fields are ignored: a later version may say more. */
export const speaksShape = v.object({
  /** The oldest protocol that it speaks, and the newest if that is another one. */
  protocol: protocolNumber,
  newest: v.exactOptional(protocolNumber),
  version: versionText,
  /** The oldest release that the sending node accepts as a peer. */
  admits: v.exactOptional(versionText),
  knows: v.exactOptional(featureNames),
  needs: v.exactOptional(featureNames),
  /** Sent only to a survivor of the latest revocation, which may have missed it. */
  generation: v.exactOptional(v.pipe(v.number(), v.safeInteger())),
  /** Sent only to a node that was a member when the pool generated its first secret. */
  firstSecret: v.exactOptional(offerShape),
});

/** What a program says about itself. */
export type Speaks = v.InferOutput<typeof speaksShape>;

/** This program, in a pool without features. */
export const ownSpeech: Speaks = {
  protocol: protocolOldest,
  newest: protocolVersion,
  version,
  admits: oldestPeerVersion,
  knows: knownFeatures,
};

/** Why two programs do not fit. */
export interface VersionClash {
  /** The other program's version; "" if it does not tell. */
  readonly version: string;
  readonly mustUpgrade: "it" | "this node";
  /** The features that the older node lacks. Empty if it is refused only for its version number. */
  readonly lacks: readonly string[];
}

/** A peer that names no protocol fits no program. */
const silent: Speaks = { protocol: 0, version: "" };

/** What a program says once its pool has switched these features on. */
export function needing(speaks: Speaks, needs: readonly string[]): Speaks {
  return needs.length === 0 ? speaks : { ...speaks, needs };
}

/** What a node says to a peer in this role. Open tabs outlive upgrades, so it asks less of them. */
export function speechTo(role: PeerRole, speaks: Speaks): Speaks {
  const { needs, ...rest } = speaks;
  if (role === "member" || needs === undefined) return speaks;
  return needing(rest, needs.filter((name) => !memberOnlyFeatures.includes(name)));
}

/** Why `other` cannot work with this program; undefined if it can. */
export function clashOf(own: Speaks, other: Speaks = silent): VersionClash | undefined {
  const itLacks = shortfall(other, { of: own });
  const lacks = itLacks ?? shortfall(own, { of: other });
  if (lacks === undefined) return undefined;
  return { version: other.version, mustUpgrade: itLacks ? "it" : "this node", lacks };
}

/** The features that a program lacks for a peer; undefined if it is new enough for that peer. */
function shortfall(program: Speaks, { of }: { readonly of: Speaks }): string[] | undefined {
  const lacks = (of.needs ?? []).filter((name) => !program.knows?.includes(name));
  const isTooOld = (program.newest ?? program.protocol) < of.protocol ||
    isOlderRelease(program.version, { than: of.admits ?? "" });
  return isTooOld || lacks.length > 0 ? lacks : undefined;
}

/** Both versions and what to do, in one line for the log. */
export function otherVersion(own: Speaks, other: Speaks = silent): string {
  const both = `other_version: it speaks protocol ${described(other)}, this node ${described(own)}`;
  const clash = clashOf(own, other);
  if (clash === undefined) return both;
  const why = clash.lacks.length === 0 ? "" : `, since the pool uses ${clash.lacks.join(", ")}`;
  const detour = upgradeDetour(clash.version);
  return `${both}; upgrade ${clash.mustUpgrade}${why}${detour && `. ${detour}`}`;
}

function described({ protocol, newest = protocol, version }: Speaks): string {
  const range = newest === protocol ? protocol : `${protocol} to ${newest}`;
  return `${range} (version ${version || "unknown"})`;
}
