// Uploads from a browser. XMLHttpRequest tells how much was sent, which fetch does not.

/** The parts of XMLHttpRequest in use; the types of Node.js and Deno do not have it. */
interface BrowserRequest {
  open(method: string, url: string): void;
  setRequestHeader(name: string, value: string): void;
  getAllResponseHeaders(): string;
  send(body: Blob): void;
  abort(): void;
  readonly status: number;
  readonly responseText: string;
  readonly upload: { onprogress: (event: { readonly loaded: number }) => void };
  onload: () => void;
  onerror: () => void;
  onabort: () => void;
  onloadend: () => void;
}

const found: unknown = Reflect.get(globalThis, "XMLHttpRequest");
const RequestOfBrowser = found as (new () => BrowserRequest) | undefined;

/** Whether this is a browser, which sends no streams over HTTP/1.1. */
export const isBrowser: boolean = RequestOfBrowser !== undefined;

/** Sends a Blob and resolves with the answer. @throws the signal's reason, or TypeError */
export function uploadBlob(
  url: string,
  { method, headers, signal, blob, onProgress }: {
    readonly method: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly signal: AbortSignal;
    readonly blob: Blob;
    readonly onProgress: (state: { readonly done: number; readonly total: number }) => void;
  },
): Promise<Response> {
  return new Promise((resolve, reject) => {
    if (RequestOfBrowser === undefined) {
      throw new TypeError("Cannot send: this upload method requires a browser");
    }
    const request = new RequestOfBrowser();
    request.open(method, url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    const abort = () => request.abort();
    signal.addEventListener("abort", abort);
    request.onloadend = () => signal.removeEventListener("abort", abort);
    request.onabort = () => reject(signal.reason);
    request.onerror = () => reject(new TypeError("Failed to send"));
    request.upload.onprogress = ({ loaded }) => onProgress({ done: loaded, total: blob.size });
    request.onload = () => resolve(answerOf(request));
    if (signal.aborted) reject(signal.reason);
    // A slice has no type. The browser's guess would otherwise be stored as the file's type.
    else request.send(blob.slice());
  });
}

function answerOf(request: BrowserRequest): Response {
  const lines = request.getAllResponseHeaders().split("\r\n").filter((line) => line !== "");
  const headers = lines.map((line): [string, string] => {
    const at = line.indexOf(":");
    return [line.slice(0, at), line.slice(at + 1).trim()];
  });
  return new Response(request.responseText, { status: request.status, headers });
}
