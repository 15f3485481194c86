// Tells a gateway or an edge node who a visitor is, by asking a node. The node that gets the
// request checks again. So an answer that is a moment old opens only the routes of the gateway
// itself.

import * as v from "valibot";
import {
  type VisitorAnswer,
  visitorAnswer,
  type VisitorQuestion,
} from "../../../shared/api/people_answers.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { isLoginCode, type LoginCodes, type PoolCodes } from "../../api/http/login_codes.ts";
import type { Login, LoginWish, Visitors } from "../../engine/access/people/accounts.ts";
import type { KnownNode, NodeSet } from "./node_set.ts";
import type { Log } from "../../platform/work/log.ts";
import { withLoginLog } from "../../engine/access/auth/login_log.ts";

const keepMs = 2_000;
const keptMax = 1_000;
/** A password may wait for many others. The last node gets as long for any question. */
const waitMs = { login: 20_000, other: 3_000 };

const refusalShape = v.object({
  code: v.picklist(["unauthorized", "busy"]),
  detail: v.string(),
  retryAfterSeconds: v.exactOptional(v.number()),
  reason: v.exactOptional(v.string()),
  challenge: v.exactOptional(v.string()),
  secret: v.exactOptional(v.string()),
  uri: v.exactOptional(v.string()),
  recoveryCodes: v.exactOptional(v.array(v.string())),
});

/** The visitors as the nodes know them. */
export function visitorsOf(nodes: NodeSet): Visitors {
  const kept = new RecentMap<string, { answer: Promise<VisitorAnswer>; at: number }>(keptMax);
  const lately = (question: VisitorQuestion): Promise<VisitorAnswer> => {
    const key = JSON.stringify(question);
    const known = kept.get(key);
    if (known !== undefined && performance.now() - known.at < keepMs) return known.answer;
    const answer = askAny(question, nodes);
    kept.set(key, { answer, at: performance.now() });
    return answer;
  };
  return {
    async identify(credential) {
      const { caller } = await lately({ credential });
      return caller && { ...caller, kind: "user" };
    },
    async logOut({ sessions, tokenSessions }) {
      await askAny({ logout: { sessions, tokenSessions } }, nodes);
      kept.clear();
    },
    // A GET is checked by the node that answers it. The gateway's own list of processes must come
    // also while no node answers, so it does not wait for one.
    haveEnded: async (ids, { method }) =>
      method !== "GET" &&
      (await undefinedIf("not_ready", lately({ tokenSessions: ids })))?.haveEnded === true,
    // The form for the token must appear also while no node answers.
    async waysIn() {
      const answer = await undefinedIf(isRefusal, lately({}));
      return { hasUsers: answer?.hasUsers ?? false, sso: answer?.sso };
    },
  };
}

/**
 * Returns a function that forwards password logins to a node. The gateway logs each attempt too,
 * because fail2ban must block clients on the gateway's machine.
 */
export function loginThrough(nodes: NodeSet, log: Log): (wish: LoginWish) => Promise<Login> {
  return (wish) => {
    const method = wish.challenge || wish.code ? "code" : "password";
    return withLoginLog({ log, address: wish.address ?? wish.client, method }, async () => {
      const { login } = await askAny({ login: wish }, nodes);
      if (login !== undefined) return login;
      throw new SkyringError("unauthorized", "Cannot log in: this pool has no users");
    });
  };
}

/**
 * Has a node create and redeem login codes, so that they work throughout the pool. If no node can,
 * it creates one in `own`, which works only here.
 */
export function codesThrough(nodes: NodeSet, own: LoginCodes): PoolCodes {
  const ask = (question: VisitorQuestion): Promise<VisitorAnswer | undefined> =>
    undefinedIf(isRefusal, askAny(question, nodes));
  return {
    create: async () => (await ask({ createCode: true }))?.createdCode ?? own.make(nodes.token),
    redeem: async (code) =>
      own.take(code, [nodes.token]) ||
      isLoginCode(code) && (await ask({ redeemCode: code }))?.isRedeemed === true,
  };
}

async function askAny(
  question: VisitorQuestion,
  nodes: NodeSet,
): Promise<VisitorAnswer> {
  let cause: unknown;
  // The same node each time, because it counts the wrong passwords.
  for (const node of nodes.candidates({ spread: false })) {
    try {
      return await askOne(question, { node, token: nodes.token });
    } catch (error) {
      if (error instanceof SkyringError) throw error;
      cause = error;
    }
  }
  // A login or a code that may have arrived must not count twice.
  const mayRepeat = cause === undefined || !(question.login || question.redeemCode);
  const node = mayRepeat ? await nodes.lastResort(new Set()) : undefined;
  try {
    if (node) return await askOne(question, { node, token: nodes.token, isLast: true });
  } catch (error) {
    if (error instanceof SkyringError) throw error;
    cause = error;
  }
  const text = "Cannot check permissions: no node is responding";
  throw new SkyringError("not_ready", text, { retriable: true, cause });
}

async function askOne(
  question: VisitorQuestion,
  { node: { base, deadline }, token, isLast }: {
    readonly node: KnownNode;
    readonly token: string;
    readonly isLast?: boolean;
  },
): Promise<VisitorAnswer> {
  const mayBeSlow = isLast || question.login || question.logout || question.redeemCode;
  const lanMs = mayBeSlow ? waitMs.login : waitMs.other;
  const response = await fetch(`${base}/api/callers`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: JSON.stringify(question),
    redirect: "manual",
    signal: AbortSignal.timeout(lanMs + deadline.allowanceMs),
  });
  const body: unknown = await response.json();
  if (question.login === undefined || response.ok) return v.parse(visitorAnswer, body);
  const { code, detail, ...data } = v.parse(refusalShape, body);
  throw new SkyringError(code, detail, { data });
}
