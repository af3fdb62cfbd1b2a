// A user's reservations, including cancelled ones.

import { day, parseTime, won } from "crema-web/core/format";
import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { Sure } from "crema-web/parts/act";
import { Cards, useOwnRows } from "crema-web/parts/lists";
import { Me } from "crema-web/parts/me";
import { explained } from "crema-web/parts/notices";
import { now } from "crema-web/parts/values";
import { Way } from "crema-web/parts/way";
import { isCancelled, isOf, type Reservation, stepsOf, underWay } from "./reservation";
import { say } from "./texts";

function ReservationCard({ reservation, onCancel }: { reservation: Reservation; onCancel: () => Promise<void> }) {
  const { id, productName, price, expectedDeliveryAt } = reservation;
  const stands = !isCancelled(reservation);
  // Without sign-in, the node would let anybody cancel a phone that was delivered.
  const isDue = expectedDeliveryAt !== null && parseTime(expectedDeliveryAt) <= now.value;
  return (
    <>
      <h2>{productName || say("reservation", { id })}</h2>
      {price !== null && <p>{won(price)}</p>}
      <Way steps={stepsOf(reservation)} />
      {stands && expectedDeliveryAt && <p>{say("expected", { day: day(parseTime(expectedDeliveryAt)) })}</p>}
      {stands && (
        <div class="row">
          <a class="button" href={href(`receipt/${id}`)}>
            {say("receipt")}
          </a>
          {isDue ? (
            <small>{say("askShopToCancel")}</small>
          ) : (
            <Sure keep={say("keep")} question={say("cancelQuestion")} onAct={onCancel} done={say("cancelled")}>
              {say("cancel")}
            </Sure>
          )}
        </div>
      )}
    </>
  );
}

function ReservationsOf({ user }: { user: string }) {
  const all = useOwnRows<Reservation>(`/myReservations/search/findByUserId?userId=${user}`, {
    when: isOf(user),
    underWay,
  });
  const cancel = async (reservation: Reservation) => {
    const reasons = { "not-found": say("cancelledBefore"), conflict: say("askShopToCancel") };
    await explained(request("DELETE", `/preReservations/${reservation.id}`), reasons).finally(all.reload);
    all.put({ ...reservation, reservationStatus: "reservation_cancelled" });
  };
  return (
    <Cards of={all} empty={say("noReservations")} next={<a href={href("reserve")}>{say("toPhones")}</a>}>
      {reservation => <ReservationCard reservation={reservation} onCancel={() => cancel(reservation)} />}
    </Cards>
  );
}

export default function Reservations() {
  return (
    <>
      <h1>{say("myReservations")}</h1>
      <Me field="userId" label={say("user")} kind="number" hint={say("userHint")}>
        {user => <ReservationsOf user={user} />}
      </Me>
    </>
  );
}
