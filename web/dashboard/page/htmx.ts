// The types of what the dashboard uses of htmx, which is a script of its own.

/** A request of htmx, as its events describe it. */
export interface HtmxRequest {
  readonly sourceElement: Element;
  readonly request?: { readonly method: string; readonly action: string };
  readonly response?: { readonly status: number; readonly raw: Response };
  readonly text?: string;
}

interface Htmx {
  process(root: Element): void;
  swap(
    task: { text: string; swap: string; target: Element; sourceElement: Element },
  ): Promise<void>;
}

/** The library. */
export function htmx(): Htmx {
  return Reflect.get(globalThis, "htmx");
}

/** Listens for an event of htmx that belongs to a request or a swap. */
export function onHtmx(name: string, listener: (sent: HtmxRequest, event: Event) => void): void {
  document.addEventListener(`htmx:${name}`, (event) => {
    const sent: HtmxRequest | undefined = (event as CustomEvent).detail?.ctx;
    if (sent !== undefined) listener(sent, event);
  });
}
