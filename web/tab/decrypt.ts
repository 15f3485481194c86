// The script of a file's page that decrypts the file. Only encrypted files load it. The key
// stays in this page: only encrypted bytes come from the node, and the plain file goes to the
// user's downloads.

import { messageOf } from "../../shared/base/errors.ts";
import { formatSize } from "../../shared/base/units.ts";
import { lastSegment } from "../../shared/base/paths.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { SkyringClient } from "../client/skyring_client.ts";

const box = document.querySelector<HTMLElement>("[data-decrypt]");
const form = box?.querySelector("form");
if (box && form) {
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const secret = new FormData(form).get("secret");
    if (typeof secret === "string") save(box, secret.trim());
  });
  // Before, the browser would have sent the key to the node.
  form.querySelector("button")?.removeAttribute("disabled");
}

async function save(box: HTMLElement, secret: string): Promise<void> {
  const name = box.dataset["decrypt"] ?? "";
  const state = box.querySelector("[role=status]");
  const say = (text: string) => state && (state.textContent = text);
  say("Decrypting the file…");
  // The key takes a second, and the page must show the line above first.
  await waitFor(50);
  try {
    const isKey = secret.startsWith("AGE-SECRET-KEY-");
    const content = await new SkyringClient(location.origin).files.get(name, {
      stale: box.dataset["stale"] === "1",
      decrypt: isKey ? { identities: [secret] } : { passphrase: secret },
      onProgress: ({ done, total }) => say(`${formatSize(done)} of ${formatSize(total ?? done)}`),
    });
    const bytes = content.body as ReadableStream<Uint8Array<ArrayBuffer>>;
    const url = URL.createObjectURL(await new Response(bytes).blob());
    const link = document.createElement("a");
    link.href = url;
    link.download = lastSegment(name).replace(/\.age$/, "");
    link.click();
    setTimeout(() => URL.revokeObjectURL(url), 60_000);
    say(`Saved ${link.download}, ${formatSize(content.size)}`);
  } catch (error) {
    say(messageOf(error));
  }
}
