// The mark in the data folder of a node that has left its pool, and must erase its data. Release
// 0.9.0 did not record whether the blocks were still there.

import * as v from "valibot";
import { withExplicitAbsences } from "../../names/record_format.ts";

/** The format of the mark. `hasBlocks` is null if that is unknown. */
export const erasureMarkFormat = withExplicitAbsences(
  v.looseObject({ erase: v.literal(true), hasBlocks: v.optional(v.boolean()) }),
  { hasBlocks: null },
);

/** A decoded mark. */
export type ErasureMark = ReturnType<typeof erasureMarkFormat.upgrade>;
