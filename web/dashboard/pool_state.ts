// Keeps the pool's state in the header, the title and the favicon up to date, even in a hidden tab.
// It does not use htmx, which would leave a half-filled form for the login page after a logout.

const everyMs = { visible: 2_000, hidden: 15_000 };
/** One request can fail because of an upload, or while the browser wakes up. */
const failuresMax = 2;
let askedAt = Date.now();
let isAsking = false;
let failures = 0;

const shown = () => document.getElementById("pool-state");

/** Starts the polls. */
export function startPoolState(): void {
  setInterval(() => {
    if (isOlderThan(document.hidden ? everyMs.hidden : everyMs.visible)) refresh();
  }, 500);
  document.addEventListener("member", refresh);
  // The pause keeps the two polls from triggering each other without end.
  document.addEventListener("htmx:after:swap", () => disagrees() && isOlderThan(250) && refresh());
}

async function refresh(): Promise<void> {
  if (isAsking || shown()?.hidden !== false) return;
  isAsking = true;
  askedAt = Date.now();
  try {
    const response = await fetch("/ui/part/state", { signal: AbortSignal.timeout(15_000) });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    const next = page.getElementById("pool-state");
    if (next !== null) {
      failures = 0;
      show(next);
    } else if (response.status === 401 || response.status === 403) {
      showUnknown("");
    } else if (++failures >= failuresMax) {
      showUnknown("No connection");
    }
  } catch {
    if (++failures >= failuresMax) showUnknown("No connection");
  } finally {
    isAsking = false;
  }
}

function show(next: HTMLElement): void {
  const state = shown();
  if (state === null) return;
  for (const name of ["title", "icon"]) state.dataset[name] = next.dataset[name];
  state.className = next.className;
  state.querySelector("svg")?.replaceWith(next.querySelector("svg") ?? "");
  // A screen reader announces a live region whenever it is written, even with the same text.
  for (const selector of ["[data-word]", "[data-figure]"]) {
    const [old, text] = [
      state.querySelector(selector),
      next.querySelector(selector)?.textContent,
    ];
    if (old !== null && old.textContent !== text) old.textContent = text ?? "";
  }
  // htmx may have replaced the document's title, so its current prefix is unknown.
  const title = state.parentElement?.dataset["pageTitle"];
  document.title = `${next.dataset["title"] ?? ""}${title} · Skyring`;
  const [link, icon] = [document.querySelector("link[rel=icon]"), next.dataset["icon"] ?? ""];
  if (link?.getAttribute("href") !== icon) link?.setAttribute("href", icon);
  if (disagrees()) {
    document.getElementById("live")?.dispatchEvent(new CustomEvent("pool-changed"));
  }
}

/** An old state must not look current. Without a word, polls end. */
function showUnknown(word: string): void {
  const state = shown();
  const next = state?.cloneNode(true);
  if (state === null || !(next instanceof HTMLElement)) return;
  next.className = "pool-state is-off";
  next.querySelector("svg")?.setAttribute("class", "glyph is-off");
  next.querySelector("[data-word]")?.replaceChildren(word);
  next.querySelector("[data-figure]")?.replaceChildren();
  Object.assign(next.dataset, { title: word && `${word} · `, icon: "/static/icon.svg" });
  show(next);
  state.hidden = word === "";
}

/** Whether the overview's headline, which has its own poll, shows another state. */
function disagrees(): boolean {
  const word = document.querySelector(".health[data-word]")?.getAttribute("data-word");
  return failures === 0 && word !== undefined &&
    word !== shown()?.querySelector("[data-word]")?.textContent;
}

const isOlderThan = (ms: number) => Math.abs(Date.now() - askedAt) >= ms;
