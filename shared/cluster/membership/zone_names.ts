// Readable names for default zones. A node without --zone uses a hash that identifies its machine.

/** The fields of a node from which its zone's display name is derived. */
export type ZonedNode = Readonly<{ name: string; zone: string }>;

/** Replaces each default zone in a text: "zone 3fa91c07be52" becomes "attic's machine". */
export function withZoneNames(text: string, nodes: readonly ZonedNode[]): string {
  return text.replace(/(?:zone )?\b([0-9a-f]{12})\b/g, (match: string, id: string) => {
    const [first] = nodes.filter(({ zone }) => zone === id).map(({ name }) => name).sort();
    return first === undefined ? match : `${first}'s machine`;
  });
}
