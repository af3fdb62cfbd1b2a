// A room's availability and booking form. The page rejects overlaps with the stays that it has loaded; the node decides finally.

import { won } from "crema-web/core/format";
import { eventsOf, useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { rowsOf, type WithId } from "crema-web/core/rows";
import { hasRole } from "crema-web/core/session";
import { Act } from "crema-web/parts/act";
import { Me } from "crema-web/parts/me";
import { explained, notify } from "crema-web/parts/notices";
import { Empty, Shown } from "crema-web/parts/shown";
import { useState } from "preact/hooks";
import { Calendar } from "./calendar";
import { type Choice, choose, fromTo, nightsOf, overlapping, type Stay, shortDay } from "./days";
import type { components } from "./schema";
import { say } from "./texts";

type Book = Stay & WithId & { readonly status: string };
type RoomCalendar = components["schemas"]["calendar"] & WithId;

const READ_AT_MOST = 500; // the latest departures

/**
 * A room's booked stays. They come from the bookings if the user may read them all, otherwise from the room's anonymous calendar. The
 * calendar has only stays booked while hotel.rejectOverlaps was on. `isKnown` is false if the user may read neither.
 */
function useTaken(room: number) {
  const readsBooks = hasRole("manager");
  const path = readsBooks
    ? `/books/search/findByRoomId?roomId=${room}&sort=status&sort=endDate,desc&size=${READ_AT_MOST}`
    : `/calendars/search/findByRoomId?roomId=${room}`;
  const [loaded, readAgain] = useLoaded<unknown>(path, {
    after: { stream: eventsOf("calendar"), when: event => event.roomId === room },
  });
  const { data, loading } = loaded.value;
  const stays = readsBooks
    ? rowsOf<Book>(data ?? {}).filter(({ status }) => status === "Booked")
    : rowsOf<RoomCalendar>(data ?? {}).flatMap(calendar => calendar.stays);
  return { stays, isKnown: loading || data !== undefined, readAgain };
}

type Room = components["schemas"]["room"];

export const nameOf = (room: Room, id: number): string => room.name || say("room", { id });

/** The room's price, and its id unless the name includes it. */
export function termsOf({ name, price }: Room, id: number): string {
  const aNight = say("priceANight", { price: won(price) });
  return name ? `${say("room", { id })} · ${aNight}` : aNight;
}

/** The next instruction, or why the last selection was rejected. */
function adviceOn({ startDate, endDate, met }: Choice): string {
  if (met) return say("isTakenThen", { when: fromTo(met) });
  if (!startDate) return say("chooseArrival");
  return endDate ? "" : say("chooseDeparture");
}

function Summary({ stay, price }: { stay: Choice; price: number }) {
  const { startDate, endDate } = stay;
  const nights = startDate && endDate ? nightsOf({ startDate, endDate }) : 0;
  return (
    <dl class="stay">
      <dt>{say("arrival")}</dt>
      <dd>{startDate ? shortDay(startDate) : "–"}</dd>
      <dt>{say("departure")}</dt>
      <dd>{endDate ? shortDay(endDate) : "–"}</dd>
      <dt>{say("total")}</dt>
      <dd>
        <strong>{nights > 0 ? won(price * nights) : "–"}</strong>
        {nights > 0 && <small> {say("nightsAt", { nights, price: won(price) })}</small>}
      </dd>
    </dl>
  );
}

interface BookingProps {
  readonly id: number;
  readonly room: Room;
  readonly choice: Choice;
  readonly onBooked: () => void;
}

function Booking({ id, room, choice, onBooked }: BookingProps) {
  const { startDate, endDate } = choice;
  const book = async (guest: string, stay: Stay) => {
    const price = room.price * nightsOf(stay);
    const body = { roomId: id, price, hostId: room.hostId, guestId: Number(guest), ...stay };
    await explained(request("POST", "/books", { body }), {
      conflict: say("someoneFaster"),
      "invalid-field roomId": say("notBookable"),
      "invalid-field startDate": say("dayIsPast"),
    });
    onBooked();
    notify(say("booked", { room: nameOf(room, id) }));
  };
  return (
    <section class="card" aria-label={say("yourStay")}>
      <h2>{say("yourStay")}</h2>
      <Summary stay={choice} price={room.price} />
      <p role="status">{adviceOn(choice)}</p>
      <Me field="guestId" label={say("guest")} kind="number" hint={say("guestHint")}>
        {guest => (
          <p class="row">
            <Act
              kind="main"
              disabled={!startDate || !endDate}
              onAct={async () => startDate && endDate && book(guest, { startDate, endDate })}
            >
              {say("book")}
            </Act>
            <a href={href("stays")}>{say("myStays")}</a>
          </p>
        )}
      </Me>
    </section>
  );
}

function Offer({ id, room }: { id: number; room: Room }) {
  const taken = useTaken(id);
  const [chosen, setChosen] = useState<Choice>({});
  // Another guest may have booked these days during the selection.
  const { startDate, endDate } = chosen;
  const met = startDate && endDate ? overlapping(taken.stays, { startDate, endDate }) : undefined;
  const choice = met ? { met } : chosen;
  const onBooked = () => {
    setChosen({});
    taken.readAgain();
  };
  return (
    <div class="offer">
      <section class="card">
        <Calendar taken={taken.stays} choice={choice} onChoose={day => setChosen(choose(choice, day, taken.stays))} />
        <p class="legend" aria-hidden="true">
          <span class="taken">{say("isTaken")}</span> <span class="between">{say("yourStay")}</span>
        </p>
        {!taken.isKnown && <small>{say("takenUnknown")}</small>}
      </section>
      <Booking id={id} room={room} choice={choice} onBooked={onBooked} />
    </div>
  );
}

export function OneRoom({ id }: { id: number }) {
  const [loaded, readAgain] = useLoaded<Room>(`/rooms/${id}`, {
    after: { stream: eventsOf("room"), when: event => event.context === "room" && event.id === id },
  });
  return (
    <Shown of={loaded} onRetry={readAgain}>
      {room => (
        <>
          <p>
            <a href={href("rooms")}>{say("allRooms")}</a>
          </p>
          <h1>{nameOf(room, id)}</h1>
          <p class="muted">{termsOf(room, id)}</p>
          {room.status === "Removed" ? <Empty>{say("removed")}</Empty> : <Offer id={id} room={room} />}
        </>
      )}
    </Shown>
  );
}
