// The views of the files' pages: a list of names, and one file with a part of its block map.
// Counting copies asks other nodes, so ten open pages share one answer for some seconds.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { linksMaxOf } from "../../../../shared/blocks/file_layout.ts";
import { tokenAuthor } from "../../../../shared/jobs/undo/authors.ts";
import { type Hold, isUrgent, whyNotAccept } from "../../../../shared/jobs/undo/hold.ts";
import type { ShownHold } from "../../../../web/pages/files/times.tsx";
import { type Caller, homeOf, may, owns } from "../../../../shared/access/people/rights.ts";
import type { ContentView, FileView } from "../../../../web/pages/base/file_view.ts";
import type { LevelOrder } from "../../../../shared/names/folder_level.ts";
import { lookOf, orderOf } from "../../../../web/pages/files/file_list.tsx";
import {
  type FilesLook,
  type FilesView,
  type LevelView,
  pageRows,
} from "../../../../web/pages/files/files_view.ts";
import { freshCopies, takesChanges } from "../../../../web/pages/pool/status/health.ts";
import type { PieceRow } from "../../../../web/pages/base/pool_view.ts";
import { sharesOfRows } from "../../../../shared/jobs/folders/row_shares.ts";
import type { Attachment } from "../../../../shared/jobs/folders/attachment.ts";
import { freeSpaceIn } from "../../app/free_space.ts";
import type { FileInfo } from "../../../engine/files/read_results.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { accessPortsOf } from "../../links/link_ports.ts";
import { attachmentsOfRows, knownAttachments } from "../../../engine/jobs/folders/folder_view.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import { withStale } from "../../../engine/files/pool_reads.ts";
import { contentView } from "./content.ts";
import { isAlbum } from "../../../../shared/files/file_kind.ts";
import { wordsCharactersMax, wordsOf } from "../../rest/files/file_views.ts";
import { encodeCursor, pageOf, queryInteger } from "../../http/requests.ts";
import type { Services } from "../../app/services.ts";
import { createSharedAnswers } from "./shared_answers.ts";
import { canSeed, decryptAddress } from "../../app/tab_bundle.ts";
import type { Views } from "./pool_views.ts";
import { keptRowsMax } from "../../../../web/pages/files/kept_versions.tsx";
import { previewKind } from "../../http/previews.ts";
import { rowOf } from "../../rest/folders/kept_versions.ts";
import { attachedRowsMax } from "../../../../web/pages/files/attachments.tsx";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { folderOf } from "../../../../shared/base/paths.ts";
import { createFileTabs } from "./tab_views.ts";
import { parseWildcards } from "../../../../shared/names/search_words.ts";
import { labelOf } from "../../../../shared/files/frozen.ts";
import { frozenPlaceOf } from "../../../engine/files/frozen_folders.ts";

/** Blocks in one part of the map: 512 MiB in leaves of 256 KiB. */
const windowBlocks = 2_000;
const pageBlocks = 1_000;
/** Counting all copies of a large file asks every node for each block, so it is done rarely. */
const wholeKeptMs = 30_000;
const keptMax = 16;
/**
 * How far into a folder's listing a sample of files may start. The sample decides whether the
 * folder is shown as a photo album, and is normally taken from the middle of the listing.
 */
const sampleOffsetMax = 1_000;

export interface FileViews {
  list(request: Request): Promise<FilesView>;
  /** @throws {SkyringError} not_found and others of the pool */
  one(name: string, options: {
    readonly from: number;
    /** A poll needs neither the content nor the neighbours. */
    readonly encoding?: string | undefined;
    readonly isPart?: boolean;
  }): Promise<FileView>;
}

/** The views of a node's files. @throws never */
export function createFileViews(services: Services, views: Views): FileViews {
  const { caller } = services;
  // The page of a file warns if its version is stale.
  const pool = withStale(services.pool, true);
  const sharesOf = createShareReader(services);
  const windows = createSharedAnswers<PieceRow[]>(services.now);

  const tabsOf = createFileTabs(services);

  /** One part of the block map. */
  function windowOf(info: FileInfo, from: number): Promise<PieceRow[]> {
    const key = `${info.cid} ${info.need}+${info.replicas.wanted} ${from} ${info.name}`;
    return windows(key, () => readWindow(pool, info.name, from));
  }

  const wholes = new RecentMap<string, { at: number; sections: readonly number[] }>(keptMax);

  /** The last count of a large file. A new one runs meanwhile, and nobody waits for it. */
  function wholeOf(file: FileInfo): readonly number[] {
    if (freshCopies(views.pool())?.short === 0) return [file.replicas.wanted];
    const known = wholes.get(file.cid);
    const now = services.now();
    if (known !== undefined && now - known.at < wholeKeptMs) return known.sections;
    const keep = (sections: readonly number[]) => wholes.set(file.cid, { at: now, sections });
    keep(known?.sections ?? []);
    pool.list({ prefix: "", names: [file.name], after: undefined, limit: 1, pieces: true })
      .then(({ pieces }) => keep(pieces?.[0] ?? []), () => wholes.delete(file.cid));
    return known?.sections ?? [];
  }

  return {
    async list(request) {
      const asked = new URL(request.url).searchParams;
      const prefix = (asked.get("prefix") ?? "").slice(0, 1_024);
      const folder = folderOf(prefix);
      const query = (asked.get("q") ?? "").trim().slice(0, wordsCharactersMax);
      const order = orderOf(asked.get("order"));
      const from = queryInteger(asked.get("from") ?? "0", { name: "from", min: 0, max: 2 ** 31 });
      const [look, asOf] = [lookOf(asked.get("look")), services.own.clock.cutoff()];
      const { level, page, folders, isGrid } = query === ""
        ? await levelPage(pool, { prefix, order, from, look: look || lookOf(asked.get("shown")) })
        : { level: null, ...await foundPage(pool, request, prefix), isGrid: look === "grid" };
      const frozen = await frozenPlaceOf(pool, folder);
      const write = may(caller, "write", folder) && frozen === undefined;
      const seen = views.pool();
      const copies = freshCopies(seen);
      const uncovered = seen.ring?.uncovered ?? 0;
      const isDegraded = seen.status.undecided.share > 0 || !takesChanges(seen.status) ||
        seen.nodes.some(({ state }) => state !== "alive");
      return {
        now: services.now(),
        asOf,
        prefix,
        query,
        order,
        look,
        isGrid,
        from,
        level,
        folders: folders.items,
        isIndexing: !folders.isWhole,
        cursor: asked.get("cursor"),
        items: page.items,
        shares: await sharesOf(request, { folder, folders: folders.items, items: page.items }),
        user: caller.name,
        holds: await holdsAt(services, prefix),
        jobs: services.nodeActions.jobsOf(caller),
        next: encodeCursor(page.next),
        copies: copies === undefined ? null : {
          short: copies.short + uncovered,
          least: uncovered > 0 ? 0 : copies.blocks.findIndex((blocks) => blocks > 0),
        },
        isDegraded,
        nodes: views.members().size,
        space: write ? await freeSpaceIn(services, folder) : undefined,
        copiesKnown: views.copiesKnown(),
        may: { read: may(caller, "read", folder), write },
        frozen,
        ...await visitorOf(services),
        writable: takesChanges(services.status()),
        stale: mayBeOutdated(services),
        attached: await attachedView(services, { request, prefix, level }),
      };
    },
    async one(name, { from, encoding, isPart = false }) {
      const readDetails = async (info: FileInfo) => {
        const start = Math.min(from, Math.max(0, info.blocks - 1));
        const preview = isPart
          ? Promise.resolve<ContentView>({})
          : contentView(info, { pool, encoding });
        const [rows, content] = await allInOrder([windowOf(info, start), preview]);
        return { cid: info.cid, start, rows, content };
      };
      // Prefetch the file's details using the local catalog. They are read again if the catalog
      // entry was stale or the prefetch failed.
      const readEarly = async () => {
        const { items: [known] } = await pool.entries({ prefix: name, limit: 1 });
        const isKnown = known?.kind === "file" && known.info.name === name;
        return isKnown ? await readDetails(known.info) : undefined;
      };
      const [file, { items }, versions, early] = await allInOrder([
        pool.stat(name, { copies: "estimate" }),
        pool.kept.list({ prefix: name, isExact: true, limit: keptRowsMax }),
        pool.versions(name),
        readEarly().catch(() => undefined), // a failed prefetch is repeated below, and then throws
      ]);
      const { start, rows, content } = early?.cid === file.cid ? early : await readDetails(file);
      const kept = items.flatMap((item) => item.kind === "version" ? rowOf(item.version) : []);
      const shownBlocks = start + rows.length < file.blocks ? rows.length : windowBlocks;
      return {
        now: services.now(),
        file,
        pieces: rows,
        from: start,
        windowBlocks: shownBlocks,
        whole: file.blocks > shownBlocks ? wholeOf(file) : null,
        nodes: views.members(),
        ...caller.role === "admin" && { tabs: await tabsOf(rows) },
        copiesKnown: views.copiesKnown(),
        preview: content.isEncrypted
          ? "none"
          : content.isText
          ? "text"
          : previewKind(file.name, file.size),
        ...content,
        ...await visitorOf(services),
        mayWrite: may(caller, "write", name) && labelOf(file) === undefined,
        decryptScript: canSeed() && content.isEncrypted ? decryptAddress() : null,
        versions: versions.items.filter(({ cid }) => !kept.some((row) => row.cid === cid)),
        kept,
        links: linksMaxOf(file.chunkBytes),
      };
    },
  };
}

/** What pages of files need to know about their visitor and about other people. */
export async function visitorOf(
  { caller, accounts }: Services,
): Promise<Pick<FilesView, "home" | "people">> {
  await accounts.directory();
  return { home: homeOf(caller), people: accounts.displayNames };
}

function isPoll({ url }: Request): boolean {
  return new URL(url).pathname.startsWith("/ui/part/");
}

/** Finding the shares reads all links and keys, so polls reuse the result for some seconds. */
function createShareReader(services: Services) {
  const recent = createSharedAnswers<Attachment[]>(services.now);
  return async (
    request: Request,
    { folder, folders: rows, items }: Pick<FilesView, "folders" | "items"> & {
      readonly folder: string;
    },
  ): Promise<FilesView["shares"]> => {
    const folders = rows.map(({ prefix }) => prefix);
    const files = items.map(({ name }) => name);
    const read = () => attachmentsOfRows(accessPortsOf(services), { folder, folders, files });
    const key = JSON.stringify([folder, folders[0], files[0]]);
    const attached = await (isPoll(request) ? recent(key, read) : read());
    return sharesOfRows([...folders, ...files], attached);
  };
}

async function attachedView(
  services: Services,
  { request, prefix, level }: Pick<FilesView, "prefix" | "level"> & { readonly request: Request },
): Promise<FilesView["attached"]> {
  if (isPoll(request) || level === null || !prefix.endsWith("/")) return null;
  const { mayEndSome, ...known } = await knownAttachments(
    accessPortsOf(services),
    prefix.normalize("NFC"),
    {
      linksMax: attachedRowsMax + 1,
    },
  );
  return { ...known, mayDetach: mayEndSome && level.isWhole && level.files === 0 };
}

async function foundPage(pool: Pool, { url }: Request, prefix: string) {
  const words = wordsOf(url, "q").map(parseWildcards);
  const place = pageOf(url);
  const found = await pool.list({ prefix, words, ...place });
  const items = found.items.filter(({ name }) => !name.endsWith("/")); // the others mark folders
  const page = { ...found, items };
  const scope = place.after === undefined ? [prefix] : [];
  return { page, folders: await pool.findFolders(scope, { words, limit: pageRows }) };
}

/** One page of a level: folders first, then files, whose copies are counted. */
async function levelPage(
  pool: Pool,
  { prefix, order, from, look }: {
    readonly look: FilesLook;
    readonly prefix: string;
    readonly order: LevelOrder;
    readonly from: number;
  },
) {
  const { folders, files, folderCount, fileCount, total, isWhole } = await pool.level(prefix, {
    order,
    from,
    limit: pageRows,
  });
  const names = files.map(({ name }) => name);
  // Choose photo grid or list from a fixed sample of files, so paging never changes the layout.
  const looksLikeAlbum = async (): Promise<boolean> => {
    const start = folderCount + Math.min(sampleOffsetMax, Math.max(0, fileCount - pageRows) >> 1);
    const sample = files.length === fileCount
      ? files
      : (await pool.level(prefix, { from: start, limit: pageRows })).files;
    return isAlbum(sample, folderCount * sample.length / fileCount);
  };
  const isGrid = look === "" ? await looksLikeAlbum() : look === "grid";
  const query = { names, prefix, after: undefined, limit: pageRows, counted: !isGrid };
  const page = await pool.list(query);
  const level: LevelView = { rows: folderCount + fileCount, isWhole, ...total };
  return { level, page, folders: { items: folders, isWhole }, isGrid };
}

/**
 * Whether some files may lack a quorum. Pages then warn, and their downloads opt in to stale reads.
 * In a pool that can write, one offline node never takes a name's quorum.
 */
export function mayBeOutdated({ status, nodes }: Pick<Services, "status" | "nodes">): boolean {
  const offline = nodes().filter(({ state }) => state !== "alive").length;
  return offline > 1 || offline === 1 && !takesChanges(status());
}

async function readWindow(pool: Pool, name: string, from: number): Promise<PieceRow[]> {
  const rows: PieceRow[] = [];
  let after: number | null = from - 1;
  while (after !== null && rows.length < windowBlocks) {
    const page: Awaited<ReturnType<Pool["blocks"]>> = await pool.blocks(name, {
      after,
      limit: pageBlocks,
      mayEstimate: true,
    });
    rows.push(...page.items);
    // The pool shortens a page if its lookups are slow.
    after = page.items.length < pageBlocks ? null : page.next;
  }
  return rows;
}

const calmHoldsMax = 2;

/**
 * Returns the mass changes to show on a folder's page. Ransomware alarms appear for every reader.
 * Other mass changes appear only for their author and the folder's owner, or for admins if the
 * folder is not a home folder.
 */
async function holdsAt(
  { undoFor, caller, accounts }: Services,
  prefix: string,
): Promise<ShownHold[]> {
  const user = caller.name ?? tokenAuthor;
  const all = undoFor(caller).holds();
  const isHere = ({ folder }: Hold) => prefix === "" || prefix.startsWith(folder);
  const alarms = all.filter((hold) =>
    isUrgent(hold) && (isHere(hold) || hold.by === user || caller.role === "admin")
  );
  const calm = all.filter((hold) =>
    !isUrgent(hold) && isHere(hold) && !hold.dismissedBy?.includes(user)
  );
  const homes = calm.length > 0 && caller.role === "admin"
    ? (await undefinedIf("not_ready", accounts.directory()))?.users
    : undefined;
  const notices = calm.filter(({ by, folder }) =>
    (by ?? tokenAuthor) === user || owns(caller, folder) ||
    homes?.has(folder.slice(0, -1)) === false
  );
  return [...alarms, ...notices.slice(0, calmHoldsMax)].map((hold) => shownHold(caller, hold));
}

/** A held change with what the caller may do about it. */
export function shownHold(caller: Caller, hold: Hold): ShownHold {
  const mayAccept = whyNotAccept(caller, hold) === undefined;
  return { ...hold, mayAccept, isOwn: hold.by === caller.name };
}
