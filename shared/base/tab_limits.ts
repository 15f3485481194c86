// Limits for browser tabs, each with its reason. Any page of a node can get a ticket for a tab. So
// the cost of one tab, and of all tabs together, must be bounded.

import { assert } from "./assert.ts";
import { blockBytesMax, MiB } from "./limits.ts";

/** Tabs connected to one node: each may cost a few hundred KiB, a hostile one some MiB. */
export const tabsMax = 192;
/** Connections of one tab: after a reload, the old one and the new one. */
export const tabConnectionsMax = 2;
/** How long a node refuses a tab that misbehaved, and how many such tabs it remembers. */
export const tabPenaltyMs = 600_000;
export const tabPenaltiesMax = 10_000;
/** Offences that may be bad luck (a dropped block, a broken stream), before a tab is refused. */
export const tabOffencesMax = 4;
/** The node forgives one such offence after this time. */
export const tabForgiveMs = 60_000;
/** Blocks asked of one tab at once, and requests that wait for it. */
export const tabWantsMax = 16;
export const tabWantsWaitingMax = 256;
/** Tabs asked for one block, of those that claim to hold it. */
export const tabTriesMax = 3;
/** Tabs that a node asks at once who holds some blocks. */
export const tabHavesMax = 32;
/** Time to answer: the question may wait behind megabytes of blocks on their way to the tab. */
export const tabHaveMs = 10_000;
/** Time to get a block from a tab: browsers slow down pages in the background. */
export const tabWantMs = 10_000;
/** A node does not ask a tab for this long after it answered too late. */
export const tabRestMs = 15_000;
/** Repair also asks a node after a tab has taken this long, and then skips that tab for a while. */
export const tabLateMs = 2_000;
export const tabLateRestMs = 60_000;
/** Tabs that repair uses beside the nodes, and the blocks that it fetches from them at once. */
export const directTabsMax = 4;
export const directTabFetchesMax = 4;
/** How long, and for how many blocks, a node remembers which tabs claim to hold them. */
export const tabWordMs = 10_000;
export const tabWordsMax = 16_384;
/** Credit of a tab: enough for all blocks of the usual size that are asked of it at once. */
export const tabCreditBytes = 4 * MiB;
/** Block reads for one tab at once, and bytes read for all tabs that are not sent yet. */
export const tabReadsMax = 4;
export const tabReadBytesMax = 64 * MiB;
/** If a tab takes no byte for this long while data waits for it, the node ends its stream. */
export const tabStallMs = 30_000;
/** Blocks that one tab may ask about in a second (wants and haves), and in one burst. */
export const tabAsksPerSecond = 2_000;
export const tabAsksBurst = 4_096;
/** The same for all tabs of a node together: their questions may cost only part of a core. */
export const tabsAsksPerSecond = 20_000;
export const tabsAsksBurst = 40_000;
/** Streams that one peer may open in a minute. An honest peer opens a few and keeps them. */
export const peerStreamsPerMinuteMax = 600;
/** Relays and seeks at once for one member: each may cost a question to every tab. */
export const relaysPerPeerMax = 4;
export const seeksPerPeerMax = 2;
/** Held blocks that a node looks at to find the rarest; how many it keeps, and for how long. */
export const rareScanBlocksMax = 8_192;
export const rareBlocksKept = 2_048;
export const rareStaleMs = 10_000;

assert(tabCreditBytes * 3 / 4 >= blockBytesMax, "a block must fit while credit is on its way back");

/** The blocks that a tab checks for last copies in one request, which must fit a JSON body. */
export const tabCheckedCidsMax = 512;
