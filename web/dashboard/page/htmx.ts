// What the dashboard uses of htmx, which is a script of its own.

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

/**
 * Replaces an element's children with parsed nodes, as htmx does with a response.
 *
 * The nodes must not be serialized for that. Older browsers leave `<` unescaped in attributes, and
 * htmx rewrites tags in the text before it parses it, so a file's name would become markup.
 */
export function swapChildren(target: Element, nodes: Iterable<Node>): Promise<void> {
  const fillFragment = (event: Event): void => {
    const [task]: [{ fragment: DocumentFragment }] = (event as CustomEvent).detail.tasks;
    task.fragment = document.createDocumentFragment();
    task.fragment.append(...nodes);
  };
  // swap() dispatches this event before it first yields, so the listener sees no other swap.
  target.addEventListener("htmx:before:swap", fillFragment, { once: true });
  return htmx().swap({ text: "", target, sourceElement: target, swap: "innerHTML settle:0" });
}

/** Listens for an event of htmx that belongs to a request or a swap. */
export function onHtmx(name: string, listener: (sent: HtmxRequest, event: Event) => void): void {
  document.addEventListener(`htmx:${name}`, (event) => {
    const sent: HtmxRequest | undefined = (event as CustomEvent).detail?.ctx;
    if (sent !== undefined) listener(sent, event);
  });
}
