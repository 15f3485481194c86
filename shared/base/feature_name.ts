// The names of features (version.ts), as messages and rosters carry them.

import * as v from "valibot";

/**
 * The most features that a peer may name. With the longest names, two such lists fit an admission
 * message. This program's own list must fit the limit of the previous release.
 */
export const featuresMax = 64;

/** One name. */
export const featureName = v.pipe(v.string(), v.regex(/^[a-z0-9-]{1,20}$/));

/** A list of names. */
export const featureNames = v.pipe(v.array(featureName), v.maxLength(featuresMax), v.readonly());
