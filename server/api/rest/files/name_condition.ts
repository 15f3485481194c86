// A precondition for uploads from the dashboard: the name must follow the rules of its forms.
// Programs may store any name, because they copy S3 buckets or replace a folder by a file.

import { plainNameHeader } from "../../../../shared/api/upload_batch.ts";
import { lastSegment } from "../../../../shared/base/paths.ts";
import { assertNotBlank } from "../../../../shared/base/name.ts";
import { assertNoTwin, type TwinPorts } from "../../../engine/files/twin_names.ts";

/** Does nothing for a request without the header. @throws {SkyringError} bad_name, conflict */
export async function checkPlainName(
  ports: TwinPorts,
  { request, name }: { readonly request: Request; readonly name: string },
): Promise<void> {
  if (!request.headers.has(plainNameHeader)) return;
  assertNotBlank(lastSegment(name.replace(/\/$/, "")));
  await assertNoTwin(ports, name);
}
