// What a page and its node exchange to keep uploads in a folder that may be renamed meanwhile.

/** A folder's name, with its last slash. */
export interface TrackedFolder {
  readonly folder: string;
  /** A logical timestamp before any rename of this folder. Only the node can choose it. */
  readonly since?: number | undefined;
}
