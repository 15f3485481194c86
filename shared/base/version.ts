// The version of the program, for people, and what it speaks and knows, for other nodes.
// docs/upgrade.md has the rules, and tests/release/ holds the program to them.

/** It rises once for each release, and never falls. */
export const version = "0.12.0";

/**
 * The oldest release that a peer may run, which is the previous release. Older nodes are refused
 * because they ignore newer rules, such as the holds that protect earlier versions from purging.
 */
export const oldestPeerVersion = "0.11.0";

/** The newest protocol of this program. Add one when nodes of the last release need to be told. */
export const protocolVersion = 9;
/** The oldest protocol that it still speaks. It is never newer than that of the last release. */
export const protocolOldest = 9;

/** The feature of files that are stored as shards. With it, members get points (points.ts). */
export const erasureFeature = "erasure";

/** The feature of users, groups and their permissions. */
export const accountsFeature = "accounts";

/** The feature of a roster that says how many nodes vote on a name (voters.ts). */
export const votersFeature = "voters";

/** The feature of settings that apply to all nodes. */
export const poolSettingsFeature = "pool-settings";

/** The feature of a roster that carries a new pool secret (`skyring revoke`). */
export const revocationFeature = "revocation";

/** The feature of placement rule 2, which keeps a block's three copies from sharing a zone. */
export const secondZoneFeature = "second-zone";

/** The feature of placement rule 3, which spreads copies and shards evenly over the zones. */
export const zonesFirstFeature = "zones-first";

/** The feature of access that the deletion of its folder pauses. */
export const deletionPausesFeature = "deletion-pauses";

/** The feature of permissions that hide earlier versions, and of displaced files. */
export const privatePastFeature = "private-past";

/** The feature of records with checksums. */
export const checksumsFeature = "checksums";

/** The feature of data sets, whose files the previous release would let anybody change. */
export const frozenFeature = "frozen";

/** The feature of stored rosters and council votes with checksums. */
export const rosterChecksumsFeature = "roster-checksums";

/** The features that `oldestPeerVersion` has, and therefore every node that may join. */
export const oldestPeerFeatures: readonly string[] = [
  "versions",
  "secrets",
  accountsFeature,
  "links",
  erasureFeature,
  "grants",
  "short-names",
  "sso",
  votersFeature,
  "crowds",
  "paused-access",
  "live-links",
  "login-rules",
  poolSettingsFeature,
  revocationFeature,
  "zero-quota",
  secondZoneFeature,
  deletionPausesFeature,
  privatePastFeature,
  checksumsFeature,
  "maintenance-time",
];

/**
 * Abilities that a node without them would damage or ignore, such as rights that it does not check.
 * A pool switches one on when a user first needs it (server/engine/cluster/membership/features.ts).
 * A name that was released stays here for ever, because rosters and data folders record it.
 */
export const knownFeatures: readonly string[] = [
  ...oldestPeerFeatures,
  zonesFirstFeature,
  frozenFeature,
  rosterChecksumsFeature,
];

/** Features that a pool has from its founding, or enables as soon as all members know them. */
export const automaticFeatures: readonly string[] = [checksumsFeature, rosterChecksumsFeature];

/** Features that only members use. A tab or an edge node that lacks them is still admitted. */
export const memberOnlyFeatures: readonly string[] = [
  zonesFirstFeature,
  frozenFeature,
  rosterChecksumsFeature,
];

/** Compares major and minor numbers. False if either text is not a version. */
export function isOlderRelease(one: string, { than }: { readonly than: string }): boolean {
  const rank = (text: string): number => {
    const [, major, minor] = /^(\d+)\.(\d+)/.exec(text) ?? [];
    return Number(major) * 1_000 + Number(minor);
  };
  return rank(one) < rank(than);
}

/** Why a node of this version is too old, and how to upgrade; "" if it is not too old. */
export function upgradeDetour(other: string): string {
  if (!isOlderRelease(other, { than: oldestPeerVersion })) return "";
  return `Version ${other} is more than one release behind, and may ignore newer rules that protect ` +
    `files. Every node must run ${oldestPeerVersion} or later.`;
}
