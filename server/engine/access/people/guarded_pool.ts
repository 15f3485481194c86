// The pool as one user or key has it. Every API gets this in the place of the pool, so none can
// forget the rule (shared/access/people/rights.ts), and every change says who made it.
//
// Invariant: no method is passed on unseen, so a new method of Pool does not compile until it has
// its rule here. A refusal is the same whether a foreign file exists or not.

import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import {
  type Action,
  actions,
  actionsOf,
  type Caller,
  isChange,
  isMember,
  managesBuckets,
  may,
  sees,
} from "../../../../shared/access/people/rights.ts";
import { visitorName } from "../../../../shared/access/people/account_forms.ts";
import { credentialOf, keyAuthor } from "../../../../shared/jobs/undo/authors.ts";
import { mayPurge, purgeLimitOf } from "../../../../shared/files/purge_rights.ts";
import { notFound } from "../../../../shared/files/entry_changes.ts";
import type { KnownFile } from "../../files/read_results.ts";
import type { ChangeCaller, NameOptions, PushResult } from "../../files/write_options.ts";
import type { KeptVersions, VersionOrder } from "../../files/version_queries.ts";
import type { Pool } from "../../files/pool.ts";
import { isImplied, isPlaceholder } from "../../../../shared/files/file_labels.ts";
import { conditionHolds } from "../../files/file_info.ts";
import { guardedLists } from "./guarded_lists.ts";
import { ReadableContent } from "./readable_content.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import { earliestBelow, showsVersion } from "../../../../shared/access/people/past_rights.ts";
import type { MayRead } from "../../../../shared/files/lineage.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";

/** A user's pool, and the content that they may have by its CID. */
export interface Guarded {
  readonly pool: Pool;
  /** undefined for an admin, who may have all. */
  readonly content: ReadableContent | undefined;
}

/** The pool of a caller. Its methods also throw `forbidden`. */
export function guardedPool(whole: Pool, caller: Caller): Guarded {
  const pool = signed(whole, caller);
  if (caller.role === "admin") return { pool, content: undefined };
  const lists = guardedLists(pool, caller, "list");
  const { filesByContent } = guardedLists(pool, caller, "read");
  const onlyReadsSome = caller.permissions?.some(({ isReadOnly }) => isReadOnly) === true;
  const seesPast = (name: string): boolean =>
    !onlyReadsSome || showsVersion(caller.permissions, { name, version: { replacedAt: Infinity } });
  const { block, peek, stat, open } = pool;
  const content = new ReadableContent({ filesByContent, block, peek, stat, open, seesPast });
  const reads = guardedReads({ ...pool, ...lists, filesByContent }, { caller, content });
  const changes = guardedChanges(pool, { caller, content, reads });
  const kept = { ...guardedVersions(pool.kept, caller), list: lists.keptList };
  return { pool: { ...reads, ...changes, kept }, content };
}

/** Refuses what a caller may not do with a name. @throws {SkyringError} forbidden */
export function assertMay(caller: Caller, need: Action | "write", name: string): void {
  if (!may(caller, need, name)) throw notAllowed(caller, need, name);
}

function notAllowed(caller: Caller, need: Action | "write", name: string): SkyringError {
  const allowed = actions.filter((action) => may(caller, action, name));
  const isPartial = allowed.some(isChange) || allowed.length === 1;
  const right = isPartial
    ? `this key may only ${allowed.join(", ")} there`
    : allowed.length > 0
    ? "you have read-only access there"
    : "you have no access there";
  const verb = need === "write" || (isChange(need) && !isPartial) ? "change" : need;
  return new SkyringError("forbidden", `Cannot ${verb} ${name}: ${right}`, { data: { name } });
}

interface Guard {
  readonly caller: Caller;
  readonly content: ReadableContent;
}

type Changes = Pick<
  Pool,
  | "push"
  | "storeBlocks"
  | "copy"
  | "rename"
  | "restore"
  | "adopt"
  | "join"
  | "checkWrite"
  | "remove"
  | "setReplicas"
  | "setHeaders"
  | "giveUp"
>;
type Reads = Omit<Pool, keyof Changes | "kept">;

/** Whom records name for a change. */
export function authorOf({ name, keyId }: Pick<Caller, "name" | "keyId">): string | undefined {
  return name ?? (keyId && keyAuthor(keyId));
}

function readerOf(caller: Caller): MayRead {
  const { permissions } = caller;
  const mayRead: MayRead = (name, version) =>
    version ? showsVersion(permissions, { name, version }) : may(caller, "read", name);
  return Object.assign(mayRead, {
    earliestBelow: (prefix: string) => earliestBelow(permissions, prefix),
  });
}

function signed(pool: Pool, caller: Caller): Pool {
  const author = authorOf(caller);
  const mayRead = caller.role === "admin" ? undefined : readerOf(caller);
  const sign = <Options extends ChangeCaller>(options: Options): Options => ({
    ...options,
    by: options.isVisitor ? visitorName : author,
    keyId: options.isVisitor || caller.name === undefined ? undefined : credentialOf(caller),
    isMember: isMember(caller),
    mayRead,
    inherited: caller.inherited,
  });
  // Anyone else could confirm a guess at the name of a purged file.
  const isOwnUploadTo = (name: string) => (by = author) =>
    by === author && may(caller, "create", name);
  return {
    ...pool,
    versions: (name, options) =>
      pool.versions(name, { ...options, mayRead, isOwnUpload: isOwnUploadTo(name) }),
    open: (name, options) => pool.open(name, { ...options, mayRead }),
    deleted: (query) => pool.deleted({ ...query, mayRead }),
    trashSize: (prefix, options) => pool.trashSize(prefix, { ...options, mayRead }),
    trashLevel: (prefixes, query) => pool.trashLevel(prefixes, { ...query, mayRead }),
    recentDeletions: (prefixes, query) => pool.recentDeletions(prefixes, { ...query, mayRead }),
    space: (folder) => pool.space(folder, { mayRead }),
    push: (body, options) => pool.push(body, sign(options)),
    copy: (source, options) => pool.copy(source, sign(options)),
    rename: (from, options) => pool.rename(from, sign(options)),
    restore: (name, version, options = {}) => pool.restore(name, version, sign(options)),
    adopt: (cid, options) => pool.adopt(cid, sign(options)),
    join: (parts, options) => pool.join(parts, sign(options)),
    remove: (name, options = {}) => pool.remove(name, sign(options)),
    setReplicas: (name, count, options = {}) => pool.setReplicas(name, count, sign(options)),
    setHeaders: (name, edit, options = {}) => pool.setHeaders(name, edit, sign(options)),
    kept: {
      list: (query) => pool.kept.list({ ...query, mayRead }),
      remove: (name, order) => pool.kept.remove(name, sign(order)),
      setLock: (name, order) => pool.kept.setLock(name, { ...order, mayRead }),
    },
  };
}

/** `pool` has lists that are guarded already. */
function guardedReads(pool: Pool, { caller, content }: Guard): Reads {
  const readable = (name: string): string => {
    // A drive asks whether a name is a file before it asks for the folder.
    const folder = name.endsWith("/") ? name : `${name}/`;
    const isAbove = !actions.some((action) => may(caller, action, name)) && sees(caller, folder);
    if (isAbove) throw notFound(name);
    assertMay(caller, "read", name);
    return name;
  };
  const noted = <Page extends { readonly items: readonly object[] }>(page: Page): Page => {
    content.note(page.items);
    return page;
  };
  // A list tells the CID of a file, and a key may list what it may not read.
  const listsMore = caller.grants.some((grant) => !actionsOf(grant).includes("read"));
  const note = (files: readonly { readonly name: string }[]): void =>
    content.note(listsMore ? files.filter(({ name }) => may(caller, "read", name)) : files);
  const listed = <Page extends { readonly items: readonly { name: string }[] }>(page: Page) => {
    note(page.items);
    return page;
  };
  return {
    async open(name, options) {
      const file = await pool.open(readable(name), options);
      const { cid } = file.info;
      content.noteWithin({ name, cid, versionId: options?.versionId }, [{ cid }]);
      return file;
    },
    async stat(name, options) {
      const info = await pool.stat(readable(name), options);
      content.note([info]);
      return info;
    },
    peek: async (name) => may(caller, "read", name) ? await pool.peek(name) : undefined,
    async versions(name, options) {
      const versions = await pool.versions(readable(name), options);
      content.note(versions.deleted ?? []);
      return noted(versions);
    },
    async blocks(name, query) {
      const page = await pool.blocks(readable(name), query);
      content.noteWithin({ name, cid: page.cid }, page.items);
      return page;
    },
    find: async (names, options) =>
      noted(await pool.find(names.filter((one) => may(caller, "read", one)), options)),
    list: async (query) => listed(await pool.list(query)),
    deleted: async (query) => listed(await pool.deleted(query)),
    async entries(query) {
      const page = await pool.entries(query);
      note(page.items.flatMap((entry) => entry.kind === "file" ? [entry.info] : []));
      return page;
    },
    level: pool.level,
    totals: pool.totals,
    frozenTally: pool.frozenTally,
    hasFrozenFiles: pool.hasFrozenFiles,
    recent: pool.recent,
    findFolders: pool.findFolders,
    adjacentPictures: pool.adjacentPictures,
    filesByContent: pool.filesByContent,
    trashSize: pool.trashSize,
    trashLevel: pool.trashLevel,
    recentDeletions: pool.recentDeletions,
    space: pool.space,
    moveTrash: pool.moveTrash,
    followRenames: pool.followRenames,
    async openCid(cid, signal, check) {
      await content.require(cid);
      return await pool.openCid(cid, signal, check);
    },
    block: (cid, signal) => content.block(cid, signal),
    async smallBlocks(cids, bytesMax) {
      const raw = cids.filter((cid) => codecOf(cid) === "raw");
      const verdicts = await Promise.all(raw.map((cid) => content.allows(cid)));
      return await pool.smallBlocks(raw.filter((_, at) => verdicts[at]), bytesMax);
    },
  };
}

function guardedChanges(
  pool: Pool,
  { caller, content, reads }: Guard & { readonly reads: Reads },
): Changes {
  const allowed = (action: Action, name: string): string => {
    assertMay(caller, action, name);
    return name;
  };
  const written = writesOf(caller);
  return {
    push: (body, options) => written(options, (checked) => pool.push(body, checked)),
    // Blocks that come with their CIDs could have links to foreign content.
    storeBlocks: () => Promise.reject(forAdmins("store blocks")),
    async copy(source, options) {
      allowed("read", source.name);
      return await written(options, (checked) => pool.copy(source, checked));
    },
    async rename(from, options) {
      allowed("read", allowed("delete", from.name));
      return await written(options, (checked) => pool.rename(from, checked));
    },
    restore: (name, version, options) =>
      written(
        { ...options, name },
        (checked) => pool.restore(allowed("read", name), version, checked),
      ),
    adopt: (cid, options) =>
      written(options, async (checked) => {
        const { name } = options;
        await content.require(
          cid,
          may(caller, "read", name) ? () => reads.versions(name) : undefined,
        );
        return await pool.adopt(cid, checked);
      }),
    async checkWrite(name, write) {
      for (const action of write?.needs ?? ["create" as const]) allowed(action, name);
      await pool.checkWrite(name, write);
    },
    // Only uploads in parts are joined, and their CIDs come from the pool's own records.
    join: (parts, options) => written(options, (checked) => pool.join(parts, checked)),
    async remove(name, options = {}) {
      if (options.imported !== undefined) throw forAdmins("import a version");
      if (options.renamed?.to) allowed("read", allowed("create", options.renamed.to));
      const removal = await pool.remove(allowed("delete", name), options);
      // Without its folder, a drive or an S3 client would have no place for this member's files.
      const isTop = name.endsWith("/") && !may(caller, "delete", name.slice(0, -1));
      if (isTop && isMember(caller)) await keepFolder(name.slice(0, -1), pool, { implied: true });
      return removal;
    },
    setReplicas: async (name, ...rest) => await pool.setReplicas(allowed("replace", name), ...rest),
    async setHeaders(name, edit, options) {
      // A drive locks a new file before it sends the content.
      const isUpload = options?.isDriveLock && may(caller, "create", name);
      return await pool.setHeaders(isUpload ? name : allowed("replace", name), edit, options);
    },
    async giveUp(name, until, keeps, { file } = {}) {
      if (!mayPurge(caller, allowed("delete", name))) return "foreign";
      return await pool.giveUp(name, until, keeps, { file });
    },
  };
}

/**
 * Runs a write that a caller may make. If they may only create or only replace, the write gets a
 * condition, which is judged in the step that decides the name. So no race replaces a file.
 */
function writesOf(caller: Caller) {
  return async <Options extends NameOptions>(
    options: Options,
    write: (options: Options) => Promise<PushResult>,
  ): Promise<PushResult> => {
    const { name, condition } = options;
    const [mayCreate, mayReplace] = [may(caller, "create", name), may(caller, "replace", name)];
    if (!mayCreate && !mayReplace) throw notAllowed(caller, "create", name);
    if (options.imported !== undefined) throw forAdmins("import a version");
    const onlyCreates = condition?.kind === "absent" || condition?.kind === "unused";
    if (mayCreate && (mayReplace || onlyCreates)) return await write(options);
    let isRefused = false;
    const allows = (current: KnownFile | undefined, entry?: FileEntry): boolean => {
      const holds = conditionHolds(condition, current, entry);
      // A drive creates an empty file before it sends the content, and nobody sees an implied mark.
      const isBlank = isImplied(current) ||
        (isPlaceholder(current) && current?.by === authorOf(caller));
      isRefused = holds && !isBlank && (current === undefined) !== mayCreate;
      return holds && !isRefused;
    };
    try {
      return await write({ ...options, condition: { kind: "judged", allows } });
    } catch (error) {
      if (!isRefused || !hasCode(error, "precondition_failed")) throw error;
      throw notAllowed(caller, mayCreate ? "replace" : "create", name);
    }
  };
}

function guardedVersions(kept: KeptVersions, caller: Caller): Omit<KeptVersions, "list"> {
  const check = (action: Action, name: string, order: VersionOrder): void => {
    assertMay(caller, action, name);
    if (order.bypassesGovernance && !managesBuckets(caller)) {
      throw forAdmins("bypass a retention period");
    }
  };
  return {
    async remove(name, order) {
      check("delete", name, order);
      return await kept.remove(name, { ...order, onlyOf: purgeLimitOf(caller, name) });
    },
    async setLock(name, order) {
      // A backup with an append-only key must be able to extend its locks.
      const weakens = order.bypassesGovernance || order.lock.legalHold === false;
      check(weakens || may(caller, "replace", name) ? "replace" : "create", name, order);
      if (order.lock.legalHold === false && !managesBuckets(caller)) {
        throw forAdmins("release a legal hold");
      }
      await kept.setLock(name, order);
    },
  };
}

/** The error for what no member may do. */
export function forAdmins(what: string): SkyringError {
  return new SkyringError("forbidden", `Cannot ${what}: only admins can`);
}
