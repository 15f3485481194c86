// The operations on share links and upload links.

import * as v from "valibot";
import type { Caller } from "../../access/people/rights.ts";
import { httpJsonBytesMax, namesJsonBytesMax, sharedFilesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { sizeInput } from "../inputs.ts";
import { linkAnswer, linkKinds, linkListAnswer } from "../link_answers.ts";
import { onOff, pageParameters, required } from "../parameters.ts";

const expires = v.pipe(
  v.union([v.number(), v.string()]),
  v.description("When the link stops working, in ms since the epoch or in ISO 8601"),
);
/** A slash ends the names of folders. */
const names = v.pipe(v.array(v.string()), v.minLength(1), v.maxLength(sharedFilesMax));
const linkBody = v.strictObject({
  kind: v.optional(v.picklist(linkKinds), "files"),
  names: v.optional(names),
  name: v.optional(v.pipe(v.string(), v.description("A single name, instead of `names`"))),
  expires,
  password: v.optional(v.string()),
  bytesMax: v.optional(v.pipe(sizeInput, v.minValue(1))),
  crowd: v.optional(
    v.pipe(v.boolean(), v.description("Lets visitors pass the files to each other")),
  ),
  follow: v.optional(
    v.pipe(
      v.boolean(),
      v.description("Serves the current version of one file, instead of this one"),
    ),
  ),
});
const findBody = v.strictObject({ names });
const changeBody = v.strictObject({ expires });

const creation = {
  access: "member",
  body: linkBody,
  bodyBytesMax: namesJsonBytesMax,
  gives: linkAnswer,
  statuses: [201],
} as const;

/** Why a caller may not manage existing links; undefined if they may. */
export function linkRefusalOf({ isLimited }: Caller): string | undefined {
  return isLimited ? "Cannot list or revoke links with a restricted key" : undefined;
}

/** The operations, by their IDs. */
export const linkApi = declareApi("Links", {
  createLink: {
    ...creation,
    at: "POST /api/links",
    summary: "Creates a link that shares files, shares a folder, or accepts uploads",
  },
  // `skyring share` of 0.11.0 calls it.
  createShare: { ...creation, at: "POST /api/shares", summary: "Another name for /api/links" },
  listLinks: {
    at: "GET /api/links",
    summary: "Active links, ordered by initial expiry",
    access: "member",
    refusalOf: linkRefusalOf,
    query: { ...pageParameters, permanent: onOff("Lists only the links that never expire") },
    gives: linkListAnswer,
  },
  findLinks: {
    at: "POST /api/links/find",
    summary: "The active links to some current or deleted files",
    access: "member",
    refusalOf: linkRefusalOf,
    body: findBody,
    bodyBytesMax: namesJsonBytesMax,
    gives: linkListAnswer,
  },
  setLinkExpiry: {
    at: "PATCH /api/links/:id",
    summary: "Changes when a link expires",
    access: "member",
    refusalOf: linkRefusalOf,
    params: { id: required(text, "The link's ID") },
    body: changeBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: linkAnswer,
  },
  revokeLink: {
    at: "DELETE /api/links/:id",
    summary: "Revokes a link. The part of its URL after /s/ also works as its ID",
    access: "member",
    refusalOf: linkRefusalOf,
    params: { id: required(text, "The link's ID") },
  },
});
