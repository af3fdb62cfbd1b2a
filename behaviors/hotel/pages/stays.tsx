// A guest's bookings, which can be canceled or ended early here. Without sign-in, the node takes every client for a manager. So this page
// offers only what a guest may do, whatever the user's role is.

import { href } from "crema-web/core/router";
import { Cards, useOwnRows } from "crema-web/parts/lists";
import { Me } from "crema-web/parts/me";
import {
  type Booking,
  BookingCard,
  CancelBooking,
  canLeaveEarly,
  hasBegun,
  hasEnded,
  isCanceled,
  LeaveToday,
  underWay,
} from "./booking_card";
import { say } from "./texts";

function StaysOf({ guest }: { guest: string }) {
  const stays = useOwnRows<Booking>(`/mypages/search/findByGuestId?guestId=${guest}`, {
    when: event => event.guestId === Number(guest),
    underWay,
  });
  return (
    <Cards of={stays} empty={say("noStays")} next={<a href={href("rooms")}>{say("toRooms")}</a>}>
      {booking => (
        <BookingCard booking={booking}>
          {canLeaveEarly(booking) && <LeaveToday booking={booking} onLeft={stays.put} />}
          {!isCanceled(booking) &&
            (hasBegun(booking) ? (
              <small>{say(hasEnded(booking) ? "hasEnded" : "askHostToCancel")}</small>
            ) : (
              <CancelBooking booking={booking} onCanceled={stays.put} />
            ))}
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
