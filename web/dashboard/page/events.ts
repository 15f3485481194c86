// The events by which the parts of a page, and scripts of other bundles, tell each other what
// happened. The document outlives its pages, so a module starts once and follows these.

import type { TabOrder, WorkerWord } from "../../tab/messages.ts";

/** How the user came to a page. */
export interface Arrival {
  /** The page has a form that the node has just refused. */
  readonly isRefusal: boolean;
  /** By Back or Forward. */
  readonly isReturn: boolean;
}

/** The detail of each event. Its name in the document begins with `skyring-`. */
interface Details {
  /** The current page is about to be replaced. */
  leave: null;
  /** Another page is shown. */
  page: Arrival;
  /** The node has accepted this form. */
  accepted: HTMLFormElement;
  /** This page could not be loaded. */
  unreachable: URL;
  /** The grid has got more tiles. */
  rows: null;
  /** A command for the worker that seeds; null asks for its state. */
  "tab-order": TabOrder | null;
  "tab-word": WorkerWord;
}

/** Dispatches an event on the document. */
export function emit<Name extends keyof Details>(name: Name, detail: Details[Name]): void {
  document.dispatchEvent(new CustomEvent(`skyring-${name}`, { detail }));
}

/** Listens for as long as the document lasts. */
export function on<Name extends keyof Details>(
  name: Name,
  listener: (detail: Details[Name]) => void,
): void {
  document.addEventListener(`skyring-${name}`, (event) => listener((event as CustomEvent).detail));
}

/** Calls `listener` now, and for each later page. */
export function onEachPage(listener: () => void): void {
  on("page", listener);
  listener();
}

/** Listens for the submission of the logout form. */
export function onLogout(listener: (form: HTMLFormElement, event: SubmitEvent) => void): void {
  document.addEventListener("submit", (event) => {
    const form = event.target;
    if (form instanceof HTMLFormElement && form.matches("[action='/logout']")) {
      listener(form, event);
    }
  });
}
