// The operations on the caller's own account, and on how users log in.

import * as v from "valibot";
import { httpJsonBytesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import {
  codeField,
  confirmationShape,
  deviceLoginAnswer,
  deviceStateAnswer,
  factorProofShape,
  factorSetupAnswer,
  loginPolicyAnswer,
  loginPolicyChangeShape,
  recoveryCodesAnswer,
  revokeKeysField,
} from "../login_answers.ts";
import { callerAnswer, visitorAnswer, visitorQuestionShape } from "../people_answers.ts";
import { ssoAnswer, ssoChangeShape } from "../sso_answers.ts";

const nameBody = v.strictObject({ displayName: text });
const passwordBody = v.strictObject({
  old: text,
  password: text,
  code: codeField,
  revokeKeys: revokeKeysField,
});
const startShape = v.object({ computer: text });
const pollShape = v.object({ deviceCode: text });

/** The operations, by their IDs. */
export const loginApi = declareApi("Logins", {
  getCaller: {
    at: "GET /api/me",
    summary: "The caller and their permissions",
    access: "member",
    gives: callerAnswer,
  },
  changeDisplayName: {
    at: "PATCH /api/me",
    summary: "Changes the caller's display name",
    access: "member",
    body: nameBody,
    bodyBytesMax: httpJsonBytesMax,
  },
  changePassword: {
    at: "PUT /api/me/password",
    summary: "Changes the caller's password, and logs out their sessions",
    access: "member",
    body: passwordBody,
    bodyBytesMax: httpJsonBytesMax,
  },
  beginSecondFactor: {
    at: "POST /api/me/second-factor",
    summary: "Starts setting up an authenticator app; PUT completes the setup",
    access: "member",
    body: confirmationShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: factorSetupAnswer,
  },
  enableSecondFactor: {
    at: "PUT /api/me/second-factor",
    summary: "Enables the new authenticator app, and revokes the caller's sessions",
    access: "member",
    body: factorProofShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: recoveryCodesAnswer,
  },
  disableSecondFactor: {
    at: "POST /api/me/second-factor/disable",
    summary: "Removes the caller's second factor, and revokes their sessions",
    access: "member",
    body: confirmationShape,
    bodyBytesMax: httpJsonBytesMax,
  },
  renewRecoveryCodes: {
    at: "POST /api/me/second-factor/recovery-codes",
    summary: "Replaces the caller's recovery codes",
    access: "member",
    body: confirmationShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: recoveryCodesAnswer,
  },
  getLoginPolicy: {
    at: "GET /api/login-policy",
    summary: "Who needs a second factor, and when idle sessions expire",
    access: "admin",
    gives: loginPolicyAnswer,
  },
  changeLoginPolicy: {
    at: "PATCH /api/login-policy",
    summary: "Changes the login policy",
    access: "admin",
    body: loginPolicyChangeShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: loginPolicyAnswer,
  },
  getSso: {
    at: "GET /api/sso",
    summary: "The single sign-on configuration",
    access: "admin",
    gives: ssoAnswer,
  },
  configureSso: {
    at: "PUT /api/sso",
    summary: "Configures single sign-on, or changes the given fields",
    access: "admin",
    body: ssoChangeShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: ssoAnswer,
  },
  removeSso: {
    at: "DELETE /api/sso",
    summary: "Turns off single sign-on; users and their folders are kept",
    access: "admin",
  },
  startDeviceLogin: {
    at: "POST /api/device-logins",
    summary: "Requests a key for a computer, which a user must approve in the dashboard",
    access: "public",
    body: startShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: deviceLoginAnswer,
  },
  pollDeviceLogin: {
    at: "POST /api/device-logins/poll",
    summary: "Returns the user's decision, and an approved computer's key until its first use",
    access: "public",
    body: pollShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: deviceStateAnswer,
  },
  verifyVisitor: {
    at: "POST /api/callers",
    summary: "For gateways: verifies a visitor's credentials",
    access: "admin",
    body: visitorQuestionShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: visitorAnswer,
  },
});
