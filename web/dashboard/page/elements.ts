// Finds and creates elements. Text never becomes markup or code here.

/** All elements of the document that match. */
export function all<Found extends Element = HTMLElement>(selector: string): Found[] {
  return [...document.querySelectorAll<Found>(selector)];
}

/** The target of an event or its nearest ancestor that matches. */
export function closest<Found extends Element = HTMLElement>(
  { target }: Event,
  selector: string,
): Found | null {
  return target instanceof Element ? target.closest<Found>(selector) : null;
}

/** Whether a click asks for neither another tab nor a download. */
export function isPlainClick({ button, ctrlKey, metaKey, shiftKey, altKey }: MouseEvent): boolean {
  return button === 0 && !(ctrlKey || metaKey || shiftKey || altKey);
}

/** A new element with these properties and children. */
export function make<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  fields: Partial<HTMLElementTagNameMap[Tag]>,
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag] {
  const element = Object.assign(document.createElement(tag), fields);
  element.append(...children);
  return element;
}

/** A button that submits no form. */
export function button(label: string, onclick: () => void, look = "btn"): HTMLButtonElement {
  return make("button", { type: "button", className: look, onclick }, label);
}

/** Runs a script of this origin, even if it has run before. @returns whether it was loaded */
export function loadScript(src: string): Promise<boolean> {
  const script = make("script", { src });
  return new Promise<boolean>((resolve) => {
    script.onload = () => resolve(true);
    script.onerror = () => resolve(false);
    document.head.append(script);
  }).finally(() => script.remove());
}

/** Parses a page without its inline style, which would be reported as a violation of the policy. */
export function parsePage(text: string): Document {
  return new DOMParser().parseFromString(text.replace(/<style>[^]*?<\/style>/, ""), "text/html");
}

/** Whether the browser uses HTTP/1.1, and so has only six connections to the node. */
export function hasFewConnections(): boolean {
  const [load] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  return !/^h[23]/.test(load?.nextHopProtocol ?? "");
}
