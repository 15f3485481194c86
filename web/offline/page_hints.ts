// What a dashboard page shows about offline files outside their list.

import { counted } from "../../shared/base/words.ts";
import type { Mark } from "../tab/offline_store.ts";

const hourMs = 3_600_000;
/** Long enough to be seen before a weekend. */
const warningMs = 72 * hourMs;

/** Offers a new login while the session is about to expire. */
export function showSessionEnd(leftMs: number): void {
  const shown = document.querySelector(".session-ending");
  if (leftMs > warningMs) return shown?.remove();
  const hours = Math.ceil(leftMs / hourMs);
  const left = hours > 48 ? counted(Math.ceil(hours / 24), "day") : counted(hours, "hour");
  const notice = document.createElement("aside");
  notice.className = "offline-hint session-ending";
  notice.innerHTML =
    `<p class="notice is-text is-wanted"><b>Your session expires within ${left}</b>,
    which removes your offline files. <a href="/login">Log in again</a> now to keep them.</p>`;
  // Replacing an unchanged notice would move the focus.
  if (shown?.isEqualNode(notice)) return;
  shown?.remove();
  document.querySelector("main")?.before(notice);
}

/** Explains the pool's idle timeout, which a new login does not lift. Empty if there is none. */
export function describeIdleTimeout(minutes: number | undefined): string {
  if (minutes === undefined) return "";
  const time = minutes % 60 === 0 ? counted(minutes / 60, "hour") : counted(minutes, "minute");
  return `Your session also expires after ${time} without using the dashboard. The files are ` +
    "then removed as soon as the pool is reachable. To keep files longer, connect this computer.";
}

/** Labels the kept rows of file lists. Unlike an attribute, a style rule survives their updates. */
export function labelKeptRows(marks: readonly Mark[]): void {
  if (!Reflect.has(document, "adoptedStyleSheets")) return; // Safari before 16.4
  const rules = marks.map(({ name }) =>
    `[id${name.endsWith("/") ? "^=" : "="}${CSS.escape(`row-${name}`)}] { --kept-label: "Kept" }`
  );
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(rules.join("\n"));
  document.adoptedStyleSheets = [sheet];
}
