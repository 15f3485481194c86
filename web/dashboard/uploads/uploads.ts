// The uploads of this document, in all their states.

import type { UploadFolder } from "./upload_folder.ts";

/** The elements of one line in the panel. */
export interface Line {
  readonly row: HTMLElement;
  readonly title: HTMLElement;
  readonly says: HTMLElement;
  readonly bar: HTMLProgressElement;
  readonly acts: HTMLElement;
}

/** One file. `taken` means that a different file has its name, and the user must decide. */
export interface Upload {
  name: string;
  readonly folder: UploadFolder;
  /** Within the folder. */
  path: string;
  /** The path before "Keep both" numbered it. */
  readonly chosenPath: string;
  /** Of the file that this one was compared with. */
  storedCid?: string | undefined;
  readonly file: File;
  sent: number;
  state:
    | "checking"
    | "waiting"
    | "sending"
    | "stored"
    | "skipped"
    | "taken"
    | "failed"
    | "cancelled";
  replace: boolean;
  /** True while it waits to retry a request. */
  isRetrying?: boolean;
  request?: AbortController;
  /** Made when it is first shown. */
  line?: Line;
}

export const uploads: Upload[] = [];
/** Dropped folders that are being read. Cancel empties it. */
export const reading: Set<AbortController> = new Set();
/** Why parts of a dropped folder were left out. */
export const omissions: string[] = [];
/** Uploads whose name is being looked up in the pool. */
export const checking: Set<Upload> = new Set();
/** In the order in which they will be sent. */
export const waiting: Set<Upload> = new Set();
export const running: Set<Upload> = new Set();
/** Those of them that have requests of their own. */
export const runningAlone: Set<Upload> = new Set();

export const isBusy = () => running.size + reading.size + checking.size > 0;
export const those = (...states: Upload["state"][]) =>
  uploads.filter(({ state }) => states.includes(state));
