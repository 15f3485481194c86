// The rules that every declared form keeps. They know no form: samples.ts says what to type.

import assert from "node:assert/strict";
import { FormReceipts } from "../../../server/engine/access/people/form_receipts.ts";
import { attributeOf, consentIn } from "../../http/html_forms.ts";
import type { Ask, Asked } from "../../http/team.ts";
import {
  bodyOf,
  choicesOf,
  neededIn,
  type Offer,
  offersIn,
  type Values,
  valuesOf,
} from "./filling.ts";
import { endingSession, movingOn } from "./samples.ts";
import type { Role, Stage } from "./stage.ts";
import { uploadForm } from "../values/writer.ts";

type Reply = Awaited<ReturnType<Ask>>;

/** A form, and the way to its page. */
export interface Target {
  readonly role: Role;
  readonly action: string;
  /** The address of its page, or the form whose result shows it. */
  readonly from: string | Target;
}

/** Stands for the sort order, the search and the view in a page's address. */
const place = "place=kept";

/** Tries one form. */
export class Trial {
  readonly #stage: Stage;
  readonly #target: Target;
  #takesFiles = false;

  constructor(stage: Stage, target: Target) {
    [this.#stage, this.#target] = [stage, target];
  }

  /** The form as its page shows it now. */
  async open(): Promise<Offer> {
    const offer = offerIn(await this.#page(), this.#target.action);
    this.#takesFiles = attributeOf(offer.html, "enctype") === "multipart/form-data";
    return offer;
  }

  /** Rule 1: a refusal changes nothing, and returns the page with the input and the reason. */
  async checkRefusal(offer: Offer): Promise<void> {
    using acts = countActs();
    const edits = this.#edits(offer, Object.keys(valuesOf(offer)));
    // Every form refuses a field that it would drop.
    const reply = await this.#post(bodyOf(offer, { ...edits, stray: ["1"] }));
    assert.deepEqual([reply.status, acts.count], [422, 0], reasonIn(reply));
    assert.match(reply.text, / id="refusal"/, "the refusal opens a bare page");
    if (!offer.isMain || Object.keys(edits).length === 0) return;
    const blank = attributeOf(offer.html, "data-never-shown")?.split(" ") ?? [];
    const expected = Object.entries({ ...valuesOf(offer), ...edits })
      .map(([name, values]) => [name, blank.includes(name) ? [""] : values]);
    assert.deepEqual(valuesOf(offerIn(reply.text, offer.action)), Object.fromEntries(expected));
  }

  /**
   * Rules 2 and 4: a double click through two nodes and a reload act once, save all edits, and
   * keep the user's place. @returns the page that follows
   */
  async checkRepeat(offer: Offer): Promise<string> {
    const { action, fields } = offer;
    const isEditor = offer.isMain && fields.has("_shown");
    const edits = this.#edits(offer, isEditor ? Object.keys(valuesOf(offer)) : neededIn(offer));
    const body = bodyOf(offer, edits);
    using acts = countActs();
    const [first, second] = await this.#accept(body, 2);
    // A download has no next page.
    if (first.headers.has("content-disposition")) return "";
    assert.equal(first.status, 303, reasonIn(first));
    const next = first.headers.get("location")?.replace(/#.*/, "") ?? "";
    if (!endingSession.test(action)) {
      for (const copy of [second, await this.#post(body)]) {
        assert.equal(copy.headers.get("location")?.replace(/#.*/, ""), next, reasonIn(copy));
      }
    }
    // A form that only reads has no receipt, so its redirect names none.
    assert.equal(acts.count, /[?&]sent=/.test(next) ? 1 : 0, "how often it has acted");
    const [from, to] = [fields.get("_page") ?? "", next].map((one) => new URL(one, "http://pool"));
    const isInPlace = from.pathname === to.pathname &&
      from.searchParams.get("place") === to.searchParams.get("place");
    assert.ok(
      isInPlace || Object.values(movingOn).some((one) => one.test(action)),
      `it leaves for ${next}`,
    );
    const page = await this.#ask(`GET ${next}`);
    assert.ok(page.status === 200 || endingSession.test(action), `${next}: ${reasonIn(page)}`);
    if (isEditor) assert.deepEqual(valuesOf(await this.open()), { ...valuesOf(offer), ...edits });
    return page.text;
  }

  /** Rule 3: a stale page saves only its own edit, and asks if the same field has changed. */
  async checkStalePage(): Promise<void> {
    let offer = await this.open();
    const names = Object.keys(this.#edits(offer, Object.keys(valuesOf(offer))));
    assert.ok(names.length > 0, "it edits stored values, but has no samples");
    for (const [index, name] of names.entries()) {
      const [theirs, mine] = choicesOf(offer, this.#stage.values)[name];
      const [other, own] = [offer, await this.open()];
      await this.#save(other, { [name]: theirs });
      const expected = { ...valuesOf(offer), [name]: theirs };
      const neighbour = names[(index + 1) % names.length];
      if (neighbour !== name) {
        const edit = this.#edits(own, [neighbour]);
        await this.#save(own, edit);
        Object.assign(expected, edit);
      }
      offer = await this.open();
      assert.deepEqual(valuesOf(offer), expected, `after edits of ${name} and ${neighbour}`);
      if (mine === undefined) continue;
      const question = await this.#post(bodyOf(own, { [name]: mine }));
      assert.match(reasonIn(question), /^409 Someone else/);
      await this.#save(offerIn(question.text, offer.action), {});
      offer = await this.open();
      assert.deepEqual(
        valuesOf(offer),
        { ...expected, [name]: mine },
        `after a conflict on ${name}`,
      );
    }
  }

  async #page(): Promise<string> {
    const { from } = this.#target;
    if (typeof from === "string") {
      return (await this.#ask(`GET ${from}${from.includes("?") ? "&" : "?"}${place}`)).text;
    }
    const before = new Trial(this.#stage, from);
    return await before.checkRepeat(await before.open());
  }

  #edits(offer: Offer, names: readonly string[]): Values {
    const choices = choicesOf(offer, this.#stage.values);
    return Object.fromEntries(
      names.flatMap((one) => choices[one][0] ? [[one, choices[one][0]]] : []),
    );
  }

  async #save(offer: Offer, edits: Values): Promise<void> {
    const [reply] = await this.#accept(bodyOf(offer, edits), 1);
    assert.equal(reply.status, 303, reasonIn(reply));
  }

  /** Sends copies to different nodes at once, and adds the consent to each warning to `body`. */
  async #accept(body: URLSearchParams, copies: number): Promise<Reply[]> {
    const replies = await Promise.all(
      Array.from({ length: copies }, (_, at) => this.#post(body, { isElsewhere: at > 0 })),
    );
    const consent = consentIn(replies[0].text);
    if (consent === undefined || consent === body.get("_consent")) return replies;
    body.set("_consent", consent);
    return await this.#accept(body, copies);
  }

  #post(body: URLSearchParams, { isElsewhere = false } = {}): Promise<Reply> {
    const { role, action } = this.#target;
    const asked = this.#takesFiles ? withFile(body) : { body };
    return this.#stage.browser(role, { isElsewhere })(`POST ${action}`, asked);
  }

  #ask(request: string): Promise<Reply> {
    return this.#stage.browser(this.#target.role)(request);
  }
}

/** The status of a reply, and the reason that its page gives. */
export function reasonIn({ status, text }: Reply): string {
  const [, reason = text] = / id="refusal"[^>]*>(.*)/s.exec(text) ??
    /<main[^>]*>(.*)/s.exec(text) ??
    [];
  return `${status} ${reason.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ").trim().slice(0, 200)}`;
}

function withFile(fields: URLSearchParams): Asked {
  const { headers, body } = uploadForm(Object.fromEntries(fields));
  return { headers, body: String(body).replace("{file=b.txt}", "uploaded.txt") };
}

function offerIn(page: string, action: string): Offer {
  return offersIn(page).get(action) ?? assert.fail("its page does not show it");
}

/** Counts the handlers that have succeeded, on all nodes. */
function countActs(): Disposable & { readonly count: number } {
  const { once } = FormReceipts.prototype;
  const counter = { count: 0, [Symbol.dispose]: () => void (FormReceipts.prototype.once = once) };
  FormReceipts.prototype.once = function (key, work) {
    const act = () => work.act().then((result) => (counter.count++, result));
    return once.call(this, key, { ...work, act });
  };
  return counter;
}
