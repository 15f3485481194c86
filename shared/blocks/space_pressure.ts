// Decides how urgently a node needs the disk space of its deleted blocks. Reclaiming a little from
// a segment means copying the rest, so a node with free space waits until more is unused. It must
// not wait until the disk is full, because uploads are faster than compaction.

/** `short`: compact segments with little unused space too. `urgent`: also do so at full speed. */
export type SpacePressure = "none" | "short" | "urgent";

/** Free space that is too little on a disk of any size. */
const marginSegments = 4;
/** Thresholds of free space, as shares of the stored bytes. */
const freeShares = { urgent: 1 / 20, short: 1 / 10, plenty: 1 / 2 } as const;

/** The pressure on a disk with `freeBytes` whose node stores `heldBytes`. */
export function spacePressure(
  { freeBytes, heldBytes, capacityBytes, segmentBytes }: Readonly<
    Record<"freeBytes" | "heldBytes" | "capacityBytes" | "segmentBytes", number>
  >,
): SpacePressure {
  const spareBytes = freeBytes - marginSegments * segmentBytes;
  if (spareBytes < freeShares.urgent * heldBytes) return "urgent";
  if (spareBytes < freeShares.short * heldBytes) return "short";
  const offersTooMuch = spareBytes < capacityBytes - heldBytes;
  return offersTooMuch && spareBytes < freeShares.plenty * heldBytes ? "short" : "none";
}
