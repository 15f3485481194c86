// Keeps a saved login from being sent to a server that does not belong to its pool. The client
// library does the checks (web/client/node_list.ts); this file gives it what the login has saved.

import { keyIdIn } from "../../shared/access/people/account_forms.ts";
import { addressProof, tokenProofId } from "../../shared/api/pool_addresses.ts";
import type { FollowOptions } from "../../web/client/node_list.ts";
import type { ProofCheck } from "../../web/client/node_probe.ts";
import { readLearned, saveLearned } from "./learned_addresses.ts";
import type { Login } from "./login_file.ts";

interface LoginUse {
  readonly login: Login;
  /** The tokens that the client sends, which a flag may override. */
  readonly tokens?: Login["tokens"] | undefined;
}

/** The options for a client that uses the login's addresses, and saves what it learns. */
export function followLogin(
  home: string,
  { login, tokens = login.tokens }: LoginUse,
): FollowOptions {
  return {
    saved: readLearned(home, login),
    onChange: (state) => saveLearned(home, { login, state }),
    loginCheckOf: (base) => loginCheckOf(tokens[base]),
  };
}

/** The options for a client that sends the login's tokens to just some of its addresses. */
export function verifyLogin(
  home: string,
  { login, tokens = login.tokens }: LoginUse,
): FollowOptions {
  return {
    saved: readLearned(home, login),
    isFixed: true,
    loginCheckOf: (base) => loginCheckOf(tokens[base]),
  };
}

/** Checks that a server knows a user's key, of which nodes store the hash, or the admin token. */
function loginCheckOf(token: string | undefined): ProofCheck | undefined {
  if (token === undefined) return undefined;
  const id = keyIdIn(token);
  // This is needed only after a wrong proof, so other commands do not load the server's modules.
  const accepts: ProofCheck["accepts"] = async (proofs, { nonce, host }) => {
    if (id === undefined) {
      const { TokenProver } = await import("../api/http/token_proof.ts");
      return await new TokenProver(token).isProven({ text: nonce, host }, ...proofs);
    }
    const { hashOf } = await import("../engine/access/auth/credentials.ts");
    return proofs.includes(addressProof(hashOf(token), { nonce, host }));
  };
  return { id: id ?? tokenProofId, accepts };
}
