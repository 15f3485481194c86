// Records the overview as an animated WebP, with img2webp from Debian's package `webp`. Every frame
// is a screenshot. The wait for a lost node is sampled more rarely, so it plays faster.

import assert from "node:assert/strict";
import { join } from "node:path";
import type { Page } from "../packages/playwright.ts";
import { waitFor } from "../../shared/peer/wait.ts";

/** The time between two screenshots. */
const sampleMs = { waiting: 7_000, otherwise: 1_500 } as const;
/** How long a frame is shown. */
const shownMs = { first: 1_800, between: 800, last: 4_500 } as const;

export interface Recording extends AsyncDisposable {
  addFrame(): Promise<void>;
  /** Adds frames until save(). */
  start(): void;
  /** Adds the last frame, and writes the file. */
  save(path: string): Promise<void>;
}

/** Creates an empty recording of a page. */
export function recordAnimation(page: Page): Recording {
  const folder = Deno.makeTempDirSync({ prefix: "skyring-frames-" });
  const frames: string[] = [];
  const over = new AbortController();
  let sampling: Promise<void> | undefined;
  const addFrame = async (): Promise<void> => {
    const path = join(folder, `${frames.length}.png`);
    await page.mouse.move(0, 0);
    await page.screenshot({ path });
    frames.push(path);
  };
  const sample = async (): Promise<void> => {
    let last = { word: "", at: 0 };
    while (!over.signal.aborted) {
      const word = await page.locator(".health .sign").innerText();
      const dueMs = sampleMs[word.includes("Waiting") ? "waiting" : "otherwise"];
      if (word !== last.word || performance.now() - last.at >= dueMs) {
        last = { word, at: performance.now() };
        await addFrame();
      }
      await waitFor(250, over.signal);
    }
  };
  const stop = async (): Promise<void> => {
    over.abort();
    await sampling;
  };
  return {
    addFrame,
    start: () => void (sampling = sample()),
    async save(path) {
      await stop();
      await addFrame();
      await encode(frames, path);
    },
    [Symbol.asyncDispose]: () => stop().finally(() => Deno.remove(folder, { recursive: true })),
  };
}

async function encode(frames: readonly string[], path: string): Promise<void> {
  const timed = frames.flatMap((frame, index) => {
    const place = index === 0 ? "first" : index === frames.length - 1 ? "last" : "between";
    return ["-d", String(shownMs[place]), frame];
  });
  const args = ["-loop", "0", "-min_size", "-lossless", ...timed, "-o", path];
  const { success, stderr } = await new Deno.Command("img2webp", { args }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
}
