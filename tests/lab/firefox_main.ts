// A visitor with Firefox: `firefox_main.ts URL FOLDER` opens a crowd link, clicks "Download", saves
// into the folder, and prints the page's figures until it is stopped. It runs on a host of the lab,
// because Firefox accepts its driver only on loopback.

import { waitFor } from "../../shared/peer/wait.ts";
import { startFirefox } from "./firefox.ts";

const [url = "", folder = ""] = Deno.args;
const { visit, evaluate, ended } = await startFirefox(folder);
void ended.then(() => Deno.exit(1));
await visit(url);
await evaluate(`document.getElementById("crowd-start").click()`);
for (let last = "";; await waitFor(250)) {
  const text = String(await evaluate(`document.getElementById("crowd-box").innerText`))
    .replace(/\s+/g, " ").replace(/When you click.*/, "");
  if (text !== last) console.log(last = text);
}
