// Verbs whose first operand says what to do, such as `user add`. Without one, they list.

import { accountNameFor } from "../../../../shared/access/people/account_forms.ts";
import { accessLevels } from "../../../../shared/access/people/rights.ts";
import { extraWordHint } from "../../../command/cli_arguments.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command, Verb } from "../../../command/command.ts";

/** The orders of a verb, by their words. */
export type Orders<Values = unknown> = Readonly<
  Record<string, {
    /** Its operands as the help writes them. `[X...]` stands for any number, `X...` for some. */
    readonly takes: string;
    /** Those flags of the verb that this order has. */
    readonly flags?: readonly (keyof Values & string)[];
    readonly run: (command: Command<Values>, operands: readonly string[]) => Promise<void>;
  }>
>;

/** Runs the order that the command names. @throws {CliFailure} usage */
export function runOrder<Values>(
  command: Command<Values>,
  { verb, orders }: { readonly verb: string; readonly orders: Orders<Values> },
): ReturnType<Verb["run"]> {
  const [word = "list", ...operands] = command.args.operands;
  const order = Object.hasOwn(orders, word) ? orders[word] : undefined;
  if (order === undefined) {
    throw misuse(`Cannot run ${verb} ${word}: expected one of ${Object.keys(orders).join(", ")}`);
  }
  const least = order.takes.split(" ").filter((one) => /^[^[]/.test(one)).length;
  if (operands.length < least || (operands.length > least && !order.takes.includes("..."))) {
    throw misuse(
      `Expected: ${verb} ${word} ${order.takes}`.trim() + extraWordHint(operands[least]),
    );
  }
  const foreign = Object.values(orders).flatMap(({ flags = [] }) => flags)
    .find((flag) => command.args.flags.has(flag) && !order.flags?.includes(flag));
  if (foreign !== undefined) throw misuse(`Cannot use --${foreign} with ${verb} ${word}`);
  const kinds = order.takes.split(" ");
  return order.run(command, operands.map((text, at) => asMeant(text, kinds[at] ?? kinds.at(-1))));
}

/** The name of a user or a group in the form that the pool stores, however it was typed. */
function asMeant(text: string, kind = ""): string {
  if (kind === "GROUP" && /\p{L}/u.test(text)) return accountNameFor(text.trim());
  return /^\[?(USER|NAME)\b/.test(kind) ? text.trim().toLowerCase() : text;
}

/** The change that the operands `read|write|none FOLDER` ask for. @throws {CliFailure} usage */
export function grantOf([access = "", folder = ""]: readonly string[]): object {
  if (![...accessLevels, "none"].includes(access)) {
    throw misuse(`Cannot grant ${access}: expected read, write or none`);
  }
  // An empty variable in a script must not open the whole pool.
  if (folder === "") {
    throw misuse("Cannot grant access without a folder name: write / for all folders");
  }
  return { grants: [{ folder, access }] };
}
