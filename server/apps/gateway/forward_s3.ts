// Sends requests for S3 to a node. A signature covers method, target, Host and other headers, so
// they pass as they came, and the node decides who may do what. Downloads that break are not taken
// up here: these clients do it themselves.

import { strangerAt } from "../../../shared/access/memory/request_shares.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import { takeS3Share } from "../../api/http/http_shares.ts";
import { requestKeyHeader } from "../../api/http/requests.ts";
import type { RawRequest, S3Handler } from "../../api/http/raw_request.ts";
import {
  hostCheckedHeader,
  hostCheckedSeal,
  hostedBucket,
  isServedHost,
  isSigned,
  type S3Hosts,
  visitedUrl,
} from "../../api/http/s3_routing.ts";
import { S3Error } from "../../api/s3/s3_error.ts";
import { asS3Error, errorAnswer } from "../../api/s3/s3_answers.ts";
import { plainHeaders } from "../../api/http/plain_headers.ts";
import { causedBy } from "../../api/http/request_end.ts";
import { carry, type ForwardOptions } from "./forward.ts";
import { cdnVisitorHeader, hopByHop } from "../../../shared/peer/forwarded_headers.ts";

/** Any node serves objects. Lists and changes stay at one node, where both are in step. */
const objectTarget = /^\/[^/?]+\/[^?]/;
const hostedTarget = /^\/[^?]/;
/** The key that a signature names. Only a node can verify it. */
const claimedKey = /(?:Credential=|AWSAccessKeyId=|^AWS )([\w-]{1,128})/;

/** The handler of a gateway. */
export function createS3Forward(options: ForwardOptions, hosts: S3Hosts): S3Handler {
  let sealed = { token: "", seal: "" };
  const sealOfHost = () => {
    const { token } = options.nodes;
    if (sealed.token !== token) sealed = { token, seal: hostCheckedSeal({ token }) };
    return sealed.seal;
  };
  return async (request) => {
    const { method, target, signal } = request;
    try {
      const headers = passedHeaders(request);
      headers["x-forwarded-proto"] = visitedUrl(request, hosts).split(":", 1).join();
      const hosted = hostedBucket(headers.host, hosts);
      if (isServedHost(headers.host, hosts)) {
        headers[hostCheckedHeader] = sealOfHost();
      } else if (!isSigned(target, headers.authorization)) {
        throw new S3Error("AccessDenied", "Cannot serve this host: allow it with --allow-host");
      }
      const key = claimedKey.exec(headers.authorization ?? target)?.[1];
      await takeS3Share(request, strangerAt(request.peer ?? "", key));
      const length = headers["content-length"];
      const source = {
        body: (request.body && streamOf(request.body)) as Request["body"],
        headers: plainHeaders({ "content-length": length }),
      };
      const safe = ["GET", "HEAD", "OPTIONS"].includes(method);
      const path = target.replace(/^https?:\/\/[^/]*/i, "");
      const spread = safe && (hosted === undefined ? objectTarget : hostedTarget).test(path);
      const asked = { method, path, headers, signal };
      return await carry(source, { ...options, ...asked, safe, spread, repeatable: true });
    } catch (error) {
      const resource = target.split("?", 1)[0] ?? "";
      return causedBy(errorAnswer(asS3Error(error), { resource, requestId: "" }), error);
    }
  };
}

/** All end-to-end headers, with a key by which a repeated change counts once. */
function passedHeaders({ headers }: RawRequest): Record<string, string> {
  const passed: Record<string, string> = { [requestKeyHeader]: `"${crypto.randomUUID()}"` };
  for (const [name, value] of headers) {
    if (hopByHop.has(name) || name === "expect" || cdnVisitorHeader.test(name)) continue;
    const before = name === requestKeyHeader ? undefined : passed[name];
    passed[name] = before === undefined ? value : `${before},${value}`;
  }
  return passed;
}
