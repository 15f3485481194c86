// sudo logs its arguments, including variables, so no command that the dashboard prints or the
// manual shows may give it a secret.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { minioNames, resolveConfig } from "../../server/apps/launch/config.ts";
import { environmentName, settingTable } from "../../server/apps/launch/setting_table.ts";
import {
  commandWithDisk,
  restartForAccess,
  serviceVariable,
  startOf,
} from "../../server/apps/launch/start_command.ts";
import { encodeInvite } from "../../shared/peer/invite.ts";
import { accessWays } from "../../shared/upkeep/admin/access_recipes.ts";
import { createFixture } from "./app_fixture.ts";
import { askBy, postForm } from "./html_forms.ts";

const secret = "hush".repeat(5);
const invitation = encodeInvite({ group: "home", addresses: ["/dns4/a.example/tcp/1"], secret });
const secretFlags = Object.values(settingTable).filter((one) => one.isSecret).map((one) =>
  one.flag
);
const variables = [...secretFlags, "join", "passphrase"].map(environmentName).concat(minioNames[1]);
const leak = new RegExp([
  "hush|sky1",
  `\\b(${variables.join("|")})\\b`,
  `--(${secretFlags.join("|")})[ =](?!-(\\s|$))`,
  "--join[ =](?!-(\\s|$)|/|http)",
].join("|"));

/** Each sudo command in a text, up to the end of its line, code span or element. */
function sudoCommandsIn(text: string): string[] {
  return text.replaceAll("\\\n", "").match(/\bsudo [^\n`<]*/g) ?? [];
}

function assertNoLeak(commands: readonly string[]): void {
  assert.ok(commands.length > 0);
  assert.deepEqual(commands.filter((command) => leak.test(command)), []);
}

Deno.test("the check of sudo commands recognizes each way of passing a secret", () => {
  for (
    const words of ['SKYRING_TOKEN="$T" a', "a --join INVITATION", "a --secret=$S", invitation]
  ) {
    assert.throws(() => assertNoLeak(sudoCommandsIn(`sudo ${words}`)), words);
  }
});

Deno.test("no documented sudo command carries a secret", () => {
  const root = new URL("../../", import.meta.url);
  const paths = [
    ...readdirSync(root),
    ...readdirSync(new URL("docs", root), { recursive: true }).map((path) => `docs/${path}`),
  ].filter((path) => path.endsWith(".md"));
  assertNoLeak(paths.flatMap((path) => sudoCommandsIn(Deno.readTextFileSync(new URL(path, root)))));
});

Deno.test("no sudo command of Add a machine carries a secret", async () => {
  const { ask } = createFixture({}, { invite: () => Promise.resolve(invitation) });
  for (const system of ["linux", "macos"]) {
    for (const site of ["local", "remote"]) {
      const fields = { _page: "/ui/node/add", system, site };
      const { text: page } = await postForm(askBy(ask), "/ui/forms/nodes/invite", fields);
      assert.ok(page.includes(`<code>${invitation}</code>`));
      assertNoLeak(sudoCommandsIn(page.replace(/ data-copy="[^"]*"/g, "")));
    }
  }
});

Deno.test("no sudo command that restarts a system service carries a secret", () => {
  const own = Object.fromEntries(secretFlags.map((flag) => [environmentName(flag), secret]));
  for (
    const secrets of [
      { ...own, SKYRING_NOTIFY: `https://a.example/${secret}`, SKYRING_ACCESS_KEY: "admin" },
      { [minioNames[0]]: "admin", [minioNames[1]]: secret, SKYRING_JOIN: invitation },
    ]
  ) {
    const environment = { ...secrets, [serviceVariable]: "--system,--run-as=anna" };
    const places = { home: "/home", userFolder: "/", tildeFolder: () => "/", exists: () => false };
    const config = resolveConfig({ ...places, args: [], environment, readFile: () => undefined });
    const start = startOf(config, environment);
    const commands = [
      commandWithDisk(start, { current: "/a", added: "/b" }).command,
      ...accessWays.flatMap((way) =>
        restartForAccess({ way, name: "a.example" }, { config, start, mayBindLowPorts: false })
          .restart?.start?.command ?? []
      ),
    ];
    assertNoLeak(commands);
    for (const command of commands) {
      assert.match(command, /^sudo skyring service install --keep-secrets /);
      // This flag would hide the pair of MinIO's variables that the service keeps.
      assert.equal(command.includes("--access-key"), "SKYRING_ACCESS_KEY" in secrets);
    }
  }
});
