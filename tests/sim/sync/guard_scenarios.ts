// The scenarios in which a planned upload or move becomes wrong before it runs. See scenarios.ts.

import type { Scenarios } from "./scene.ts";
import { ignoreFile, pattern } from "./user.ts";

export const guardScenarios: Scenarios = {
  async "pattern-added-after-planning"({ ledger, user, syncWith }) {
    // The deletion of the old ignore file is sent before any upload.
    user.remove(ignoreFile);
    user.write("b/x/1.env", ledger.newText("ignored"));
    await syncWith(/^DELETE /, () => user.write(`b/${ignoreFile}`, pattern));
  },
  async "pattern-added-during-upload"({ ledger, user, syncWith }) {
    user.remove(ignoreFile);
    user.write("b/x/1.env", ledger.newText("ignored", { isLarge: true }));
    await syncWith(/^PUT /, async () => {
      await ledger.world.root.sleep(300);
      user.write(`b/${ignoreFile}`, pattern);
    });
  },
  async "pattern-added-before-parts-are-joined"({ ledger, computer, user }) {
    user.remove(ignoreFile);
    user.write("b/x/1.env", ledger.newText("ignored", { isLarge: true }));
    computer.stall = (event) => {
      if (/^response to PUT .api.parts.*\/3$/.test(event)) user.write(`b/${ignoreFile}`, pattern);
    };
    await computer.sync("--once", "--part-size=1MiB");
  },
  async "move-into-share-taken-back"({ ledger, computer, user }) {
    user.rename(["b/x/y/", "a/y/"]);
    // Sync commits its intent to rename just before it sends the request.
    computer.onEvent = (event) => {
      if (!event.startsWith("after commit")) return;
      computer.onEvent = undefined;
      user.rename(["a/y/", "b/x/y/"]);
    };
    const { code, text } = await computer.sync("--once");
    ledger.check("error", code === 0, text);
  },
};
