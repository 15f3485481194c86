// What a command's download reports to its progress bar.

import assert from "node:assert/strict";
import { join } from "node:path";
import { hiddenProgress } from "../../server/command/progress.ts";
import { pullFile } from "../../server/transfer/pull_file.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken as token } from "../http/token_fetch.ts";
import { withClientServer } from "./client_server.ts";
import { identity, recipient } from "./encryption_cases.ts";

Deno.test("the progress of a decrypted download reaches the file's listed size", () =>
  withClientServer(async (url) => {
    const client = new SkyringClient(url, { token });
    const file = await client.files.put("a", "tiny", { encrypt: { recipients: [recipient] } });
    const root = await Deno.makeTempDir();
    let done = 0;
    const count = (bytes) => void (done += bytes);
    try {
      const { signal } = new AbortController();
      await pullFile(
        { client, signal, startProgress: hiddenProgress },
        {
          file,
          root,
          path: join(root, "a"),
          claims: new Set(),
          decrypt: { identities: [identity] },
          progress: { ...hiddenProgress(), add: count, skip: count },
        },
      );
      assert.equal(await Deno.readTextFile(join(root, "a")), "tiny");
      assert.equal(done, file.size);
    } finally {
      await Deno.remove(root, { recursive: true });
    }
  }));
