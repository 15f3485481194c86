// The script of a file's page that decrypts the file. Only encrypted files load it. The key
// stays in this browser: only encrypted bytes come from the node, and the plain file goes to the
// user's downloads.
//
// The same script runs as the page's worker, because deriving a key blocks its thread for seconds.

import { messageOf } from "../../shared/base/errors.ts";
import { formatSize } from "../../shared/base/units.ts";
import { lastSegment } from "../../shared/base/paths.ts";
import { SkyringClient } from "../client/skyring_client.ts";

interface DecryptOrder {
  readonly name: string;
  readonly secret: string;
  readonly stale: boolean;
}

/** A message from the worker: its progress, its failure, or the plain file. */
type DecryptWord =
  | { readonly t: "progress" | "failed"; readonly text: string }
  | { readonly t: "done"; readonly file: Blob };

if (typeof document === "undefined") {
  self.addEventListener("message", ({ data }) => void decrypt(data));
} else {
  const box = document.querySelector<HTMLElement>("[data-decrypt]");
  if (box !== null) wire(box);
}

function wire(box: HTMLElement): void {
  const name = box.dataset["decrypt"] ?? "";
  const script = (document.currentScript as HTMLScriptElement).src;
  const [submit, cancel] = box.querySelectorAll("button");
  let worker: Worker | undefined;
  const show = (text: string) => {
    box.querySelector("[role=status]")?.replaceChildren(text);
    cancel?.toggleAttribute("hidden", worker === undefined);
  };
  const end = (text: string) => {
    worker?.terminate();
    worker = undefined;
    show(text);
  };
  box.addEventListener("submit", (event) => {
    event.preventDefault();
    worker?.terminate();
    worker = new Worker(script);
    worker.addEventListener("error", () => end("Cannot decrypt: reload this page, and try again"));
    worker.addEventListener("message", ({ data }: MessageEvent<DecryptWord>) => {
      if (data.t === "progress") show(data.text);
      else end(data.t === "done" ? save(data.file, name) : data.text);
    });
    const secret = box.querySelector("input")?.value ?? "";
    const order: DecryptOrder = { name, secret, stale: box.dataset["stale"] === "1" };
    worker.postMessage(order);
    show("Decrypting the file…");
  });
  cancel?.addEventListener("click", () => {
    end("Cancelled. Nothing was saved.");
    submit?.focus();
  });
  // Before, the browser would have sent the key to the node.
  submit?.removeAttribute("disabled");
}

/** Passes the file to the browser's downloads. @returns the message for the user */
function save(file: Blob, name: string): string {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(file);
  link.download = lastSegment(name).replace(/\.age$/, "");
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  return `Saved ${link.download}, ${formatSize(file.size)}`;
}

async function decrypt({ name, secret, stale }: DecryptOrder): Promise<void> {
  const say = (word: DecryptWord) => self.postMessage(word);
  // Spaces around a pasted key mean nothing, but they are part of a passphrase.
  const key = secret.trim();
  try {
    const content = await new SkyringClient(location.origin).files.get(name, {
      stale,
      decrypt: key.startsWith("AGE-SECRET-KEY-") ? { identities: [key] } : { passphrase: secret },
      onProgress: ({ done, total }) =>
        say({ t: "progress", text: `${formatSize(done)} of ${formatSize(total ?? done)}` }),
    });
    const bytes = content.body as ReadableStream<Uint8Array<ArrayBuffer>>;
    say({ t: "done", file: await new Response(bytes).blob() });
  } catch (error) {
    say({ t: "failed", text: messageOf(error) });
  }
}
