// The library's errors name what a browser withholds from a page.

import assert from "node:assert/strict";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { unreachable } from "../../../../web/client/answer_error.ts";
import { SkyringClient } from "../../../../web/client/skyring_client.ts";
import { withClientServer } from "../../../client/client_server.ts";
import { testToken } from "../../../http/token_fetch.ts";

function override(owner: object, name: string, value: unknown): Disposable {
  const own = Object.getOwnPropertyDescriptor(owner, name);
  Object.defineProperty(owner, name, { value, configurable: true });
  return {
    [Symbol.dispose]: () => own ? Object.defineProperty(owner, name, own) : delete owner[name],
  };
}

Deno.test("encryption to a key needs HTTPS on a page without crypto.subtle", () =>
  withClientServer(async (url) => {
    const recipients = [await identityToRecipient(await generateX25519Identity())];
    using _ = override(crypto, "subtle", undefined);
    const { files } = new SkyringClient(url, { token: testToken });
    await assert.rejects(files.put("a", "text", { encrypt: { recipients } }), {
      code: "bad_setting",
      message: /^Cannot encrypt: this needs HTTPS/,
    });
  }));

Deno.test("unreachable() names local network access only in a page of another origin", () => {
  const message = () => unreachable("http://10.0.0.1", new TypeError("Failed to fetch")).message;
  const messageAt = (origin: string) => {
    using _ = override(globalThis, "location", { origin });
    return message();
  };
  assert.match(messageAt("http://app.test"), /uses HTTPS and is allowed to access the local/);
  assert.doesNotMatch(message() + messageAt("http://10.0.0.1"), /local network/);
});
