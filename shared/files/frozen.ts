// The label of a data set. Every record in a frozen folder has it, so each name's voters can refuse
// a change without knowing about the folder. It is a header, because headers follow a file through
// renames, the trash and backups.
//
//   ID DEPTH                 a file or subfolder, DEPTH levels below the data set's marker
//   ID 0                     the marker, while the files are being copied
//   ID 0 CID FILES BYTES     the marker of a finished data set

import { asCid, type Cid } from "../base/ids.ts";
import { isCid } from "../blocks/cid.ts";
import type { FileLabels } from "./file_record.ts";

/** The header that stores the label. */
export const frozenHeader = "skyring-frozen";

/** What a finished data set consists of. `files` excludes folders. */
export interface FrozenContent {
  readonly cid: Cid;
  readonly files: number;
  readonly bytes: number;
}

/** A record's place in a data set. */
export interface FrozenLabel {
  /** Distinguishes the data set from every other, even from one with the same files. */
  readonly id: string;
  /** The number of levels between the record and the data set's marker, which has 0. */
  readonly depth: number;
  /** Only on the marker, once the freeze has finished. */
  readonly content?: FrozenContent | undefined;
}

/** A data set, as its marker identifies it. `root` ends with a slash. */
export interface FrozenFolder {
  readonly id: string;
  readonly root: string;
}

/** The data set that a folder is, or is in. */
export interface FrozenPlace {
  readonly root: string;
  /** Undefined until the freeze has finished. */
  readonly content: FrozenContent | undefined;
}

type Labelled = Pick<FileLabels, "headers"> | undefined;

/** The label of a file or folder marker; undefined if it is not frozen. */
export function labelOf(file: Labelled): FrozenLabel | undefined {
  const text = file?.headers?.[frozenHeader];
  if (text === undefined) return undefined;
  const [id = "", depth, cid = "", files, bytes] = text.split(" ");
  const label = { id, depth: Number(depth) };
  if (!isCid(cid)) return label;
  return { ...label, content: { cid: asCid(cid), files: Number(files), bytes: Number(bytes) } };
}

/** The label of a data set's own marker; undefined for every other record. */
export function markerLabelOf(file: Labelled): FrozenLabel | undefined {
  const label = labelOf(file);
  return label?.depth === 0 ? label : undefined;
}

/** A data set's marker stores its directory blocks, which no total counts among its files. */
export function shownSizeOf(file: NonNullable<Labelled> & { readonly size: number }): number {
  return markerLabelOf(file) === undefined ? file.size : 0;
}

/** The header that stores a label. */
export function headersOfLabel({ id, depth, content }: FrozenLabel): Record<string, string> {
  const totals = content === undefined ? [] : [content.cid, content.files, content.bytes];
  return { [frozenHeader]: [id, depth, ...totals].join(" ") };
}

/** The data set's folder, with its slash, for a name at this depth in it. */
export function frozenRootOf(name: string, { depth }: Pick<FrozenLabel, "depth">): string {
  const segments = name.replace(/\/$/, "").split("/");
  return `${segments.slice(0, Math.max(0, segments.length - depth)).join("/")}/`;
}

/** The data set that a file's label names, given the file's name; undefined without a label. */
export function dataSetOf(name: string, file: Labelled): FrozenFolder | undefined {
  const label = labelOf(file);
  return label && { id: label.id, root: frozenRootOf(name, label) };
}

/**
 * Whether a record belongs to the data set at `root`. The ID alone does not show that, because the
 * trash can restore a data set under several names.
 */
export function isPartOf(
  { id, root }: FrozenFolder,
  file: NonNullable<Labelled> & { readonly name: string },
): boolean {
  const label = labelOf(file);
  return label?.id === id && frozenRootOf(file.name, label) === root;
}

/** The depth of a name in the data set whose folder is `root`. */
export function depthIn(root: string, name: string): number {
  return name === root ? 0 : name.slice(root.length).replace(/\/$/, "").split("/").length;
}
