// `certificate`: shows and replaces the certificates of --https, and the pool CA.

import { orderMsMax } from "../../../../shared/access/https/renewal.ts";
import type { certificateActionShape } from "../../../../shared/api/certificate_answers.ts";
import { securityApi } from "../../../../shared/api/endpoints/security_endpoints.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { isoTime } from "../../../../shared/base/times.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const pollMs = 1_000;
/** Long enough for another node to take over an interrupted order. */
const pollsMax = 3 * orderMsMax / pollMs;

type Action = Shaped<typeof certificateActionShape>["action"];

const certificateFlags = { "--yes": "confirms that every device must install the new CA" };
type CertificateFlags = FlagsOf<typeof certificateFlags>;

/** The command `certificate`. */
export const certificateVerb: Verb = defineVerb({
  name: "certificate",
  group: "Pool",
  help: "shows or replaces HTTPS certificates and the pool CA",
  details: "`renew` replaces the certificates of --https and the ACME account key. " +
    "`replace-ca` creates a new pool CA for --https-lan, as after a leak. `upgrade-ca` updates " +
    "a CA that this command reports as outdated.",
  examples: ["certificate", "certificate renew"],
  flags: certificateFlags,
  modes: (mode) => [
    mode({ run: (command) => certificate(command) }),
    mode({
      operands: "renew|upgrade-ca",
      run: (command, [action]) => certificate(command, action),
    }),
    mode({ selector: "replace-ca", flags: ["--yes"], run: replaceCa }),
  ],
});

function replaceCa(command: Command<CertificateFlags>): Promise<void> {
  if (command.args.flags.has("yes")) return certificate(command, "replace-ca");
  throw misuse(
    "Cannot replace the pool CA without --yes: devices lose HTTPS until they install the new one",
  );
}

async function certificate(command: Command, action?: Action): Promise<void> {
  const { terminal, signal } = command;
  const isUpToDate = action === "upgrade-ca" && (await send(command)).ca?.isOutdated === false;
  let state = await send(command, action);
  const isPending = (): boolean => action === "renew" && state.items.some((one) => one.isPending);
  for (let polls = 0; isPending() && polls < pollsMax; polls++) {
    await waitFor(pollMs, signal);
    signal.throwIfAborted();
    state = await send(command);
  }
  const { items, ca } = state;
  const rows = items.map(({ names, expiresAt }) => [
    names.join(", "),
    expiresAt === null ? "not issued" : `expires ${isoTime(expiresAt)}`,
  ]);
  terminal.table([...rows, ["pool CA", ca?.fingerprint.replaceAll(":", " ") ?? "none"]], state);
  if (ca?.isOutdated) {
    terminal.remark(
      "This CA is outdated: Java and Android ignore its restriction to private names, and accept " +
        "it for public sites. Run `skyring certificate upgrade-ca`.",
    );
  }
  if (isUpToDate) terminal.remark("The pool CA is already up to date.");
  else if (action?.endsWith("-ca")) {
    terminal.remark(
      "Servers switch to this CA in about a minute. Once Connect a device shows this " +
        "fingerprint, install the CA on each device and remove the old one. For Skyring " +
        "itself, run `skyring connect URL --ca FINGERPRINT --no-sync`.",
    );
  }
  const failure = isPending()
    ? "the order has not finished"
    : items.flatMap((one) => one.failure ?? []).join("; ");
  if (failure === "") return;
  if (action !== "renew") return terminal.warn(failure);
  throw new CliFailure(exitCodes.failed, `Cannot renew every name: ${failure}`);
}

async function send({ client }: Command, action?: Action) {
  return action === undefined
    ? await callApi(client, securityApi.listCertificates)
    : await callApi(client, securityApi.changeCertificates, { json: { action } });
}
