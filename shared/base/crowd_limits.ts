// Limits of crowd links that both nodes and pages need.

import { MiB } from "./limits.ts";

/** A smaller file arrives before two browsers have connected. */
export const crowdFileBytesMin = 4 * MiB;
/** Bounds the list of leaves that each visitor downloads. It allows files of 64 GiB. */
export const crowdLeavesMax = 65_536;
/** Children that a room assigns to one visitor. */
export const childrenMax = 3;
/** Connections that a page serves. Replaced children may stay connected for a moment. */
export const servedMax = 2 * childrenMax;
/** After this many failed parents, a visitor downloads from the node. */
export const failedParentsMax = 2;
/** The longest time for which a node holds a report before it answers. */
export const crowdWaitMsMax = 20_000;
