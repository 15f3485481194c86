// Tags as S3 clients send and get them: as XML, or in the header `x-amz-tagging`.

import { Buffer } from "node:buffer";
import { readTags, type Tags, tagsHeader, tagsText } from "../../../shared/files/buckets/tags.ts";
import { childrenOf, type Element, element, text } from "../http/xml.ts";
import { S3Error } from "./s3_error.ts";
import { headerOf, type WireRequest } from "./signature.ts";

const objectTagsMax = 10;
const keyCharactersMax = 128;
const valueCharactersMax = 256;

/** The tags of a `Tagging` document. @throws {S3Error} InvalidTag, MalformedXML */
export function tagSetIn(root: Element, most: number = objectTagsMax): Tags {
  const [set] = childrenOf(root, "TagSet");
  if (set === undefined) {
    throw new S3Error("MalformedXML", "Cannot read the tags: TagSet is missing");
  }
  return checked(tagsIn(set), most);
}

/** The `Tag` children of an element. */
export function tagsIn(parent: Element): Tags {
  const part = (tag: Element, name: string) => childrenOf(tag, name)[0]?.text ?? "";
  return childrenOf(parent, "Tag").map((tag) => [part(tag, "Key"), part(tag, "Value")]);
}

/** The tags that come with an upload. @throws {S3Error} InvalidTag */
export function tagsAskedBy(request: WireRequest): Tags {
  const query = Buffer.from(headerOf(request, "x-amz-tagging") ?? "", "latin1").toString();
  try {
    return checked(readTags(query), objectTagsMax);
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
    throw new S3Error("InvalidTag", "Cannot read x-amz-tagging: it is not percent-encoded UTF-8");
  }
}

function checked(tags: Tags, most: number): Tags {
  const isSound = tags.length <= most && new Map(tags).size === tags.length &&
    tags.every(([key, value]) =>
      key !== "" && key.length <= keyCharactersMax && value.length <= valueCharactersMax
    );
  if (isSound) {
    return tags.toSorted(([one], [other]) => one < other ? -1 : 1);
  }
  throw new S3Error(
    "InvalidTag",
    `Cannot use these tags: expected at most ${most} tags, with unique keys of 1 to ` +
      `${keyCharactersMax} characters and values of up to ${valueCharactersMax} characters`,
  );
}

/** The headers of a file that keep these tags. */
export function tagHeaders(tags: Tags): Record<string, string> {
  return tags.length === 0 ? {} : { [tagsHeader]: tagsText(tags) };
}

/** Tags as `Tag` elements. */
export function tagsXml(tags: Tags): string[] {
  return tags.map(([key, value]) => element("Tag", text("Key", key), text("Value", value)));
}

/** Tags as a `TagSet`. */
export function tagSetXml(tags: Tags): string {
  return element("TagSet", ...tagsXml(tags));
}
