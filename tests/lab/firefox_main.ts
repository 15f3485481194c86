// A visitor with Firefox: `firefox_main.ts URL FOLDER` opens a crowd link, clicks "Download", saves
// into the folder, and prints the page's figures until it is stopped. It runs on a host of the lab,
// because Firefox accepts its driver only on loopback. Source: WebDriver BiDi, W3C

import { join } from "node:path";
import { waitFor } from "../../shared/peer/wait.ts";

const [url = "", folder = ""] = Deno.args;
const runMsMax = 300_000;
const preferences = {
  "browser.download.folderList": 2,
  "browser.download.dir": folder,
  "app.update.enabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "toolkit.telemetry.enabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
};

const profile = await Deno.makeTempDir({ dir: folder });
const lines = Object.entries(preferences).map((pair) =>
  `user_pref(${pair.map((one) => JSON.stringify(one))});\n`
);
await Deno.writeTextFile(join(profile, "user.js"), lines.join(""));
const firefox = new Deno.Command("firefox-esr", {
  args: ["--headless", "--no-remote", "--profile", profile, "--remote-debugging-port=0"],
  stdout: "null",
  stderr: "piped",
}).spawn();
setTimeout(() => {
  firefox.kill("SIGKILL");
  Deno.exit(1);
}, runMsMax);

const socket = new WebSocket(`${await driverAddress()}/session`);
await new Promise((resolve) => socket.onopen = resolve);
await send("session.new", { capabilities: {} });
const { context } = await send("browsingContext.create", { type: "tab" });
await send("browsingContext.navigate", { context, url, wait: "complete" });
await evaluate(`document.getElementById("crowd-start").click()`);
for (let last = "";; await waitFor(250)) {
  const text = (await evaluate(`document.getElementById("crowd-box").innerText`))
    .replace(/\s+/g, " ").replace(/When you click.*/, "");
  if (text !== last) console.log(last = text);
}

async function driverAddress(): Promise<string> {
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

async function evaluate(expression: string): Promise<string> {
  const call = { expression, target: { context }, awaitPromise: false, userActivation: true };
  return String((await send("script.evaluate", call)).result?.value);
}

function send(
  method: string,
  params: object,
): Promise<{ readonly context?: string; readonly result?: { readonly value?: unknown } }> {
  socket.send(JSON.stringify({ id: 1, method, params }));
  return new Promise((resolve, reject) => {
    socket.onmessage = ({ data }) => {
      const { type, result } = JSON.parse(data);
      if (type === "success") resolve(result);
      else if (type === "error") reject(new Error(`Cannot ${method}: ${data}`));
    };
  });
}
