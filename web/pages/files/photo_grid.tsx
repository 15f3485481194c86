// Files and folders as tiles, pictures with their thumbnails. The dashboard and the pages of links
// share it. web/static/photos.js adds the viewer, and loads the next page while one scrolls.

import type { Child } from "hono/jsx";
import { mayHaveThumbnail } from "../../../shared/files/thumbnails/thumbnail_rules.ts";
import { iconOf, isShownPicture } from "../../../shared/files/file_kind.ts";

/** A picture that the node cannot decode, such as SVG, is its own thumbnail up to this size. */
const ownThumbnailBytesMax = 1e6;

interface TileProps {
  /** Stays the same as long as the file does, so that a poll leaves the tile alone. */
  readonly id: string;
  /** As it is shown. A folder's name ends with a slash. */
  readonly name: string;
  /** The page of the file or folder. */
  readonly href: string;
  /** A file's size, and the addresses of its bytes and of its thumbnail. */
  readonly file?:
    | { readonly size: number; readonly bytes: string; readonly thumbnail: string }
    | undefined;
  /** The box that selects it. */
  readonly children?: Child;
}

/** The list around tiles. Links to other pages of it belong into an element `[data-pages]`. */
export function PhotoGrid({ children }: { readonly children?: Child }) {
  return <ul id="photos" class="photos" aria-label="Files">{children}</ul>;
}

/** One file or folder. */
export function Tile({ id, name, href, file, children }: TileProps) {
  const isShown = file !== undefined && isShownPicture({ name, size: file.size });
  const thumbnail = !isShown
    ? undefined
    : mayHaveThumbnail({ name, size: file.size })
    ? file.thumbnail
    : file.size <= ownThumbnailBytesMax
    ? file.bytes
    : undefined;
  return (
    <li id={id} class="tile" hx-morph-skip>
      <a href={href} title={name} data-photo={isShown ? file.bytes : undefined}>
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

/** The icon before a name in a table. */
export function Icon({ name }: { readonly name: string }) {
  return <span class={`icon icon-${iconOf(name)}`}></span>;
}
