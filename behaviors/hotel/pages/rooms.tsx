// The rooms on offer, and one of them with its calendar.

import { anyEventOf } from "crema-web/core/live";
import { href, place, setQuery } from "crema-web/core/router";
import type { WithId } from "crema-web/core/rows";
import { hasRole } from "crema-web/core/session";
import type { PageProps } from "crema-web/pages";
import { numberIn } from "crema-web/parts/form";
import { Cards, useRows } from "crema-web/parts/lists";
import { nameOf, OneRoom, termsOf } from "./room";
import type { components } from "./schema";
import { say } from "./texts";

const skies = ["#9cc4d8", "#e3b07e", "#7f8fb5", "#a9c59a"];

/** A decorative drawing of a room, with one of a few skies in its window. */
function Picture({ id }: { id: number }) {
  const sky = skies[id % skies.length];
  return (
    <svg class="room-picture" viewBox="0 0 120 60" preserveAspectRatio="xMidYMax slice" aria-hidden="true">
      <rect width="120" height="60" fill="var(--border)" opacity="0.5" />
      <rect x="12" y="8" width="30" height="26" rx="1.5" fill={sky} stroke="#fffdfa" stroke-width="2.5" />
      <path d="M27 8v26M12 21h30" stroke="#fffdfa" stroke-width="1.5" />
      <path d="M58 60V28a3 3 0 0 1 3-3h46a3 3 0 0 1 3 3v32z" fill="#5b3420" />
      <rect x="60" y="41" width="48" height="19" fill="#fffdfa" />
      <rect x="64" y="34" width="18" height="10" rx="3" fill="#f1e3d3" />
      <rect x="86" y="34" width="18" height="10" rx="3" fill="#f1e3d3" />
      <rect x="58" y="50" width="52" height="10" fill="#b98258" />
      <path d="M0 59h120" stroke="#5b3420" stroke-width="2" />
    </svg>
  );
}

type Room = components["schemas"]["room"] & WithId;

const Offered = (room: Room) => (
  <a class="offered" href={href(`rooms/${room.id}`)}>
    <Picture id={room.id} />
    <strong>{nameOf(room, room.id)}</strong>
    <span>{termsOf(room, room.id)}</span>
  </a>
);

function UpTo({ typed, wrong }: { typed: string; wrong: string | undefined }) {
  return (
    <label class="row">
      {say("upTo")}
      <input
        type="text"
        inputMode="numeric"
        value={typed}
        aria-invalid={wrong !== undefined}
        onChange={event => setQuery({ upTo: event.currentTarget.value || undefined })}
      />
      {wrong && <small class="rejected">{wrong}</small>}
    </label>
  );
}

function AllRooms() {
  const upTo = place.value.query.get("upTo") ?? "";
  const price = upTo ? numberIn(upTo, { min: 0, unit: "KRW" }) : undefined;
  const path =
    typeof price === "number" ? `/rooms/search/findByPriceLessThanEqual?price=${price}` : "/rooms?status=Registered";
  const rooms = useRows<Room>(path, { after: anyEventOf("room") });
  const next = !upTo && hasRole("host", "manager") && <a href={href("host")}>{say("offerOne")}</a>;
  return (
    <>
      <h1>{say("rooms")}</h1>
      <p>
        <UpTo typed={upTo} wrong={typeof price === "string" ? price : undefined} />
      </p>
      <Cards of={rooms} empty={say(upTo ? "noneSoCheap" : "noRooms")} next={next}>
        {Offered}
      </Cards>
    </>
  );
}

export default function Rooms({ rest }: PageProps) {
  return rest ? <OneRoom id={Number(rest)} /> : <AllRooms />;
}
