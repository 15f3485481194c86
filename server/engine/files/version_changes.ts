// Reads, changes and removes one version of a name by its id.

import { SkyringError } from "../../../shared/base/errors.ts";
import {
  changeVersion,
  noVersion,
  removeVersion,
  requireVersion,
  setLock,
} from "../../../shared/files/entry_changes.ts";
import { decodeEntry, historyOf } from "../../../shared/files/file_entry.ts";
import { findVersion, idOf } from "../../../shared/files/file_history.ts";
import { contentAuthorOf } from "../../../shared/files/file_record.ts";
import type { Version } from "../../../shared/files/kept_list.ts";
import { mayRemoveVersion } from "../../../shared/files/purge_rights.ts";
import { changeOf } from "../names/request_mark.ts";
import { conditionFailed, holdsFor, knownOf } from "./file_info.ts";
import type { FilePorts, Histories } from "./history_changes.ts";
import { assertLockAllowed } from "./new_versions.ts";
import type { KeptVersions, VersionInfo } from "./version_queries.ts";
import type { Pool } from "./pool.ts";
import type { EntryEdit } from "./entry_edits.ts";
import { seesFound, uncoversHidden } from "../../../shared/files/kept_sight.ts";

/** The changes of single versions. */
export function createVersionChanges(
  ports: FilePorts,
): Pick<KeptVersions, "remove" | "setLock"> {
  const { histories } = ports;
  return {
    async remove(name, { versionId: id, allows, bypassesGovernance, onlyOf, ...caller }) {
      const now = ports.now();
      let removed: VersionInfo | undefined;
      let refusal: string | undefined;
      const edit: EntryEdit = (entry, open) => {
        const found = findVersion(historyOf(entry), { id, open });
        const sight = { name, entry, open, mayRead: caller.mayRead };
        if (found === undefined || !seesFound(found, sight)) return removed = undefined;
        removed = versionInfoOf(name, { version: found.version, isLatest: found.at === 0 });
        if (allows?.({ ...removed, isAlone: found.history.length === 1 }) === false) return;
        refusal = onlyOf !== undefined && !mayRemoveVersion(onlyOf, found)
          ? "delete a version that someone else stored or deleted"
          : uncoversHidden(found, sight)
          ? "bring back a version from before your permission"
          : undefined;
        return refusal ? undefined : removeVersion(entry, { found, open, now, by: caller.by });
      };
      const cause = () => ({ by: caller.by, keyId: caller.keyId });
      const change = {
        edit,
        cause,
        lock: { bypassesGovernance },
        ...changeOf(caller, `remove ${id}`),
      };
      const written = await histories.change(name, change);
      if (!written.ok && refusal) {
        const text = `Cannot delete version ${id} of ${name}: only the folder's owner or an ` +
          `admin can ${refusal}`;
        throw new SkyringError("forbidden", text, { data: { name } });
      }
      if (!written.ok) throw removed ? conditionFailed(name, written.value) : noVersion(name, id);
      await histories.fold(name, { isLazy: true });
      // Another node may have made this change, for the same request.
      return removed ?? { name, versionId: id, isLatest: false, writtenAt: now, file: undefined };
    },

    async setLock(name, { versionId, lock, bypassesGovernance, ...caller }) {
      const settings = await ports.buckets.settingsFor(name);
      assertLockAllowed(ports, { name, lock, settings });
      await histories.change(name, {
        edit: (entry, open) =>
          setLock(entry, { name, versionId, open, lock, mayRead: caller.mayRead }),
        lock: { bypassesGovernance, liftsHold: lock.legalHold === false },
        ...changeOf(caller, `lock ${JSON.stringify(lock)}`),
      });
      await histories.fold(name, { isLazy: true });
    },
  };
}

/** Changes the headers that S3 and WebDAV clients store in a file's record. */
export function createFileHeaders(histories: Histories): Pick<Pool, "setHeaders"> {
  return {
    async setHeaders(name, editHeaders, { mtime, versionId, condition, ...caller } = {}) {
      const edit: EntryEdit = (entry, open) =>
        changeVersion(entry, { name, versionId, open, mayRead: caller.mayRead }, (file) => {
          if (!holdsFor(condition, { name, entry })) return undefined;
          const headers = editHeaders(file.headers ?? {});
          return headers && { ...file, headers, mtime: mtime ?? file.mtime };
        });
      const cause = () => ({ by: caller.by, keyId: caller.keyId });
      const change = { edit, cause, ...changeOf(caller, "headers") };
      const written = await histories.change(name, change);
      if (!written.ok) throw conditionFailed(name, written.value);
      const { value } = written;
      await histories.fold(name, { isLazy: true });
      const { version } = await histories.withPages((open) =>
        requireVersion(decodeEntry(value), { name, versionId, open })
      );
      return knownOf(name, { file: version, value });
    },
  };
}

/** A version as callers see it. */
export function versionInfoOf(
  name: string,
  { version, isLatest }: { readonly version: Version; readonly isLatest: boolean },
): VersionInfo {
  const [{ writtenAt }, by] = [version, contentAuthorOf(version)];
  const file = version.kind === "file"
    ? knownOf(name, { file: version, value: { stamp: [writtenAt, 0] } })
    : undefined;
  return { name, versionId: idOf(version), isLatest, writtenAt, file, ...(by && { by }) };
}
