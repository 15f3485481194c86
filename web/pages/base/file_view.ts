// The data for the page of one file. Types only.

import type { Reach } from "../../../shared/access/address/reach.ts";
import type { FileRow, PieceRow, VersionRow } from "./pool_view.ts";
import type { People } from "./words.ts";
import type { KeptRow } from "../../../shared/api/version_answers.ts";

/** A URL to pass on, and who can open it. */
export interface LinkAddress {
  readonly url: string;
  readonly reach: Reach;
  /** Whether an admin has set the address, instead of the viewer merely using it. */
  readonly isConfigured: boolean;
  /** Whether the viewer may change the pool's network access. */
  readonly isAdmin: boolean;
  /** The same link at one node, if `url` needs mDNS. */
  readonly fallbackUrl?: string | undefined;
}

/** A link for people without a login. `expires` in ms since the epoch. */
export interface ShareLink extends LinkAddress {
  readonly kind: "files" | "folder" | "upload";
  /** Whether the link always serves its file's latest version, instead of a fixed one. */
  readonly follow?: boolean | undefined;
  /** The CID of the data set that it opens. */
  readonly dataSet?: string | undefined;
  readonly hasPassword: boolean;
  /** Whether its visitors pass files to each other. */
  readonly crowd?: boolean | undefined;
  readonly expires: number;
}

/** How a file can be shown in a page. */
export type PreviewKind = "image" | "audio" | "video" | "text" | "pdf" | "none";

/** What only the whole page of a file shows. */
export interface ContentView {
  /** Whether it has a text to show, whatever its name says. */
  readonly isText?: boolean;
  readonly isEditable?: boolean;
  /** The guessed or chosen encoding of a text that is not flawless Unicode. */
  readonly assumedEncoding?: string | undefined;
  /** Whether it is in the age format, in which the client library encrypts. */
  readonly isEncrypted?: boolean;
  /** The content as safe HTML. */
  readonly markdown?: string | undefined;
  /** The pictures before and after this one in its folder. */
  readonly previous?: string | undefined;
  readonly next?: string | undefined;
}

/** What seeding tabs have of a file. */
export interface FileTabs {
  /** The tabs that were asked, each with its blocks in the order of `pieces`. */
  readonly asked: readonly { readonly name: string; readonly held: readonly boolean[] }[];
  /** The number of other tabs. */
  readonly unasked: number;
}

export interface FileView extends ContentView {
  readonly now: number;
  readonly file: FileRow;
  /** A part of the block map, and the index where it begins. */
  readonly pieces: readonly PieceRow[];
  readonly from: number;
  readonly windowBlocks: number;
  /**
   * The fewest copies in each of some equal sections of the whole file, if `pieces` is only a part;
   * empty while they are counted.
   */
  readonly whole: readonly number[] | null;
  /** Names of nodes by id, and whether they answer. */
  readonly nodes: ReadonlyMap<string, { readonly name: string; readonly answers: boolean }>;
  /** The seeding tabs; members do not see them. */
  readonly tabs?: FileTabs;
  /** Whether this node could ask who holds the blocks. Right after its start, it cannot. */
  readonly copiesKnown: boolean;
  readonly preview: PreviewKind;
  /** The own folder of a member, who sees no blocks and nodes; undefined for an admin. */
  readonly home: string | undefined;
  readonly people: People;
  readonly mayWrite: boolean;
  /** The script that decrypts a file in the browser; null when it was not made. */
  readonly decryptScript: string | null;
  /** Earlier versions, the last replaced one first. */
  readonly versions: readonly VersionRow[];
  /** The versions that its bucket keeps, the present one first. */
  readonly kept: readonly KeptRow[];
  /** Leaves under one inner block. */
  readonly links: number;
}
