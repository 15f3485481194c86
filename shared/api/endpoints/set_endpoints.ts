// The operations on file sets with Merkle proofs.

import * as v from "valibot";
import { setJsonBytesMax, setMembersMax } from "../../base/limits.ts";
import { bytesType, declareApi } from "../endpoint.ts";
import { text, whole } from "../fields.ts";
import { optional, pageParameters, required, staleParameter, withDefault } from "../parameters.ts";
import {
  addedAnswer,
  addedManyAnswer,
  batchBody,
  memberAnswer,
  setAnswer,
  setListAnswer,
} from "../set_answers.ts";

/** One member as hex. Unknown fields are ignored. */
const memberBody = v.object({ content: v.string(), setCount: v.number() });
const params = { id: required(text, "The set's ID") };
const memberParams = {
  ...params,
  // Any text passes, because an index that the set lacks has an error code of its own.
  index: required(v.union([whole(0, setMembersMax - 1), text]), "The member's position in the set"),
};
const [count, countMeaning] = [whole(1, setMembersMax), "The number of members in the set"];
const query = { stale: staleParameter };

/** The operations, by their IDs. */
export const setApi = declareApi("File sets", {
  listSets: {
    at: "GET /api/sets",
    summary: "File sets",
    access: "admin",
    query: {
      prefix: withDefault(text, "", "Selects the sets whose IDs begin with this"),
      ...pageParameters,
    },
    gives: setListAnswer,
  },
  getSet: {
    at: "GET /api/sets/:id",
    summary: "A set's Merkle root, or its missing members",
    access: "admin",
    params,
    query,
    gives: setAnswer,
  },
  deleteSet: {
    at: "DELETE /api/sets/:id",
    summary: "Deletes a set",
    access: "admin",
    params,
  },
  addMembers: {
    at: "POST /api/sets/:id",
    summary: "Adds files to a set, from a JSON array or from form parts named by index",
    access: "admin",
    params,
    query: { count: optional(count, `${countMeaning}; required with a form`) },
    body: batchBody,
    bodyBytesMax: setJsonBytesMax,
    takes: "multipart/form-data",
    gives: addedManyAnswer,
  },
  getMember: {
    at: "GET /api/sets/:id/files/:index",
    summary: "One file of a complete set, with its Merkle proof",
    access: "admin",
    params: memberParams,
    query,
    gives: memberAnswer,
    statuses: [200, 206, 304],
    head: true,
  },
  putMember: {
    at: "PUT /api/sets/:id/files/:index",
    summary: "Adds a file of any size to a set",
    access: "admin",
    params: memberParams,
    query: { count: required(count, countMeaning) },
    takes: bytesType,
    gives: addedAnswer,
  },
  addHexMember: {
    at: "POST /api/sets/:id/files/:index",
    summary: "Adds a file to a set; the JSON body has the content in hex and the set's file count",
    access: "admin",
    params: memberParams,
    body: memberBody,
    bodyBytesMax: setJsonBytesMax,
    gives: addedAnswer,
  },
});
