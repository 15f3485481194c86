// Amazon's SDK on fetch(), so that it also reaches simulated nodes.

import { PutObjectCommand, S3Client } from "../packages/aws_s3.ts";

interface SdkRequest {
  readonly method: string;
  readonly path: string;
  readonly query: Record<string, string>;
  readonly headers: Record<string, string>;
  readonly body?: BodyInit;
}

/** A client of one node. It never retries, so a test sees every refusal. */
export function sdkClient(
  { endpoint, id, secret }: Readonly<Record<"endpoint" | "id" | "secret", string>>,
  send = (url: string, init: RequestInit) => fetch(url, init),
): S3Client {
  const handle = async ({ path, query, ...init }: SdkRequest) => {
    const search = Object.entries(query).map((pair) => pair.map(encodeURIComponent).join("="));
    const answer = await send(`${endpoint}${path}?${search.join("&")}`, init);
    const [headers, body] = [
      Object.fromEntries(answer.headers),
      answer.body ?? ReadableStream.from([]),
    ];
    return { response: { statusCode: answer.status, headers, body } };
  };
  return new S3Client({
    endpoint,
    forcePathStyle: true,
    region: "here",
    credentials: { accessKeyId: id, secretAccessKey: secret },
    maxAttempts: 1,
    requestHandler: { handle },
  });
}

// The SDK reads its configuration files at its first request. That takes real time, so it must
// happen before a simulation starts.
const unused = { endpoint: "http://127.0.0.1", id: "none", secret: "none" };
await sdkClient(unused, () => Promise.resolve(new Response()))
  .send(new PutObjectCommand({ Bucket: "none", Key: "none", Body: "none" }));
