// Most bugs need several particular steps on one file, which a story of all steps and names rarely
// takes. So most seeds focus on one subject: they enable a random subset of its steps and a few
// others, and keep to one top-level folder and to recently used names.
// Source: Swarm Testing; Groce et al., ISSTA 2012

import { Dice } from "./dice.ts";

interface Subject {
  /** The steps that come first. They are never disabled. */
  readonly opening: readonly string[];
  /** The relative frequency of each step, by name. */
  readonly weights: Readonly<Record<string, number>>;
}

/** The steps and names of a focused story. */
export interface Focus {
  readonly top: string;
  readonly opening: readonly string[];
  weightOf(step: string): number;
}

/** Groups of features that interact. */
export const subjects: readonly Subject[] = [{
  opening: ["write", "follow a file with a link"],
  weights: {
    "follow a file with a link": 2,
    "leave a rename unfinished": 3,
    "move, with a crash": 1,
    "leave a rename unfinished, with a crash": 0.3,
    "delete": 4,
    "restore from the trash": 4,
    "move": 2,
    "write": 2,
    "rename a folder": 0.7,
    "write many blocks, and estimate their copies": 0.5,
    "change a link's expiry": 0.5,
    "delete, and press Undo": 0.5,
    "upload another file under a taken name, and keep both": 0.3,
    "select a stored file for upload": 0.2,
  },
}, {
  opening: ["write", "set a quota"],
  weights: {
    "write": 8,
    "delete": 4,
    "move": 3,
    "leave a rename unfinished": 1,
    "change a file's mode": 1,
    "set a quota": 0.5,
    "change a pool setting": 0.3,
    "restore from the trash": 0.5,
    "open Space": 0.5,
    "discard unfinished uploads on the Space page": 0.2,
  },
}, {
  opening: ["set versioning", "write", "write", "back up"],
  weights: {
    "write": 3,
    "delete a kept version": 3,
    "set a quota": 2,
    "restore the backup": 1,
    "move": 2,
    "change a file's mode": 2,
    "delete": 1,
    "restore a version": 1,
  },
}, {
  opening: ["write", "set versioning"],
  weights: {
    "move a file, and press Undo": 4,
    "move, with a crash": 0.5,
    "set versioning": 2,
    "move": 2,
    "write": 2,
    "delete, and press Undo": 1,
    "follow a file with a link": 0.5,
    "restore an earlier time": 1,
    "write a file with an old date": 0.7,
  },
}, {
  opening: ["write", "open a bucket"],
  weights: {
    "delete": 4,
    "restore from the trash": 4,
    "write": 2,
    "limit public access to a prefix": 2,
    "open a bucket": 1,
    "make a link": 1,
    "rename a folder": 1.5,
    "share with a person or the group": 0.5,
    "delete a shared folder, and restore or reuse it": 0.7,
    "open Recent": 0.7,
    "search": 0.3,
  },
}];

/** Consecutive seeds take the subjects in turn. @returns undefined for a story of all steps */
export function focusOf(seed: number): Focus | undefined {
  const subject = subjects[seed % (subjects.length + 1)];
  if (subject === undefined) return;
  const { opening, weights } = subject;
  const dice = new Dice(seed, `${seed} focus`);
  return {
    top: dice.oneOf("top", ["team/", "anna/", "ben/"]),
    opening,
    weightOf(step) {
      const isEnabled = opening.includes(step) || dice.chance(step, step in weights ? 0.9 : 0.03);
      return isEnabled ? weights[step] ?? 0.5 : 0;
    },
  };
}
