import assert from "node:assert/strict";
import { hasCode } from "../../../../../shared/base/errors.ts";
import {
  type Config,
  type ConfigSources,
  resolveConfig,
} from "../../../../../server/apps/launch/config.ts";
import { settingsHelp } from "../../../../../server/apps/launch/settings_help.ts";
import { hint } from "../../../../../server/platform/program/flags.ts";
import { encodeInvite } from "../../../../../shared/peer/invite.ts";
import { environmentName, settingTable } from "../../../../../server/apps/launch/setting_table.ts";

/** The values alone, which do not depend on where they come from. */
function resolve(...given: Parameters<typeof resolveAll>): Config {
  return { ...resolveAll(...given), settings: [] };
}

function resolveAll(
  args: string[],
  rest: Partial<ConfigSources> & { files?: Record<string, string> } = {},
): Config {
  return resolveConfig({
    args,
    environment: {},
    userFolder: "/home/user",
    home: "/skyring",
    tildeFolder: () => "/home/me",
    exists: () => false,
    readFile: (path) => rest.files?.[path],
    ...rest,
  });
}

function refusal(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    assert.ok(hasCode(error, "bad_setting"), String(error));
    return error.message;
  }
  throw new Error("Cannot test refusal: nothing was refused");
}

Deno.test("resolveConfig() gives the documented defaults when nothing is set", () => {
  const config = resolve([]);
  assert.equal(config.group, "skyring");
  assert.equal(config.host, "127.0.0.1");
  assert.equal(config.port, undefined);
  assert.equal(config.capacity, 10 * 2 ** 30);
  assert.equal(config.replicas, 3);
  assert.equal(config.graceMs, undefined);
  assert.equal(config.keepMs, 86_400_000);
  assert.equal(config.repairRate, undefined);
  assert.equal(config.secrets, undefined);
  assert.equal(config.noMdns, false);
  assert.equal(config.dataRoot, "/skyring/data");
});

Deno.test("resolveConfig() prefers flag to environment to skyring.json to default", () => {
  const files = { "/skyring/skyring.json": '{"replicas": 4, "group": "f", "zone": "file"}' };
  const environment = { SKYRING_REPLICAS: "5", SKYRING_GROUP: "env", OTHER: "x" };
  const config = resolve(["--replicas", "6"], { files, environment });
  assert.deepEqual([config.replicas, config.group, config.zone], [6, "env", "file"]);
});

Deno.test("resolveConfig() reads --flag=value, switches and lists", () => {
  const config = resolve([
    "--port=9000",
    "--no-mdns",
    "--public=false",
    "--join",
    "http://a:1, /ip4/1.2.3.4/tcp/5",
    "--secret=the-new-secret-is-long,old",
    "--capacity=512MiB",
    "--repair-rate=10MB/s",
  ]);
  assert.equal(config.port, 9000);
  assert.equal(config.noMdns, true);
  assert.equal(config.public, false);
  assert.deepEqual(config.join, ["http://a:1", "/ip4/1.2.3.4/tcp/5"]);
  assert.deepEqual(config.secrets, ["the-new-secret-is-long", "old"]);
  assert.equal(config.capacity, 512 * 2 ** 20);
  assert.equal(config.repairRate, 10_000_000);
});

Deno.test("resolveConfig() takes relative paths from where the user stands", () => {
  const files = { "/home/user/s.txt": "a-secret-in-a-file\n" };
  const config = resolve(["--data", "pool/a", "--secret-file", "s.txt"], { files });
  assert.equal(config.data, "/home/user/pool/a");
  assert.deepEqual(config.secrets, ["a-secret-in-a-file"]);
});

Deno.test("resolveConfig() lets a secret file on the command line beat a secret elsewhere", () => {
  const files = { "/s": "my-own-long-secret" };
  const environment = { SKYRING_SECRET: "their-own-long-secret" };
  assert.deepEqual(resolve(["--secret-file=/s"], { files, environment }).secrets, [
    "my-own-long-secret",
  ]);
  assert.deepEqual(
    resolve(["--secret=given-by-the-flag"], { files, environment: { SKYRING_SECRET_FILE: "/s" } })
      .secrets,
    ["given-by-the-flag"],
  );
});

Deno.test("resolveConfig() names setting, value, origin and what is allowed", () => {
  assert.match(
    refusal(() => resolve([], { environment: { SKYRING_REPLICAS: "12" } })),
    /^Cannot use replicas "12" from environment SKYRING_REPLICAS: expected 1 to 9$/,
  );
  assert.match(
    refusal(() => resolve(["--capacity", "lots"])),
    /capacity "lots" from the command line: expected a size such as 512MiB/,
  );
  assert.match(
    refusal(() => resolve([], { files: { "/skyring/skyring.json": '{"port": 70000}' } })),
    /port "70000" from \/skyring\/skyring\.json: expected 0 \(any free port\) to 65535/,
  );
});

Deno.test("resolveConfig() refuses every bad value of every setting", () => {
  const bad: Record<string, string[]> = {
    name: ["", "..", "a/b", "x".repeat(64)],
    group: ["a b", "é"],
    host: ["", "a_b", "::zz"],
    "p2p-port": ["-1", "65536", "abc", ""],
    join: ["ftp://x", "sky2abc", "host"],
    replicas: ["0", "10", "3.5"],
    grace: ["0", "5", "500ms"],
    keep: ["soon"],
    "repair-rate": ["1"],
    public: ["maybe"],
    control: ["none"],
    log: ["xml"],
    "log-level": ["loud"],
    secret: ["", "a,b,c", "a b", "fifteen-letters", "new,the-old-one-is-long"],
    token: ["", "fifteen-letters", "sixteen-letters,b"],
  };
  for (const [flag, texts] of Object.entries(bad)) {
    for (const text of texts) {
      assert.match(
        refusal(() => resolve([`--${flag}=${text}`])),
        new RegExp(`^Cannot use ${flag}`),
      );
    }
  }
});

Deno.test("resolveConfig() never shows a secret in its refusal", () => {
  const message = refusal(() => resolve(["--secret", "one,two,three"]));
  assert.ok(!message.includes("three"), message);
  const invite = encodeInvite({ group: "g", addresses: ["/ip4/10.0.0.1/tcp/1"], secret: "hush" });
  const tail = invite.slice(10);
  // Mistakes: first letter missing, a word before it, no flag, joined with the flag, incomplete.
  const typed = [["--join", tail], ["--join", `join ${invite}`], [invite], [`--join${invite}`]];
  for (const args of [...typed, [`--join=${invite.slice(0, -5)}`], [`--port=${invite}`]]) {
    const told = refusal(() => resolve(args));
    assert.ok(!told.includes(tail.slice(0, 20)), told);
  }
});

Deno.test("resolveConfig() refuses unknown flags with the nearest known one", () => {
  assert.match(refusal(() => resolve(["--prot", "1"])), /--prot: unknown; did you mean --port\?/);
  assert.match(refusal(() => resolve(["--qqqqqqqqqq"])), /--qqqqqqqqqq: unknown; see --help$/);
  assert.match(refusal(() => resolve(["--port"])), /value is missing/);
  assert.match(refusal(() => resolve(["--port=1", "--port=2"])), /given twice/);
  assert.match(refusal(() => resolve(["status"])), /"status": a flag begins with --/);
});

Deno.test("resolveConfig() refuses a settings file that is missing or malformed", () => {
  const file = (text: string) => ({ files: { "/skyring/skyring.json": text } });
  assert.match(refusal(() => resolve(["--config", "my.json"])), /\/home\/user\/my\.json: no such/);
  assert.match(refusal(() => resolve([], file("{"))), /Cannot read settings file/);
  assert.match(refusal(() => resolve([], file("[1]"))), /does not contain a JSON object/);
  assert.match(refusal(() => resolve([], file('{"replica": 3}'))), /did you mean replicas\?/);
  assert.match(refusal(() => resolve([], file('{"join": {"a": 1}}'))), /expected a string, number/);
  assert.deepEqual(resolve([], file('{"allow-host": ["a.b", "c"]}')).allowHosts, ["a.b", "c"]);
});

Deno.test("resolveConfig() refuses settings that do not go together", () => {
  assert.match(refusal(() => resolve(["--tls-cert", "a"])), /given together/);
  assert.match(refusal(() => resolve(["--port=1", "--p2p-port=1"])), /must differ/);
  assert.match(refusal(() => resolve(["--edge", "--data=x"])), /edge node/);
  assert.equal(resolve(["--port=0", "--p2p-port=0"]).port, 0);
});

Deno.test("resolveConfig() takes addresses, group and secret out of an invite token", () => {
  const token = encodeInvite({ group: "home", addresses: ["/ip4/10.0.0.1/tcp/1"], secret: "s" });
  const config = resolve(["--join", `http://a:1,${token}`]);
  assert.deepEqual(config.join, ["http://a:1", "/ip4/10.0.0.1/tcp/1"]);
  assert.deepEqual([config.group, config.invitedSecret], ["home", "s"]);
  assert.deepEqual(resolve([`--join=${token}`, "--secret=my-own-long-secret"]).secrets, [
    "my-own-long-secret",
  ]);
  assert.match(refusal(() => resolve([`--join=${token}`, "--group=work"])), /join pool home/);
  assert.match(refusal(() => resolve([`--join=${token}a`])), /Cannot read the invitation/);
});

Deno.test("resolveConfig() takes an empty variable as not set, whatever the setting", () => {
  for (const empty of ["", " ", "\r", '""']) {
    const names = Object.values(settingTable).map(({ flag }) => environmentName(flag));
    const environment = Object.fromEntries(names.map((name) => [name, empty]));
    assert.deepEqual(resolve([], { environment }), resolve([]));
  }
  const files = { "/skyring/skyring.json": '{"public": "", "name": null}' };
  assert.deepEqual(resolve([], { files }), resolve([]));
  assert.equal(resolve([], { environment: { SKYRING_PORT: "tcp://10.0.0.1:80" } }).port, undefined);
});

Deno.test("resolveConfig() reads values as people type them", () => {
  const token = "a-token-that-is-long";
  const cases: readonly (readonly [string, string, Partial<Config>])[] = [
    ["capacity", "10g", { capacity: 10 * 2 ** 30 }],
    ["keep-versions", '"30 min"', { keepVersionsMs: 1_800_000 }],
    ["versions-share", "25 %", { versionsShare: 0.25 }],
    ["repair-rate", "80Mbit/s", { repairRate: 1e7 }],
    ["log-level", "WARN", { logLevel: "warn" }],
    ["log-level", "Warning", { logLevel: "warn" }],
    ["public", "True", { public: true }],
    ["public", "No\r", { public: false }],
    ["host", "[::]", { host: "::" }],
    ["port", ":9000", { port: 9000 }],
    ["name", "Ku\u0308che", { name: "Küche" }],
    ["zone", "東京", { zone: "東京" }],
    ["token", `${token}\r\n`, { token }],
    ["token", `"${token}"`, { token: `"${token}"` }],
    ["secret", `${token}, old\n`, { secrets: [token, "old"] }],
    ["join", "a:8080 [::1]:1;sky1.lan:2", {
      join: ["http://a:8080", "http://[::1]:1", "http://sky1.lan:2"],
    }],
    ["join", "HTTP://A:1/?token=x,b:443", { join: ["http://a:1", "https://b"] }],
    ["allow-host", "https://files.example:8443/ nas", { allowHosts: ["files.example", "nas"] }],
    ["data", "~/pool", { data: "/home/me/pool", disks: ["/home/me/pool"] }],
    ["data", '"/my disk"\r', { data: "/my disk", disks: ["/my disk"] }],
  ];
  for (const [flag, text, values] of cases) {
    const expected = { ...resolve([]), isLogChosen: flag.startsWith("log"), ...values };
    assert.deepEqual(resolve([`--${flag}=${text}`]), expected);
    assert.deepEqual(resolve([], { environment: { [environmentName(flag)]: text } }), expected);
    const files = { "/skyring/skyring.json": JSON.stringify({ [flag]: text }) };
    assert.deepEqual(resolve([], { files }), expected);
  }
  const invite = encodeInvite({ group: "home", addresses: ["http://a:1"], secret: token });
  const mailed = `S${invite.slice(1, 30)}\r\n${invite.slice(30, 60)}\n ${invite.slice(60)} b:2`;
  assert.deepEqual(resolve(["--join", mailed]).join, ["http://a:1", "http://b:2"]);
});

Deno.test("resolveConfig() refuses what has two meanings, with the reason", () => {
  const cases: readonly (readonly [string[], RegExp])[] = [
    [["--keep-versions=6M"], /minutes or months; write 6min or 6mo/],
    [["--keep=30"], /unit is missing/],
    [["--capacity=1,5TB"], /1\.5 with a point/],
    [["--repair-rate=80Mb/s"], /bits or bytes/],
    [["--public="], /Cannot use public ""/],
    [["--public", "false"], /--public=false/],
    [["--data", "--public"], /--data: its value is missing/],
    [["--host=0.0.0.0:8080"], /port with --port/],
    [["--data=$HOME/pool"], /variables are not expanded/],
    [["--data=~anna/pool"], /use the full path/],
    [["--data=C:\temp"], /control character/],
  ];
  for (const [args, reason] of cases) assert.match(refusal(() => resolve(args)), reason);
});

Deno.test("resolveConfig() keeps to a data folder that is really named ~", () => {
  const exists = (path: string) => path === "/home/user/~/pool";
  assert.equal(resolve(["--data=~/pool"], { exists }).data, "/home/user/~/pool");
});

Deno.test("resolveConfig() reads comments in skyring.json, and names the line of a fault", () => {
  const read = (text: string) => resolve([], { files: { "/skyring/skyring.json": text } });
  const config = read(
    '// mine\n{ "p2pPort": 1, /* why */ "LINE_PORT": 2, "join": ["http://a:1",],\n}',
  );
  assert.deepEqual([config.p2pPort, config.linePort, config.join], [1, 2, ["http://a:1"]]);
  assert.deepEqual(read("// nothing yet\n"), resolve([]));
  const faults = {
    '{\n"port": 1\n"name": "a"}': /line 3 is not JSON; a comma/,
    '{\n"data": "D:\\pool"}': /line 2 is not JSON; write each \\ of a path/,
    '{\n"token": hush-hush-hush-hush}': /line 2 is not JSON; keys and strings need [^:]*: "name"$/,
    "": /it is empty/,
    '{"port": 1, "port": 2}': /"port" is given twice/,
    '{"token": 12345678901234567890}': /would lose digits/,
  };
  for (const [text, reason] of Object.entries(faults)) {
    assert.match(refusal(() => read(text)), reason);
  }
});

Deno.test("settingsHelp() names every flag", () => {
  const help = settingsHelp();
  for (const { flag } of Object.values(settingTable)) assert.ok(help.includes(`--${flag}`), flag);
});

Deno.test("hint() points to the help when nothing is near", () => {
  assert.equal(hint("statu", ["status", "stat"]), "; did you mean status?");
  assert.equal(hint("xyz", ["status", "stat"]), "; see --help");
});

Deno.test("resolveConfig() tells where each setting comes from, and no secret", () => {
  const { settings } = resolveAll(["--zone=attic", "--join=http://a:1/?token=hidden"], {
    environment: { SKYRING_KEEP: "2h", SKYRING_NOTIFY: "https://ntfy.example/hidden" },
    files: { "/skyring/skyring.json": '{"zone": "cellar", "capacity": "2TB"}' },
  });
  assert.deepEqual(
    settings.flatMap(({ flag, value, origin }) => origin === null ? [] : [[flag, value, origin]]),
    [
      ["notify", null, "environment SKYRING_NOTIFY"],
      ["join", "http://a:1", "the command line"],
      ["capacity", "2TB", "/skyring/skyring.json"],
      ["zone", "attic", "the command line"],
      ["keep", "2h", "environment SKYRING_KEEP"],
    ],
  );
});

Deno.test("--https takes public names, and excludes other sources of a certificate", () => {
  const { https, allowHosts } = resolve(["--https", "https://Files.Example.org/,müller.example."]);
  assert.deepEqual(https, ["files.example.org", "xn--mller-kva.example"]);
  assert.deepEqual(allowHosts, https);
  for (const name of ["nas", "nas.local", "192.168.1.2", "*.example.org", "example.org:8443"]) {
    assert.match(refusal(() => resolve(["--https", name])), /use --https-lan/, name);
  }
  assert.equal(resolve(["--https=a.example", "--https-lan"]).httpsLan, true);
  const own = ["--tls-cert=a", "--tls-key=b"];
  assert.match(refusal(() => resolve(["--https=a.example", ...own])), /tls-cert excludes/);
});

Deno.test("the line port requires the token unless --no-line-auth opens it on loopback", () => {
  assert.equal(resolve([]).lineAuth, true);
  assert.equal(resolve(["--line-auth=false"]).lineAuth, true);
  assert.equal(resolve(["--no-line-auth"]).lineAuth, false);
  assert.equal(resolve(["--no-line-auth", "--line-auth"]).lineAuth, true);
  assert.equal(
    refusal(() => resolve(["--no-line-auth", "--line-host=0.0.0.0"])),
    "Cannot use --no-line-auth: --line-host 0.0.0.0 lets other machines connect",
  );
});
