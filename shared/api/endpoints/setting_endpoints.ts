// The operations on settings that apply to the whole pool.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { addressAnswer, addressBody, echoAnswer } from "../address_answers.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { repairLimitAnswer, repairLimitBody } from "../health_answers.ts";
import { onOff, required, withDefault } from "../parameters.ts";
import { votersAnswer, votersBody, votersPlanAnswer } from "../policy_answers.ts";
import { settingBody, settingsAnswer } from "../setting_answers.ts";

/** The operations, by their IDs. */
export const settingApi = declareApi("Settings", {
  listSettings: {
    at: "GET /api/settings",
    summary: "The pool's retention, number of copies, timeouts and maintenance time",
    access: "admin",
    gives: settingsAnswer,
  },
  changeSetting: {
    at: "PUT /api/settings/:name",
    summary: "Changes a setting on all nodes; lowering retention or copies needs `force`",
    access: "admin",
    params: { name: required(text, "The name of the setting, such as `keep-versions`") },
    query: { force: onOff("Confirms lower retention or fewer copies") },
    body: settingBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: settingsAnswer,
  },
  getVoters: {
    at: "GET /api/voters",
    summary: "The number of voters per file name, and how many failures writes can tolerate",
    access: "admin",
    gives: votersAnswer,
  },
  setVoters: {
    at: "PUT /api/voters",
    summary: "Sets the number of voters; poll GET to see when the new voters are ready",
    access: "admin",
    query: { "dry-run": onOff("Returns the plan, and changes nothing") },
    body: votersBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: votersPlanAnswer,
  },
  getRepairLimit: {
    at: "GET /api/repair/limit",
    summary: "The limit on each node's repair bandwidth",
    access: "admin",
    gives: repairLimitAnswer,
  },
  setRepairLimit: {
    at: "PUT /api/repair/limit",
    summary: "Sets or removes the repair limit of all nodes, without a restart",
    access: "admin",
    body: repairLimitBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: repairLimitAnswer,
  },
  getAddress: {
    at: "GET /api/address",
    summary: "The pool's address, and the nodes that answer its mDNS name",
    access: "admin",
    gives: addressAnswer,
  },
  echoAddress: {
    at: "GET /api/address/echo",
    summary: "How this request arrived, for checking a proxy or tunnel",
    access: "public",
    query: { nonce: withDefault(text, "", "A random text, which the proof covers") },
    gives: echoAnswer,
  },
  setAddress: {
    at: "PUT /api/address",
    summary: "Sets the pool's address to a URL or NAME.local; null removes the URL",
    access: "admin",
    body: addressBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: addressAnswer,
  },
});
