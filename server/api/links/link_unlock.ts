// Links with a password. People type it into a form once, and keep a cookie until they close their
// browser. Programs send it with each request, as `curl -u :PASSWORD` does.

import { Buffer } from "node:buffer";
import { isSame } from "../../engine/access/auth/signing.ts";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { LinkPasswordPage } from "../../../web/pages/access/link_gate.tsx";
import { type LinkPasswords, passOf } from "../../engine/access/links/link_passwords.ts";
import { isForeignPage } from "../http/auth.ts";
import { urlOf } from "../http/plain_request.ts";
import { typeOf } from "../http/requests.ts";
import { wantsPage } from "../../../shared/peer/link_request.ts";
import { visitedOrigin } from "../app/gateway_word.ts";
import { httpsOffer } from "../app/shared_urls.ts";
import { type LinkVisit, passwordPage } from "./link_visit.ts";
import { seeOther } from "../app/page_answer.ts";
import { readForm } from "../app/form_fields.ts";
import { logLogin } from "../../engine/access/auth/login_log.ts";

/**
 * The answer to a visitor who has not shown the password yet, or shows it by the form. undefined
 * for all others. @throws {SkyringError} unauthorized, busy
 */
export async function answerLocked(
  { request, link: { id, record }, ports, services, address, client }: LinkVisit,
  passwords: LinkPasswords,
): Promise<Response | undefined> {
  const hash = record?.password;
  if (hash === undefined) return undefined;
  const { headers } = request;
  const keyed = { id, key: await ports.keyOf(id) };
  // A revoked machine may know the link's own key, so the cookie depends on the current one.
  const cookie = `skyring-link-${id}=${passOf({ id, key: services.shareKey() })}`;
  const isRight = async (password: string) => {
    // Another site can make its visitors send wrong passwords. That must not use up their own
    // attempts, which logins share, or make fail2ban ban them.
    const isForeign = isForeignPage({ url: urlOf(request), headers });
    const guesser = isForeign ? `page at ${client}` : client;
    if (await passwords.isRight(password, { ...keyed, hash, client: guesser })) return true;
    if (isForeign) services.log.info("credential_refused", { address });
    else logLogin(services.log, { address, method: "link", reason: "wrong_password" });
    return false;
  };
  const form = (refused: "wrong" | "busy" | null): Response => {
    const trust = httpsOffer(new URL(request.url).pathname, request, services.config);
    const status = refused === "busy" ? 429 : 401;
    return passwordPage(LinkPasswordPage({ refused, trust }), { status, trust });
  };
  if (request.method === "POST" && typeOf(request) === "application/x-www-form-urlencoded") {
    try {
      if (!await isRight((await readForm(request)).get("password") ?? "")) return form("wrong");
    } catch (error) {
      if (hasCode(error, "busy")) return form("busy");
      throw error;
    }
    const { pathname, search } = new URL(request.url);
    const answer = seeOther(pathname + search);
    const secure = visitedOrigin(request, services.config).startsWith("https:") ? "; Secure" : "";
    // Lax, since a link is mostly opened from another site.
    answer.headers.set("set-cookie", `${cookie}; Path=/s/; HttpOnly; SameSite=Lax${secure}`);
    return answer;
  }
  if (headers.get("cookie")?.split(";").some((one) => isSame(one.trim(), cookie))) return undefined;
  const basic = /^basic +(\S+)$/i.exec(headers.get("authorization") ?? "")?.[1];
  const sent = basic && /:(.*)$/s.exec(Buffer.from(basic, "base64").toString())?.[1];
  if (sent && await isRight(sent)) return undefined;
  if (wantsPage(request)) return form(null);
  const why = sent ? "the password is wrong" : "it requires a password";
  throw new SkyringError("unauthorized", `Cannot open link: ${why}`, { data: { scheme: "Basic" } });
}
