// Files and folders as tiles, pictures with their thumbnails. The dashboard and the pages of links
// share it. web/dashboard/photos/ adds the viewer, and loads the next page while one scrolls.

import type { Child } from "hono/jsx";
import { mayHaveThumbnail } from "../../../shared/files/thumbnails/thumbnail_rules.ts";
import { iconOf, isHeic, isShownPicture } from "../../../shared/files/file_kind.ts";

/** A picture that the node cannot decode, such as SVG, is its own thumbnail up to this size. */
const ownThumbnailBytesMax = 1e6;
/** A preview would not be much smaller than a picture of this size. */
const ownPreviewBytesMax = 500e3;

/** A file's size, and the URLs of its content and of its smaller pictures. */
interface TileFile {
  readonly size: number;
  /** Lets the browser keep a video's frame. Links omit it, since their visitors never log out. */
  readonly cid?: string;
  readonly bytes: string;
  readonly thumbnail: string;
  readonly preview: string;
}

/** How the grid and the viewer show a file. The viewer skips files without a `kind`. */
interface Media {
  readonly kind?: "picture" | "video" | "unsupported";
  readonly thumbnail?: string | undefined;
  readonly preview?: string | undefined;
}

interface TileProps {
  /** Stays the same as long as the file does, so that a poll leaves the tile alone. */
  readonly id: string;
  /** As it is shown. A folder's name ends with a slash. */
  readonly name: string;
  /** The page of the file or folder. */
  readonly href: string;
  readonly file?: TileFile | undefined;
  /** The box that selects it. */
  readonly children?: Child;
}

/** The list around tiles. Links to other pages of it belong into an element `[data-pages]`. */
export function PhotoGrid({ children }: { readonly children?: Child }) {
  return <ul id="photos" class="photos" aria-label="Files">{children}</ul>;
}

/** One file or folder. */
export function Tile({ id, name, href, file, children }: TileProps) {
  const { kind, thumbnail, preview }: Media = file === undefined ? {} : mediaOf(name, file);
  return (
    <li id={id} class="tile" hx-morph-skip>
      <a
        href={href}
        title={name}
        data-photo={kind && file?.bytes}
        data-kind={kind}
        data-cid={kind === "video" ? file?.cid : undefined}
        data-preview={preview}
      >
        <span class={`thumb icon-${iconOf(name)}`}>
          {thumbnail !== undefined && (
            <img loading="lazy" src={thumbnail} alt="" draggable="false" />
          )}
        </span>
        <span class="clip">{name}</span>
      </a>
      {children}
    </li>
  );
}

function mediaOf(name: string, { size, bytes, thumbnail, preview }: TileFile): Media {
  if (iconOf(name) === "video") return { kind: "video" };
  if (!isShownPicture({ name, size })) {
    return iconOf(name) === "image" ? { kind: "unsupported" } : {};
  }
  if (!mayHaveThumbnail({ name, size })) {
    return { kind: "picture", thumbnail: size <= ownThumbnailBytesMax ? bytes : undefined };
  }
  // A preview has only the first frame of an animation.
  const needsPreview = isHeic(name) || size > ownPreviewBytesMax && !/\.(gif|apng)$/i.test(name);
  return { kind: "picture", thumbnail, preview: needsPreview ? preview : undefined };
}

/** The icon before a name in a table. */
export function Icon({ name }: { readonly name: string }) {
  return <span class={`icon icon-${iconOf(name)}`}></span>;
}
