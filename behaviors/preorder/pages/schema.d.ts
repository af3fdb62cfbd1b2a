// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** myReservation */
        myReservation: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly expectedDeliveryAt: string | null;
            /** Format: int64 */
            readonly paymentId: number | null;
            /** @enum {string|null} */
            readonly paymentStatus: "paid" | "payment_cancelled" | null;
            /**
             * Format: int64
             * @description The number of the reservation.
             */
            readonly preReservationId: number;
            /**
             * Format: int64
             * @example 4500
             */
            readonly price: number | null;
            /**
             * Format: int64
             * @example 7
             */
            readonly productId: number | null;
            /** @example espresso */
            readonly productName: string | null;
            /** Format: int64 */
            readonly receiptId: number | null;
            /** @enum {string|null} */
            readonly receiptStatus: "issued" | "receipt_cancelled" | null;
            readonly reservationStatus: string;
            /**
             * @description The delivery address.
             * @example Seoul
             */
            readonly userAddress: string | null;
            /**
             * Format: int64
             * @description The customer who made the reservation.
             * @example 1
             */
            readonly userId: number;
        };
        /** payment */
        payment: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description Shown and kept with its middle masked. */
            readonly cardNo: string | null;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly createdAt: string;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly modifiedAt: string;
            /**
             * Format: int64
             * @description The number of the reservation.
             */
            readonly preReservationId: number;
            /**
             * Format: int64
             * @example 4500
             */
            readonly price: number | null;
            /**
             * Format: int64
             * @example 7
             */
            readonly productId: number | null;
            /** @example espresso */
            readonly productName: string | null;
            /** @enum {string} */
            readonly status: "paid" | "payment_cancelled";
            /**
             * Format: int64
             * @description The customer who made the reservation.
             * @example 1
             */
            readonly userId: number;
        };
        /** preReservation */
        preReservation: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description Shown and kept with its middle masked. */
            cardNo: string | null;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly createdAt: string;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly modifiedAt: string;
            /**
             * Format: int64
             * @example 4500
             */
            price: number | null;
            /**
             * Format: int64
             * @example 7
             */
            productId: number | null;
            /** @example espresso */
            productName: string | null;
            status: string;
            /**
             * @description The delivery address.
             * @example Seoul
             */
            userAddress: string | null;
            /**
             * Format: int64
             * @description The customer who made the reservation.
             * @example 1
             */
            userId: number;
        };
        /** receipt */
        receipt: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly createdAt: string;
            /**
             * @description 21 days after the payment.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly expectedDeliveryAt: string;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly modifiedAt: string;
            /**
             * Format: int64
             * @description The number of the payment.
             */
            readonly paidId: number;
            /**
             * Format: int64
             * @description The number of the reservation.
             */
            readonly preReservationId: number;
            /**
             * Format: int64
             * @example 4500
             */
            readonly price: number | null;
            /**
             * Format: int64
             * @example 7
             */
            readonly productId: number | null;
            /** @example espresso */
            readonly productName: string | null;
            /** @enum {string} */
            readonly status: "issued" | "receipt_cancelled";
            /**
             * Format: int64
             * @description The customer who made the reservation.
             * @example 1
             */
            readonly userId: number;
        };
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
};
export type $defs = Record<string, never>;
export type operations = Record<string, never>;
