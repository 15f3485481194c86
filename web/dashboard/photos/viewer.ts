// The viewer of the grid's pictures and videos. While it is open, it has a history entry of its
// own, so that Back closes it and does not leave the folder.

import { closest, isPlainClick, make } from "../page/elements.ts";
import { on, onEachPage } from "../page/events.ts";
import { focusTile, loadMore, nextLink } from "./grid.ts";

const swipePixels = 50;
const videoControlsPixels = 80;

/** Whether the viewer was closed, and the browser has yet to leave its history entry. */
let isGoingBack = false;
let scrollRestoration: ScrollRestoration | undefined;
let current: HTMLAnchorElement | undefined;
const photos = () => [...document.querySelectorAll<HTMLAnchorElement>("a[data-photo]")];

const title = make("b", { className: "clip" });
const place = make("span", { className: "soft" });
const note = make("span", { className: "viewer-note", role: "status" });
const original = make("button", { className: "btn", textContent: "Original" });
const details = make("a", { className: "btn", textContent: "Details" });
const download = make("a", { className: "btn", textContent: "Download", download: "" });
const close = make("button", { className: "btn", textContent: "Close", autofocus: true });
const previous = make("button", { className: "btn", textContent: "‹", ariaLabel: "Previous" });
const next = make("button", { className: "btn", textContent: "›", ariaLabel: "Next" });
const stage = make("div", { className: "viewer-stage" });
const caption = make("p", { role: "status" }, title, place);
const viewer = make(
  "dialog",
  { className: "viewer", ariaLabel: "Picture viewer" },
  make("div", { className: "viewer-bar" }, caption, original, details, download, close),
  note,
  stage,
  make("div", { className: "viewer-steps" }, previous, next),
);

/** Makes a click on a tile open the viewer. */
export function startViewer(): void {
  // A browser may keep the entry's state when the same address is opened again.
  const [load] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  if (load?.type !== "back_forward" && history.state?.photo !== undefined) {
    history.replaceState({ ...history.state, photo: undefined }, "");
  }
  document.addEventListener("click", (event) => {
    const link = closest<HTMLAnchorElement>(event, "a[data-photo]");
    if (link === null || !isPlainClick(event)) return;
    event.preventDefault();
    open(link);
    if (!isGoingBack) addEntry();
  });
  original.addEventListener("click", showOriginal);
  previous.addEventListener("click", () => step(-1));
  next.addEventListener("click", () => step(1));
  close.addEventListener("click", () => viewer.close());
  // Back from the file's page returns to the picture.
  details.addEventListener("click", () => {
    history.replaceState({ ...history.state, photo: current?.href }, "");
  });
  viewer.addEventListener("close", () => {
    // This event is late, so the viewer may be open again, or its page gone.
    if (viewer.open) return;
    setStage();
    if (viewer.isConnected) focusTile(current);
    current = undefined;
    if (!viewer.isConnected || isGoingBack || history.state?.photo === undefined) return;
    isGoingBack = true;
    history.back();
  });
  on("leave", () => {
    viewer.close();
    viewer.remove();
  });
  addEventListener("popstate", () => {
    const isReopened = isGoingBack && viewer.open;
    isGoingBack = false;
    if (isReopened) addEntry();
    else followEntry();
  });
  on("rows", () => current ?? followEntry());
  // The focus moves once the page is shown, and must not leave the viewer.
  onEachPage(() => setTimeout(followEntry));
  addEventListener("keydown", ({ key, altKey, metaKey, target }) => {
    // A focused video uses the arrow keys to seek.
    if (!viewer.open || altKey || metaKey || target instanceof HTMLVideoElement) return;
    if (key === "ArrowLeft" || key === "ArrowRight") step(key === "ArrowLeft" ? -1 : 1);
  });
  startSwipes();
}

function show(link: HTMLAnchorElement): void {
  current = link;
  const all = photos();
  const index = all.indexOf(link);
  title.textContent = link.title;
  const isAll = document.querySelector("[data-pages] [rel]") === null;
  place.textContent = isAll ? `${index + 1} of ${all.length}` : "";
  details.href = link.href;
  download.href = link.dataset["photo"] ?? "";
  // A disabled button would lose the focus, and with it the keys.
  previous.ariaDisabled = String(index === 0);
  next.ariaDisabled = String(index === all.length - 1 && nextLink() === null);
  note.textContent = "";
  offerOriginal(link.dataset["preview"] !== undefined);
  if (link.dataset["kind"] === "video") showVideo(link);
  else if (link.dataset["kind"] === "picture") showPicture(link, all[index + 1]);
  else showFailure("This picture is too large to show, or its format is not supported.");
}

function offerOriginal(isOffered: boolean): void {
  if (!isOffered && document.activeElement === original) close.focus();
  original.hidden = !isOffered;
}

/** Replaces the viewer's content, and stops its downloads. */
function setStage(...elements: Element[]): void {
  const removed = [...stage.children].filter((child) => !elements.includes(child));
  stage.replaceChildren(...elements);
  for (const element of removed) {
    element.removeAttribute("src");
    if (element instanceof HTMLVideoElement) element.load();
  }
}

/** The URL of a picture at the screen's size. */
function sourceOf({ dataset: { preview, photo = "" } }: HTMLAnchorElement): string {
  const pixels = Math.ceil(Math.min(screen.width, screen.height) * devicePixelRatio) || 1;
  return preview === undefined ? photo : `${preview}&screen=${pixels}`;
}

const thumbnailOf = (link: HTMLAnchorElement) =>
  link.querySelector("img.is-shown")?.getAttribute("src");

/**
 * Creates a picture for the stage. The style sheet needs its proportions, so that the backdrop of
 * a transparent picture does not fill the whole stage.
 */
function makePicture(src: string, alt: string): HTMLImageElement {
  const picture = make("img", { src, alt, draggable: false });
  picture.addEventListener("load", () => {
    picture.style.setProperty("--ratio", `${picture.naturalWidth / picture.naturalHeight || 1}`);
    picture.classList.add("is-loaded");
  });
  return picture;
}

/** Loads a picture on top of the current one. Calls neither callback if the user has moved on. */
function overlay(
  src: string,
  { onLoad, onError }: { onLoad?: () => void; onError: () => void },
): void {
  const picture = makePicture(src, current?.title ?? "");
  picture.addEventListener("load", () => {
    if (!picture.isConnected) return;
    // An original that is still loading on top of this picture must stay.
    const layers = [...stage.children];
    setStage(...layers.slice(layers.indexOf(picture)));
    onLoad?.();
  });
  picture.addEventListener("error", () => {
    if (!picture.isConnected) return;
    picture.remove();
    onError();
  });
  stage.append(picture);
}

function showPicture(link: HTMLAnchorElement, following: HTMLAnchorElement | undefined): void {
  const small = thumbnailOf(link);
  setStage(...small ? [makePicture(small, "")] : []);
  const fail = () => showFailure("This picture cannot be shown. It may be damaged or too large.");
  overlay(sourceOf(link), {
    onLoad() {
      if (following?.dataset["kind"] === "picture") make("img", { src: sourceOf(following) });
    },
    onError() {
      if (link.dataset["preview"] === undefined) return fail();
      // The node may have too little memory for a preview.
      offerOriginal(false);
      overlay(download.href, { onError: fail });
    },
  });
}

function showOriginal(): void {
  offerOriginal(false);
  note.textContent = "Loading the original…";
  overlay(download.href, {
    onLoad: () => note.textContent = "",
    onError: () => note.textContent = "This browser cannot show the original. Download it instead.",
  });
}

function showVideo(link: HTMLAnchorElement): void {
  const video = make("video", {
    controls: true,
    playsInline: true,
    preload: "metadata",
    ariaLabel: link.title,
    src: download.href,
  });
  const poster = thumbnailOf(link);
  if (poster) video.poster = poster;
  const fail = () => video.isConnected && showFailure("This browser cannot play this video.");
  video.addEventListener("error", fail);
  // A browser without the video's codec, such as HEVC, would play only the sound. The player
  // stays, because WebKit may report the size of a playable video late.
  video.onloadeddata = video.onresize = video.ontimeupdate = () => {
    if (!video.isConnected) return;
    const words = video.videoWidth > 0 ? "" : "This browser cannot show this video. Download it.";
    if (note.textContent !== words) note.textContent = words;
  };
  setStage(video);
}

function showFailure(textContent: string): void {
  const { href } = download;
  const save = make("a", {
    className: "btn btn-main",
    textContent: "Download",
    download: "",
    href,
  });
  setStage(
    make("div", { className: "viewer-failure" }, make("p", { textContent, role: "alert" }), save),
  );
}

async function step(by: number): Promise<void> {
  if (by > 0 && photos().at(-1) === current) await loadMore();
  const all = photos();
  const link = all[all.findIndex(({ href }) => href === current?.href) + by];
  if (link !== undefined && viewer.open) show(link);
}

function open(link: HTMLAnchorElement): void {
  document.body.append(viewer);
  show(link);
  viewer.showModal();
}

function addEntry(): void {
  // Otherwise the browser would scroll back to the first picture that was shown.
  scrollRestoration ??= history.scrollRestoration;
  history.scrollRestoration = "manual";
  history.pushState({ ...history.state, photo: current?.href }, "");
}

/** Opens or closes the viewer, as the current history entry says. */
function followEntry(): void {
  const href: string | undefined = history.state?.photo;
  if (href === undefined) {
    viewer.close();
    const earlier = scrollRestoration;
    scrollRestoration = undefined;
    if (earlier === "auto") setTimeout(() => history.scrollRestoration = earlier);
  } else if (!viewer.open && !isGoingBack) {
    const link = photos().find((one) => one.href === href);
    if (link !== undefined) open(link);
  }
}

function startSwipes(): void {
  let pressed: PointerEvent | undefined;
  // A second finger zooms, and in a zoomed picture one finger moves it.
  stage.addEventListener("pointerdown", (event) => {
    const { target, clientY, isPrimary } = event;
    const isOnControls = target instanceof HTMLVideoElement &&
      clientY > target.getBoundingClientRect().bottom - videoControlsPixels;
    pressed = isPrimary && !isOnControls ? event : undefined;
  });
  stage.addEventListener("pointerup", ({ clientX, clientY }) => {
    if (pressed === undefined) return;
    const [across, down] = [clientX - pressed.clientX, clientY - pressed.clientY];
    pressed = undefined;
    if (Math.abs(across) > Math.max(swipePixels, Math.abs(down))) step(across < 0 ? 1 : -1);
  });
  globalThis.visualViewport?.addEventListener("resize", () => {
    stage.classList.toggle("is-zoomed", (globalThis.visualViewport?.scale ?? 1) > 1.05);
  });
}
