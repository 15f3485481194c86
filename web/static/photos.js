// The grid of pictures (web/pages/files/photo_grid.tsx): loads the thumbnails that are in sight,
// adds the next page while one scrolls, and has the viewer. Pages of links contain it, so it needs
// no other script than video_frame.js. Only the dashboard has kept_frames.js.

(() => {
  const grid = () => document.getElementById("photos");
  const pages = () => document.querySelector("[data-pages]");
  /** @returns {HTMLAnchorElement | null} */
  const nextLink = () => document.querySelector("[data-pages] [rel=next]");
  const [loaded] = /** @type {PerformanceNavigationTiming[]} */ (
    performance.getEntriesByType("navigation")
  );
  const hasFewConnections = !/^h[23]/.test(loaded?.nextHopProtocol ?? "");
  const swipePixels = 50;
  const videoControlsPixels = 80;
  const tilesShownMax = 300;
  const retryMs = 5_000;
  /** @type {(url: string) => Promise<string | undefined>} */
  const drawFirstFrame = Reflect.get(globalThis, "skyringDrawFirstFrame");
  /** @typedef {Promise<string | undefined>} Frame */
  /** @type {((cid: string, draw: () => Frame) => Frame) | undefined} */
  const keptFrame = Reflect.get(globalThis, "skyringKeptFrame");

  // ---- thumbnails. The style sheet hides them, so the browser asks for none by itself.
  /** @type {WeakSet<Element>} */
  const asked = new WeakSet();
  let loading = 0;
  let isDrawingVideo = false;
  let frame = 0;

  /** A new thumbnail takes a moment, and must not hold the connections that others need. */
  function loadsMax() {
    if (!hasFewConnections) return 6;
    return viewer.open || document.getElementById("uploads")?.hasAttribute("data-busy") ? 1 : 3;
  }

  function loadSoon() {
    frame ||= requestAnimationFrame(load);
  }

  function load() {
    cancelAnimationFrame(frame);
    frame = 0;
    const list = grid();
    if (list === null) return;
    const tiles = list.children;
    const { columns, pitch, top } = rowsOf(list);
    /** @param {number} index */
    const topOf = (index) =>
      index < tiles.length ? top + Math.floor(index / columns) * pitch : Infinity;
    const row = Math.max(0, Math.floor(-top / pitch));
    hideFar(list, { row, columns, pitch });
    const first = row * columns;
    for (let at = first; loading < loadsMax() && topOf(at) < 2 * innerHeight; at++) {
      const picture = tiles[at]?.querySelector("img");
      if (picture && !asked.has(picture)) loadOne(picture);
      // A video costs far more than a thumbnail, so only visible ones are loaded, one at a time.
      if (isDrawingVideo || viewer.open || topOf(at) >= innerHeight) continue;
      const video = tiles[at]?.querySelector("[data-kind=video]");
      if (video && !asked.has(video)) loadVideoTile(video);
    }
    if (topOf(tiles.length - 1) < 3 * innerHeight) loadMore();
  }

  /** `pitch` is the distance between two rows. @param {HTMLElement} list */
  function rowsOf(list) {
    const { gridTemplateColumns, rowGap } = getComputedStyle(list);
    const tile = list.children[Number(list.dataset["first"] ?? 0)]?.getBoundingClientRect();
    const pitch = (tile?.height ?? 0) + parseFloat(rowGap);
    const { top } = list.getBoundingClientRect();
    return { columns: gridTemplateColumns.split(" ").length, pitch, top };
  }

  /**
   * Thousands of tiles would make every frame slow, so padding stands for those far out of sight.
   * @param {HTMLElement} list @param {{ row: number, columns: number, pitch: number }} at
   */
  function hideFar(list, { row, columns, pitch }) {
    const { length } = list.children;
    const [rows, block] = [Math.ceil(length / columns), Math.ceil(innerHeight / pitch) + 2];
    const from = Math.max(0, Math.floor(Math.min(row, rows - 1) / block) - 1) * block;
    const to = Math.min(rows, from + 4 * block);
    const shown = [from, to, length, columns, Math.round(pitch)].join();
    if (length <= tilesShownMax || list.dataset["shown"] === shown) return;
    list.dataset["shown"] = shown;
    list.dataset["first"] = String(from * columns);
    [...list.children].forEach((tile, index) =>
      tile.toggleAttribute("hidden", index < from * columns || index >= to * columns)
    );
    list.style.paddingBlock = `${from * pitch}px ${(rows - to) * pitch}px`;
  }

  /** @param {HTMLImageElement} picture */
  async function loadOne(picture) {
    asked.add(picture);
    loading++;
    picture.loading = "eager";
    if (picture.dataset["src"]) picture.src = picture.dataset["src"];
    const isShown = await picture.decode().then(() => true, () => picture.naturalWidth > 0);
    picture.classList.toggle("is-shown", isShown);
    loading--;
    loadSoon();
  }

  /** @param {Element} link */
  async function loadVideoTile(link) {
    asked.add(link);
    loading++;
    isDrawingVideo = true;
    const cid = link.getAttribute("data-cid");
    // The frame is kept under the listed CID, and the file may have been replaced since.
    const url = `${link.getAttribute("data-photo")}${cid ? `?version=${cid}` : ""}`;
    // Browsers report a broken connection like an unknown format, so any failure is retried once.
    const draw = async () => await drawFirstFrame(url) ?? await drawFirstFrame(url);
    const src = await (cid && keptFrame ? keptFrame(cid, draw) : draw());
    if (src !== undefined) {
      const picture = make("img", { src, alt: "", className: "is-shown", draggable: false });
      asked.add(picture);
      link.querySelector(".thumb")?.append(picture);
    }
    isDrawingVideo = false;
    loading--;
    loadSoon();
  }

  // ---- further pages
  /** @type {Promise<void> | undefined} */
  let adding;
  let failedAt = -retryMs;

  function loadMore() {
    const link = nextLink();
    if (link === null || performance.now() - failedAt < retryMs) return undefined;
    return adding ??= addPage(link)
      .catch(() => void (failedAt = performance.now())) // the link still leads there
      .finally(() => {
        adding = undefined;
        loadSoon();
      });
  }

  /** @param {HTMLAnchorElement} link */
  async function addPage(link) {
    const { href } = link;
    const answer = await fetch(href, { headers: { accept: "text/html" } });
    // Only the body: the style in the head of a link's page would be parsed again.
    const text = (await answer.text()).replace(/^[^]*?<body/, "<body");
    const page = new DOMParser().parseFromString(text, "text/html");
    const tiles = page.getElementById("photos")?.children;
    if (!answer.ok || tiles === undefined) throw new Error("Cannot load the next page");
    if (nextLink()?.href !== href) return;
    // In each frame, the browser would look whether each lazy picture has come into sight.
    for (const picture of page.images) {
      picture.dataset["src"] = picture.getAttribute("src") ?? "";
      picture.removeAttribute("src");
      picture.removeAttribute("loading");
    }
    grid()?.append(...[...tiles].filter(({ id }) => document.getElementById(id) === null));
    const following = page.querySelector("[data-pages] [rel=next]")?.getAttribute("href");
    pages()?.querySelector("span")?.remove();
    if (following) nextLink()?.setAttribute("href", following);
    else nextLink()?.remove();
    // A poll knows only the first page.
    for (const kept of [grid(), pages()]) kept?.setAttribute("hx-morph-skip", "");
    document.dispatchEvent(new CustomEvent("skyring-rows"));
  }

  document.addEventListener("htmx:before:swap", () => {
    const isInUse = document.querySelector(".tile :checked, .viewer[open]") !== null;
    if (isInUse || scrollY > innerHeight) return;
    for (const kept of [grid(), pages()]) kept?.removeAttribute("hx-morph-skip");
  });
  document.addEventListener("htmx:after:swap", loadSoon);
  addEventListener("scroll", loadSoon, { passive: true });
  addEventListener("resize", loadSoon);
  loadSoon();

  // ---- the viewer
  /** @type {HTMLAnchorElement | undefined} */
  let current;
  /** @returns {HTMLAnchorElement[]} */
  const photos = () => [...document.querySelectorAll(/** @type {"a"} */ ("a[data-photo]"))];

  /**
   * @template {keyof HTMLElementTagNameMap} Tag
   * @param {Tag} tag @param {Partial<HTMLElementTagNameMap[Tag]>} fields @param {Node[]} children
   */
  function make(tag, fields, ...children) {
    const element = Object.assign(document.createElement(tag), fields);
    element.append(...children);
    return element;
  }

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

  /** @param {HTMLAnchorElement} link */
  function show(link) {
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

  /** @param {boolean} isOffered */
  function offerOriginal(isOffered) {
    if (!isOffered && document.activeElement === original) close.focus();
    original.hidden = !isOffered;
  }

  /** Replaces the viewer's content, and stops its downloads. @param {Element[]} elements */
  function setStage(...elements) {
    const removed = [...stage.children].filter((child) => !elements.includes(child));
    stage.replaceChildren(...elements);
    for (const element of removed) {
      element.removeAttribute("src");
      if (element instanceof HTMLVideoElement) element.load();
    }
  }

  /** The URL of a picture at the screen's size. @param {HTMLAnchorElement} link */
  function sourceOf({ dataset: { preview, photo = "" } }) {
    const pixels = Math.ceil(Math.min(screen.width, screen.height) * devicePixelRatio) || 1;
    return preview === undefined ? photo : `${preview}&screen=${pixels}`;
  }

  /** @param {HTMLAnchorElement} link */
  const thumbnailOf = (link) => link.querySelector("img.is-shown")?.getAttribute("src");

  /**
   * Creates a picture for the stage. The style sheet needs its proportions, so that the backdrop of
   * a transparent picture does not fill the whole stage.
   * @param {string} src @param {string} alt
   */
  function makePicture(src, alt) {
    const picture = make("img", { src, alt, draggable: false });
    picture.addEventListener("load", () => {
      picture.style.setProperty("--ratio", `${picture.naturalWidth / picture.naturalHeight || 1}`);
      picture.classList.add("is-loaded");
    });
    return picture;
  }

  /**
   * Loads a picture on top of the current one. Calls neither callback if the user has moved on.
   * @param {string} src @param {{ onLoad?: () => void, onError: () => void }} callbacks
   */
  function overlay(src, { onLoad, onError }) {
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

  /** @param {HTMLAnchorElement} link @param {HTMLAnchorElement | undefined} following */
  function showPicture(link, following) {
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

  function showOriginal() {
    offerOriginal(false);
    note.textContent = "Loading the original…";
    overlay(download.href, {
      onLoad: () => note.textContent = "",
      onError: () =>
        note.textContent = "This browser cannot show the original. Download it instead.",
    });
  }

  /** @param {HTMLAnchorElement} link */
  function showVideo(link) {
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

  /** @param {string} textContent */
  function showFailure(textContent) {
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

  /** @param {number} by */
  async function step(by) {
    if (by > 0 && photos().at(-1) === current) await loadMore();
    const all = photos();
    const link = all[all.findIndex(({ href }) => href === current?.href) + by];
    if (link !== undefined && viewer.open) show(link);
  }

  document.addEventListener("click", (event) => {
    const link = event.target instanceof Element ? event.target.closest("a[data-photo]") : null;
    const isPlain = !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
    if (!(link instanceof HTMLAnchorElement) || !isPlain) return;
    event.preventDefault();
    document.body.append(viewer);
    show(link);
    viewer.showModal();
  });
  original.addEventListener("click", showOriginal);
  previous.addEventListener("click", () => step(-1));
  next.addEventListener("click", () => step(1));
  close.addEventListener("click", () => viewer.close());
  details.addEventListener("click", () => viewer.close());
  viewer.addEventListener("close", () => {
    setStage();
    const [list, tile] = [grid(), current?.parentElement];
    if (list !== null && tile?.hidden) {
      const { columns, pitch, top } = rowsOf(list);
      scrollBy(0, top + Math.floor([...list.children].indexOf(tile) / columns) * pitch);
      load();
    }
    current?.focus();
    loadSoon();
  });
  document.addEventListener("skyring-leave", () => viewer.close());
  addEventListener("keydown", ({ key, altKey, metaKey, target }) => {
    // A focused video uses the arrow keys to seek.
    if (!viewer.open || altKey || metaKey || target instanceof HTMLVideoElement) return;
    if (key === "ArrowLeft" || key === "ArrowRight") step(key === "ArrowLeft" ? -1 : 1);
  });

  /** @type {PointerEvent | undefined} */
  let pressed;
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
})();
