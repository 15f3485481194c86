// A member on a lab host logs in with curl, and pastes the commands of "Connect a device".

import assert from "node:assert/strict";
import { TOTP } from "otpauth";
import { shellWord } from "../../shared/base/shell.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { until } from "./until.ts";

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
    const fields = Object.entries(form).flatMap((field) => ["--data-urlencode", field.join("=")]);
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
  const setup = await browse("/ui/account/second-factor/setup", { old: password });
  const app = new TOTP({ secret: /secret=(\w+)/.exec(setup)?.[1] ?? "" });
  const enabled = await browse("/login", { challenge: challengeIn(setup), code: app.generate() });
  assert.match(enabled, /Save your recovery codes/);
  await mustRun(visit.host, "rm jar");
  const prompt = await browse("/login", { name: "anna", password });
  assert.doesNotMatch(await browse("/ui/devices"), /Create key/);
  // A TOTP code works only once, and the setup used the current one. Log in with the code for the
  // next 30 seconds, which the server already accepts.
  const code = app.generate({ timestamp: Date.now() + 30_000 });
  await browse("/login", { challenge: challengeIn(prompt), code });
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

/** Creates a key, follows the steps for Linux, and waits until a file is synced. */
export async function connectComputer(visit: Visit): Promise<void> {
  const { host, adminUrl } = visit;
  const trust = `export SKYRING_HOME=~; ${visit.trust}`;
  const page = await browserOf(visit)("/ui/devices", { label: "Laptop" });
  const key = /id="made".*?data-copy="([^"]+)"/s.exec(page)?.[1];
  // Replace `npm install` with `npm cache add`, which only downloads the package. A full
  // installation needs the npm registry, which the test network cannot reach.
  const install = copied(page, /^npm install.* https:/).replace("install", "cache add");
  await mustRun(host, `${trust}; ${install} --no-update-notifier`);
  await mustRun(host, "mkdir -p .local Skyring; ln -s ~/bin .local/bin; echo hi > Skyring/a.txt");
  await mustRun(
    host,
    `${trust}; echo ${key} | ${copied(page, /skyring login https:/)} --token-stdin`,
  );
  const command = copied(page, /service install sync/).replace("service install ", "");
  const sync = host.start(`${trust}; ${command}`);
  const synced = async () =>
    await (await fetchWithToken(`${adminUrl}/api/files/anna/a.txt`)).text();
  await until("the synced file", async () => await synced() === "hi\n", { detail: sync.output });
  await sync.stop();
}
