// The values that requests may give for a version. They are kept apart from the codecs of records,
// which the client library must not load.

/** How strict a retention is. Governance yields to an administrator, and compliance to nobody. */
export const retentionModes = ["GOVERNANCE", "COMPLIANCE"] as const;

/** Whether a text can be the id of a version. Those of other stores are kept by an import. */
export function isVersionId(text: string): boolean {
  return /^[\w.+=-]{1,128}$/.test(text);
}
