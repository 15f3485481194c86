// Fixes of release 0.7.0 to files, folders, links, undo and sync, newest first. Each has the
// patches that bring its bug back into the current code. undone_fixes_main.ts applies them.

import type { Patch } from "../sim/broken_copy.ts";

export interface Fix {
  readonly commit: string;
  /** Where the search starts: at or shortly before a seed that has found the bug. */
  readonly seed: number;
  readonly bug: string;
  /** Where to search. The default is stories on one node, which are the quickest. */
  readonly search?: "three-nodes" | "sync";
  readonly patches: readonly Patch[];
}

const attachmentChanges = "server/engine/jobs/folders/attachment_changes.ts";
const fileWrites = "server/engine/files/file_writes.ts";
const leftoverPurge = "server/engine/jobs/folders/move_leftovers.ts";
const openLink = "server/engine/access/links/open_link.ts";
const publicAccess = "shared/files/buckets/public_access.ts";
const spareVersions = "server/engine/files/spare_versions.ts";
const syncMoves = "shared/sync/moves.ts";

export const fixes: readonly Fix[] = [{
  commit: "fc7917e6",
  seed: 600,
  bug: "a link misses a restore on another node",
  search: "three-nodes",
  patches: [{
    file: openLink,
    from: "ports.files.refresh()",
    to: "ports.own.refresh()",
  }],
}, {
  commit: "df97c53f",
  seed: 662,
  bug: "restored kept versions use up the quota that their file needs",
  patches: [{
    file: "server/engine/upkeep/rescue/pool_records.ts",
    from: "await writeAgain(ports, order);",
    to: "await offer(ports, order).then(() => writeAgain(ports, order));",
  }],
}, {
  commit: "e55d6acc",
  seed: 608,
  bug: "a change of attributes adds a kept version beyond the quota",
  patches: [{
    file: fileWrites,
    from: "...isFree && counted, copyOf",
    to: "...file.isRenamed && counted, copyOf",
  }],
}, {
  commit: "bb9ca864",
  seed: 3,
  bug: "sync trusts an inode without a creation time",
  search: "sync",
  patches: [
    { file: syncMoves, from: "diskIdOf({ inode, born }", to: "diskIdOf({ inode, born, size }" },
    { file: syncMoves, from: "return inode && born ?", to: "return inode && (born || size > 0) ?" },
  ],
}, {
  commit: "b1bd1d8e",
  seed: 604,
  bug: "the reader of a subfolder cannot open its past",
  patches: [
    { file: "server/api/dashboard/files/undo.ts", from: "await currentFolder(ui, old)", to: "old" },
    {
      file: "server/command/past_folder.ts",
      from: 'undefinedIf("forbidden", isName())',
      to: "isName()",
    },
  ],
}, {
  commit: "cd7907c8",
  seed: 660,
  bug: "a link switches to an edited copy when its file is deleted",
  patches: [{
    file: "server/engine/access/links/linked_files.ts",
    from: "return found?.entry.current && found.name;",
    to: `if (found === undefined || found.entry.current) return found?.name;
      const origin = found.entry.timeline?.find(({ other }) => other)?.other;
      const { current, timeline } = origin ? entryOf(ports, origin) : {};
      const since = timeline?.findIndex(({ fileId }) => fileId === link.fileId) ?? -1;
      const isCopy = since > 0 &&
        timeline.slice(1, since).every(({ fileId }) => fileId === current?.fileId);
      if (isCopy && current && current.cid !== found.entry.gone?.cid) return link.copy = origin;`,
  }, {
    file: openLink,
    from: "file.info.id === fileId",
    to: "(file.info.id === fileId || name === link.copy)",
  }],
}, {
  commit: "163b19e7",
  seed: 3,
  bug: "sync pairs equal renamed files in name order",
  search: "sync",
  patches: [
    { file: syncMoves, from: "paired(local, byIdentity,", to: "paired(local, byContent," },
    { file: syncMoves, from: "[...byIdentity, ...byContent]", to: "byContent" },
    { file: syncMoves, from: "String(inode)", to: "undefined" },
  ],
}, {
  commit: "d546d03d",
  seed: 613,
  bug: "a quota rejects a rename after an interrupted one",
  patches: [{ file: fileWrites, from: "keepsCopy && !isRepeated", to: "!isRepeated" }],
}, {
  commit: "d24b97d8",
  seed: 612,
  bug: "a link is reported with its file's old name, and without its new expiry",
  patches: [
    {
      file: "server/engine/jobs/folders/folder_links.ts",
      from: "value.location?.startsWith(folder)",
      to: "false",
    },
    { file: "server/api/links/link_ports.ts", from: 'verb === "change" && expiresAt', to: "false" },
  ],
}, {
  commit: "b2a2d3fa",
  seed: 603,
  bug: "an undone move leaves a delete marker while versioning is suspended",
  patches: [{
    file: leftoverPurge,
    from: "leftovers === undefined",
    to: "!leftovers?.cids.length",
  }],
}, {
  commit: "4d5a297d",
  seed: 600,
  bug: "the trash and sharing pages ignore renames, and a reused name is marked as shared",
  patches: [
    {
      file: "server/api/dashboard/files/trash.ts",
      from: "await currentFolder(ui, old)",
      to: "old",
    },
    { file: "server/api/dashboard/files/sharing.ts", from: "await currentFolder(ui, ", to: "(" },
    { file: "server/engine/jobs/folders/folder_view.ts", from: " && !isOfOtherFile[at]", to: "" },
  ],
}, {
  commit: "f44081b3",
  seed: 603,
  bug: "an undone move removes the kept versions of earlier moves, and leaves a delete marker",
  patches: [
    {
      file: leftoverPurge,
      from: "if (kept !== undefined) await",
      to: "for (const kept of read(name).objectVersions) if (cids.includes(kept.cid)) await",
    },
    { file: leftoverPurge, from: "older === undefined", to: "false" },
  ],
}, {
  commit: "090be222",
  seed: 603,
  bug: "an undone move leaves a kept version that has no trash entry",
  patches: [{
    file: "shared/files/move_leftovers.ts",
    from: "return { cids: kept ?",
    to: "return !cids.includes(kept?.cid) ? { cids } : { cids: kept ?",
  }],
}, {
  commit: "7394750c",
  seed: 604,
  bug: "a restore asks for needless confirmations",
  patches: [
    { file: attachmentChanges, from: " && await own.facts.hasCoveredTrash(move(folder))", to: "" },
    { file: publicAccess, from: "includesPattern(old, resource)", to: "old === resource" },
  ],
}, {
  commit: "4230a809",
  seed: 60013,
  bug: "a quota purges old trash last when an upload reuses its name",
  patches: [
    { file: spareVersions, from: "ports.now(), tally }", to: "ports.now(), tally, name }" },
    { file: spareVersions, from: "tally }: Trim", to: "tally, name }: Trim" },
    {
      file: spareVersions,
      from: "retainedFrom(version),",
      to: `retainedFrom(version) +
        (key.name === name && version === entry.expiring[0] ? 60_000 : 0),`,
    },
  ],
}, {
  commit: "32279934",
  seed: 604,
  bug: "a restore overlooks a moved link, and takes narrowed public access for new",
  patches: [
    { file: attachmentChanges, from: "isReusedName && await", to: "false && await" },
    {
      file: publicAccess,
      from: "const existing = grantsOf(settings, bucket);",
      to: `const existing = grantsOf(settings, bucket).map((one) => JSON.stringify(one));
      return grantsOf(next, bucket).some((one) => !existing.includes(JSON.stringify(one)));`,
    },
  ],
}];
