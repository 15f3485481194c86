// Filters the headers that pass through a gateway.
//
// Authorization and cookies pass unchanged. The gateway has already checked Host, Origin and
// Sec-Fetch-Site by the node's own rules. So Host becomes the node's, Origin is dropped, and
// Sec-Fetch-Site tells whether one of our own pages asks. X-Forwarded-* is dropped, because it
// describes proxies in front of the gateway. gateway_word.ts tells the node what it must know about
// the visitor.

import { fieldsOf, type HeaderFields } from "../../api/http/plain_headers.ts";
import { gatewayHeader } from "../../api/app/gateway_word.ts";
import {
  connectionOptions,
  headersForNode,
  hopByHop,
} from "../../../shared/peer/forwarded_headers.ts";

/** The request's headers for the node, without Host, and with the sealed `word`. */
export function requestHeaders(headers: Headers, word?: string): Record<string, string> {
  const passed = headersForNode(headers, headers.get("host"));
  if (word !== undefined) passed[gatewayHeader] = word;
  return passed;
}

/** The answer's headers for the client. @throws never */
export function answerHeaders(headers: Headers): HeaderFields {
  const dropped = connectionOptions(headers);
  const fields = fieldsOf(headers);
  const passed: HeaderFields = {};
  for (const name in fields) {
    if (!hopByHop.has(name) && !dropped.has(name)) passed[name] = fields[name];
  }
  return passed;
}
