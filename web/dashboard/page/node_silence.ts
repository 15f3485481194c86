// Greys the page and shows its age while the node does not respond.

import { all } from "./elements.ts";

let answeredAt = Date.now();
let sentAt = 0;
let isChecking = false;
/** The duration of the last health check. An upload can delay it by seconds in a router queue. */
let checkMs = 0;

const notice = () => document.getElementById("cut");

/** Watches the node. `refresh` requests the page's live parts. */
export function watchNode(refresh: () => void): void {
  setInterval(() => {
    if (isCut()) showAge();
    void checkHealth(refresh);
  }, 500);
}

/** Whether the page says that the node is not responding. */
export function isCut(): boolean {
  return document.body.classList.contains("is-cut");
}

/** Records a response from the node. */
export function noteAnswer(): void {
  answeredAt = Date.now();
  notice()?.toggleAttribute("hidden", true);
  document.body.classList.remove("is-cut");
}

/** Records an upload's progress. On a slow connection, a poll may wait behind its bytes. */
export function noteBytesSent(): void {
  answeredAt = sentAt = Date.now();
}

/** Records a request that failed. */
export function noteSilence(): void {
  if (notice() === null || Date.now() - sentAt < 2_000) return;
  notice()?.removeAttribute("hidden");
  document.body.classList.add("is-cut");
  showAge();
}

/** Asks a silent node for a sign of life, so that a dead page is grey within four seconds. */
async function checkHealth(refresh: () => void): Promise<void> {
  if (document.hidden || isChecking || Date.now() - answeredAt < 2_000) return;
  isChecking = true;
  const startedAt = Date.now();
  const late = setTimeout(noteSilence, 1_500 + 2 * checkMs);
  try {
    const answer = await fetch("/health", { signal: AbortSignal.timeout(10_000) });
    checkMs = Date.now() - startedAt;
    if (!answer.ok) noteSilence();
    // A live part is current after its next swap. Other pages have nothing to wait for.
    else if (document.getElementById("live") === null || !isCut()) noteAnswer();
    else refresh();
  } catch {
    noteSilence();
  } finally {
    clearTimeout(late);
    isChecking = false;
  }
}

function showAge(): void {
  for (const place of all("[data-cut-age]")) {
    place.textContent = `${Math.max(1, Math.round((Date.now() - answeredAt) / 1000))} s`;
  }
}
