// The line that sums up several uploads: their progress, rate and result.

import { formatSize } from "../../../shared/base/units.ts";
import { counted, whole } from "../../../shared/base/words.ts";
import { checking, isBusy, type Line, omissions, reading, those, uploads } from "./uploads.ts";

let startedAt = 0;
/** Bytes that were sent before that. */
let sentBefore = 0;
const fileCount = (count: number) => counted(count, "file");

/** Measures the rate from now on, unless uploads are running. */
export function resetRate(): void {
  if (isBusy()) return;
  startedAt = performance.now();
  sentBefore = uploads.reduce((sum, { sent }) => sum + sent, 0);
}

/** Updates the line. Screen readers announce only its words. */
export function showTotal(total: Line): void {
  const sent = uploads.reduce((sum, upload) => sum + upload.sent, 0);
  const bytes = those("checking", "waiting", "sending", "failed", "cancelled")
    .reduce((sum, upload) => sum + upload.file.size - upload.sent, sent);
  const rate = Math.max(0, sent - sentBefore) /
    Math.max(.001, (performance.now() - startedAt) / 1000);
  const skipped = those("skipped").length;
  const stored = those("stored").length + skipped;
  total.title.textContent = `${whole(stored)} of ${fileCount(uploads.length)} stored`;
  const skippedBytes = those("skipped").reduce((sum, { file }) => sum + file.size, 0);
  total.bar.value = isBusy() && bytes > 0
    ? (sent + skippedBytes) / (bytes + skippedBytes) * 100
    : stored / Math.max(1, uploads.length) * 100;
  const left = rate > 0 ? ` · ${duration((bytes - sent) / rate)} left` : "";
  const status = reading.size > 0
    ? "reading the folder…"
    : those("checking", "sending").some(({ isRetrying }) => isRetrying)
    ? "no response, retrying…"
    : checking.size > 0
    ? "comparing with stored files…"
    : isBusy()
    ? `${formatSize(rate)}/s${left}`
    : endWords();
  total.says.textContent = [
    status,
    skipped > 0 && stored > skipped && `${fileCount(stored - skipped)} uploaded`,
    skipped > 0 && `${fileCount(skipped)} skipped as identical`,
  ].filter((words) => words).join("; ");
}

function endWords(): string {
  const taken = those("taken").length;
  const missing = those("failed", "cancelled").length;
  const others = omissions.length > 1 ? `, and ${whole(omissions.length - 1)} more` : "";
  return [
    taken > 0 && `${fileCount(taken)} with a name conflict`,
    missing > 0 && `${whole(missing)} of ${whole(uploads.length)} not stored`,
    omissions.length > 0 && omissions[0] + others,
  ].filter((words) => words).join("; ") || "all stored";
}

function duration(seconds: number): string {
  if (seconds < 100) return `${Math.ceil(seconds)} s`;
  return seconds < 6_000 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}
