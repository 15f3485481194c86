// Deno for Windows under Wine: a node beside one on Linux, the verbs, and files that another
// program holds open. Wine has the rules of Windows for names and for sharing files, but no NTFS.

import assert from "node:assert/strict";
import { join } from "node:path";
import { needing } from "../../gate/needs.ts";
import { Box } from "./box.ts";

const prelude = `
export WINEPREFIX=$PWD/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml=;winemenubuilder.exe=d'
export DENO_DISABLE_NODE_SHIM=1 # under Wine, each start would leave a copy of Deno behind
WINE_DENO="/usr/lib/wine/wine64 $SKYRING_SYSTEMS/windows/deno.exe run --quiet -A --no-config"
WINDOWS="env SKYRING_HOME=Z:$PWD/windows SKYRING_NODE=http://127.0.0.1:8080
  $WINE_DENO Z:$PACKAGE/skyring_main.js"
win() { $WINDOWS "$@"; }
`;
/** Opens a file as Office does, which lets others do only what the second argument says. */
const holder = `
const { symbols } = Deno.dlopen("kernel32.dll", {
  CreateFileW: {
    parameters: ["buffer", "u32", "u32", "pointer", "u32", "u32", "pointer"],
    result: "isize",
  },
});
const path = Uint16Array.from(Deno.args[0] + "\\0", (one) => one.charCodeAt(0));
const handle = symbols.CreateFileW(path, 0xc0000000, Number(Deno.args[1]), null, 3, 0, null);
if (handle === -1n) Deno.exit(1);
Deno.writeTextFileSync("holding", "");
setInterval(() => {}, 1000);`;

async function names(box: Box): Promise<void> {
  await box.run(String.raw`mkdir -p 'My Docs/sub/empty'; echo one > 'My Docs/a.txt'
    echo two > 'My Docs/sub/grüße.txt'; head -c 3M /dev/urandom > 'My Docs/sub/big'
    win upload -r '.\My Docs\'
    win download -r 'My Docs' back --node http://127.0.0.1:8090; diff -r 'My Docs' back
    win download -r 'My Docs\sub' part; diff -r 'My Docs/sub' part
    win upload 'My Docs\a.txt' 'letters\monday.txt'; api files/letters/monday.txt
    win upload 'My Docs\*.TXT'; api files/a.txt
    api files/old%5Cname -X PUT -d x; win mv -- 'old\name' old/name; api files/old/name
    for name in a%3Ab what%3F CON aux.c dot. Case case fine; do
      api files/odd/$name -X PUT -d x
    done`);
  await box.refused("win download -r odd odd");
  assert.equal(await box.run("ls -A odd | xargs"), "Case fine\n");
  await box.run("mkdir stick; echo d > stick/d.txt; ln -sfn $PWD/stick wine/dosdevices/d:");
  assert.match(await box.refused(String.raw`win upload -r 'D:\'`), /add one with --as NAME\n$/);
  assert.match(await box.refused(String.raw`win sync --once 'D:\'`), /it has no name/);
  await box.run(String.raw`win upload -r 'D:\' --as 'cards\one'; api files/cards/one/d.txt`);
}

async function otherVerbs(box: Box): Promise<void> {
  await box.run(String.raw`win cp 'letters\monday.txt' 'letters\b'; win mv 'letters\b' 'letters\c'
    win stat 'letters\c'; win share 'letters\c'; win ls 'letters\' | grep letters/c
    win export 'letters\c' '.\c.car'; win rm 'letters\c'; win import '.\c.car' 'letters\d'
    api files/letters/d; win trash 'letters\'; win policy 'letters\'
    win kv set path 'C:\x'; win kv get path | grep -F 'C:\x'
    win set put two 'My Docs\sub\*.txt' 'My Docs\a.txt'; win set get two 0 | grep two
    mkdir usb; win backup --new-key --key-file '.\key' '.\usb'; win backup --list --key-file key usb
    win rm 'letters\d'; win backup --restore --replace --key-file key usb 'letters\'
    api files/letters/d; win nodes; win status; win login http://127.0.0.1:8080; win logout
    win service install --print sync 'My Docs' | grep 'goto again'`);
  const doctor = await box.run("win doctor --node http://127.0.0.1:8090 || true");
  assert.match(doctor, /disk .* free at Z:/);
  assert.doesNotMatch(doctor, /chmod/);
}

async function heldFiles(box: Box): Promise<void> {
  await Deno.writeTextFile(join(box.folder, "hold.js"), holder);
  const hold = async (path: string, sharing: number) => {
    await box.run("rm -f holding");
    const program = box.start(`$WINE_DENO hold.js ${path} ${sharing}`);
    await box.until("test -e holding");
    return program;
  };
  await box.run("mkdir work; echo 1 > work/held; echo 1 > work/free");
  const alone = await hold("work/held", 0);
  assert.match(await box.refused("win upload -r work"), /held: .*another program/);
  assert.match(await box.refused("win sync --once work"), /held: .*another program/);
  await box.run("api files/work/free");
  await alone.signal("KILL");
  await box.run(
    "win sync --once work; for n in held free; do api files/work/$n -X PUT -d 22; done",
  );
  const reader = await hold("work/held", 1);
  assert.match(await box.refused("win download --force work/held work/held"), /another program/);
  assert.match(await box.refused("win sync --once work"), /held: .*another program/);
  assert.equal(await box.run("cat work/held work/free"), "1\n22");
  await reader.signal("KILL");
  assert.match(await box.run("win sync --once work; ls work; cat work/held"), /\nfree\nheld\n22$/);
}

Deno.test({
  ...needing(["other-systems", "ip", "curl"], "a node and the verbs work on Windows, under Wine"),
  fn: async (test) => {
    await using box = await Box.open();
    box.prelude += prelude;
    await box.run(`mount -t overlay overlay -o lowerdir=$SKYRING_SYSTEMS/wine/usr:/usr /usr
      mkdir wine; /usr/lib/wine/wineserver -p; /usr/lib/wine/wine64 wineboot`);
    await box.startNode();
    const windows = { program: "$WINDOWS", port: 8090 };
    const node = await box.startNode(
      "--name windows --join http://127.0.0.1:8080 --secret-file home/data/node-1/secret",
      windows,
    );
    await test.step("backslashes, patterns, drives and forbidden names", () => names(box));
    await test.step("the other verbs", () => otherVerbs(box));
    await test.step("files that another program holds open", () => heldFiles(box));
    await test.step("a running sync, and Ctrl-C", async () => {
      await box.run("mkdir live; echo 1 > live/up");
      const sync = box.start("$WINDOWS sync live");
      await box.until("api files/live/up");
      await box.run("api files/live/down -X PUT -d 2");
      await box.until("test -f live/down");
      assert.equal(await sync.signal("INT"), 130);
      assert.equal(await node.signal("INT"), 0);
      assert.match(node.log(), /node_stopping/);
    });
  },
});
