// Storage policies: whether the files of the pool or of a folder are copies, or shards of a code.

import type { Shaped } from "../../shared/api/fields.ts";
import type { policyListAnswer } from "../../shared/api/policy_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { allowed, checkName } from "../../shared/base/name.ts";
import { type Form, parseForm } from "../../shared/upkeep/policies/form.ts";
import type { PolicyPlan } from "../../shared/upkeep/health/policy_plan.ts";
import { callApi } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";

/** The policy of a folder. The code k+m has `need` k and `replicas` m+1; copies have `need` 1. */
export type PolicyInfo = Shaped<typeof policyListAnswer>["items"][number];

/** How a policy is changed. */
export interface PolicyOptions extends CallOptions {
  /** Gives the plan, and changes nothing. */
  readonly dryRun?: boolean | undefined;
  /** Goes on although the plan has warnings. */
  readonly force?: boolean | undefined;
}

/** What a change means, and the job that converts; a dry run has none. */
export interface PolicyChange {
  readonly plan: PolicyPlan;
  readonly job: string | null;
}

/** The policies of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Policies {
  readonly #connection: Connection;
  readonly #hidesNames: boolean;

  constructor(connection: Connection, hidesNames: boolean) {
    this.#connection = connection;
    this.#hidesNames = hidesNames;
  }

  /** All policies, in the order of their folders. */
  async list(options: CallOptions = {}): Promise<readonly PolicyInfo[]> {
    const { policyApi } = await loadEndpoints();
    return (await callApi(this.#connection, policyApi.listPolicies, options)).items;
  }

  /** Sets "4+2" or "3" for a folder, or for the pool with "". Stored files are converted. */
  async set(folder: string, form: string, options: PolicyOptions = {}): Promise<PolicyChange> {
    return await this.#change(folder, { ...options, form: parseForm(form) });
  }

  /** Removes a policy. The files are converted to the one above it, or to the usual copies. */
  unset(folder: string, options: PolicyOptions = {}): Promise<PolicyChange> {
    return this.#change(folder, options);
  }

  async #change(
    folder: string,
    { form, dryRun, force, ...call }: PolicyOptions & { readonly form?: Form },
  ): Promise<PolicyChange> {
    const { policyApi } = await loadEndpoints();
    // A URL would drop the segments of `a/..`, and so name the pool.
    const checked = folder === "" || folder === "/"
      ? ""
      : allowed(checkName(folder.replace(/\/$/, "")));
    if (checked !== "" && this.#hidesNames) {
      const text =
        "Cannot use a storage policy on a folder: nodes cannot read this client's encrypted names";
      throw new SkyringError("bad_request", text);
    }
    const asked = { ...call, query: { "dry-run": dryRun, force } };
    const [connection, ofFolder] = [this.#connection, { ...asked, params: { folder: checked } }];
    const result =
      await (checked === ""
        ? form
          ? callApi(connection, policyApi.setPoolPolicy, { ...asked, json: form })
          : callApi(connection, policyApi.unsetPoolPolicy, asked)
        : form
        ? callApi(connection, policyApi.setFolderPolicy, { ...ofFolder, json: form })
        : callApi(connection, policyApi.unsetFolderPolicy, ofFolder));
    return { plan: result.plan, job: "id" in result ? result.id : null };
  }
}

/** Few pages use these operations, so the others do not download their schemas. */
function loadEndpoints() {
  return import("../../shared/api/endpoints/policy_endpoints.ts");
}
