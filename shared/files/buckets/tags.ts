// Tags of objects and buckets. Those of an object are in a header of its version, in the form of a
// query, so nodes that know no tags keep them.

import * as v from "valibot";
import { urlComponent } from "../../base/well_formed.ts";

/** The header of a file that has its tags. */
export const tagsHeader = "skyring-tags";

/** Keys and values, in the order of their keys. */
export const tagsShape = v.array(v.tuple([v.string(), v.string()]));
/** A list of tags. */
export type Tags = v.InferOutput<typeof tagsShape>;

/** The tags in a query. @throws {URIError} when it is not percent-encoded UTF-8 */
export function readTags(query: string): Tags {
  const plain = (text: string) => decodeURIComponent(text.replaceAll("+", " "));
  return query.split("&").filter((pair) => pair !== "").map((pair) => {
    const [key = "", ...value] = pair.split("=");
    return [plain(key), plain(value.join("="))];
  });
}

/** Tags as a query. */
export function tagsText(tags: Tags): string {
  return tags.map((tag) => tag.map((text) => urlComponent(text)).join("="))
    .join("&");
}

/** The tags of a file. */
export function tagsOf(
  { headers }: { readonly headers?: Readonly<Record<string, string>> | undefined },
): Tags {
  return readTags(headers?.[tagsHeader] ?? "");
}
