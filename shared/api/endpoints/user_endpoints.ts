// The operations on users, and on their keys and sessions.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { passwordResetShape } from "../login_answers.ts";
import { onOff, optional, pageParameters, required } from "../parameters.ts";
import {
  auditListAnswer,
  invitationAnswer,
  loginListAnswer,
  newKeyShape,
  newUserShape,
  userAnswer,
  userChangeShape,
  userKeyAnswer,
  userKeyListAnswer,
  userListAnswer,
  userRemovalShape,
} from "../people_answers.ts";
import { ssoLinkShape } from "../sso_answers.ts";

const params = { name: required(text, "The user's name") };
const force = onOff("Confirms a quota that would purge earlier versions or the trash");

/** The operations, by their IDs. */
export const userApi = declareApi("Users", {
  listUsers: {
    at: "GET /api/users",
    summary: "All users",
    access: "admin",
    gives: userListAnswer,
  },
  createUser: {
    at: "POST /api/users",
    summary: "Creates a user, with a folder of that name",
    access: "admin",
    query: { force },
    body: newUserShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: userAnswer,
    statuses: [201],
  },
  getUser: {
    at: "GET /api/users/:name",
    summary: "One user",
    access: "member",
    params,
    gives: userAnswer,
  },
  changeUser: {
    at: "PATCH /api/users/:name",
    summary: "Changes a user's role, password, quota or permissions, or suspends the user",
    access: "admin",
    params,
    query: { force },
    body: userChangeShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: userAnswer,
  },
  removeUser: {
    at: "DELETE /api/users/:name",
    summary: "Removes a user and revokes their keys and links; `heir` inherits a kept home folder",
    access: "admin",
    params,
    query: {
      folder: required(
        userRemovalShape.entries.folder,
        "Keeps the home folder, or moves it to the trash",
      ),
      heir: optional(text, "The user who inherits a kept home folder"),
    },
  },
  inviteUser: {
    at: "POST /api/users/:name/invitation",
    summary: "Creates an invitation link that lets a user choose a password",
    access: "admin",
    params,
    gives: invitationAnswer,
    statuses: [201],
  },
  listUserKeys: {
    at: "GET /api/users/:name/keys",
    summary: "The keys of a user",
    access: "member",
    params,
    gives: userKeyListAnswer,
  },
  createUserKey: {
    at: "POST /api/users/:name/keys",
    summary: "Creates a key for S3, WebDAV and the API",
    access: "member",
    params,
    body: newKeyShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: userKeyAnswer,
    statuses: [201],
  },
  revokeUserKey: {
    at: "DELETE /api/users/:name/keys/:id",
    summary: "Revokes a user's key, and all links and keys that were created with it",
    access: "member",
    params: { ...params, id: required(text, "The key's ID") },
  },
  listSessions: {
    at: "GET /api/users/:name/logins",
    summary: "The browsers in which a user is logged in",
    access: "member",
    params,
    gives: loginListAnswer,
  },
  logOutEveryone: {
    at: "DELETE /api/logins",
    summary: "Logs out the sessions of all users; requires `all=1`",
    access: "admin",
    query: { all: onOff("Confirms that all users are meant") },
  },
  logOutUser: {
    at: "DELETE /api/users/:name/logins",
    summary: "Logs out all of a user's sessions",
    access: "member",
    params,
  },
  logOutSession: {
    at: "DELETE /api/users/:name/logins/:id",
    summary: "Logs out a user's session",
    access: "member",
    params: { ...params, id: required(text, "The session's ID") },
  },
  resetSecondFactor: {
    at: "DELETE /api/users/:name/second-factor",
    summary: "Removes a user's lost second factor, and revokes their sessions",
    access: "admin",
    params,
  },
  resetPassword: {
    at: "POST /api/users/:name/password-reset",
    summary: "Creates an invitation link, and optionally revokes the user's sessions and keys",
    access: "admin",
    params,
    body: passwordResetShape,
    bodyBytesMax: httpJsonBytesMax,
    gives: invitationAnswer,
    statuses: [201],
  },
  linkSsoAccount: {
    at: "PUT /api/users/:name/sso",
    summary: "Links a user to an account at the provider",
    access: "admin",
    params,
    body: ssoLinkShape,
    bodyBytesMax: httpJsonBytesMax,
  },
  unlinkSsoAccount: {
    at: "DELETE /api/users/:name/sso",
    summary: "Unlinks a user from the provider, and logs out their sessions",
    access: "admin",
    params,
  },
  listAuditEntries: {
    at: "GET /api/audit",
    summary: "Who changed users, permissions, keys and nodes, newest first",
    access: "admin",
    query: pageParameters,
    gives: auditListAnswer,
  },
});
