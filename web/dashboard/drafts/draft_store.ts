// Keeps one user's drafts in the tab's sessionStorage, which outlasts a reload and a login, and
// ends with the tab. No tab can reach another's, so a logout changes a mark in localStorage, and
// each tab deletes the drafts that it stored under an earlier mark.

import { randomId, stored } from "../page/storage.ts";

/** The unsent input of a form. */
export interface Draft {
  /** The value of each field that is no secret. */
  readonly values: Readonly<Record<string, string>>;
  /** The hidden fields that say which version the input is based on. */
  readonly basis: Readonly<Record<string, string>>;
  /** The secret fields that were filled in. */
  readonly omitted: readonly string[];
}

interface Saved {
  readonly user: string;
  readonly mark: string;
  readonly drafts: readonly (readonly [key: string, draft: Draft])[];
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

/** The drafts of this tab, by form. Opening them deletes those of another user. */
export class DraftStore {
  readonly #user: string;
  readonly #drafts: Map<string, Draft>;
  #mark = currentMark();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(user: string) {
    const saved = dropEndedDrafts();
    this.#user = user;
    this.#drafts = new Map(saved?.user === user ? saved.drafts : []);
    this.save();
  }

  get(key: string): Draft | undefined {
    return this.#drafts.get(key);
  }

  /** Replaces or deletes a draft. The oldest one gives way if there are too many. */
  set(key: string, draft: Draft | undefined): void {
    this.#drafts.delete(key);
    if (draft === undefined) return void this.save();
    this.#drafts.set(key, draft);
    for (const old of [...this.#drafts.keys()].slice(0, -draftsMax)) this.#drafts.delete(old);
    this.#timer ??= setTimeout(() => this.save(), saveAfterMs);
  }

  /** Writes the drafts, or deletes them after a logout. @returns false if the storage refuses */
  save(): boolean {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#mark !== currentMark()) this.#drafts.clear();
    // If the write fails, an older text must not come back.
    stored(() => sessionStorage.removeItem(draftsName));
    if (this.#drafts.size === 0) return true;
    const saved: Saved = { user: this.#user, mark: this.#mark, drafts: [...this.#drafts] };
    return stored(() => {
      sessionStorage.setItem(draftsName, JSON.stringify(saved));
      return true;
    }) ?? false;
  }

  /** Ends the drafts of all tabs. */
  logOut(): void {
    stored(() => localStorage.setItem(markName, randomId()));
    this.#drafts.clear();
    this.save();
  }

  /** Accepts drafts again after a logout in another tab, once the node has confirmed the user. */
  resume(): void {
    this.save();
    this.#mark = currentMark();
  }
}
