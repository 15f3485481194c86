// Wrong variants of Chord from its literature. The random runs must catch each of them. Sources:
// Stoica and others, SIGCOMM 2001; Zave, IEEE TSE 43(12), 2017.

import { loadBroken, type Patch } from "./broken_copy.ts";

const placeholder =
  "list.push({ position: (last.position + 1n) % circle, peer: null, addresses: [] });";

const variants = {
  "a short list is filled with the node itself": {
    from: placeholder,
    to: "list.push(self);\n    void [last, circle];",
  },
  "a short list is filled with a duplicate": { from: placeholder, to: "list.push(last);" },
  "the old tail of a list stays": {
    from: "fill(member, [head, ...successors].slice(0, length), length)",
    to: "[head, ...member.successors.slice(1), ...successors].slice(0, length)",
  },
  "a dead predecessor is never replaced": {
    from: "return lives ? member",
    to: "return lives || predecessorToCheck(member, from) !== null ? member",
  },
  "a newcomer takes only the successor": {
    from: "fill({ circle, self }, before.successors, successors)",
    to: "fill({ circle, self }, before.successors.slice(0, 1), successors)",
  },
  "a candidate is adopted without its list": {
    from: ": followCandidate({ ...member, candidate: null }, answer);",
    to: ": followCandidate({ ...member, candidate: null }, { ...member, self: member.candidate });",
  },
} satisfies Record<string, Omit<Patch, "file">>;

export type ChordVariant = keyof typeof variants;

export const chordVariants = Object.keys(variants) as readonly ChordVariant[];

/** Loads the random runs with a wrong variant. @throws {Error} when its patch does not fit */
export async function chordWith(
  variant: ChordVariant,
): Promise<typeof import("./chord_run.ts")> {
  const [run] = await loadBroken({
    name: "chord",
    folders: ["shared/base", "shared/cluster/chord", "tests/sim"],
    patched: "shared/cluster/chord",
    patches: [{ file: "member.ts", ...variants[variant] }],
    files: ["tests/sim/chord_run.ts"],
  });
  return run as typeof import("./chord_run.ts");
}
