// Exit codes that scripts rely on, and the error that carries one. It turns an error of the client
// library into a sentence, with its values.

import { type ErrorData, messageOf, SkyringError } from "../../shared/base/errors.ts";
import { formatSize } from "../../shared/base/units.ts";
import { lacksTemporaryFolder } from "../platform/disk/sqlite_failure.ts";

/** Exit codes of the command line; they never change. */
export const exitCodes = {
  done: 0,
  failed: 1,
  usage: 2,
  notFound: 3,
  /** Not enough nodes, copies or space. */
  notEnough: 4,
  notAllowed: 5,
  interrupted: 130,
} as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

const loginAdvice = "log in with `deno task cli login URL`, set --node to a node's data folder, " +
  "or use --token TOKEN";

/** What a node said about a failure: its code and values. */
type Problem = Readonly<Record<string, unknown>>;

/** A command that failed. `problem` is the node's answer, if there was one. */
export class CliFailure extends Error {
  override readonly name = "CliFailure";
  readonly exitCode: ExitCode;
  readonly problem: Problem | undefined;

  constructor(
    exitCode: ExitCode,
    message: string,
    options: { problem?: Problem | undefined; cause?: unknown } = {},
  ) {
    super(message, { cause: options.cause });
    this.exitCode = exitCode;
    this.problem = options.problem;
  }
}

/** The error for a command line that cannot be run as it is. @throws never */
export function misuse(message: string): SkyringError {
  return new SkyringError("bad_setting", message);
}

/** Anything thrown as a failure with an exit code and a sentence. @throws never */
export function failureOf(error: unknown, { ifUnauthorized = loginAdvice } = {}): CliFailure {
  if (error instanceof CliFailure) return error;
  if (lacksTemporaryFolder(error)) return noTemporaryFolder(error);
  if (!(error instanceof SkyringError)) {
    return new CliFailure(exitCodes.failed, messageOf(error), { cause: error });
  }
  const { code, data, message } = error;
  const status = data["status"];
  const isAnswer = typeof status === "number";
  if (!isAnswer) {
    const exitCode = ["bad_setting", "bad_name"].includes(code)
      ? exitCodes.usage
      : exitCodes.failed;
    return new CliFailure(exitCode, message, { cause: error });
  }
  const facts = factsOf(data);
  const whole = [
    facts.length > 0 ? `${message} (${facts.join(", ")})` : message,
    ...(status === 401 ? [ifUnauthorized] : []),
    ...(status === 507 && !("quota" in data) ? ["free some space or add a node"] : []),
    ...(data["trashBytes"] ? ["see `skyring trash --empty`"] : []),
    ...(data["held"] === true ? ["see `skyring holds`"] : []),
  ].join("; ");
  return new CliFailure(exitCodeOf(status), whole, { problem: { ...data, code }, cause: error });
}

/** The failure of a command that cannot create a temporary file. */
export function noTemporaryFolder(cause: unknown): CliFailure {
  const text =
    "Cannot create a temporary file: there is no writable temporary folder. Set TMPDIR " +
    "to one, or add --tmpfs /tmp to a read-only container";
  return new CliFailure(exitCodes.failed, text, { cause });
}

/** Describes an error that is retried automatically, without its advice to try again. */
export function retryMessageOf(error: unknown): string {
  return `${
    failureOf(error).message.replace(/[;,:.] try again[^;(]*?(?= \(|;|$)/i, "")
  }; trying again`;
}

function exitCodeOf(status: number): ExitCode {
  if (status === 404) return exitCodes.notFound;
  if (status === 401 || status === 403) return exitCodes.notAllowed;
  return [503, 504, 507].includes(status) ? exitCodes.notEnough : exitCodes.failed;
}

function factsOf({ needed, have, limit, freeBytes }: ErrorData): string[] {
  const facts: string[] = [];
  if (typeof needed === "number" && typeof have === "number") {
    facts.push(`needed ${needed}, have ${have}`);
  }
  if (typeof limit === "number") facts.push(`limit ${limit}`);
  if (typeof freeBytes === "number") facts.push(`${formatSize(freeBytes)} free`);
  return facts;
}
