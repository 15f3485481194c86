// The button that recreates missing copies, and shows the progress line by line.

import type * as v from "valibot";
import type { healthAnswer } from "../../shared/api/health_answers.ts";
import type { healProgressShape, healReportShape } from "../../shared/api/job_answers.ts";
import { counted } from "../../shared/base/words.ts";
import { closest } from "./page/elements.ts";

type Line = v.InferOutput<typeof healProgressShape | typeof healReportShape>;

/** Makes the buttons with `data-heal` work. */
export function startHealButtons(): void {
  document.addEventListener("click", async (event) => {
    const button = closest<HTMLButtonElement>(event, "button[data-heal]");
    if (button === null) return;
    const place = button.parentElement?.querySelector("[data-heal-says]");
    const say = (words: string) => place?.replaceChildren(words);
    button.disabled = true;
    say("asking every node …");
    say(await heal(say).catch(() => "The node is not responding; try again."));
    button.disabled = false;
  });
}

/** @returns the result in words */
async function heal(onProgress: (words: string) => void): Promise<string> {
  const answer = await fetch("/api/heal", { method: "POST" });
  if (!answer.ok || answer.body === null) {
    return (await answer.json()).detail ?? "The node refused the request.";
  }
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  let last: Line | undefined;
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const lines = (rest + read.value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) onProgress(wordsOf(last = JSON.parse(line)));
  }
  if (last?.kind !== "report") {
    return "The connection was lost before the report arrived; try again.";
  }
  const health: v.InferOutput<typeof healthAnswer> = await (await fetch("/api/health")).json();
  const hasProblem = health.status === "warning" || health.status === "critical";
  return hasProblem ? `${wordsOf(last)} ${health.summary}` : wordsOf(last);
}

function wordsOf(line: Line): string {
  const restored = `${counted(line.blocksRestored, "block")} restored`;
  if (line.kind !== "report") {
    return `${line.nodesDone} of ${counted(line.nodes, "node")} checked, ${restored}, ` +
      `${line.blocksWanted} wanted`;
  }
  const offline = line.nodesDead > 0 ? `, ${line.nodesDead} offline` : "";
  return `Done: ${counted(line.nodesChecked, "node")} checked${offline}, ${restored}, ` +
    `${line.blocksLost || "none"} lost.`;
}
