// A bucket as a website, on a host of --site-domain. Only there do pages run their scripts: such a
// host is never the dashboard's. A page is read as a stranger's GetObject, so the policy decides.

import { encodeName } from "../../../shared/base/name.ts";
import { redirectHeader } from "./object_headers.ts";
import { runIfAllowed } from "./permission.ts";
import { emptyAnswer } from "./s3_answers.ts";
import { denied, S3Error } from "./s3_error.ts";
import type { S3Ports, UncheckedRequest } from "./s3_request.ts";

/** The answer of a website. @throws {S3Error} */
export async function answerSite(request: UncheckedRequest, ports: S3Ports): Promise<Response> {
  const { method, key, target, settings: { website } } = request;
  if (website === undefined) throw denied();
  if (method !== "GET" && method !== "HEAD") {
    throw new S3Error("MethodNotAllowed", `The method ${method} is not allowed on a website`);
  }
  const page = (asked: Partial<UncheckedRequest>) => pageOf({ ...request, ...asked }, ports);
  const isFolder = key === "" || key.endsWith("/");
  const found = await page({ key: isFolder ? key + website.index : key });
  if (!(found instanceof S3Error)) {
    const location = found.headers.get(redirectHeader);
    if (location === null) return found;
    await found.body?.cancel();
    return emptyAnswer(301, { location });
  }
  const index = { key: `${key}/${website.index}`, method: "HEAD", headers: [] };
  if (!isFolder && !(await page(index) instanceof S3Error)) {
    const path = encodeName(key);
    return emptyAnswer(302, { location: `/${path}/${/\?.*/.exec(target)?.[0] ?? ""}` });
  }
  const instead = website.error ? await page({ key: website.error, headers: [] }) : found;
  if (instead instanceof S3Error) throw found;
  return new Response(instead.body, { status: found.status, headers: [...instead.headers] });
}

/** An object as a page, or why there is none. */
async function pageOf(request: UncheckedRequest, ports: S3Ports): Promise<Response | S3Error> {
  const headers = request.headers.filter(([name]) => !name.startsWith("x-amz-"));
  const plain = { ...request, headers, query: new Map(), isSite: true };
  try {
    return await runIfAllowed(plain, { signer: undefined, ports });
  } catch (error) {
    if (error instanceof S3Error && [403, 404].includes(error.status)) return error;
    throw error;
  }
}
