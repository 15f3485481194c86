// Posts one notice to the address for notifications, in one form for all receivers. Slack and
// Mattermost show the field `text`, Discord shows `content`, and ntfy makes its headers of fields.
// Messages quote names that users chose, so no field may act as a mention or a labelled link.
// Source: the release notes of ntfy 2.10.0, "Message templating"

import { Buffer } from "node:buffer";
import { unescape } from "node:querystring";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { printable } from "../../../../shared/base/visible.ts";
import type { Notice } from "../../../../shared/upkeep/health/notices.ts";
import { problemKinds } from "../../../../shared/upkeep/health/problem_kinds.ts";
import {
  type HealthReport,
  isFault,
  type Problem,
} from "../../../../shared/upkeep/health/problem.ts";
import { describeDay } from "../../../../shared/upkeep/health/daily_summary.ts";

const answerMsMax = 10_000;
/** Discord refuses a longer message. */
const contentCharactersMax = 2_000;

/** Who posts, and when. */
export interface Sender {
  readonly group: string;
  readonly node: string;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** How ntfy shows a message. */
interface Look {
  readonly isUrgent: boolean;
  readonly tag: string;
}

/**
 * Resolves when the receiver has taken the notice.
 * @throws {SkyringError} unreachable; its message lacks the address, which is often a secret
 */
export function postNotice(
  address: string,
  { notice, sender, signal }: { notice: Notice; sender: Sender; signal: AbortSignal },
): Promise<void> {
  const isOver = notice.event === "resolved";
  const { code, severity } = notice.problem;
  const isAttack = code === "mass_change" && severity !== "info";
  const isUrgent = !isOver && (severity === "critical" || isAttack);
  const tag = isOver ? "white_check_mark" : severity === "info" ? "information_source" : "warning";
  return post(address, { body: bodyOf(notice, sender), isUrgent, tag, signal });
}

/** Posts a message that only shows that the address works. @throws as postNotice() */
export function postTest(
  address: string,
  { sender, signal }: { sender: Sender; signal: AbortSignal },
): Promise<void> {
  const words = { title: "Test message", detail: "Problems with this pool will be reported here." };
  const body = { ...commonFields(words, sender), event: "test" };
  return post(address, { body, isUrgent: false, tag: "bell", signal });
}

/** Posts that a backup was set up, changed or turned off. @throws as postNotice() */
export function postBackupChange(
  address: string,
  { detail, sender, signal }: { detail: string; sender: Sender; signal: AbortSignal },
): Promise<void> {
  const fields = commonFields({ title: "Backup settings changed", detail }, sender);
  const body = { ...fields, event: "backup_changed" };
  return post(address, { body, isUrgent: false, tag: "warning", signal });
}

/** Posts the daily summary. @throws as postNotice() */
export function postSummary(
  address: string,
  { report, sender, signal }: { report: HealthReport; sender: Sender; signal: AbortSignal },
): Promise<void> {
  const { status, problems } = report;
  const words = { title: `Daily summary (${status})`, detail: describeDay(report) };
  const facts = { event: "summary", status, problems: problems.map(factsOf) };
  const tag = problems.some(isFault) ? "warning" : "white_check_mark";
  return post(address, {
    body: { ...commonFields(words, sender), ...facts },
    isUrgent: false,
    tag,
    signal,
  });
}

async function post(
  address: string,
  { body, signal, ...look }: Look & { body: object; signal: AbortSignal },
): Promise<void> {
  const url = new URL(address);
  url.hash = "";
  const headers = { ...headersOf(look), ...takeLogin(url) };
  let status: number;
  try {
    const response = await fetch(url, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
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
    throw new SkyringError(
      "unreachable",
      `Cannot post to ${url.host}: it responded with status ${status}`,
    );
  }
}

function bodyOf({ event, problem, related = [] }: Notice, sender: Sender) {
  const isOver = event === "resolved";
  const title = `${problemKinds[problem.code].title}${isOver ? " (resolved)" : ""}`;
  const facts = factsOf(problem);
  const others = related.map((one) => factsOf(one.problem));
  const messages = [facts, ...others].map(({ message }) => message).join(" ");
  const detail = isOver ? `Resolved: ${messages}` : `${messages} ${facts.action}`;
  return {
    ...commonFields({ title, detail }, sender),
    event,
    ...facts,
    ...others.length > 0 && { related: others },
  };
}

function factsOf({ code, id, severity, message, action, remedy, nodes, files }: Problem) {
  const words = { message: printable(message), action: printable(action) };
  return { code, id, severity, ...words, remedy, nodes, files };
}

function commonFields(words: { title: string; detail: string }, { group, node, now }: Sender) {
  const from = group.toLowerCase() === "skyring" ? "Skyring" : `Skyring ${group}`;
  const [title, detail] = [`${from}: ${words.title}`, words.detail].map(printable);
  // Mattermost has no switch for mentions, nor does Discord for links, so a zero-width space breaks
  // them up. An @ inside a word, as in a command that the reader may copy, is no mention.
  const text = `${title}\n${detail}`.replace(/(?<![a-z\d])@|\](?=\()/gi, "$&\u200b");
  return {
    text: text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;"),
    content: text.slice(0, contentCharactersMax).toWellFormed(),
    allowed_mentions: { parse: [] },
    title,
    detail,
    group,
    sender: node,
    at: new Date(now).toISOString(),
  };
}

function headersOf({ isUrgent, tag }: Look): Record<string, string> {
  return {
    "content-type": "application/json",
    "x-template": "yes",
    "x-title": "{{.title}}",
    "x-message": "{{.detail}}",
    "x-priority": isUrgent ? "high" : "default",
    "x-tags": tag,
  };
}

/** Moves a user and password from the URL to a header. */
function takeLogin(url: URL): Record<string, string> {
  if (url.username === "" && url.password === "") return {};
  const login = unescape(`${url.username}:${url.password}`);
  url.username = url.password = "";
  return { authorization: `Basic ${Buffer.from(login).toString("base64")}` };
}
