// A reservation as its user sees it, with its payment and its receipt. A failed or cancelled one stays in the view.

import type { NodeEvent } from "crema-web/core/events";
import { read } from "crema-web/core/node";
import { isMissingRow } from "crema-web/core/problem";
import type { WithId } from "crema-web/core/rows";
import { type Step, stepsCanceled, stepsTo } from "crema-web/parts/way";
import type { components } from "./schema";
import { say } from "./texts";

type Schemas = components["schemas"];
type Shown =
  "productName" | "price" | "userAddress" | "expectedDeliveryAt" | `${"reservation" | "payment" | "receipt"}Status`;

export type Reservation = Pick<Schemas["myReservation"], Shown> & WithId;

/** Reads the view's row. If the view does not have it yet, reads the reservation itself, which exists only if it is paid. */
export async function readReservation(id: number, end: AbortSignal): Promise<Reservation> {
  try {
    return { ...(await read<Reservation>(`/myReservations/${id}`, end)), id };
  } catch (why) {
    if (!isMissingRow(why)) throw why;
    const reserved = await read<Schemas["preReservation"]>(`/preReservations/${id}`, end).catch(() =>
      Promise.reject(why),
    );
    const receipt = await read<Schemas["receipt"]>(`/receipts/${id}`, end).catch(() => undefined);
    const ofReceipt = {
      receiptStatus: receipt?.status ?? null,
      expectedDeliveryAt: receipt?.expectedDeliveryAt ?? null,
    };
    return { ...reserved, id, reservationStatus: reserved.status, paymentStatus: "paid", ...ofReceipt };
  }
}

export const isCancelled = ({ reservationStatus }: Reservation): boolean =>
  reservationStatus === "reservation_cancelled";

/** The reservation's path while its payment and receipt have not caught up. */
export function underWay(reservation: Reservation): string | undefined {
  const { id, paymentStatus, receiptStatus } = reservation;
  const isOpen = isCancelled(reservation)
    ? paymentStatus === "paid" || receiptStatus === "issued"
    : receiptStatus === null;
  return isOpen ? `/payments/${id}` : undefined;
}

export const isOf = (user: string) => (event: NodeEvent) => event.userId === Number(user);

export function stepsOf(reservation: Reservation): readonly Step[] {
  if (isCancelled(reservation)) return stepsCanceled(say("stepReserved"), say("stepCancelled"));
  const labels = [say("stepReserved"), say("stepPaid"), say("stepReceipt"), say("stepDelivered")];
  return stepsTo(labels, reservation.receiptStatus === null ? 1 : 2);
}
