// The website setting of a bucket as XML.

import { childrenOf, element, text, textOf } from "../http/xml.ts";
import type { Operation } from "./operation.ts";
import { documentNamed } from "./request_body.ts";
import { xmlAnswer } from "./s3_answers.ts";
import { missing, S3Error } from "./s3_error.ts";
import { checkedKey } from "./s3_request.ts";
import { settingOperations } from "./setting_operations.ts";

/** The operations on the website setting. */
export const websiteOperations: readonly Operation[] = settingOperations({
  name: "BucketWebsite",
  query: "website",
  field: "website",
  right: "admin",
  absent: "NoSuchWebsiteConfiguration",
  async read(request) {
    const root = await documentNamed(request, "WebsiteConfiguration");
    const other = root.children.find(({ name }) => !/^(Index|Error)Document$/.test(name));
    if (other !== undefined) throw missing(`${other.name} in a website configuration`);
    const [index = ""] = childrenOf(root, "IndexDocument").map((one) => textOf(one, "Suffix"));
    const [error] = childrenOf(root, "ErrorDocument").map((one) => textOf(one, "Key"));
    if (index === "" || index.includes("/")) {
      throw new S3Error(
        "InvalidArgument",
        "Cannot configure the website: the index document must be a plain file name",
      );
    }
    return { index: checkedKey(index), error: error ? checkedKey(error) : undefined };
  },
  show: ({ index, error }) =>
    xmlAnswer(
      "WebsiteConfiguration",
      element("IndexDocument", text("Suffix", index)) +
        (error === undefined ? "" : element("ErrorDocument", text("Key", error))),
    ),
});
