// The last step of a guest's order: the lines, a note, and the button. A rejection preserves the input.

import { asProblem, type Problem } from "crema-web/core/node";
import { waiting } from "crema-web/core/pending_requests";
import { language } from "crema-web/core/preferences";
import { go } from "crema-web/core/router";
import { own, signInNeeded } from "crema-web/core/session";
import { stored } from "crema-web/core/stored";
import { useOnce } from "crema-web/parts/act";
import { AIMED_MS } from "crema-web/parts/places";
import { Empty } from "crema-web/parts/shown";
import { useEffect, useState } from "preact/hooks";
import {
  type Basket,
  type Correction,
  corrected,
  type Dining,
  isComplete,
  type Product,
  requestOf,
  totalOf,
} from "./basket";
import { BasketLines, DiningChoice, MissingChoice, wordsOf } from "./basket_parts";
import { type Attempt, newAttempt, openAttempt, pageOf, placeOrder } from "./guest_orders";
import { say } from "./guest_texts";
import { currency, money, setUp } from "./in_shop";

interface Draft {
  readonly basket: Basket;
  readonly dining: Dining;
  readonly note: string;
  readonly email: string;
}

const EMPTY: Draft = { basket: [], dining: "EatIn", note: "", email: "" };
const kept = stored(sessionStorage, "draft", EMPTY);

/** The guest's basket and input. It survives a reload of the tab. */
export function useDraft(): [Draft, (changes: Partial<Draft>) => void] {
  const [draft, setDraft] = useState(kept.peek());
  const change = (changes: Partial<Draft>) => {
    kept.value = { ...draft, ...changes };
    setDraft(kept.peek());
  };
  return [draft, change];
}

export function Corrections({ of, onAccept }: { of: readonly Correction[]; onAccept: () => void }) {
  if (of.length === 0) return null;
  return (
    <div class="basket-alert" role="alert">
      <ul>
        {[...new Set(of.map(wordsOf))].map(words => (
          <li key={words}>{words}</li>
        ))}
      </ul>
      <button type="button" onClick={onAccept}>
        {say("understood")}
      </button>
    </div>
  );
}

/** The shop's rules answer in the guest's language. All other answers are written for programmers. */
function reasonFor({ outcome, status, field, message }: Problem): string {
  if (outcome === "unknown") return say("notConfirmed");
  if (field === "email") return say("badEmail");
  if (field === "note") return say("badNote");
  return status === 409 || status === 422 ? message : say("tryLater");
}

function bodyOf({ basket, dining, note, email }: Draft) {
  const phoneNumber = signInNeeded.value ? "" : own("phoneNumber");
  return {
    ...requestOf(basket, currency()),
    dining,
    language: language.value,
    ...(note.trim() && { note: note.trim() }),
    ...(email && setUp.value?.asksForEmail && { email }),
    ...(phoneNumber && { phoneNumber }),
  };
}

interface Props {
  readonly isShown: boolean;
  readonly menu: readonly Product[];
  readonly draft: Draft;
  readonly onChange: (changes: Partial<Draft>) => void;
  readonly onRejected: () => void;
}

export function Checkout({ isShown, menu, draft, onChange, onRejected }: Props) {
  const { basket, corrections } = corrected(draft.basket, menu);
  const { isBusy, isReady, run } = useOnce();
  const [rejection, setRejection] = useState<Problem>();
  const [isPlaced, setPlaced] = useState(false); // the provider's page may take seconds to come
  useEffect(() => setRejection(undefined), [draft]);

  const send = (attempt: Attempt) =>
    run(async () => {
      setRejection(undefined);
      try {
        const { link, paymentUrl } = await placeOrder(attempt);
        kept.value = EMPTY; // the page shows the basket until the next page has come
        setPlaced(true);
        if (paymentUrl) location.assign(paymentUrl);
        else go(pageOf(link));
      } catch (why) {
        setRejection(asProblem(why));
        onRejected();
      }
    });
  useEffect(() => {
    const attempt = openAttempt();
    if (attempt && waiting.peek().length === 0) void send(attempt);
  }, []);

  // The button appears where the one that opens the basket was: a double tap must not order.
  const [wasSeen, setWasSeen] = useState(false);
  useEffect(() => {
    const seen = setTimeout(setWasSeen, isShown ? AIMED_MS : 0, isShown);
    return () => clearTimeout(seen);
  }, [isShown]);

  const isRetrying = waiting.value.length > 0; // also if the guest has left this page and come back
  const canOrder =
    wasSeen && basket.length > 0 && isComplete(basket, menu) && corrections.length === 0 && !isPlaced && !isRetrying;
  const submit = (event: Event) => {
    event.preventDefault();
    if (canOrder) void send(newAttempt(bodyOf(draft)));
  };
  return (
    <form onSubmit={submit}>
      <div class="contents">
        {basket.length === 0 && <Empty>{say("emptyBasket")}</Empty>}
        <fieldset disabled={isBusy || isPlaced} hidden={basket.length === 0}>
          <DiningChoice value={draft.dining} onChange={dining => onChange({ dining })} />
          <BasketLines menu={menu} basket={basket} opensLast={false} onChange={next => onChange({ basket: next })} />
          <label class="field">
            {say("note")}
            <input
              maxLength={200}
              value={draft.note}
              onInput={event => onChange({ note: event.currentTarget.value })}
            />
          </label>
          {setUp.value?.asksForEmail && (
            <label class="field">
              {say("email")}
              <input
                type="email"
                autocomplete="email"
                maxLength={254}
                value={draft.email}
                aria-invalid={rejection?.field === "email"}
                onInput={event => onChange({ email: event.currentTarget.value })}
              />
            </label>
          )}
        </fieldset>
      </div>
      <MissingChoice menu={menu} basket={basket} />
      <Corrections of={corrections} onAccept={() => onChange({ basket })} />
      {rejection && corrections.length === 0 && (
        <p class="basket-alert" role="alert">
          {reasonFor(rejection)}
        </p>
      )}
      {isRetrying && (
        <p class="basket-alert" role="alert">
          {say("stillSending")}
        </p>
      )}
      <button
        type="submit"
        class="main wide-button"
        aria-disabled={!canOrder || !isReady}
        aria-busy={isBusy || isPlaced}
      >
        {say("placeOrder")}
        <span class="amount">{money(totalOf(basket))}</span>
      </button>
    </form>
  );
}
