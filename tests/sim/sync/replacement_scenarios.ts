// The scenarios in which a folder with unsent files is deleted in the pool while it is deselected,
// and a shared folder takes its name. See scenarios.ts.

import { expectFiles, selectEverything } from "./choices.ts";
import { expectHeld, type Scenarios, type Scene } from "./scene.ts";
import { sharedAnchor } from "./user.ts";

export const replacementScenarios: Scenarios = {
  "freed-and-replaced": (scene) => replaceWhile(scene, "--free=home/b/x"),
  "deselected-and-replaced": (scene) => replaceWhile(scene, "--deselect=home/b/x"),
  "all-replaced-inside-freed-share": (scene) => replaceWhile(scene, "--free=home"),
  async "freed-and-replaced-in-renamed-parent"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    user.write("b/x/diary", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/b");
    await colleague(({ rename }) => rename(["b/", "c/d/"]));
    await computer.sync("--once");
    await replace(scene, "c/d/x/");
    await colleague(({ rename }) => rename(["c/", "e/"]));
    await share(scene, "e/d/x/", "read");
    computer.isCursorExpired = true;
    await selectEverything(office);
    expectFiles(computer, "e/d/x/", ["e/d/x/f"]);
    await share(scene, "e/d/x/", "none");
  },
  async "freed-replaced-and-moved-into-share"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    user.write("b/x/diary", ledger.newText("secret"));
    await computer.sync("--once", "--free=home/b/x");
    await replace(scene, "b/x/");
    await colleague(({ rename }) => rename(["b/x/", "a/z/"]));
    await selectEverything(office);
    expectFiles(computer, "b/x/", ["b/x/diary"]);
  },
  async "name-taken-in-deselected-folder"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    await computer.sync("--once", "--deselect=home/b");
    user.write("b/n/deep/diary", ledger.newText("secret"));
    await computer.sync("--once");
    await colleague(({ write }) => write("b/n/f", ledger.newText("public")));
    await share(scene, "b/n/", "read");
    await selectEverything(office);
    expectFiles(computer, "b/n/", ["b/n/f"]);
    await share(scene, "b/n/", "none");
  },
  async "freed-share-keeps-its-identity"(scene) {
    const { office, ledger, computer, user, colleague } = scene;
    await share(scene, "a/x/", "read");
    user.write("a/x/new", ledger.newText("public"));
    await computer.sync("--once", "--free=home/a/x");
    await colleague(({ write }) => write("a/x/g", ledger.newText("public")));
    await computer.sync("--once");
    await colleague(({ remove }) => remove("a/x/f"));
    await colleague(({ rename }) => rename(["a/x/", "a/z/"]));
    await selectEverything(office);
    expectFiles(computer, "a/z/", ["a/z/g", "a/z/new"]);
    await share(scene, "a/z/", "none");
  },
  "all-freed-share-is-replaced": (scene) => replaceShare(scene, "--free=home"),
  "all-deselected-share-is-replaced": (scene) => replaceShare(scene, "--deselect=home"),
};

/** Sync sees the deletion, the new folder and its share in separate passes. */
async function replaceWhile(scene: Scene, flag: string): Promise<void> {
  const { office, ledger, computer, user, colleague } = scene;
  user.write("b/x/diary", ledger.newText("secret"));
  await computer.sync("--once", flag);
  await colleague(({ remove }) => remove("b/x/"));
  await office.colleague.client.files.trash.empty("home/b/x/");
  await computer.sync("--once");
  await colleague(({ write }) => write("b/x/other", ledger.newText("public")));
  await computer.sync("--once");
  await share(scene, "b/x/", "read");
  computer.isCursorExpired = true;
  await selectEverything(office);
  expectFiles(computer, "b/x/", ["b/x/other"]);
  await share(scene, "b/x/", "none");
}

async function replaceShare(scene: Scene, flag: string): Promise<void> {
  const { ledger, computer, user, colleague } = scene;
  for (const name of ["diary", "c/notes"]) user.write(name, ledger.newText("secret"));
  await computer.sync("--once", flag);
  const names = [...(await scene.office.colleague.contents()).keys()];
  await colleague(({ remove }) => names.filter((one) => !one.endsWith("/")).forEach(remove));
  await colleague(({ write }) => {
    for (const name of [`a/${sharedAnchor}`, "c/notes", "d/f"]) {
      write(name, ledger.newText("public"));
    }
  });
  await share(scene, "d/", "read");
  await expectHeld(scene, ["diary", "c/notes"], "--select=home");
  await share(scene, "d/", "none");
}

/** Deletes and purges a folder, and creates another one that reuses a file's name. */
async function replace({ office, ledger, colleague }: Scene, folder: string): Promise<void> {
  await colleague(({ remove }) => remove(folder));
  await office.colleague.client.files.trash.empty(`home/${folder}`);
  await colleague(({ write }) => write(`${folder}f`, ledger.newText("public")));
}

function share({ office }: Scene, folder: string, access: "read" | "none"): Promise<void> {
  return office.colleague.share(folder, { user: "guest", access });
}
