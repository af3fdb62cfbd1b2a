// Today's catalogue with live stock, and the order form.

import { number, won } from "crema-web/core/format";
import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { hasRole } from "crema-web/core/session";
import { Act } from "crema-web/parts/act";
import { me } from "crema-web/parts/me";
import { explained } from "crema-web/parts/notices";
import { Quantity } from "crema-web/parts/quantity";
import { Badge } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import { Customer } from "./customer";
import { type Food, FoodCards } from "./foods";
import { say } from "./texts";
import "./breakfast.css";

const FEW = 5;

function Stock({ left }: { left: number }) {
  if (left === 0) return <Badge tone="bad">{say("soldOut")}</Badge>;
  return <Badge tone={left <= FEW ? "busy" : "good"}>{say("left", { count: number(left) })}</Badge>;
}

function Offer({ food, customer, onTried }: { food: Food; customer: string; onTried: () => void }) {
  const [wanted, want] = useState(1);
  const qty = Math.max(1, Math.min(wanted, food.stock)); // others order meanwhile
  const order = async () => {
    const body = { qty, foodcaltalogid: food.foodCatalogId, customerid: Number(customer), unitPrice: food.price };
    await explained(request("POST", "/orders", { body }), {
      conflict: say("notEnough", { food: food.name }),
      "conflict unitPrice": say("newPrice", { food: food.name }),
      "invalid-field foodcaltalogid": say("notOnOffer", { food: food.name }),
      "invalid-field customerid": say("notACustomer", { id: customer }),
    }).finally(onTried);
    want(1);
  };
  const done = say("ordered", { food: food.name, qty });
  return (
    <div class="food">
      <h2>{food.name}</h2>
      <p class="row">
        <strong>{won(food.price)}</strong>
        <Stock left={food.stock} />
      </p>
      <div class="row">
        <Quantity label={say("howMany", { food: food.name })} value={qty} max={food.stock} onChange={want} />
        <Act kind="main" disabled={food.stock === 0 || !customer} onAct={order} done={done}>
          {say("order", { sum: won(food.price * qty) })}
        </Act>
      </div>
    </div>
  );
}

export default function Catalogue() {
  const customer = me("customerid");
  const empty = (
    <>
      {say("nothingToEat")} {hasRole("manager") && <a href={href("supply")}>{say("toSupply")}</a>}
    </>
  );
  return (
    <>
      <h1>{say("catalogue")}</h1>
      <Customer>{() => null}</Customer>
      <FoodCards empty={empty}>
        {(food, readAgain) => <Offer food={food} customer={customer} onTried={readAgain} />}
      </FoodCards>
    </>
  );
}
