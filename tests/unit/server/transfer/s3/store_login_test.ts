// Addresses, credentials, proxies and errors of S3 stores, in the forms that providers use.

import assert from "node:assert/strict";
import { refusalCauseOf, refusalError } from "../../../../../server/transfer/s3/store_errors.ts";
import { storeUrlOf } from "../../../../../server/transfer/s3/store_login.ts";
import { proxyFor, proxyWarning } from "../../../../../server/transfer/s3/store_proxy.ts";
import { credentialsIn } from "../../../../../server/transfer/s3/credentials.ts";

Deno.test("storeUrlOf() moves a bucket from the host of a known provider into the path", () => {
  const hosts = [
    "s3.amazonaws.com",
    "s3.eu-central-1.amazonaws.com",
    "s3.us-west-004.backblazeb2.com",
    `${"0f".repeat(16)}.eu.r2.cloudflarestorage.com`,
    "storage.googleapis.com",
  ];
  for (const host of hosts) {
    for (const url of [`https://my.box.${host}/pool`, `https://${host}/my.box/pool`]) {
      assert.equal(storeUrlOf(url)?.href, `https://${host}/my.box/pool`);
    }
  }
  assert.equal(storeUrlOf("https://s3.example.org/box")?.href, "https://s3.example.org/box");
});

Deno.test("credentialsIn() reads the files that providers and their tools write", () => {
  const [id, secret] = ["AKIA1", "a/b+c=="];
  const files = [
    `Access key ID,Secret access key\n${id},${secret}\n`,
    `User name,Password,Access key ID,Secret access key\nanna,,${id},${secret}`,
    `[default]\naws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n`,
    `export AWS_ACCESS_KEY_ID=${id}\nexport AWS_SECRET_ACCESS_KEY='${secret}'\n`,
    `keyID: ${id}\nkeyName: pool\napplicationKey: ${secret}`,
    JSON.stringify({ url: "http://minio", accessKey: id, secretKey: secret }),
    JSON.stringify({ id, secret }, null, 2),
    `# aws_access_key_id = OLD\n; aws_secret_access_key = old\naccess_key = ${id}\nsecret_key = ${secret} # secret_key = older`,
    `REM set AWS_ACCESS_KEY_ID=OLD\r\nSET AWS_ACCESS_KEY_ID=${id}\r\nset "AWS_SECRET_ACCESS_KEY=${secret}"`,
    `setx AWS_ACCESS_KEY_ID ${id}\nsetx AWS_SECRET_ACCESS_KEY "${secret}" /M`,
    `<#\n$Env:AWS_ACCESS_KEY_ID="OLD"\n#>\n` +
    `$Env:AWS_ACCESS_KEY_ID="${id}"; $env:AWS_SECRET_ACCESS_KEY = “${secret}”`,
    `set -gx AWS_ACCESS_KEY_ID ${id}\nset -gx AWS_SECRET_ACCESS_KEY ${secret}`,
    `Access key ID\tSecret access key\n${id}\t${secret}\n\t`,
    `sep=;\nMy keys\n"Note";"Access key ID";"Secret access key"\n"a;b";"${id}";"${secret}"`,
    `Access key ID\t${id}\nSecret access key\t${secret}`,
    `keyID:\n${id}\nkeyName:\npool\napplicationKey:\n${secret}`,
    `{\n// "secretKey": "old",\n"id": "7", "accessKey": "${id}", "secretKey": "${secret}",}`,
    `id      ${id}\nsecret  ${secret}\nexport AWS_ACCESS_KEY_ID=${id} AWS_SECRET_ACCESS_KEY=${secret}`,
  ];
  for (const text of files) {
    assert.deepEqual(credentialsIn(text), { id, secret, token: undefined }, text);
  }
  const session = { Credentials: { AccessKeyId: id, SecretAccessKey: secret, SessionToken: "t" } };
  assert.deepEqual(credentialsIn(JSON.stringify(session, null, 2)), { id, secret, token: "t" });
  for (const bare of [secret, "a,b", "secret=1", "secret: two words", "#1", "my-secret-key-1"]) {
    assert.deepEqual(credentialsIn(` ${bare}\n`), { secret: bare });
  }
  assert.deepEqual(credentialsIn(`# the new one\n${secret}\n`), { secret });
  const refused = [
    [`${files[2]}${files[2]?.replace(secret, "other")}`, /several keys/],
    [`${files[0]}AKIA2,other`, /several keys/],
    [`aws_access_key_id = ${id}\n#aws_secret_access_key = ${secret}`, /commented out/],
    [`# aws_secret_access_key = ${secret}`, /commented out/],
    [`aws_secret_access_key =\naws_access_key_id = ${id}`, /has no value/],
    [`${id}\n${secret}`, /found no secret key/],
    [`{\\rtf1 ${secret}}`, /rich text/],
  ] as const;
  for (const [text, why] of refused) assert.throws(() => credentialsIn(text), why, text);
});

Deno.test("credentialsIn() reads variables, and refuses a file with several keys", () => {
  const [id, secret] = ["AKIA1", "pass;word#1"];
  const variables = `AWS_ACCESS_KEY_ID=${id}\nAWS_SECRET_ACCESS_KEY=${secret}\n`;
  for (const text of [variables, variables.replace("\n", ";")]) {
    assert.deepEqual(credentialsIn(text), { id, secret, token: undefined }, text);
  }
  const twoKeys = `MINIO_ROOT_USER=root\nMINIO_ROOT_PASSWORD=other\n${variables}`;
  assert.throws(() => credentialsIn(twoKeys), /several/);
  assert.throws(() => credentialsIn(`access_key = ${id} # secret_key = old`), /Cannot use/);
  assert.throws(() => credentialsIn(`access_key = A\n#secret_key = a\n${variables}`), /several/);
});

Deno.test("credentialsIn() separates a value from the syntax around it", () => {
  const dotNet = '[Environment]::SetEnvironmentVariable("AWS_';
  const files = [
    "set AWS_ACCESS_KEY_ID=A&& set AWS_SECRET_ACCESS_KEY=a,b",
    "S3_ACCESS_KEY=A,\nS3_SECRET_KEY=a,b",
    "B2_APPLICATION_KEY_ID=A\nB2_APPLICATION_KEY=a,b",
    `${dotNet}ACCESS_KEY_ID", "A", "User")\r\n${dotNet}SECRET_ACCESS_KEY", "a,b", "User")`,
  ];
  for (const text of files) {
    assert.deepEqual(credentialsIn(text), { id: "A", secret: "a,b", token: undefined }, text);
  }
  assert.throws(() => credentialsIn("access_key=A\nsecret_key= # none"), /has no value/);
});

Deno.test("proxyFor() follows the variables, and leaves out loopback and NO_PROXY", () => {
  const variables: Record<string, string> = {
    https_proxy: "tls:3128",
    ALL_PROXY: "http://all:3128",
    no_proxy: "home.test, .lan,10.0.0.0/8",
  };
  const proxyOf = (url: string) => proxyFor(new URL(url), (name) => variables[name]);
  assert.equal(proxyOf("https://myhome.test"), "http://tls:3128");
  assert.equal(proxyOf("http://11.0.0.1"), "http://all:3128");
  for (const host of ["127.0.0.2", "[::1]", "home.test", "s3.home.test", "nas.lan", "10.1.2.3"]) {
    assert.equal(proxyOf(`https://${host}:9000`), undefined, host);
  }
  variables["https_proxy"] = "socks5://tls";
  const warningOf = (url: string) => proxyWarning(new URL(url), (name) => variables[name]);
  assert.equal(proxyOf("https://store.test"), undefined);
  assert.match(warningOf("https://store.test") ?? "", /directly.*is not HTTP or HTTPS/);
  assert.deepEqual(["https://nas.lan", "http://store.test"].map(warningOf), [undefined, undefined]);
});

Deno.test("refusalError() tells apart what providers all call 403", () => {
  const causeOf = (code: string | undefined, message = "", skewMs = 0) => {
    const request = { origin: "o", status: 403, isOfBucket: false, permission: "s3:PutObject" };
    return refusalCauseOf(refusalError({ ...request, code, message, skewMs }));
  };
  assert.equal(causeOf("AccessDenied", "Cannot upload files, storage cap exceeded."), "full");
  assert.equal(causeOf("AccessDenied", "download bandwidth or transaction cap exceeded"), "capped");
  assert.equal(causeOf("AccessDenied", "Forbidden: Bucket size quota is reached"), "full");
  assert.equal(causeOf("AccessDenied", "because object protected by object lock"), "locked");
  assert.equal(causeOf("AccessDenied"), "denied");
  assert.equal(causeOf("SignatureDoesNotMatch"), "credentials");
  assert.equal(causeOf(undefined, "", 3_600_000), "clock");
});
