// The message with which the dashboard asks a node for an upload folder's current name, in case the
// folder is renamed during the upload.

/** A folder to follow across renames. `folder` is its path, with a trailing slash. */
export interface TrackedFolder {
  readonly folder: string;
  /** The logical time from which to follow renames. Clients copy it from the last response. */
  readonly since?: number | undefined;
}
