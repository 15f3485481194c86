// Keeps one user's drafts in the tab's sessionStorage, which outlasts a reload and a login. No tab
// can reach another's, so a logout changes a mark in localStorage, and each tab deletes the drafts
// that it stored under an earlier mark.

import { randomId, stored } from "../page/storage.ts";

/** The unsaved text of an editor. */
export interface Draft {
  /** The names of what is edited, such as a file's path and its ID. Any of them finds the draft. */
  readonly subject: readonly string[];
  readonly text: string;
  /** The hidden fields that say which version the text is based on. */
  readonly basis: Readonly<Record<string, string>>;
}

interface Saved {
  readonly user: string;
  readonly mark: string;
  readonly texts: readonly Draft[];
}

const [draftsName, markName] = ["skyring-drafts", "skyring-logout"];
const draftsMax = 30;
/** Writing a long text at each key would slow down typing. */
const saveAfterMs = 300;

const currentMark = () => stored(() => localStorage.getItem(markName)) ?? "";

/** Deletes this tab's drafts if there was a logout since they were stored. @returns the others */
export function dropEndedDrafts(): Saved | undefined {
  return stored(() => {
    const saved: Saved | null = JSON.parse(sessionStorage.getItem(draftsName) ?? "null");
    if (saved?.mark === currentMark()) return saved;
    sessionStorage.removeItem(draftsName);
  });
}

/** The drafts of this tab. Opening them deletes those of another user. */
export class DraftStore {
  readonly #user: string;
  #drafts: readonly Draft[];
  #mark = currentMark();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(user: string) {
    const saved = dropEndedDrafts();
    this.#user = user;
    this.#drafts = saved?.user === user && saved.texts || [];
    this.save();
  }

  get(subject: readonly string[]): Draft | undefined {
    return this.#drafts.findLast((draft) => isAbout(draft, subject));
  }

  /** Adds or replaces a draft. The oldest one gives way if there are too many. */
  set(draft: Draft): void {
    const others = this.#drafts.filter((other) => !isAbout(other, draft.subject));
    this.#drafts = [...others, draft].slice(-draftsMax);
    this.#timer ??= setTimeout(() => this.save(), saveAfterMs);
  }

  delete(subject: readonly string[]): void {
    this.#drafts = this.#drafts.filter((draft) => !isAbout(draft, subject));
    this.save();
  }

  /** Writes the drafts, or deletes them after a logout. @returns false if the storage refuses */
  save(): boolean {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#mark !== currentMark()) this.#drafts = [];
    // If the write fails, an older text must not come back.
    stored(() => sessionStorage.removeItem(draftsName));
    if (this.#drafts.length === 0) return true;
    const saved: Saved = { user: this.#user, mark: this.#mark, texts: this.#drafts };
    return stored(() => {
      sessionStorage.setItem(draftsName, JSON.stringify(saved));
      return true;
    }) ?? false;
  }

  /** Ends the drafts of all tabs. */
  logOut(): void {
    stored(() => localStorage.setItem(markName, randomId()));
    this.#drafts = [];
    this.save();
  }

  /** Accepts drafts again after a logout in another tab, once the node has confirmed the user. */
  resume(): void {
    this.save();
    this.#mark = currentMark();
  }
}

function isAbout(draft: Draft, subject: readonly string[]): boolean {
  return draft.subject.some((name) => subject.includes(name));
}
