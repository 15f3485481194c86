// Posts one notice to the address of --notify, in one form for all receivers. Slack and Mattermost
// show the field `text`, Discord shows `content`, and ntfy fills its headers from the fields.
// Source: the release notes of ntfy 2.10.0, "Message templating"

import { Buffer } from "node:buffer";
import { unescape } from "node:querystring";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Notice } from "../../../shared/health/notices.ts";
import { problemKinds } from "../../../shared/health/problem.ts";

const answerMsMax = 10_000;

/** Who posts, and when. */
export interface Sender {
  readonly group: string;
  readonly node: string;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/**
 * Resolves when the receiver has taken the notice.
 * @throws {SkyringError} unreachable; its message lacks the address, which is often a secret
 */
export async function postNotice(
  address: string,
  { notice, sender, signal }: { notice: Notice; sender: Sender; signal: AbortSignal },
): Promise<void> {
  const url = new URL(address);
  url.hash = "";
  const headers = { ...headersOf(notice), ...takeLogin(url) };
  let status: number;
  try {
    const response = await fetch(url, {
      method: "POST",
      headers,
      body: JSON.stringify(bodyOf(notice, sender)),
      // A redirect would turn the post into a GET, or take it to another receiver.
      redirect: "manual",
      signal: AbortSignal.any([signal, AbortSignal.timeout(answerMsMax)]),
    });
    status = response.status;
    await response.body?.cancel();
  } catch (error) {
    const text = error instanceof Error ? error.message.replaceAll(url.href, url.origin) : "";
    throw new SkyringError("unreachable", `Cannot post to ${url.host}: ${text}`);
  }
  if (status < 200 || status > 299) {
    throw new SkyringError("unreachable", `Cannot post to ${url.host}: it answered ${status}`);
  }
}

function bodyOf({ event, problem }: Notice, { group, node, now }: Sender) {
  const { code, severity, message, action, nodes, files } = problem;
  const isOver = event === "resolved";
  const title = `Skyring ${group}: ${problemKinds[code].title}${isOver ? " (resolved)" : ""}`;
  const detail = isOver ? `This has ended: ${message}` : `${message} ${action}`;
  const text = `${title}\n${detail}`;
  const facts = { event, code, severity, message, action, nodes, files, group, sender: node };
  return { text, content: text, title, detail, ...facts, at: new Date(now).toISOString() };
}

function headersOf({ event, problem }: Notice): Record<string, string> {
  const isOver = event === "resolved";
  return {
    "content-type": "application/json",
    "x-template": "yes",
    "x-title": "{{.title}}",
    "x-message": "{{.detail}}",
    "x-priority": !isOver && problem.severity === "critical" ? "high" : "default",
    "x-tags": isOver ? "white_check_mark" : "warning",
  };
}

/** Moves a user and password from the URL to a header. */
function takeLogin(url: URL): Record<string, string> {
  if (url.username === "" && url.password === "") return {};
  const login = unescape(`${url.username}:${url.password}`);
  url.username = url.password = "";
  return { authorization: `Basic ${Buffer.from(login).toString("base64")}` };
}
