// Finds the working links of a folder, as attachments. A top folder can contain thousands, so the
// results are lazy, and a page reads only as many as it shows.

import type { Attachment } from "../../../shared/folders/attachment.ts";
import {
  expiryOf,
  folderOfLink,
  linkKeys,
  type LinkRecord,
  makerOfLink,
} from "../links/link_records.ts";
import type { OwnRecord, RecordIndex } from "../own/record_index.ts";
import { callerOfMaker, type Directory } from "../people/directory.ts";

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

  /** The folder and upload links of the folders that contain this one. */
  above(folder: string): Generator<Attachment> {
    return this.#working(this.#index.above(linkKeys.folder + folder));
  }

  /** The folder and upload links of a folder and its subfolders. */
  toFoldersWithin(folder: string): Generator<Attachment> {
    return this.#working(this.#index.below(linkKeys.folder + folder));
  }

  /** All links of a folder and its subfolders. Links to fixed files come last. */
  *within(folder: string): Generator<Attachment> {
    yield* this.toFoldersWithin(folder);
    yield* this.#working(this.#index.below(linkKeys.files + folder));
  }

  /** The links that were created for exactly this file or folder. */
  *to(name: string): Generator<Attachment> {
    yield* this.#working(this.#index.at(linkKeys.folder + name));
    yield* this.#located(this.#index.at(linkKeys.pick + name));
  }

  /** Like within(), but a link that follows a file counts where that file is now. */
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

  /** The links at or above a folder whose records name only the first few of their files. */
  *truncated(folder: string): Generator<Attachment> {
    yield* this.#working(this.#index.above(linkKeys.truncated + folder));
    yield* this.#working(this.#index.at(linkKeys.truncated + folder));
  }

  *#located(records: Iterable<OwnRecord<LinkRecord>>): Generator<Attachment> {
    for (const { value, ...record } of records) {
      const { location = "" } = value;
      const end = location.lastIndexOf("/") + 1;
      const place = {
        folder: location.slice(0, end),
        name: location.slice(end),
        names: [location],
      };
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
    const text = `${name} ${kind === "upload" ? "accepts uploads" : "shows the folder"}`;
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
    text: `${name} shows ${what}`,
  }];
}
