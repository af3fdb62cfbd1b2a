// A booking card for guest and host: room, dates, and the status of booking and payment.

import { localDay, won } from "crema-web/core/format";
import { useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import type { WithId } from "crema-web/core/rows";
import { Sure } from "crema-web/parts/act";
import { explained } from "crema-web/parts/notices";
import { Badge, now, type Tone } from "crema-web/parts/values";
import type { ComponentChildren } from "preact";
import { fromTo, nights } from "./days";
import type { components } from "./schema";
import { say } from "./texts";

export type Booking = components["schemas"]["mypage"] & WithId;

export const isCanceled = ({ bookStatus }: Booking): boolean => bookStatus === "BookCanceled";

/** Once a stay has begun, only the host can cancel it. */
export const hasBegun = ({ startDate }: Booking): boolean => startDate <= localDay(now.value);

export const hasEnded = ({ endDate }: Booking): boolean => endDate <= localDay(now.value);

/** The booking's path while its payment has not caught up. */
export const underWay = (booking: Booking): string | undefined =>
  isCanceled(booking) && booking.payStatus !== "PayCanceled" ? `/books/${booking.id}` : undefined;

function stateOf(booking: Booking): { tone: Tone; text: string } {
  if (!isCanceled(booking)) return { tone: "good", text: say("isBooked") };
  return underWay(booking) ? { tone: "busy", text: say("givingBack") } : { tone: "plain", text: say("isCanceled") };
}

export function CancelBooking({ booking, onCanceled }: { booking: Booking; onCanceled: (now: Booking) => void }) {
  const cancel = async () => {
    await explained(request("DELETE", `/books/${booking.id}`), { conflict: say("askHostToCancel") });
    onCanceled({ ...booking, bookStatus: "BookCanceled" });
  };
  return (
    <Sure keep={say("keep")} question={say("cancelQuestion")} onAct={cancel} done={say("nowCanceled")}>
      {say("cancel")}
    </Sure>
  );
}

/** At least one night has passed, and at least one is left. */
export const canLeaveEarly = (booking: Booking): boolean =>
  !isCanceled(booking) && booking.startDate < localDay() && localDay() < booking.endDate;

export function LeaveToday({ booking, onLeft }: { booking: Booking; onLeft: (now: Booking) => void }) {
  const leave = async () => {
    const endDate = localDay();
    await request("PATCH", `/books/${booking.id}`, { body: { endDate } });
    onLeft({ ...booking, endDate });
  };
  return (
    <Sure keep={say("keep")} question={say("leaveQuestion")} onAct={leave}>
      {say("leaveToday")}
    </Sure>
  );
}

export function BookingCard({ booking, children }: { booking: Booking; children?: ComponentChildren }) {
  const { roomId, startDate, endDate, price } = booking;
  const { tone, text } = stateOf(booking);
  const [room] = useLoaded<components["schemas"]["room"]>(`/rooms/${roomId}`, { isConstant: true }); // its name never changes
  return (
    <>
      <div class="row">
        <h2>
          <a href={href(`rooms/${roomId}`)}>{room.value.data?.name || say("room", { id: roomId })}</a>
        </h2>
        <Badge tone={tone}>{text}</Badge>
      </div>
      <p>
        {fromTo({ startDate, endDate })}
        <br />
        <small>
          {nights({ startDate, endDate })} · {won(price)}
        </small>
      </p>
      {children}
    </>
  );
}
