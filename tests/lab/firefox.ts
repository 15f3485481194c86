// Drives a headless Firefox, which accepts its driver only on loopback. Source: WebDriver BiDi, W3C

import { join } from "node:path";
import { quietFirefox, quietFirefoxEnv } from "../browser/firefox.ts";

const runMsMax = 300_000;

/** Starts Firefox with one tab. Its profile and its downloads are in `folder`. */
export async function startFirefox(folder: string, preferences: object = {}) {
  const profile = await Deno.makeTempDir({ dir: folder });
  const downloads = { "browser.download.folderList": 2, "browser.download.dir": folder };
  const lines = Object.entries({ ...quietFirefox, ...downloads, ...preferences }).map((pair) =>
    `user_pref(${pair.map((one) => JSON.stringify(one))});\n`
  );
  await Deno.writeTextFile(join(profile, "user.js"), lines.join(""));
  const firefox = new Deno.Command("firefox-esr", {
    args: ["--headless", "--no-remote", "--profile", profile, "--remote-debugging-port=0"],
    env: quietFirefoxEnv,
    stdout: "null",
    stderr: "piped",
  }).spawn();
  const limit = setTimeout(() => firefox.kill("SIGKILL"), runMsMax);
  const ended = firefox.status.then(() => clearTimeout(limit));
  const socket = new WebSocket(`${await driverAddress(firefox)}/session`);
  await new Promise((resolve) => socket.onopen = resolve);
  await send(socket, "session.new", { capabilities: {} });
  const { context } = await send(socket, "browsingContext.create", { type: "tab" });
  return {
    ended,
    visit: (url: string) =>
      send(socket, "browsingContext.navigate", { context, url, wait: "complete" }),
    async evaluate(expression: string): Promise<unknown> {
      const call = { expression, target: { context }, awaitPromise: true, userActivation: true };
      return (await send(socket, "script.evaluate", call)).result?.value;
    },
    async [Symbol.asyncDispose]() {
      socket.close();
      firefox.kill();
      await ended;
    },
  };
}

async function driverAddress(firefox: Deno.ChildProcess): Promise<string> {
  const found = Promise.withResolvers<string>();
  void firefox.stderr.pipeThrough(new TextDecoderStream()).pipeTo(
    new WritableStream({
      write(text) {
        const [address] = /ws:\/\/127\.0\.0\.1:\d+/.exec(text) ?? [];
        if (address !== undefined) found.resolve(address);
      },
    }),
  );
  return await found.promise;
}

function send(
  socket: WebSocket,
  method: string,
  params: object,
): Promise<{ readonly context?: string; readonly result?: { readonly value?: unknown } }> {
  socket.send(JSON.stringify({ id: 1, method, params }));
  return new Promise((resolve, reject) => {
    socket.onclose = () => reject(new Error(`Cannot ${method}: Firefox has exited`));
    socket.onmessage = ({ data }) => {
      const { type, result } = JSON.parse(data);
      if (type === "success") resolve(result);
      else if (type === "error") reject(new Error(`Cannot ${method}: ${data}`));
    };
  });
}
