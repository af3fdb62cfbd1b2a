// The page for choosing and reserving a phone. A reservation exists only with its payment.

import { won } from "crema-web/core/format";
import { request } from "crema-web/core/node";
import { go, href } from "crema-web/core/router";
import { withId } from "crema-web/core/rows";
import type { PageProps } from "crema-web/pages";
import { Form, type Values } from "crema-web/parts/form";
import { Me } from "crema-web/parts/me";
import type { RefObject } from "preact";
import { useId, useRef } from "preact/hooks";
import { say } from "./texts";
import "./preorder.css";

// The full card number appears only in the payment request.
const DIGITS_MIN = 12;
const DIGITS_MAX = 19;
const SHOWN = 4; // at either end

export const digitsOf = (typed: string): string => typed.replace(/[\s-]/g, "");

export const isCardNumber = (digits: string): boolean =>
  /^\d+$/.test(digits) && digits.length >= DIGITS_MIN && digits.length <= DIGITS_MAX;

/** As the node keeps it: "1234-****-****-1234". */
export const masked = (digits: string): string => `${digits.slice(0, SHOWN)}-****-****-${digits.slice(-SHOWN)}`;

/** The number is masked when the input loses focus. To correct it, the user retypes it. */
function CardInput({ digits }: { digits: RefObject<string> }) {
  const id = useId();
  const type = (event: Event) => {
    const input = event.currentTarget as HTMLInputElement;
    digits.current = digitsOf(input.value);
    input.setCustomValidity(isCardNumber(digits.current) ? "" : say("notACard"));
  };
  const leave = (event: Event) => {
    if (isCardNumber(digits.current)) (event.currentTarget as HTMLInputElement).value = masked(digits.current);
  };
  const comeBack = (event: Event) => {
    const input = event.currentTarget as HTMLInputElement;
    if (input.value.includes("*")) {
      input.value = "";
      digits.current = "";
    }
  };
  return (
    <div class="field">
      <label for={id}>{say("card")}</label>
      <input
        id={id}
        type="text"
        inputMode="numeric"
        autocomplete="off"
        required
        maxLength={32}
        aria-describedby={`${id}-about`}
        onInput={type}
        onBlur={leave}
        onFocus={comeBack}
      />
      <small id={`${id}-about`}>{say("cardHint")}</small>
    </div>
  );
}

interface Phone {
  /** The API's `productId`. */
  readonly id: number;
  readonly name: string;
  readonly storage: string;
  readonly price: number;
  readonly colour: string;
}

/** Must match phones.hpp, which determines the price charged. */
const phones: readonly Phone[] = [
  { id: 1, name: "Crema One", storage: "128 GB", price: 790_000, colour: "#8a6a50" },
  { id: 2, name: "Crema One Plus", storage: "256 GB", price: 1_090_000, colour: "#5b3420" },
  { id: 3, name: "Crema Fold", storage: "512 GB", price: 1_890_000, colour: "#40505c" },
];

/** A decorative drawing of a phone. */
function Picture({ colour }: { colour: string }) {
  return (
    <svg class="phone" viewBox="0 0 60 90" aria-hidden="true">
      <rect x="8" y="3" width="44" height="84" rx="8" fill={colour} stroke="currentColor" stroke-width="2" />
      <rect x="12" y="8" width="36" height="74" rx="4" fill="#fffdfa" opacity="0.92" />
      <circle cx="30" cy="14" r="2" fill={colour} />
      <path d="M20 70h20" stroke={colour} stroke-width="3" stroke-linecap="round" />
    </svg>
  );
}

const Terms = ({ storage, price }: Phone) => (
  <p>
    {storage}
    <br />
    <strong>{won(price)}</strong>
  </p>
);

const Shelf = () => (
  <>
    <h1>{say("reserve")}</h1>
    <p>{say("reserveIntro")}</p>
    <ul class="cards">
      {phones.map(phone => (
        <li key={phone.id} class="card shelf">
          <Picture colour={phone.colour} />
          <div>
            <h2>{phone.name}</h2>
            <Terms {...phone} />
            <a
              class="button main"
              href={href(`reserve/${phone.id}`)}
              aria-label={say("reservePhone", { phone: phone.name })}
            >
              {say("reserve")}
            </a>
          </div>
        </li>
      ))}
    </ul>
  </>
);

function Paying({ phone, user }: { phone: Phone; user: string }) {
  const digits = useRef("");
  const address = { name: "userAddress", label: say("address"), kind: "text", required: true, maxLength: 255 } as const;
  const reserve = async (values: Values) => {
    const product = { productId: phone.id, productName: phone.name, price: phone.price };
    const body = { ...values, ...product, userId: Number(user), cardNo: digits.current };
    const { id } = withId(await request<object>("POST", "/preReservations", { body, isSecret: true }));
    go(`receipt/${id}`);
  };
  return (
    <Form fields={[address]} send={say("pay", { price: won(phone.price) })} onSend={reserve}>
      <CardInput digits={digits} />
    </Form>
  );
}

function Order({ phone }: { phone: Phone }) {
  return (
    <>
      <p>
        <a href={href("reserve")}>{say("allPhones")}</a>
      </p>
      <h1>{phone.name}</h1>
      <section class="card shelf order-phone">
        <Picture colour={phone.colour} />
        <div>
          <Terms {...phone} />
          <Me field="userId" label={say("user")} kind="number" hint={say("userHint")}>
            {user => <Paying phone={phone} user={user} />}
          </Me>
        </div>
      </section>
    </>
  );
}

export default function Reserve({ rest }: PageProps) {
  const phone = phones.find(({ id }) => String(id) === rest);
  return phone ? <Order phone={phone} /> : <Shelf />;
}
