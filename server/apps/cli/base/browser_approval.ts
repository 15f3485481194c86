// Obtains a key for this computer: shows a code, opens the approval page and awaits the decision.

import { spawn } from "node:child_process";
import { hostname } from "node:os";
import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { isRefusal, isSkyringError, SkyringError } from "../../../../shared/base/errors.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";

const pollMs = 1_000;
const quietMs = 10_000;

/** Waits for a user's approval at `origin`. @returns the key's secret @throws {CliFailure} */
export async function obtainKey(
  command: Command<{ "no-browser": true }>,
  origin: string,
): Promise<string> {
  const { client, terminal, signal, now, args: { flags } } = command;
  const asking = { quietMs, isRepeatable: true };
  const json = { computer: hostname().slice(0, 64) };
  const start = callApi(client, loginApi.startDeviceLogin, { ...asking, json });
  const started = await start.catch((error) => {
    if (!isSkyringError(error) || "base" in error.data) throw error;
    const text = `Cannot connect to ${origin}. ${error.message}`;
    throw new SkyringError(error.code, text, { cause: error, data: error.data });
  });
  const { deviceCode, userCode, url, shortUrl, expiresInMs } = started;
  const { href } = new URL(origin + url);
  terminal.complain(
    `Your code is ${printable(userCode)}\nEnter it on this page:\n\n  ${href}\n\n`,
  );
  if (shortUrl) terminal.complain(`On another device, open ${new URL(origin + shortUrl)}\n\n`);
  if (!flags.has("no-browser")) openBrowser(href);
  for (const deadline = now() + expiresInMs; now() < deadline;) {
    await waitFor(pollMs, signal);
    const answer = await callApi(client, loginApi.pollDeviceLogin, {
      ...asking,
      json: { deviceCode },
    }).catch((error) => {
      // A node may be restarting.
      const isTemporary = isRefusal(error) && error.retriable;
      if (isTemporary && now() < deadline) return { state: "pending", secret: undefined };
      throw error;
    });
    const { state, secret } = answer;
    if (secret !== undefined) return secret;
    if (state === "expired") break;
    if (state === "denied") {
      throw new CliFailure(exitCodes.notAllowed, "Cannot connect: the request was denied");
    }
  }
  throw new Error("Cannot connect: the code has expired; run the command again");
}

function openBrowser(url: string): void {
  const { build: { os }, env } = Deno;
  // Without a display, xdg-open would start a text browser.
  const isHeadless = os === "linux" && !env.get("DISPLAY") && !env.get("WAYLAND_DISPLAY");
  if (isHeadless || env.get("SSH_CONNECTION")) return;
  const [program = "", ...args] = os === "windows"
    ? ["rundll32", "url.dll,FileProtocolHandler"]
    : [os === "darwin" ? "open" : "xdg-open"];
  // A failure needs no message, because the link is already printed.
  spawn(program, [...args, url], { stdio: "ignore", detached: true }).on("error", () => {}).unref();
}
