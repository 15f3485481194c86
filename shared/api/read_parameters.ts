// The parameters that all ways of reading a file's content have in common.

import * as v from "valibot";
import { text, whole } from "./fields.ts";
import { optional, switchValue, withDefault, writtenTime } from "./parameters.ts";

/** Selects an earlier state of the pool. */
export const atParameter = optional(
  writtenTime,
  "Selects the state at an earlier time, in ms or ISO 8601",
);

/** A switch that may also stand alone, because people write links with a bare `?download`. */
export const downloadParameter = withDefault(
  v.pipe(
    v.picklist(["1", "true", "", "0", "false"], "expected 1, true, 0 or false"),
    v.transform((given) => switchValue(given) ?? true),
  ),
  "0",
  "Asks browsers to save the content",
);

/** The query of `view=block-hashes`. */
export const blockListParameters = {
  page: withDefault(whole(0, 2 ** 24), 0, "For an edge node's block list: the page, from 0"),
};

/** The query of `view=thumbnail` and `view=preview`. */
export const thumbnailParameters = {
  screen: withDefault(whole(1, 1e5), 1, "For a preview: the short side of the screen, in pixels"),
  v: optional(text, "For a thumbnail: the mark of the version, which lets browsers cache it"),
};
