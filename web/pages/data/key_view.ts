// The data that the pages of keys show.

import type { ListView } from "../base/pool_view.ts";
import type { keyAnswer } from "../../../shared/api/key_answers.ts";
import type { Shaped } from "../../../shared/api/fields.ts";

/** A key in the list. */
export type KeyRow = Omit<Shaped<typeof keyAnswer>, "etag">;

export interface KeysView extends ListView<KeyRow> {
  /** Some nodes did not answer, so keys may be missing. */
  readonly stale: boolean;
}

export interface KeyView {
  readonly now: number;
  readonly row: KeyRow;
  /** The form changes no other version than the one that the page showed. */
  readonly version: string;
  /** Too few nodes answered to know whether a newer value exists. */
  readonly stale: boolean;
  /** The value as text; null when it is too long or no plain text. */
  readonly text: string | null;
}

/** Address of a key's page. @throws never */
export function keyHref(key: string): string {
  return `/ui/key?${new URLSearchParams({ key })}`;
}
