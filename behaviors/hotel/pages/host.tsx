// A host's rooms and their bookings.

import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { create, type WithId } from "crema-web/core/rows";
import { Sure } from "crema-web/parts/act";
import { type Field, Form, type Values } from "crema-web/parts/form";
import { Cards, useOwnRows, useRows } from "crema-web/parts/lists";
import { Me } from "crema-web/parts/me";
import { notify } from "crema-web/parts/notices";
import { type Booking, BookingCard, CancelBooking, hasBegun, isCanceled, underWay } from "./booking_card";
import { nameOf, termsOf } from "./room";
import type { components } from "./schema";
import { say } from "./texts";

type Room = components["schemas"]["room"] & WithId;

const PRICE_MAX = 1_000_000_000_000;

const fields = (): readonly Field[] => [
  { name: "name", label: say("name"), kind: "text", maxLength: 100 },
  { name: "price", label: say("price"), kind: "number", required: true, min: 0, max: PRICE_MAX, step: 1, unit: "KRW" },
];

function Offered({ room, onRemoved }: { room: Room; onRemoved: (room: Room) => void }) {
  const remove = async () => {
    await request("DELETE", `/rooms/${room.id}`);
    onRemoved({ ...room, status: "Removed" });
  };
  return (
    <>
      <h3>{nameOf(room, room.id)}</h3>
      <p>{termsOf(room, room.id)}</p>
      {room.status === "Removed" ? (
        <small>{say("removed")}</small>
      ) : (
        <p class="row">
          <a class="button" href={href(`rooms/${room.id}`)}>
            {say("calendar")}
          </a>
          <Sure keep={say("keep")} question={say("removeQuestion")} onAct={remove}>
            {say("remove")}
          </Sure>
        </p>
      )}
    </>
  );
}

function RoomsOf({ host }: { host: string }) {
  const rooms = useRows<Room>(`/rooms/search/findByHostId?hostId=${host}`);
  const offer = async ({ name, price }: Values) => {
    const body = { hostId: Number(host), price, ...(name && { name }) };
    const room = await create<Room>("/rooms", body);
    rooms.put(room);
    notify(say("offered", { room: nameOf(room, room.id) }));
  };
  return (
    <section>
      <h2>{say("myRooms")}</h2>
      <Cards of={rooms} empty={say("noOwnRooms")}>
        {room => <Offered room={room} onRemoved={rooms.put} />}
      </Cards>
      <details class="card" open={rooms.newest.value.data !== undefined && rooms.rows.length === 0}>
        <summary>{say("offerRoom")}</summary>
        <Form fields={fields()} send={say("offer")} onSend={offer} clears />
      </details>
    </section>
  );
}

function BookingsOf({ host }: { host: string }) {
  const bookings = useOwnRows<Booking>(`/mypages/search/findByHostId?hostId=${host}`, {
    when: event => event.hostId === Number(host),
    underWay,
  });
  return (
    <section>
      <h2>{say("bookings")}</h2>
      <Cards of={bookings} empty={say("noBookings")}>
        {booking => (
          <BookingCard booking={booking}>
            {booking.guestId !== null && <p>{say("guestOf", { id: booking.guestId })}</p>}
            {hasBegun(booking) && !isCanceled(booking) && <CancelBooking booking={booking} onCanceled={bookings.put} />}
          </BookingCard>
        )}
      </Cards>
    </section>
  );
}

export default function Host() {
  return (
    <>
      <h1>{say("host")}</h1>
      <Me field="hostId" label={say("hostNumber")} kind="number" hint={say("hostHint")}>
        {host => (
          <>
            {/* Above the growing list of bookings, so that the buttons do not move. */}
            <RoomsOf host={host} />
            <BookingsOf host={host} />
          </>
        )}
      </Me>
    </>
  );
}
