// DELETE of a file, or of a folder with all below it. Source: RFC 4918, 9.6

import { SkyringError } from "../../../shared/base/errors.ts";
import { may } from "../../../shared/access/people/rights.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { keepFolder } from "../../engine/files/folder_marks.ts";
import { guarded } from "../../engine/jobs/bulk/work.ts";
import type { Operation } from "../../engine/jobs/folders/operations.ts";
import { failureOf, type Outcome } from "./dav_answers.ts";
import { bare, folderOf } from "../../../shared/base/paths.ts";
import { type DavPorts, type DavRequest, hrefOf, lastingCaller } from "./dav_request.ts";
import { lockedBelow } from "./locks.ts";
import { assertMatches, requireAccess } from "./preconditions.ts";
import { prefetch } from "./prefetch.ts";
import { existing } from "./resources.ts";

/** DELETE. @throws {DavError}, {SkyringError} */
export async function deleteResource(request: DavRequest, ports: DavPorts): Promise<Outcome> {
  const checks = prefetch(ports, { names: [request.path.name] });
  const resource = await existing(request.path, checks);
  const { name } = resource;
  if (name === "") {
    throw new SkyringError("forbidden", "Cannot delete the root folder");
  }
  const access = await requireAccess(request, [{ name, isMember: true }], checks);
  if (resource.kind === "folder") assertMatches(request, resource);
  await keepParent(name, ports);
  if (resource.kind === "folder") {
    const locked = await lockedBelow(name, access, ports);
    if (locked.length > 0) return { status: 204, failures: locked };
    const deletion = { kind: "delete", names: [`${name}/`] } as const;
    const failures = await runOperation(ports, { ...deletion, lockTokens: access.tokens });
    return { status: 204, failures };
  }
  const condition = guarded(access, access.condition);
  await ports.pool.remove(name, { ...lastingCaller(request), condition, mayBeSave: true });
  return { status: 204, failures: [] };
}

/** Keeps a folder after its last entry is removed, as a file system does. Buckets always stay. */
export async function keepParent(name: string, { pool, folders }: DavPorts): Promise<void> {
  const [{ caller }, parent] = [folders, bare(folderOf(name))];
  // Keeping the parent requires writing a folder marker there. Skip that for a user who has access
  // only to the subfolder, or their deletion or move would be refused.
  if (may(caller, "write", `${name}/`) && !may(caller, "create", `${parent}/`)) return;
  if (!isBucketName(parent)) await keepFolder(parent, pool);
}

/** Waits for an operation. @returns the responses for the names that it left as they were */
export async function runOperation(
  { folders: { operations, caller } }: DavPorts,
  operation: Operation,
  onChecked?: () => Promise<void>,
): Promise<readonly string[]> {
  const { stayed } = await operations.run(caller, operation, { onChecked });
  return stayed.map(({ name, code, detail }) =>
    failureOf(hrefOf({ name, kind: "file" }), new SkyringError(code, detail))
  );
}
