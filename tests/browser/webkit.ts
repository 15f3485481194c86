// WebKitGTK, which shares its engine with Safari and every browser on iOS, driven by WebDriver.

import assert from "node:assert/strict";
import { freePort } from "../e2e/free_port.ts";
import { until } from "../e2e/until.ts";

/** A WebKit browser window. Disposal closes the window and its virtual display. */
export class WebKit implements AsyncDisposable {
  readonly #driver: Deno.ChildProcess;
  #url: string;

  /** Starts the driver, with `home` as its home folder. Call open() next. */
  constructor(home: string) {
    const port = freePort();
    this.#url = `http://127.0.0.1:${port}`;
    this.#driver = new Deno.Command("setsid", {
      args: ["timeout", "600", "xvfb-run", "-a", "WebKitWebDriver", `--port=${port}`],
      clearEnv: true,
      env: {
        PATH: Deno.env.get("PATH") ?? "",
        HOME: home,
        TMPDIR: home,
        WEBKIT_DISABLE_COMPOSITING_MODE: "1",
      },
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
  }

  async open(size?: { width: number; height: number }): Promise<void> {
    const { sessionId } = await until("WebKit", () => this.#post("/session", { capabilities: {} }));
    this.#url += `/session/${sessionId}`;
    await this.#post("/timeouts", { implicit: 60_000, script: 60_000 });
    if (size !== undefined) await this.#post("/window/rect", size);
  }

  async goto(url: string): Promise<void> {
    await this.#post("/url", { url });
  }

  /** Runs the body of an async function in the page, and returns its result. */
  run(body: string): Promise<unknown> {
    return this.#post("/execute/sync", { script: `return (async () => { ${body} })()`, args: [] });
  }

  /** Types into an element. For a file input, `text` is the path of the file. */
  async type(selector: string, text: string): Promise<void> {
    await this.#post(`${await this.#find(selector)}/value`, { text });
  }

  async click(selector: string): Promise<void> {
    await this.#post(`${await this.#find(selector)}/click`, {});
  }

  /** Waits until the visible text of the page matches. */
  async shows(pattern: RegExp): Promise<void> {
    let text = "";
    const matches = async () =>
      pattern.test(text = String(await this.run("return document.body?.innerText")));
    await until(`${pattern} in WebKit`, matches, { detail: () => text });
  }

  /**
   * The summed peak memory of WebKit's page process and its network process, which stores Blobs.
   */
  async peakBytes(): Promise<number> {
    const args = ["-o", "pid=,comm=", "-s", String(this.#driver.pid)];
    const list = new TextDecoder().decode((await new Deno.Command("ps", { args }).output()).stdout);
    const peaks = [...list.matchAll(/(\d+) WebKit(?:WebProc|Network)/g)].map(([, pid]) =>
      Number(/VmHWM:\s+(\d+)/.exec(Deno.readTextFileSync(`/proc/${pid}/status`))?.[1]) * 1_024
    );
    assert.ok(peaks.length >= 2, list);
    return peaks.reduce((sum, peak) => sum + peak);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    Deno.kill(-this.#driver.pid, "SIGTERM");
    await this.#driver.status;
  }

  async #find(value: string): Promise<string> {
    const found = await this.#post("/element", { using: "css selector", value });
    return `/element/${Object.values(found)[0]}`;
  }

  async #post(path: string, body: object): Promise<Record<string, string>> {
    const response = await fetch(this.#url + path, { method: "POST", body: JSON.stringify(body) });
    const { value } = await response.json();
    assert.ok(response.ok, JSON.stringify({ path, body, value }));
    return value;
  }
}
