// Gives a page the outcome of the last submitted form: its refusal, or the result in its receipt.

import type { PageForms, RefusedForm, SentForm } from "../../../../web/pages/base/form_spec.ts";
import {
  openReceipt,
  type Receipt,
  type ReceiptKey,
  sealReceipt,
} from "../../../engine/access/people/form_receipts.ts";
import { sentParameters } from "../../app/form_stamps.ts";
import type { Services } from "../../app/services.ts";
import { cookiesIn, credentialsIn } from "../../http/session.ts";

/** How long a page shows a form's result, which may be a secret. */
const shownMs = 10 * 60_000;
/** Carries a sealed receipt that the pool does not have to whichever node is asked next. */
const receiptCookie = "skyring-receipt";
/** Browsers drop a cookie of more than 4,096 bytes. */
const cookieCharactersMax = 3_900;

/** The refusal for which a page is being rendered, by the request of that rendering. */
export const refusals: WeakMap<Request, RefusedForm> = new WeakMap();

/** The state of a page's forms, without the last result. */
export function formsOf(request: Request): PageForms {
  return { refused: refusals.get(request) };
}

/** The submission that has led to this page. */
export async function sentOf(services: Services, request: Request): Promise<SentForm | undefined> {
  const query = new URL(request.url).searchParams;
  const sent = query.get(sentParameters.receipt);
  if (sent === null) return undefined;
  const key = receiptKey(services, { sent, headers: request.headers });
  const receipt = carriedReceipt(request.headers, key) ??
    await services.accounts.receipts.find(key);
  if (receipt === undefined) return undefined;
  const isRecent = services.now() - receipt.at <= shownMs;
  const form = isRecent ? receipt.result as SentForm | undefined : undefined;
  if (query.has(sentParameters.repeat)) {
    return { action: "", ...form, told: "This form was already sent, so it did not run again." };
  }
  return form ?? (isRecent ? { action: "", told: "The form was sent." } : undefined);
}

/** Binds a receipt to the sender's session, so that an address with `sent` is useless to others. */
export function receiptKey(
  { caller }: Pick<Services, "caller">,
  { sent, headers }: { readonly sent: string; readonly headers: Headers },
): ReceiptKey {
  return { owner: caller.id ?? caller.kind, secret: `${sent}\n${credentialsIn(headers)}` };
}

/** The receipt in the request's cookie, if it has this key. */
export function carriedReceipt(headers: Headers, key: ReceiptKey): Receipt | undefined {
  const cookie = cookiesIn(headers).find(({ name }) => name === receiptCookie);
  return cookie && openReceipt(cookie.value, key);
}

/** The Set-Cookie values that carry a receipt; none if it is too large. */
export function receiptCookies(receipt: Receipt, key: ReceiptKey): string[] {
  const sealed = sealReceipt(receipt, key);
  const attributes = `Max-Age=${shownMs / 1_000}; Path=/; HttpOnly; SameSite=Strict`;
  return sealed.length > cookieCharactersMax ? [] : [`${receiptCookie}=${sealed}; ${attributes}`];
}
