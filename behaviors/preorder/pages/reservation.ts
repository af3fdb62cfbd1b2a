// A reservation as its user sees it, with its payment and its receipt. A failed or cancelled one stays in the view.

import type { NodeEvent } from "crema-web/core/events";
import type { WithId } from "crema-web/core/rows";
import { type Step, stepsCanceled, stepsTo } from "crema-web/parts/way";
import type { components } from "./schema";
import { say } from "./texts";

export type Reservation = components["schemas"]["myReservation"] & WithId;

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
