// /s/<grant>/<name>: all that visitors do with a link. People get pages, also when a link opens
// nothing. Programs, and the pictures of a page, get bytes and problems from the same addresses.

import { visitApi } from "../../../shared/api/endpoints/visit_endpoints.ts";
import { staleLinkHint, staleRefusal } from "../../../shared/api/stale_reads.ts";
import { hasCode, isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import { networkOf } from "../../../shared/base/places.ts";
import { type LinkFailure, LinkFailurePage } from "../../../web/pages/access/link_gate.tsx";
import type { LinkPorts } from "../../engine/access/links/link_records.ts";
import {
  type Grant,
  linkIdIn,
  linkRefused,
  openGrant,
} from "../../engine/access/links/link_grant.ts";
import { LinkPasswords } from "../../engine/access/links/link_passwords.ts";
import { LinkUploads } from "../../engine/access/links/link_uploads.ts";
import { assertRecorded, openLink } from "../../engine/access/links/open_link.ts";
import { serve } from "../app/serve.ts";
import type { Connection } from "../http/http_sockets.ts";
import { statusOf } from "../http/problems.ts";
import { decodeSegments, nameFromPath, refuseServiceWorker, typeOf } from "../http/requests.ts";
import { inOtherForm } from "../http/responses.ts";
import { isCrowdRequest, readCrowdScript } from "./link_crowd.ts";
import { routeLinkParts } from "./link_parts.ts";
import { linkPortsOf } from "./link_ports.ts";
import { isLinkVisit, wantsPage } from "../../../shared/peer/link_request.ts";
import { linkVisitorAddress } from "./link_address.ts";
import type { App } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { answerRead } from "./link_reads.ts";
import { answerLocked } from "./link_unlock.ts";
import { answerUpload } from "./link_upload_page.ts";
import { type LinkVisit, visitorPage } from "./link_visit.ts";

/** Adds the routes. */
export function routeLinkVisits(app: App, services: Services): void {
  const passwords = new LinkPasswords(services.accounts.passwords);
  const uploads = new LinkUploads(linkPortsOf(services));
  const answer = async (request: Request, connection: Connection): Promise<Response> => {
    try {
      refuseServiceWorker(request.headers);
      const visit = await visitOf(request, { services, connection, address: partsOf(request.url) });
      const locked = await answerLocked(visit, passwords);
      if (locked !== undefined) return locked;
      if (isCrowdRequest(request)) return await answerRead(visit);
      if (visit.link.subject === "upload") return await answerUpload(visit, uploads);
      if (["GET", "HEAD"].includes(request.method)) {
        return embeddable(await answerRead(visit), visit);
      }
      throw new SkyringError("forbidden", "Cannot make changes: this link is read-only");
    } catch (thrown) {
      // The pool's refusal has the file's full name, which a visitor must not learn.
      const isStale = hasCode(thrown, "no_quorum") && thrown.data["stale"] === true;
      const error = isStale ? staleRefusal("this file", staleLinkHint) : thrown;
      const isForm = request.method === "GET" || typeOf(request).includes("form");
      if (!isRefusal(error) || !isForm || !wantsPage(request)) throw error;
      return failurePage(error, request);
    }
  };
  routeLinkParts(app, {
    uploads,
    async open({ params: { grant }, request, connection }) {
      const address = { grant, name: "" };
      const visit = await visitOf(request, { services, connection, address });
      if (await answerLocked(visit, passwords) === undefined) return visit.link;
      throw new SkyringError("unauthorized", "Cannot open link: it requires a password");
    },
  });
  serve(app, visitApi.visitLink, ({ request, connection }) => answer(request, connection));
  serve(
    app,
    visitApi.uploadThroughLink,
    async ({ request, connection }) => inOtherForm(await answer(request, connection)),
  );
  serve(app, visitApi.submitLinkForm, ({ request, connection }) => answer(request, connection));
}

/**
 * Lets any page show a link's file, as in <img>. A browser would add the visitor's cookie or cached
 * password to that request, so a link with a password stays closed.
 */
function embeddable(response: Response, { request, link }: LinkVisit): Response {
  if (link.record?.password === undefined && !isLinkVisit(request)) {
    response.headers.set("cross-origin-resource-policy", "cross-origin");
  }
  return response;
}

async function visitOf(
  request: Request,
  { services, connection, address: { grant, name } }: {
    readonly services: Services;
    readonly connection: Connection;
    readonly address: ReturnType<typeof partsOf>;
  },
): Promise<LinkVisit> {
  const ports = linkPortsOf(services);
  const isLive = /^(folder|frozen|upload)\./.test(grant);
  const link = await openLink(
    ports,
    await checkedGrant(ports, { grant, name: isLive ? "" : name }),
  );
  await assertRecorded(ports, { link, signal: request.signal });
  const address = await linkVisitorAddress(request, { ...services, connection });
  const client = networkOf(address);
  return { request, services, ports, link, address, client, root: `/s/${grant}/`, name };
}

/** A URL from before a revocation has an outdated signature, but its owner can still keep it. */
async function checkedGrant(
  ports: LinkPorts,
  { grant, name }: ReturnType<typeof partsOf>,
): Promise<Grant> {
  const id = linkIdIn(grant) ?? "";
  const key = await ports.keyOf(id);
  try {
    return openGrant(grant, { name, key });
  } catch (error) {
    throw ports.pausedByRevocation().has(id) ? linkRefused("secretReplaced") : error;
  }
}

function partsOf(url: string): { readonly grant: string; readonly name: string } {
  const [, , grant = "", ...rest] = new URL(url).pathname.split("/");
  try {
    const name = rest.join("/") === "" ? "" : nameFromPath(url, 2);
    return { grant: decodeSegments(`http://link/${grant}`, 0)[0] ?? "", name };
  } catch (error) {
    // Of an upload, it is the name of the visitor's file that is wrong.
    if (!hasCode(error, "bad_request", "bad_name") || grant.startsWith("upload.")) throw error;
    throw linkRefused("damaged");
  }
}

function failurePage(error: SkyringError, request: Request): Response {
  const fault = faultOf(error);
  // The script deletes what a crowd has left in the browser. An expired link has no record that
  // could tell whether it had a crowd.
  const script = ["expired", "ended", "deleted", "paused", "noAccess"].includes(fault)
    ? readCrowdScript()
    : undefined;
  const html = LinkFailurePage({ fault, script });
  return visitorPage(html, { status: statusOf(error.code), ...(script && { script, request }) });
}

function faultOf({ code, data: { fault, stale, lacksAccess } }: SkyringError): LinkFailure {
  if (stale === true) return "unconfirmed";
  if (lacksAccess) return "noAccess";
  if (fault === "secretReplaced") return fault;
  if (fault === "expired" || fault === "ended" || fault === "deleted" || fault === "paused") {
    return fault;
  }
  if (code === "not_found") return "missing";
  if (code === "too_large") return "large";
  return statusOf(code) >= 429 ? "later" : "damaged";
}
