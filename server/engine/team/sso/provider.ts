// Talks to an OpenID Connect provider: discovery, the code flow with PKCE, and UserInfo. Every
// failure becomes an error that a person can act on.

import { Buffer } from "node:buffer";
import * as oidc from "openid-client";
import * as v from "valibot";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { type Claims, ssoCallbackPath } from "../../../../shared/access/people/sso.ts";
import type { SsoSetting } from "../../../../shared/api/sso_answers.ts";

/** The setting with the client's secret. */
export interface Provider extends Pick<SsoSetting, "issuer" | "client" | "url" | "scope"> {
  readonly secret: string;
}

/** The random values of one login, which tie the provider's answer to its request. */
export interface Checks {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

/** Whom the provider has vouched for. */
export interface Person {
  readonly issuer: string;
  readonly subject: string;
  readonly idToken: Claims;
  readonly userInfo: Claims;
  /** Whether anybody who runs a tenant at the provider could have issued these claims. */
  readonly isOfAnyTenant: boolean;
}

/** How long the provider may take for each request. */
const timeoutSeconds = 6;
/** Anybody can begin a login, and must not be able to flood the provider through a node. */
const keepMs = 60_000;
/** With these issuers of Microsoft Entra, the library accepts the tokens of every tenant. */
const anyTenant = /^https:\/\/login\.[^/]*microsoft[^/]*\/(common|organizations|consumers)(\/|$)/i;

let last: { key: string; at: number; config: Promise<oidc.Configuration> } | undefined;

/** Checks a provider before a pool adopts it. @throws {SkyringError} unavailable, bad_setting */
export async function checkProvider(provider: Provider): Promise<void> {
  const { issuer } = provider;
  if (!isForAnyTenant(issuer) && !isForAnyTenant(issuer, await discover(provider))) return;
  const text = `Cannot use the provider at ${issuer}: users of any tenant could log in ` +
    "and grant themselves roles. Use your tenant ID in that URL";
  throw new SkyringError("bad_setting", text);
}

/** Whether an issuer stands for many tenants. A stored setting may name one. */
export function isForAnyTenant(issuer: string, config?: oidc.Configuration): boolean {
  return anyTenant.test(issuer) || !!config?.serverMetadata().issuer.includes("{tenantid}");
}

/** Reads what the provider offers. @throws {SkyringError} unavailable, bad_setting */
async function discover({ issuer, client, secret }: Provider): Promise<oidc.Configuration> {
  // Providers disagree on how a secret is escaped in Basic, so it goes into the body if it may.
  const authenticate: oidc.ClientAuth = (server, metadata, body, headers) => {
    if (server.token_endpoint_auth_methods_supported?.includes("client_secret_post")) {
      return oidc.ClientSecretPost(secret)(server, metadata, body, headers);
    }
    // The library also escapes `-`, `.` and `_`, which Pocket ID up to 2.2 does not decode.
    const login = [client, secret].map(encodeURIComponent).join(":");
    headers.set("authorization", `Basic ${Buffer.from(login).toString("base64")}`);
  };
  // By default the library trusts TLS, and does not check the signature of an ID token.
  const execute = [oidc.enableNonRepudiationChecks];
  if (issuer.startsWith("http:")) execute.push(oidc.allowInsecureRequests);
  try {
    const options = { execute, timeout: timeoutSeconds };
    return await oidc.discovery(new URL(issuer), client, undefined, authenticate, options);
  } catch (cause) {
    const text = `Cannot read the settings of the provider at ${issuer}: ${reasonOf(cause)}`;
    throw new SkyringError(isSilence(cause) ? "unavailable" : "bad_setting", text, { cause });
  }
}

function configOf(provider: Provider): Promise<oidc.Configuration> {
  const [key, at] = [JSON.stringify(provider), performance.now()];
  if (last?.key === key && at - last.at < keepMs) return last.config;
  const mine = last = { key, at, config: discover(provider) };
  mine.config.catch(() => mine.at = -Infinity);
  return mine.config;
}

/** How a login differs from the usual one. */
export interface LoginWish {
  /** The provider has refused the scope `groups`. */
  readonly lacksGroups?: boolean | undefined;
  /** Somebody has logged out here, so the provider must not reuse its session without asking. */
  readonly asksWho: boolean;
}

/** The address at the provider where a person logs in. @throws as discover() */
export async function loginAddress(
  provider: Provider,
  { checks, lacksGroups, asksWho }: LoginWish & { readonly checks: Checks },
): Promise<string> {
  const config = await configOf(provider);
  const { scopes_supported: scopes, prompt_values_supported: prompts } = config.serverMetadata();
  // Google refuses a scope that it does not know.
  const hasGroups = !lacksGroups && scopes?.includes("groups");
  // Every provider must know `login`. Only some can show a list of accounts.
  const hasChooser = Array.isArray(prompts) && prompts.includes("select_account") ||
    /^https:\/\/(accounts\.google|login\.microsoftonline)\.com/.test(provider.issuer);
  return oidc.buildAuthorizationUrl(config, {
    redirect_uri: provider.url + ssoCallbackPath,
    scope: provider.scope || `openid profile email${hasGroups ? " groups" : ""}`,
    ...asksWho && { prompt: hasChooser ? "select_account" : "login" },
    state: checks.state,
    nonce: checks.nonce,
    code_challenge: await oidc.calculatePKCECodeChallenge(checks.verifier),
    code_challenge_method: "S256",
  }).href;
}

/**
 * Exchanges the code in the query of a callback, and checks all that comes back.
 * @throws {SkyringError} unauthorized, unavailable
 */
export async function personOf(
  provider: Provider,
  { query, checks }: { readonly query: URLSearchParams; readonly checks: Checks },
): Promise<Person> {
  const config = await configOf(provider);
  try {
    const address = new URL(`${provider.url}${ssoCallbackPath}?${query}`);
    const tokens = await oidc.authorizationCodeGrant(config, address, {
      expectedState: checks.state,
      expectedNonce: checks.nonce,
      pkceCodeVerifier: checks.verifier,
      idTokenExpected: true,
    });
    const idToken = tokens.claims();
    if (idToken === undefined) throw new TypeError("it sent no ID token");
    const userInfo = config.serverMetadata().userinfo_endpoint === undefined
      ? {}
      : await oidc.fetchUserInfo(config, tokens.access_token, idToken.sub);
    const { issuer } = provider;
    const isOfAnyTenant = isForAnyTenant(issuer, config);
    return { issuer, subject: idToken.sub, idToken, userInfo, isOfAnyTenant };
  } catch (cause) {
    const code = isSilence(cause) ? "unavailable" : "unauthorized";
    throw new SkyringError(code, `Cannot log in through the provider: ${reasonOf(cause)}`, {
      cause,
    });
  }
}

function causesOf(error: unknown): Error[] {
  return error instanceof Error ? [error, ...causesOf(error.cause)] : [];
}

function isSilence(error: unknown): boolean {
  return causesOf(error).some(({ name, message }) =>
    name === "TimeoutError" || /error sending request|fetch failed/.test(message)
  );
}

/** Words for people, by what the message of the library says about an ID token. */
const wrongTokens: readonly (readonly [RegExp, string])[] = [
  [/"nonce"/, "its ID token belongs to another login (wrong nonce)"],
  [/"iss"|issuer/, "its issuer differs from the configured one"],
  [/"aud"|"azp"/, "its ID token is meant for another client (wrong audience)"],
  [/"exp"|"nbf"|"iat"/, "its ID token has expired, or its clock or this node's clock is wrong"],
  [/signature|verification key|"alg"|JWS/, "the signature of its ID token is invalid"],
  [/"sub"/, "its UserInfo response and its ID token are for different people"],
];

const refusals: Readonly<Record<string, string>> = {
  invalid_grant: "this login has already been used, or has expired",
  invalid_client: "it does not accept the client ID and secret",
  invalid_scope: "it does not allow a requested scope; an admin can choose others with --scope",
  access_denied: "the login was refused or cancelled there",
};

/** The `cause` of the OpenID library's error when a provider reports a different issuer. */
const otherIssuerShape = v.object({
  attribute: v.literal("issuer"),
  body: v.object({ issuer: v.string() }),
});

function reasonOf(error: unknown): string {
  const causes = causesOf(error);
  if (causes.some(({ name }) => name === "TimeoutError")) {
    return `it did not respond within ${timeoutSeconds} s`;
  }
  if (error instanceof oidc.WWWAuthenticateChallengeError) return refusals["invalid_client"] ?? "";
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    const words = Object.hasOwn(refusals, error.error)
      ? refusals[error.error]
      : "it refused the request";
    return `${words} (${[error.error, error.error_description].filter(Boolean).join(": ")})`.slice(
      0,
      400,
    );
  }
  const message = messageOf(causes.at(-1) ?? error);
  if (isSilence(error)) return `it cannot be reached (${message})`;
  const answer = causes.at(-1)?.cause;
  if (answer instanceof Response) return `${answer.url} responded with status ${answer.status}`;
  if (v.is(otherIssuerShape, answer)) {
    return `its issuer differs from the configured one: it reports ${
      answer.body.issuer.slice(0, 200)
    }`;
  }
  return wrongTokens.find(([mark]) => mark.test(message))?.[1] ?? message;
}
