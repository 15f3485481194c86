// An OpenID Connect provider that logs in whoever a test names, and can make each kind of mistake.

import { Buffer } from "node:buffer";
import { createHash, generateKeyPairSync, sign } from "node:crypto";
import type { Team } from "./team.ts";
import { asking } from "./team.ts";

const [right, other] = [0, 1].map(() => generateKeyPairSync("rsa", { modulusLength: 2_048 }));

/** What the next login gets. `token` replaces claims of the ID token. */
export interface Turn {
  readonly person: { readonly sub: string } & Record<string, unknown>;
  readonly token?: object;
  readonly fault?: "signature" | "slow" | "denied";
  /** Called when a slow provider has received the request that it will not answer. */
  readonly onStall?: () => void;
}

function jwtOf(claims, { privateKey }) {
  const text = [{ alg: "RS256", kid: "one" }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${text}.${sign("sha256", Buffer.from(text), privateKey).toString("base64url")}`;
}

function serveProvider(codes, ended: AbortSignal) {
  const tokens = new Map();
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { origin: issuer, pathname } = new URL(request.url);
    if (pathname === "/keys") {
      return Response.json({
        keys: [{ ...right.publicKey.export({ format: "jwk" }), kid: "one" }],
      });
    }
    if (pathname === "/me") return Response.json(tokens.get(request.headers.get("authorization")));
    if (pathname === "/.well-known/openid-configuration") {
      const paths = {
        authorization_endpoint: "auth",
        token_endpoint: "token",
        userinfo_endpoint: "me",
        jwks_uri: "keys",
      };
      const places = Object.entries(paths).map(([name, path]) => [name, `${issuer}/${path}`]);
      return Response.json({ issuer, scopes_supported: ["groups"], ...Object.fromEntries(places) });
    }
    if (pathname !== "/token") return new Response(null, { status: 404 });
    const form = new URLSearchParams(await request.text());
    if (request.headers.get("authorization") !== `Basic ${btoa("pool:hush-1")}`) {
      return Response.json({ error: "invalid_client" }, { status: 401 });
    }
    const { asked, person, token, fault, onStall } = codes.get(form.get("code")) ?? {};
    codes.delete(form.get("code"));
    const challenge = createHash("sha256").update(form.get("code_verifier") ?? "").digest(
      "base64url",
    );
    if (
      asked?.get("code_challenge") !== challenge ||
      asked.get("redirect_uri") !== form.get("redirect_uri")
    ) {
      return Response.json({ error: "invalid_grant" }, { status: 400 });
    }
    if (fault === "slow") {
      onStall?.();
      await new Promise((resolve) => ended.addEventListener("abort", resolve));
    }
    const iat = Math.floor(Date.now() / 1_000);
    const claims = {
      iss: issuer,
      aud: "pool",
      sub: person.sub,
      nonce: asked.get("nonce"),
      iat,
      exp: iat + 60,
      ...token,
    };
    const access_token = crypto.randomUUID();
    tokens.set(`Bearer ${access_token}`, person);
    return Response.json({
      access_token,
      token_type: "Bearer",
      id_token: jwtOf(claims, fault === "signature" ? other : right),
    });
  });
}

const cookiesOf = ({ headers }) =>
  headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");

/** Runs a test with a provider that the team's pool knows, and that admits `office` and `it`. */
export async function withProvider(
  team: Pick<Team, "admin" | "stranger" | "endpoint">,
  use,
): Promise<void> {
  const [codes, ended] = [new Map(), new AbortController()];
  const server = serveProvider(codes, ended.signal);
  const issuer = `http://127.0.0.1:${server.addr.port}`;
  /** Goes to the provider. @returns the request by which the browser comes back, and its cookie */
  const leave = async (turn: Turn, start = team.stranger("GET /login/sso?next=/ui/trash")) => {
    const begun = await start;
    if (!begun.headers.has("location")) throw new Error(`${begun.status}: ${begun.text}`);
    const asked = new URL(begun.headers.get("location") ?? "").searchParams;
    const code = crypto.randomUUID();
    codes.set(code, { ...turn, asked });
    const result = turn.fault === "denied" ? "error=access_denied" : `code=${code}`;
    const request = `GET /login/sso/callback?${result}&state=${asked.get("state")}`;
    return { request, headers: { cookie: cookiesOf(begun), "sec-fetch-site": "cross-site" } };
  };
  const comeBack = async ({ request, headers }) => {
    const page = await team.stranger(request, { headers });
    const ask = asking(team.endpoint, { cookie: cookiesOf(page), "sec-fetch-site": "same-origin" });
    return { ...page, ask, me: (await ask("GET /api/me")).json };
  };
  try {
    const body = {
      issuer,
      client: "pool",
      secret: "hush-1",
      url: team.endpoint,
      allowGroups: ["office"],
      adminGroups: ["it"],
    };
    const set = await team.admin("PUT /api/sso", { body });
    if (set.status !== 200) throw new Error(set.text);
    const logIn = async (turn: Turn, start?) => comeBack(await leave(turn, start));
    await use({ issuer, leave, comeBack, logIn, stop: () => server.shutdown() });
  } finally {
    ended.abort();
    await server.shutdown();
  }
}
