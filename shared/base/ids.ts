// Branded types of ids: the compiler refuses a node id where a CID is expected.

declare const brand: unique symbol;
type Branded<Base, Name> = Base & { readonly [brand]: Name };

/** A libp2p peer id in its base58 form (`12D3KooW...`), of a node that may enter the roster. */
export type NodeId = Branded<string, "NodeId">;

/** A CIDv1 as base32 text (`bafk...` raw leaves, `bafy...` dag-pb inner nodes), sha2-256 only. */
export type Cid = Branded<string, "Cid">;

/** One of the equal arcs of the ring: an integer in [0, slotCount). */
export type Slot = Branded<number, "Slot">;

/** Hash that names one chain of rosters, as lower-case hex, 64 digits. */
export type Lineage = Branded<string, "Lineage">;

/** Takes text that was checked elsewhere as a node id. @throws never */
export function asNodeId(text: string): NodeId {
  return text as NodeId;
}

/** Takes text that was checked elsewhere as a CID. @throws never */
export function asCid(text: string): Cid {
  return text as Cid;
}

/** Takes an integer that was checked elsewhere as a slot. @throws never */
export function asSlot(index: number): Slot {
  return index as Slot;
}

/** Takes hex text that was checked elsewhere as a lineage. @throws never */
export function asLineage(hex: string): Lineage {
  return hex as Lineage;
}

/** Length of the ending that people see. It tells the nodes of a group apart. */
const endingLength = 8;
/** A shorter ending could match another node by chance. */
const endingLengthMin = 6;

/** The end of a peer id, for people: all ids begin alike. @throws never */
export function idEnding(id: string): string {
  return id.slice(-endingLength);
}

/** Whether `text` is the end of this id, and long enough to be meant. @throws never */
export function endsAs(id: string, text: string): boolean {
  return text.length >= endingLengthMin && id.endsWith(text);
}

/**
 * Enough of a lineage to tell pools apart. A pool without a secret makes the keys of its links and
 * access keys from the whole one, so members and read-only callers get only this.
 */
export function lineageBeginning(lineage: string): string {
  return lineage.slice(0, 16);
}
