// `skyring certificate` against one node with a fake certificate service.

import assert from "node:assert/strict";
import { runVerb } from "../pool/local_verbs.ts";
import { withTeam } from "./team.ts";
import { testToken } from "./token_fetch.ts";

Deno.test("upgrade-ca asks to install the CA only if it has changed", () =>
  withTeam(async ({ endpoint, services }) => {
    const ca = { fingerprint: "AB:CD", isOutdated: true };
    Object.assign(services.certificates, {
      list: () => Promise.resolve({ items: [], ca }),
      change: () => Promise.resolve(void (ca.isOutdated = false)),
    });
    const client = { url: endpoint, token: testToken, folder: "." };
    const run = async (...words: string[]) =>
      (await runVerb(["certificate", ...words], client)).text;
    assert.match(await run(), /Java and Android/);
    assert.match(await run("upgrade-ca"), /shows this fingerprint, install/);
    assert.match(await run("upgrade-ca"), /already up to date\.\n$/);
  }));
