// Finds the active share links of a folder. A top-level folder can have thousands, so the results
// are lazy iterators, and a dashboard page reads only as many as it shows.

import type { Attachment } from "../../../../shared/jobs/folders/attachment.ts";
import {
  expiryOf,
  folderOfLink,
  linkKeys,
  type LinkRecord,
  makerOfLink,
} from "../../access/links/link_records.ts";
import type { OwnRecord, RecordIndex } from "../../files/own/record_index.ts";
import { callerOfMaker, type Directory } from "../../access/people/directory.ts";
import { folderOf, lastSegment } from "../../../../shared/base/paths.ts";
import type { PausedAttachment } from "../../../../shared/jobs/folders/access_pause.ts";
import { isPermanent } from "../../../../shared/api/data_set_urls.ts";

/** The accounts and the current time, used to skip expired links and those of removed users. */
interface LinkContext {
  readonly directory: Directory;
  readonly now: number;
}

/** The links of the pool at one moment. Finish with each iterator before awaiting anything. */
export class FolderLinks {
  readonly #index: RecordIndex<LinkRecord>;
  readonly #context: LinkContext;

  constructor(index: RecordIndex<LinkRecord>, context: LinkContext) {
    this.#index = index;
    this.#context = context;
  }

  /** Yields the folder links and upload links that point to an ancestor of `folder`. */
  above(folder: string): Generator<Attachment> {
    return this.#working(this.#index.above(linkKeys.folder + folder));
  }

  /** The folder and upload links of a folder and its subfolders. */
  toFoldersWithin(folder: string): Generator<Attachment> {
    return this.#working(this.#index.below(linkKeys.folder + folder));
  }

  /** Yields all links within a folder and its subfolders: first links to folders, then to files. */
  *within(folder: string, { renamedTo = folder } = {}): Generator<Attachment> {
    yield* this.toFoldersWithin(folder);
    for (const { value, ...record } of this.#index.below(linkKeys.files + folder)) {
      // Show a linked file's new name only while the file is still in this folder, under either
      // name of an unfinished rename. A name in another folder may be private.
      const name = value.location?.startsWith(folder) || value.location?.startsWith(renamedTo)
        ? lastSegment(value.location)
        : value.name;
      yield* this.#working([{ ...record, value: { ...value, name } }]);
    }
  }

  /** The links that were created for exactly this file or folder. */
  *to(name: string): Generator<Attachment> {
    yield* this.#working(this.#index.at(linkKeys.folder + name));
    yield* this.#located(this.#index.at(linkKeys.pick + name));
  }

  /**
   * Yields the share links within a folder. If a linked file has moved, its link is listed under
   * the file's current folder.
   */
  *shownWithin(folder: string): Generator<Attachment> {
    yield* this.toFoldersWithin(folder);
    yield* this.#working(
      this.#index.below(linkKeys.files + folder).filter(({ value }) => !value.location),
    );
    yield* this.#located(
      this.#index.below(linkKeys.pick + folder).filter(({ value }) => value.location),
    );
  }

  /** The links to anything in a folder. A link can appear more than once. */
  *into(folder: string): Generator<Attachment> {
    yield* this.shownWithin(folder);
    yield* this.#located(this.#index.below(linkKeys.pick + folder));
  }

  /**
   * Yields the multi-file links in a folder or its ancestors whose stored list of file names may be
   * truncated. Such a link can share a file that its record does not name.
   */
  *truncated(folder: string): Generator<Attachment> {
    yield* this.#working(this.#index.above(linkKeys.truncated + folder));
    yield* this.#working(this.#index.at(linkKeys.truncated + folder));
  }

  /** Yields the paused links within a prefix and above it. No other method yields them. */
  *paused(prefix: string): Generator<PausedAttachment> {
    const key = linkKeys.paused + prefix;
    for (const record of [...this.#index.above(key), ...this.#index.below(key)]) {
      const { pause } = record.value;
      if (pause) yield* this.#working([record]).map((link) => ({ ...link, pause }));
    }
  }

  *#located(records: Iterable<OwnRecord<LinkRecord>>): Generator<Attachment> {
    for (const { value, ...record } of records) {
      const { location = "" } = value;
      const place = { folder: folderOf(location), name: lastSegment(location), names: [location] };
      yield* this.#working([{ ...record, value: location ? { ...value, ...place } : value }]);
    }
  }

  *#working(records: Iterable<OwnRecord<LinkRecord>>): Generator<Attachment> {
    for (const { id, value } of records) {
      if (expiryOf(id, value) > this.#context.now) yield* ofLink({ ...value, id }, this.#context);
    }
  }
}

function ofLink(
  link: LinkRecord & { readonly id: string },
  { directory, now }: LinkContext,
): Attachment[] {
  const { id, kind } = link;
  const maker = makerOfLink(link);
  if (maker !== undefined && callerOfMaker(directory, { maker, now }) === undefined) return [];
  const name = `link ${id}${maker === undefined ? "" : ` of ${maker.name}`}`;
  const common = { id, users: maker === undefined ? [] : [maker.name] };
  if (kind !== "files") {
    const shown = link.dataSet === undefined ? "shows the folder" : "shows the data set";
    const text = isPermanent(expiryOf(id, link))
      ? `permanent ${name}${link.publisher ? `, published by ${link.publisher},` : ""} ${shown}`
      : `${name} ${kind === "upload" ? "accepts uploads" : shown}`;
    const showsSince = kind === "upload" ? undefined : link.movedAt ?? link.createdAt;
    return [{ ...common, kind: "link", folder: link.folder, text, showsSince }];
  }
  const folder = folderOfLink(link);
  const what = link.files === 1 ? link.name : `${link.files} files`;
  return [{
    ...common,
    kind: "file-link",
    folder,
    picks: link.names,
    ...link.fileId && { fileId: link.fileId },
    text: `${name} shows ${what}`,
  }];
}
