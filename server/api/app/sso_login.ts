// The two halves of a login by OpenID Connect: to the provider, and back. Gateways and edge nodes
// pass both on, and each half may reach another node.

import { findUser } from "../../engine/access/people/users.ts";
import { type App, openTo } from "./routes.ts";
import { userCookies, userSessionsIn } from "../http/session.ts";
import {
  expiryOfSession,
  randomId,
  sessionIdIn,
  sessionMs,
} from "../../engine/access/auth/credentials.ts";
import type { StoredSso } from "../../engine/access/people/account_records.ts";
import {
  namesFor,
  poolGroupsOf,
  ssoCallbackPath,
  ssoPath,
  type Verdict,
  verdictOf,
} from "../../../shared/access/people/sso.ts";
import { browserText } from "../../../shared/words/people_words.ts";
import { hasCode, isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import { SsoFailure, SsoOnward, SsoTest } from "../../../web/pages/access/sso_login.tsx";
import { loginAddress, type Person, personOf } from "../../engine/team/sso/provider.ts";
import { providerOf, requireSso } from "../../engine/team/sso/sso_setting.ts";
import { admit, linkedUser, linkUser, notAdmitted } from "../../engine/team/sso/sso_users.ts";
import type { Connection } from "../http/http_sockets.ts";
import { statusOf } from "../http/problems.ts";
import { addressOf, visitedOrigin } from "./gateway_word.ts";
import { lonePage, ownPath } from "./login.ts";
import type { Services } from "./services.ts";
import {
  type Begun,
  begunCookie,
  begunOf,
  begunSeconds,
  checksOf,
  endOfBegun,
  hasLoggedOut,
  logoutCookie,
} from "./sso_state.ts";
import { logLogin } from "../../engine/access/auth/login_log.ts";

/** Adds the routes. */
export function routeSsoLogin(app: App, services: Services): void {
  const { caller } = services;
  openTo(app, "public").get(
    ssoPath,
    ({ req }) => begin(req.raw, { services, purpose: { next: ownPath(req.query("next") ?? "/") } }),
  );
  openTo(app, "public").get(
    ssoCallbackPath,
    ({ req, env }) => orFailure(() => finish(req.raw, { services, connection: env })),
  );
  app.get(
    "/ui/sso/test",
    ({ req }) => begin(req.raw, { services, purpose: { next: "/ui/people", isTest: true } }),
  );
  openTo(app, "member").get("/ui/account/sso", async ({ req: { raw } }) => {
    // A link outlasts a new password. So it takes a login of a moment ago, and not just a key or
    // a browser that somebody has left open.
    const sessions = userSessionsIn(raw.headers).filter((session) =>
      expiryOfSession(sessionIdIn(session)) - sessionMs > services.now() - begunSeconds * 1_000
    );
    if (caller.name === undefined || caller.keyId !== undefined || sessions.length === 0) {
      const text = "Cannot link your account without a recent login: log out, log in again, and " +
        "retry within 15 minutes";
      throw new SkyringError("forbidden", text);
    }
    if ((await findUser(services, caller.name)).sso !== undefined) {
      throw new SkyringError("conflict", "Cannot link your account: it is already linked");
    }
    const link = { name: caller.name, sessions };
    return await begin(raw, { services, purpose: { next: "/ui/account", link } });
  });
}

function begin(
  request: Request,
  { services, purpose }: {
    readonly services: Services;
    readonly purpose: Omit<Begun, "state" | "endsAt">;
  },
): Promise<Response> {
  return orFailure(async () => {
    const sso = await requireSso(services);
    const { pathname, searchParams: query } = new URL(request.url);
    const hostOf = (origin: string) => new URL(origin).hostname;
    // A cookie of another host name would not reach the callback.
    const isElsewhere = hostOf(visitedOrigin(request, services.config)) !== hostOf(sso.url);
    if (isElsewhere && !query.has("moved") && !purpose.lacksGroups) {
      query.set("moved", "1");
      return redirect(`${sso.url}${pathname}?${query}`);
    }
    const begun = { ...purpose, state: randomId(), endsAt: services.now() + begunSeconds * 1_000 };
    const wish = { ...begun, checks: checksOf(begun, sso), asksWho: hasLoggedOut(request.headers) };
    const answer = redirect(await loginAddress(providerOf(sso, services), wish));
    answer.headers.append("set-cookie", begunCookie(begun, sso));
    return answer;
  });
}

interface Return {
  readonly request: Request;
  readonly services: Services;
  readonly connection: Connection;
  readonly sso: StoredSso;
  readonly begun: Begun;
}

async function finish(
  request: Request,
  { services, connection }: Pick<Return, "services" | "connection">,
): Promise<Response> {
  const sso = await requireSso(services);
  const query = new URL(request.url).searchParams;
  const state = query.get("state") ?? "";
  const begun = begunOf(request.headers, { state, sso, now: services.now() });
  const answer = await orFailure(async () => {
    // Keycloak offers every scope of its realm, but refuses those that this client was not given.
    if (query.get("error") === "invalid_scope" && sso.scope === "" && !begun.lacksGroups) {
      return await begin(request, { services, purpose: { ...begun, lacksGroups: true } });
    }
    const checks = checksOf(begun, sso);
    const person = await personOf(providerOf(sso, services), { query, checks });
    if (person.isOfAnyTenant && !linkedUser(await services.accounts.current(), person)) {
      const text = "Cannot log in for the first time: this pool's issuer URL accepts every " +
        "tenant. An admin must run 'sso set' with an issuer URL that contains the tenant ID";
      throw new SkyringError("forbidden", text);
    }
    return await (begun.isTest ? report : logIn)(person, {
      request,
      services,
      connection,
      sso,
      begun,
    });
  }, (error) => {
    services.log.warn("sso_refused", { ...error.data, reason: error.message });
    if (!hasCode(error, "unauthorized", "forbidden")) return;
    const address = addressOf(request, { ...services, connection });
    logLogin(services.log, { address, method: "sso", reason: "refused" });
  });
  answer.headers.append("set-cookie", endOfBegun(begun, sso));
  return answer;
}

async function logIn(
  person: Person,
  { request, services, connection, sso, begun }: Return,
): Promise<Response> {
  const { accounts, config } = services;
  const verdict = verdictOf(sso, [person.idToken, person.userInfo]);
  if (begun.lacksGroups && !verdict.hasClaim) await requireNoLoss(services, { person, verdict });
  if (begun.link !== undefined) {
    const { name, sessions } = begun.link;
    const caller = await accounts.identify({ sessions });
    if (caller?.name !== name) {
      throw new SkyringError(
        "unauthorized",
        `Cannot link the account of ${name}: your session has expired. Log in ` +
          "and try again",
      );
    }
    if (!verdict.isAdmitted) throw notAdmitted(person, verdict);
    await linkUser({ ...services, caller }, { name, person });
  }
  const user = await admit(services, { person, verdict });
  const address = addressOf(request, { config, connection });
  const browser = browserText(request.headers.get("user-agent") ?? "");
  const login = await accounts.loginOf(user, { address, browser });
  logLogin(services.log, { address, method: "sso", user: user.name });
  // After a redirect from another site, a browser would not send the new `Strict` cookie. So a page
  // of this site goes on.
  const page = lonePage(SsoOnward({ name: user.name, next: begun.next }), 200);
  const options = {
    headers: request.headers,
    port: config.port,
    secure: sso.url.startsWith("https:"),
  };
  for (const cookie of userCookies(login, options)) page.headers.append("set-cookie", cookie);
  if (hasLoggedOut(request.headers)) page.headers.append("set-cookie", logoutCookie(false));
  return page;
}

/** Groups that are missing because of a refused scope must not demote a user or pause keys. */
async function requireNoLoss(
  { accounts }: Services,
  { person, verdict }: { readonly person: Person; readonly verdict: Verdict },
): Promise<void> {
  const user = linkedUser(await accounts.current(), person)?.stored;
  const isDemoted = user?.role === "admin" && verdict.role === "member";
  if (verdict.isAdmitted && !isDemoted && !user?.sso?.groups.length) return;
  const text =
    "Cannot log in: the provider refused the 'groups' scope, and so did not send your groups. An " +
    "admin must assign that scope to the client, or set the scopes with 'sso set --scope'";
  throw new SkyringError("forbidden", text);
}

async function report(person: Person, { services, sso }: Return): Promise<Response> {
  const directory = await services.accounts.current();
  const verdict = verdictOf(sso, [person.idToken, person.userInfo]);
  const view = {
    ...person,
    setting: sso,
    verdict,
    user: linkedUser(directory, person)?.name,
    newName: namesFor({ ...person.userInfo, ...person.idToken })[0],
    poolGroups: [...poolGroupsOf(verdict, directory.groups).keys()],
  };
  return lonePage(SsoTest({ view }), 200);
}

async function orFailure(
  run: () => Promise<Response>,
  onRefusal?: (error: SkyringError) => void,
): Promise<Response> {
  try {
    return await run();
  } catch (error) {
    if (!isRefusal(error)) throw error;
    onRefusal?.(error);
    // A gateway would repeat a 503 or 504 at the next node, but a code works only once.
    const status = error.code === "unavailable" ? 502 : statusOf(error.code);
    return lonePage(SsoFailure({ reason: `${error.message}.` }), status);
  }
}

function redirect(location: string): Response {
  return new Response(null, { status: 303, headers: { location } });
}
