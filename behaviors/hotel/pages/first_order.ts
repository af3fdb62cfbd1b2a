// The welcome page's sample booking. It has a room of its own: the node also accepts the id of a room that does not exist, and the first
// real room would then get that id with its bookings.

import { localDay } from "crema-web/core/format";
import { read } from "crema-web/core/node";
import { type AnyRow, findOrCreate, rowsOf, type WithId } from "crema-web/core/rows";
import type { FirstOrder } from "crema-web/pages";
import { addDays, type Stay } from "./days";
import { say } from "./texts";

const ROOM = { name: "Sample room", price: 1000, hostId: 4 };
const NIGHTS = 3;

const isSample = (room: AnyRow) => room.name === ROOM.name;

async function nextStay(): Promise<object> {
  const roomId = await findOrCreate("/rooms", room => isSample(room) && room.status === "Registered", ROOM);
  const calendars = rowsOf<{ stays: readonly Stay[] } & WithId>(
    await read(`/calendars/search/findByRoomId?roomId=${roomId}`),
  );
  const tomorrow = addDays(localDay(), 1);
  const departures = calendars
    .flatMap(({ stays }) => stays.map(({ endDate }) => endDate))
    .filter(day => day > tomorrow);
  const startDate = departures.sort().at(-1) ?? tomorrow;
  return {
    roomId,
    price: ROOM.price * NIGHTS,
    startDate,
    endDate: addDays(startDate, NIGHTS),
    guestId: 3,
    hostId: ROOM.hostId,
  };
}

export const firstOrder: FirstOrder = {
  label: () => say("firstOrder"),
  collection: "books",
  crashes: "pay",
  stops: "alarm",
  setUp: ["rooms"],
  isSample,
  body: nextStay,
};
