// A reservation's payment and delivery date. The receipt is issued after the payment, so it may not exist yet.

import { day, exactTime, parseTime, won } from "crema-web/core/format";
import { useLoaded } from "crema-web/core/live";
import { href } from "crema-web/core/router";
import type { PageProps } from "crema-web/pages";
import { useOwnRow } from "crema-web/parts/lists";
import { Empty, Shown } from "crema-web/parts/shown";
import { type Fact, Facts } from "crema-web/parts/values";
import { Way } from "crema-web/parts/way";
import { isCancelled, type Reservation, readReservation, stepsOf, underWay } from "./reservation";
import type { components } from "./schema";
import { say } from "./texts";
import "./preorder.css";

type Payment = components["schemas"]["payment"];

function Paid({ id, reservation }: { id: number; reservation: Reservation }) {
  const { productName, price, userAddress } = reservation;
  const [payment] = useLoaded<Payment>(isCancelled(reservation) ? undefined : `/payments/${id}`);
  const paid = payment.value.data;
  const facts: readonly Fact[] = [
    [say("number"), String(id)],
    [say("phone"), productName],
    [say("price"), price === null ? null : won(price)],
    [say("address"), userAddress],
    [say("card"), paid?.cardNo],
    [say("paidAt"), paid && exactTime(parseTime(paid.createdAt))],
  ];
  return <Facts of={facts} />;
}

function Expected({ reservation }: { reservation: Reservation }) {
  const { expectedDeliveryAt } = reservation;
  if (isCancelled(reservation)) return <p class="expected">{say("isCancelled")}</p>;
  return (
    <p class="expected" role="status">
      {expectedDeliveryAt ? (
        <>
          {say("expectedOn")} <strong>{day(parseTime(expectedDeliveryAt))}</strong>
        </>
      ) : (
        say("receiptFollows")
      )}
    </p>
  );
}

function OneReceipt({ id }: { id: number }) {
  const [loaded, readAgain] = useOwnRow<Reservation>(
    `/myReservations/${id}`,
    {
      when: event => event.id === id,
      underWay,
    },
    { read: (_, end) => readReservation(id, end) },
  );
  return (
    <Shown of={loaded} onRetry={readAgain}>
      {reservation => (
        <section class="card receipt">
          <Expected reservation={reservation} />
          <Way steps={stepsOf(reservation)} />
          <Paid id={id} reservation={reservation} />
          <a href={href("reservations")}>{say("myReservations")}</a>
        </section>
      )}
    </Shown>
  );
}

export default function Receipt({ rest }: PageProps) {
  return (
    <>
      <h1>{say("receipt")}</h1>
      {rest ? (
        <OneReceipt id={Number(rest)} />
      ) : (
        <Empty>
          {say("noReceipt")} <a href={href("reservations")}>{say("myReservations")}</a>
        </Empty>
      )}
    </>
  );
}
