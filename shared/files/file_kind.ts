// What a file is, by the ending of its name: its icon, and whether browsers show it as a picture.

import { MiB } from "../base/limits.ts";
import { mayHaveThumbnail } from "./thumbnails/thumbnail_rules.ts";

const endings = {
  image: "jpg jpeg jpe jfif png apng gif webp avif bmp ico svg heic heif hif jxl tif tiff dng " +
    "cr2 cr3 nef arw orf raf rw2 psd xcf",
  video: "mp4 m4v mov mkv webm avi ogv mpg mpeg wmv mts 3gp",
  audio: "mp3 m4a aac flac wav ogg oga opus wma aiff",
  text: "txt md markdown log rtf doc docx odt pdf epub tex ppt pptx odp",
  table: "csv tsv xls xlsx ods parquet",
  code: "json jsonl yaml yml toml ini conf xml html htm css js mjs jsx ts tsx py rb rs go c h cc " +
    "cpp java kt swift sh ps1 sql lua php",
  archive: "zip tar gz tgz bz2 xz zst 7z rar iso dmg deb rpm car",
} as const;

/** Each has an icon in the style sheet. */
export type FileIcon = keyof typeof endings | "folder" | "other";

const icons: ReadonlyMap<string, FileIcon> = new Map(
  Object.entries(endings).flatMap(([icon, all]) =>
    all.split(" ").map((ending) => [ending, icon as FileIcon] as const)
  ),
);
/** A larger picture would slow the page down, so it is offered as a download. */
const shownBytesMax = 64 * MiB;

/** The ending of a name in lower case; all of its last part if that has no dot. */
export function endingOf(name: string): string {
  return name.slice(Math.max(name.lastIndexOf("."), name.lastIndexOf("/")) + 1).toLowerCase();
}

/** The icon of a file, or of a folder if the name ends with a slash. */
export function iconOf(name: string): FileIcon {
  if (name.endsWith("/")) return "folder";
  return (/\.[^/]*$/.test(name) ? icons.get(endingOf(name)) : undefined) ?? "other";
}

/**
 * Whether Finder has made this file for itself: `._NAME` with the attributes of NAME, or a folder's
 * layout. A network drive needs them, but pages that list a folder leave them out.
 */
export function isFinderFile({ name }: { readonly name: string }): boolean {
  return /(^|\/)(\._[^/]*|\.DS_Store)$/.test(name);
}

/** Whether the file is a HEIC photo, which only Safari shows without a node's help. */
export function isHeic(name: string): boolean {
  return /\.(hei[cf]|hif)$/i.test(name);
}

/** Whether the file is a picture or a video, in any format. */
export function isPictureOrVideo(name: string): boolean {
  return iconOf(name) === "image" || iconOf(name) === "video";
}

/** Whether a page can show the file, or its preview, as a picture. A TIFF file has neither. */
export function isShownPicture(file: { readonly name: string; readonly size: number }): boolean {
  return file.size > 0 && file.size <= shownBytesMax && !isFinderFile(file) &&
    (mayHaveThumbnail(file) ||
      /\.(jpe?g|jpe|jfif|a?png|gif|webp|avif|bmp|ico|svg)$/i.test(file.name));
}

/** Whether a folder is better shown as a grid: most of it is pictures or videos. */
export function isAlbum(files: readonly { readonly name: string }[], folders: number): boolean {
  const step = Math.ceil(files.length / 200);
  const sample = files.filter((_, index) => index % step === 0);
  const pictures = sample.filter(({ name }) => isPictureOrVideo(name)).length * step;
  return pictures >= 2 && pictures * 2 > files.length + folders;
}
