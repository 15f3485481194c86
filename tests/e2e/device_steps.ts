// A member on a lab host logs in with curl, and pastes the commands of "Connect a device".

import assert from "node:assert/strict";
import { TOTP } from "otpauth";
import { shellWord } from "../../shared/base/shell.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { until } from "./until.ts";
import { fieldsOfForm, stamped } from "../http/html_forms.ts";

const password = "seven herons cross the weir";

/** Requests a page as a browser would, posting `form` if given. @returns the final page */
type Browse = (path: string, form?: Readonly<Record<string, string>>) => Promise<string>;

/** A member's computer, and the addresses at which the member and the test reach the pool. */
export interface Visit {
  readonly host: LabHost;
  readonly origin: string;
  readonly adminUrl: string;
  /** Shell commands that make the computer trust the server's CA. */
  readonly trust: string;
}

/** Runs a line of shell that must succeed. @returns its output */
export async function mustRun(host: LabHost, line: string): Promise<string> {
  const { code, text } = await host.run(line);
  assert.equal(code, 0, `${line}\n${text}`);
  return text;
}

/** Returns a function that imitates a browser by running curl with a cookie jar on `host`. */
export function browserOf({ host, origin, trust }: Visit): Browse {
  return (path, form = {}) => {
    const sent = path.startsWith("/ui/forms/") ? stamped(form) : Object.entries(form);
    const fields = [...sent].flatMap((field) => ["--data-urlencode", field.join("=")]);
    const words = ["-H", "Accept: text/html", "-e", origin, ...fields, origin + path];
    return mustRun(host, `${trust}; curl -sSL -b jar -c jar ${words.map(shellWord).join(" ")}`);
  };
}

/** Creates the member anna, who accepts her invitation. */
export async function inviteAnna(visit: Visit): Promise<void> {
  const post = async (path: string, body: object) => {
    const init = { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
    const response = await fetchWithToken(visit.adminUrl + path, { method: "POST", ...init });
    const text = await response.text();
    assert.ok(response.ok, `${path}: ${text}`);
    return JSON.parse(text);
  };
  await post("/api/users", { name: "anna" });
  const { url } = await post("/api/users/anna/invitation", {});
  assert.match(await browserOf(visit)(url, { password, again: password }), /My files/);
}

/** Anna sets up a second factor, and then logs in with it in a new browser. */
export async function logInWithSecondFactor(visit: Visit): Promise<void> {
  const browse = browserOf(visit);
  const challengeIn = (page: string) => /name="challenge" value="([^"]+)"/.exec(page)?.[1] ?? "";
  const setup = await browse("/ui/forms/second-factor/setup", { old: password });
  const app = new TOTP({ secret: /secret=(\w+)/.exec(setup)?.[1] ?? "" });
  const enabled = await browse("/login", { challenge: challengeIn(setup), code: app.generate() });
  assert.match(enabled, /Save your recovery codes/);
  await mustRun(visit.host, "rm jar");
  const next = "/ui/connect?id=1";
  assert.equal(hiddenFields(await browse(next))["next"], next);
  const prompt = await browse("/login", { name: "anna", password, next });
  assert.doesNotMatch(await browse("/ui/devices"), /Create key/);
  // A TOTP code works only once, and the setup used the current one. Log in with the code for the
  // next 30 seconds, which the server already accepts.
  const code = app.generate({ timestamp: Date.now() + 30_000 });
  assert.match(await browse("/login", { ...hiddenFields(prompt), code }), /Approve a computer/);
}

function hiddenFields(page: string): Record<string, string> {
  const fields = page.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g);
  return Object.fromEntries(fields.map(([, name, value]) => [name, value]));
}

/**
 * Returns the text that one of the page's Copy buttons would copy. If several texts match
 * `pattern`, returns the last, because the page lists the Linux commands last.
 */
export function copied(page: string, pattern: RegExp): string {
  const entities: Record<string, string> = { amp: "&", quot: '"', "#39": "'", gt: ">", lt: "<" };
  const text = [...page.matchAll(/data-copy="([^"]*)"/g)]
    .map(([, html = ""]) => html.replace(/&([#\w]+);/g, (_, name) => entities[name] ?? ""))
    .findLast((text) => pattern.test(text));
  assert.ok(text, `${pattern} in ${page}`);
  return text;
}

/** Pastes the line for Linux, approves the computer at `approveAt`, and waits for a synced file. */
export async function connectComputer(visit: Visit, approveAt = visit.origin): Promise<void> {
  const { host, adminUrl, trust } = visit;
  const imitate = (program: string, script: string) =>
    Deno.writeTextFile(`${host.home}/bin/${program}`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  // Root would install a system service, outside of the lab.
  const asUser = (line: string) =>
    `${trust}; DISPLAY=:9 SSH_CONNECTION= unshare --map-user=nobody sh -c ${shellWord(line)}`;
  // Replace `npm install` with `npm cache add`, which only downloads the package. A full
  // installation needs the npm registry, which the test network cannot reach.
  const line = copied(await browserOf(visit)("/ui/devices"), /npm install.* https:/)
    .replace("npm install", "npm cache add --no-update-notifier")
    .replace(/npm install [^&]*&& /, "")
    .replace("skyring connect ", "$&https://unresolved.local:8080 ");
  await mustRun(host, "mkdir -p .local; ln -s ~/bin .local/bin");
  await imitate("xdg-open", 'echo "$1" > ~/opened');
  await imitate("systemctl", "exit 1");
  const { output: detail } = host.start(`${asUser(line)}; echo "exit $?"`);
  const printed = (pattern: RegExp) =>
    until(`${pattern}`, () => pattern.exec(detail())?.[1], { detail });
  const code = await printed(/Your code is ([\w-]{9})/);
  const link = new URL(
    await until(
      "the browser",
      () =>
        Deno.readTextFile(`${host.home}/opened`).catch(() => undefined).then((text) =>
          text || undefined
        ),
    ),
  );
  const browse = browserOf({ ...visit, origin: approveAt });
  const approve = "/ui/forms/connect/approve";
  const fields = Object.fromEntries(
    fieldsOfForm(await browse(link.pathname + link.search), approve),
  );
  assert.match(await browse(approve, { ...fields, code }), /Approved/);
  assert.equal(await printed(/^exit (\d+)/m), "1");
  assert.match(detail(), /no service manager.*skyring sync --all.*login is saved/s);

  await imitate("systemctl", "echo running");
  const again = await mustRun(host, asUser(line.split(" && ").at(-1) ?? ""));
  assert.match(again, /already logged in as anna.*installed skyring-sync/s);
  assert.match(again, /your files will appear in \S+\/Skyring;/);
  const unit = await mustRun(host, "echo hi > Skyring/a.txt; cat .config/systemd/user/*.service");
  const values = (name: string) => unit.match(new RegExp(`(?<=^${name}=).*`, "gm"))?.join(" ");
  const sync = host.start(`env ${values("Environment")} ${values("ExecStart")}`);
  const synced = async () =>
    await (await fetchWithToken(`${adminUrl}/api/files/anna/a.txt`)).text();
  await until("the synced file", async () => await synced() === "hi\n", { detail: sync.output });
  await sync.stop();
}

/** Mounts the page's rclone drive, uses it, and waits for its cache to shrink. */
export async function mountDrive(visit: Visit): Promise<void> {
  const page = await browserOf(visit)("/ui/forms/user-keys/device", {
    _page: "/ui/devices",
    label: "Drive",
  });
  const mount = copied(page, /rclone mount/).replace("5G", "1M --vfs-cache-poll-interval 1s");
  // This host has no mDNS resolver, so the switch to the pool's name must fail without effect.
  const useName = page.includes("rclone lsd") ? copied(page, /rclone lsd/) : "true";
  const configure = `${copied(page, /rclone config create/)}; ${useName}`;
  // Each command of a lab host has its own mounts, so one script does everything.
  await mustRun(
    visit.host,
    `echo ${copied(page, /^sky_/)} | (${configure})
    (${mount}) &
    trap 'umount Skyring-drive' EXIT
    until grep -qs hi Skyring-drive/anna/a.txt; do kill -0 $! || exit 1; sleep 0.2; done
    head -c 3M /dev/urandom | tee large > Skyring-drive/anna/large
    until [ "$(du -sk .cache/rclone | cut -f1)" -lt 1024 ]; do sleep 0.2; done
    cmp large Skyring-drive/anna/large`,
  );
}
