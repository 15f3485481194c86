// The policy of an upload by a form: who signed it, when it ends, and which fields it allows.
// Source: Amazon S3 API Reference, "Browser-Based Uploads Using POST"

import { Buffer } from "node:buffer";
import * as v from "valibot";
import type { Caller } from "../../../shared/access/people/rights.ts";
import { isSame } from "../../engine/access/auth/signing.ts";
import { S3Error } from "./s3_error.ts";
import { credentialOf, sign, signingKey } from "./signature.ts";
import { hasOldSignature } from "./signature_v2.ts";
import type { SignerPorts } from "./s3_request.ts";
import { checkWithKey } from "./signer.ts";

/** The fields before the file, by their names in lower case. */
export type FormFields = ReadonlyMap<string, string>;

/** The bytes that the file may have. */
export interface SizeRange {
  readonly least: number;
  readonly most: number;
}

/** The fields that are part of the signature. */
export const signatureField =
  /^(policy|signature|awsaccesskeyid|x-amz-(algorithm|credential|date|signature))$/;
const freeField = /^x-(ignore|amz-checksum)-/;

const size = v.pipe(
  v.union([v.number(), v.pipe(v.string(), v.digits(), v.transform(Number))]),
  v.minValue(0),
);
const word = v.pipe(v.string(), v.toLowerCase());
const value = v.pipe(v.union([v.string(), v.number()]), v.transform(String));
const policyShape = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    expiration: v.pipe(
      v.string(),
      v.regex(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/),
      v.transform(Date.parse),
      v.finite(),
    ),
    conditions: v.array(v.union([
      v.strictTuple([v.pipe(word, v.literal("content-length-range")), size, size]),
      v.strictTuple([
        v.pipe(word, v.picklist(["eq", "starts-with"])),
        v.pipe(word, v.startsWith("$")),
        value,
      ]),
      v.pipe(v.custom((one) => !Array.isArray(one)), v.record(word, value), v.minEntries(1)),
    ])),
  }),
);

/** Who has signed the policy of a form. @throws {S3Error} */
export async function formSigner(fields: FormFields, ports: SignerPorts): Promise<Caller> {
  const policy = fields.get("policy") ?? "";
  const credential = fields.get("x-amz-credential");
  const { id = fields.get("awsaccesskeyid"), scope } = credential === undefined
    ? { scope: undefined }
    : credentialOf(credential);
  const signature = fields.get(scope === undefined ? "signature" : "x-amz-signature");
  if (policy === "" || id === undefined || signature === undefined) {
    throw new S3Error(
      "InvalidArgument",
      "Cannot check the form: it must include a policy, an access key ID and a signature",
    );
  }
  return await checkWithKey(ports, id, ({ caller, secrets }) => {
    // A policy must be base64, so a request's signature cannot be reused to sign a form.
    const isRight = /^[A-Za-z0-9+/=\r\n]+$/.test(policy) &&
      (scope === undefined
        ? hasOldSignature(policy, { signature, secrets })
        : secrets.some((secret) => isSame(signature, sign(signingKey(secret, scope), policy))));
    if (isRight) return caller;
    throw new S3Error("SignatureDoesNotMatch", "The signature does not match this form's policy");
  });
}

/** Checks the fields by the policy. `now` in ms. @throws {S3Error} */
export function checkFields(fields: FormFields, now: number): SizeRange {
  const read = v.safeParse(
    policyShape,
    Buffer.from(fields.get("policy") ?? "", "base64").toString(),
  );
  if (!read.success) {
    const at = v.getDotPath(read.issues[0]) ?? "its JSON";
    throw new S3Error("InvalidPolicyDocument", `Cannot read the form's policy: check ${at}`);
  }
  if (now > read.output.expiration) throw refused("the policy has expired");
  const range = { least: 0, most: Infinity };
  const covered = new Set<string>();
  const check = (name: string, holds: (value: string) => boolean) => {
    if (!holds(fields.get(name) ?? "")) {
      throw refused(`the field ${name} does not match the policy`);
    }
    covered.add(name);
  };
  for (const condition of read.output.conditions) {
    if (!Array.isArray(condition)) {
      for (const [name, wanted] of Object.entries(condition)) check(name, (one) => one === wanted);
    } else if (condition[0] === "content-length-range") {
      range.least = Math.max(range.least, condition[1]);
      range.most = Math.min(range.most, condition[2]);
    } else {
      const [operator, name, wanted] = condition;
      // Browsers take the last of several types.
      const items = (one: string) => name === "$content-type" ? one.split(",") : [one];
      check(
        name.slice(1),
        (one) =>
          operator === "eq" ? one === wanted : items(one).every((item) => item.startsWith(wanted)),
      );
    }
  }
  const other = [...fields.keys()]
    .find((name) => !covered.has(name) && !signatureField.test(name) && !freeField.test(name));
  if (other !== undefined) throw refused(`the policy has no condition for the field ${other}`);
  return range;
}

function refused(reason: string): S3Error {
  return new S3Error("AccessDenied", `Cannot accept the form: ${reason}`);
}
