// Messages between a page and its worker, and between the tabs of one browser. Orders go to the
// worker that runs the peer, and its state goes to all pages. After an upgrade, an open page starts
// a newer worker, so messages may only gain fields.

/** What the node tells the worker that it serves. */
export interface Served {
  /** WebSocket addresses that the worker's policy allows. */
  readonly reach: readonly string[];
  /** The address of the faster cipher's script. */
  readonly cipher: string;
}

/** An order from a page. Files pass between tabs as handles, not as bytes. */
export type TabOrder =
  | { readonly t: "start" }
  | { readonly t: "pause" }
  | { readonly t: "forget" }
  /** The browser has promised the page to keep the stored data. */
  | { readonly t: "storage" }
  /** Asks the nodes again which blocks only this tab has. */
  | { readonly t: "check" }
  | { readonly t: "quota"; readonly bytes: number }
  | { readonly t: "help"; readonly on: boolean }
  | { readonly t: "keep"; readonly name: string }
  | { readonly t: "drop"; readonly name: string }
  | { readonly t: "add"; readonly name: string; readonly file: File }
  /** Stores another name for a file that was added and has none. */
  | { readonly t: "name"; readonly was: string; readonly name: string }
  /** Finds on the ring who owns a name or block. */
  | { readonly t: "look-up"; readonly key: string };

/** A message from a worker to its page. */
export type WorkerWord =
  | { readonly t: "state"; readonly state: TabState; readonly mine: boolean }
  | { readonly t: "failed"; readonly why: string }
  /** What only a new worker could reach: nodes that this one's policy lacks, or a later release. */
  | { readonly t: "beyond"; readonly urls: readonly string[] };

/** A message from one worker to all others of the browser. */
export type RoomWord =
  | { readonly t: "here"; readonly id: string }
  | { readonly t: "state"; readonly state: TabState }
  | { readonly t: "order"; readonly order: TabOrder };

/** The state of a file's blocks in this tab, as runs in the order of the file. */
export type CellRun = readonly ["tab" | "wanted" | "off", number];

/** One file of this tab. */
export interface TabFile {
  readonly name: string;
  readonly size: number;
  /** The number of all blocks (0 while unknown), and of those in this tab. */
  readonly blocks: number;
  readonly held: number;
  /** How many of all blocks only list others. */
  readonly inner: number;
  readonly cells: readonly CellRun[];
  /** Files that were added here are in `cutting`, `naming`, `unnamed` or `refused`. */
  readonly phase:
    | "asking"
    | "cutting"
    | "naming"
    | "unnamed"
    | "refused"
    | "taking"
    | "whole"
    | "stuck";
  /** Bytes cut, of an added file. */
  readonly cut: number;
  /** Details about the phase. */
  readonly note: string;
  /** The file was added here and has its name; the nodes have their copies. */
  readonly stored: boolean;
}

/** A lookup on the ring. The tab asks one node after the other. */
export interface TabLookup {
  readonly key: string;
  /** The names of the nodes asked, and ms until each answer; null without one. */
  readonly hops: readonly { readonly node: string; readonly ms: number | null }[];
  /** Names of the key's owners; null while the tab still asks. */
  readonly owners: readonly string[] | null;
}

/** All that a page shows. Bytes, bytes per second, and ms since the epoch. */
export interface TabState {
  readonly at: number;
  readonly mode: "off" | "running" | "paused";
  readonly since: number;
  readonly peer: string;
  /** The tabs of this browser that share this peer. */
  readonly tabs: number;
  /** The connected nodes. */
  readonly nodes: readonly { readonly id: string; readonly name: string }[];
  readonly nodesKnown: number;
  /** Why the page's own node is not connected. */
  readonly trouble: string | null;
  readonly blocks: number;
  readonly bytes: number;
  readonly quota: number;
  /** What exists only here. Unless a node has just confirmed it, there may be more blocks. */
  readonly sole: {
    readonly blocks: number;
    readonly uploads: number;
    readonly isConfirmed: boolean;
  };
  readonly given: number;
  readonly taken: number;
  readonly givenRate: number;
  readonly takenRate: number;
  /** Bytes taken and given in each of the last seconds, oldest first. */
  readonly series: readonly [readonly number[], readonly number[]];
  readonly storage: {
    readonly kept: "indexeddb" | "memory";
    /** Whether the browser promised to keep the data; null when it does not tell. */
    readonly persisted: boolean | null;
    readonly allowed: number | null;
    readonly refused: boolean;
  };
  /** The origin lacks crypto.subtle, locks and lasting storage. */
  readonly insecure: boolean;
  /** How late the worker's timer runs: the browser slows this tab down. */
  readonly lateMs: number;
  readonly help: {
    readonly on: boolean;
    readonly blocks: number;
    readonly coming: number;
    readonly note: string;
  };
  readonly files: readonly TabFile[];
  /** The last lookup; null before the first. */
  readonly lookup: TabLookup | null;
}
