// The state of `sync` says that the pool got certain bytes. Where that is in doubt, the pool must
// prove it. Without proof, the local file stays: its version is forgotten, or the user is asked.

import { blockApi } from "../../shared/api/endpoints/block_endpoints.ts";
import { nodeApi } from "../../shared/api/endpoints/node_endpoints.ts";
import { hasCode, undefinedIf } from "../../shared/base/errors.ts";
import {
  awaitsDecision,
  type DoubtedVersion,
  doubtedVersions,
  rolledBackSince,
} from "../../shared/sync/lost_versions.ts";
import { isFolder, outermostIn } from "../../shared/base/paths.ts";
import type { Sides } from "../../shared/sync/sides.ts";
import { callApi, pathFor } from "../../web/client/api_call.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { someOf } from "../command/question.ts";
import type { Pass } from "./sync_pass.ts";
import type { Listing } from "./sync_survey.ts";
import { conditions } from "./state_database.ts";
import type { SyncContext } from "./sync_context.ts";

const askedAtOnce = 4;

/** Which pool answers, and which start of which node. */
export async function statusOf(
  { client }: SyncContext,
): Promise<{ readonly roster: { readonly lineage: string }; readonly bootId: string }> {
  return await callApi(client, nodeApi.getStatus);
}

/**
 * A state may be about other files than these. Then each common version needs proof before it can
 * cause a deletion: the pool has it as an earlier version, or under another name.
 */
export async function forgetForeignFiles(
  { context: { client }, folder, state }: Pass,
  { here, there, held }: Sides,
): Promise<void> {
  const { common } = state;
  if (state.isUnproven && !isMostlyHere(here, common)) common.clear();
  state.isUnproven = false;
  const watched = [...common].filter(([name]) => outermostIn(name, held) === undefined);
  for (const [name] of state.isCopy ? watched : []) if (!here.has(name)) common.delete(name);
  state.isCopy = false;
  // The pool's folder may have been renamed.
  const isAllGone = !state.wereRefused &&
    state.database.number(
      `SELECT 1 FROM synced CROSS JOIN remote USING (name) WHERE ${conditions.isTracked} LIMIT 1`,
    ) === 0;
  // An upload-only sync deletes nothing, and its files may well be moved away after they arrive.
  if (state.direction === "upload-only") return void (state.isUnbound = false);
  if (!state.isUnbound && !isAllGone) return;
  const cids = new Set([...there.values()].map(({ cid }) => cid));
  const doubted = [...common].filter(([name, { cid, wasIgnored }]) =>
    there.get(name)?.cid !== cid && wasIgnored !== true
  );
  // In the same folder, files without proof may instead have been deleted and purged.
  const mayBeDeleted = !state.isUnbound;
  const asked = new Set([...state.vanished, ...state.discarded ?? []]);
  const isMostlySame = doubted.length < common.size / 2;
  // Any two folders may have an empty file in common.
  const isRelated = [...common.values()].some(({ cid, size }) => size > 0 && cids.has(cid));
  // A file that was renamed and edited has its common version under the new name.
  const known = new Set([...common.values()].map(({ cid }) => cid));
  const arrived = [...there].filter(([name, { cid }]) => !common.has(name) && !known.has(cid));
  const earlier = new Set<string>();
  await forEachConcurrent(arrived.slice(0, doubted.length), askedAtOnce, async ([name]) => {
    for (const cid of await versionsOf(client, `${folder}/${name}`) ?? []) earlier.add(cid);
  });
  await forEachConcurrent(doubted, askedAtOnce, async ([name, { cid, size }]) => {
    if (there.has(name) ? isMostlySame : isRelated && cids.has(cid)) return;
    if (size > 0 && earlier.has(cid)) return;
    if (mayBeDeleted && asked.has(name)) return;
    const versions = await versionsOf(client, `${folder}/${name}`);
    if (versions?.includes(cid) ?? mayBeDeleted) return;
    if (mayBeDeleted && here.has(name) && !isFolder(name)) state.vanished.push(name);
    else common.delete(name);
  });
  state.isUnbound = false;
}

/** Whether most common files are still on this disk. Another card of a camera has other dates. */
function isMostlyHere(here: Sides["here"], common: Sides["common"]): boolean {
  const files = [...common].filter(([name]) => !isFolder(name));
  const same = files.filter(([name, { size, mtime }]) =>
    here.get(name)?.size === size && here.get(name)?.mtime === mtime
  );
  return same.length > files.length / 2;
}

/**
 * Protects the files that the pool may have lost in a rollback (lost_versions.ts). If the pool has
 * an older file in place of a synced one, that file and all later ones are uploaded again. Without
 * such proof, a rollback is possible only after a restart that also invalidated the change feed's
 * cursor. A purged deletion looks the same, so the user must decide (rollback_question.ts).
 */
export async function protectLostVersions(pass: Pass, sides: Listing): Promise<void> {
  const { context, context: { client, emit }, folder, state } = pass;
  if (state.direction === "upload-only") return await forgetLostUploads(pass, sides);
  const vanished = new Set(state.vanished);
  const doubted = doubtedVersions(sides).filter(({ name }) => !vanished.has(name));
  const mayBeRolledBack = doubted.length > 0 && state.hasUncheckedListing &&
    (await statusOf(context)).bootId !== state.bootId;
  const missing: DoubtedVersion[] = [];
  await forEachConcurrent(doubted, askedAtOnce, async (version) => {
    const { name, base, isOlderThere } = version;
    if (!isOlderThere && !mayBeRolledBack) return;
    const versions = await versionsOf(client, `${folder}/${name}`);
    if (versions === undefined || versions.includes(base.cid)) return;
    // A file that was moved out of the folder leaves no version behind.
    if (!isOlderThere && await hasRootBlock(client, base.cid)) return;
    missing.push(version);
  });
  const lostSince = rolledBackSince(missing);
  const lost: string[] = [];
  for (const { name, base: { modifiedAt = 0 } } of missing) {
    if (modifiedAt < lostSince && sides.here.has(name)) vanished.add(name);
    else {
      state.common.delete(name);
      if (sides.here.has(name)) lost.push(`${folder}/${name}`);
    }
  }
  state.vanished = [...vanished];
  for (const name of vanished) {
    const base = sides.common.get(name);
    if (!awaitsDecision({ base, local: sides.here.get(name), remote: sides.there.get(name) })) {
      continue;
    }
    sides.held.set(name, { why: "the pool no longer has its synced content", isFault: true });
  }
  if (lost.length === 0) return;
  emit({
    kind: "warning",
    text:
      `the pool no longer has the last synced content of ${
        someOf(lost.sort())
      }; the pool may have ` +
      "been restored to an earlier state, so the local content is " +
      (state.direction === "two-way" ? "uploaded again" : "kept"),
  });
}

/** Makes an upload-only sync send the files again that may have been lost in a rollback. */
async function forgetLostUploads({ context, state }: Pass, { here }: Listing): Promise<void> {
  const gone = !state.hasUncheckedListing
    ? []
    : [...state.common].filter(([name, { cid }]) =>
      here.has(name) && state.database.remote.names("cid = ? LIMIT 1", cid).length === 0
    );
  if (gone.length === 0 || (await statusOf(context)).bootId === state.bootId) return;
  await forEachConcurrent(gone, askedAtOnce, async ([name, { cid }]) => {
    if (!await hasRootBlock(context.client, cid)) state.common.delete(name);
  });
}

async function hasRootBlock(client: SyncContext["client"], cid: string): Promise<boolean> {
  const block = pathFor(blockApi.getBlock, { params: { cid } });
  return await undefinedIf("not_found", client.request("HEAD", block)) !== undefined;
}

/**
 * The CIDs of the earlier versions of a name.
 * @returns undefined if the user's read permission hides them, so that their absence proves nothing
 */
async function versionsOf(
  client: SyncContext["client"],
  name: string,
): Promise<string[] | undefined> {
  try {
    const { items, deleted = [], isWithheld } = await client.files.versions(name);
    return isWithheld ? undefined : [...items, ...deleted].map(({ cid }) => cid);
  } catch (error) {
    if (!hasCode(error, "not_found", "bad_name")) throw error;
    return error.data["isWithheld"] === true ? undefined : [];
  }
}
