// Why a permission, key or link is paused. All lists of who has access use these words.

/** `url-replaced` is the only state in which an entry still opens something. */
export const pauseReasons = [
  "folder-deleted",
  "name-reused",
  "file-deleted",
  "no-access",
  "suspended",
  "secret-replaced",
  "url-replaced",
] as const;

export type PauseReason = typeof pauseReasons[number];

/** An entry of a list of who has access. It is in effect unless it has a reason. */
export interface PauseState {
  readonly pausedBy?: PauseReason | undefined;
}

/** Each reason as a clause, and a sentence that says what resumes the access. */
export const pauseWords: Readonly<Record<PauseReason, readonly [string, string]>> = {
  "folder-deleted": ["the folder was deleted", "Restoring the folder resumes it"],
  "name-reused": [
    "the folder was deleted, and its name reused",
    "“Share as before” on the folder's page resumes it, including for the new files",
  ],
  "file-deleted": ["the file was deleted", "Restoring the file resumes it"],
  "no-access": ["its creator has no access", "It works again if they regain access"],
  "suspended": ["the user is suspended", "It works again when the suspension is lifted"],
  "secret-replaced": ["the pool's secret was replaced", "Its owner can keep or discard it"],
  "url-replaced": ["only its old URL, since the pool's secret was replaced", "The new URL works"],
};

/** Whether an entry opens its files now. */
export function isInEffect({ pausedBy }: PauseState): boolean {
  return pausedBy === undefined || pausedBy === "url-replaced";
}

/** Whether the deletion of its folder has paused an entry, so that a new folder starts private. */
export function isPausedByDeletion({ pausedBy }: PauseState): boolean {
  return pausedBy === "folder-deleted" || pausedBy === "name-reused";
}

/** Such as "paused: the file was deleted"; "" for an entry that is not paused. */
export function pauseText({ pausedBy }: PauseState): string {
  return pausedBy === undefined ? "" : `paused: ${pauseWords[pausedBy][0]}`;
}

/** The description of an entry, followed by its state if it is paused. */
export function withPauseText(text: string, state: PauseState): string {
  return state.pausedBy === undefined ? text : `${text}; ${pauseText(state)}`;
}
