// What a guest has booked, and canceling it.

import { request } from "../../../web/core/node";
import { href } from "../../../web/core/router";
import { Sure } from "../../../web/parts/act";
import { Cards, useOwnRows } from "../../../web/parts/lists";
import { Me } from "../../../web/parts/me";
import { type Booking, BookingCard, isCanceled, underWay } from "./booking_card";
import { say } from "./texts";

function StaysOf({ guest }: { guest: string }) {
  const stays = useOwnRows<Booking>(`/mypages/search/findByGuestId?guestId=${guest}`, {
    when: event => event.guestId === Number(guest),
    underWay,
  });
  const cancel = (booking: Booking) => async () => {
    await request("DELETE", `/books/${booking.id}`);
    stays.put({ ...booking, bookStatus: "BookCanceled" });
  };
  return (
    <Cards of={stays} empty={say("noStays")} next={<a href={href("rooms")}>{say("toRooms")}</a>}>
      {booking => (
        <BookingCard booking={booking}>
          {!isCanceled(booking) && (
            <Sure keep={say("keep")} question={say("cancelQuestion")} onAct={cancel(booking)} done={say("nowCanceled")}>
              {say("cancel")}
            </Sure>
          )}
        </BookingCard>
      )}
    </Cards>
  );
}

export default function Stays() {
  return (
    <>
      <h1>{say("myStays")}</h1>
      <Me field="guestId" label={say("guest")} kind="number" hint={say("guestHint")}>
        {guest => <StaysOf guest={guest} />}
      </Me>
    </>
  );
}
