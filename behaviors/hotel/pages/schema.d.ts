// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** alarm */
        alarm: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The client's id for the booking; by default its number.
             */
            readonly bookId: number;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly createTime: string;
            readonly text: string;
            /** @description "guest" or "host", with the number if known. */
            readonly to: string;
        };
        /** book */
        book: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The client's id for the booking; by default its number.
             */
            bookId: number;
            /**
             * Format: date
             * @description The day of departure: after the day of arrival.
             * @example 2021-05-08
             */
            endDate: string;
            /**
             * Format: int64
             * @description The guest.
             * @example 3
             */
            guestId: number | null;
            /**
             * Format: int64
             * @description The host of the room.
             * @example 2
             */
            hostId: number | null;
            /**
             * Format: int64
             * @example 1500
             */
            price: number;
            /**
             * Format: int64
             * @description The number of the room.
             * @example 1
             */
            roomId: number;
            /**
             * Format: date
             * @description The day of arrival.
             * @example 2021-05-05
             */
            startDate: string;
            /** @enum {string} */
            readonly status: "Booked" | "BookCanceled";
        };
        /** calendar */
        calendar: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The number of the room.
             * @example 1
             */
            readonly roomId: number;
            /** @description The booked stays, ordered by arrival. */
            readonly stays: {
                /** Format: int64 */
                booking: number;
                /**
                 * Format: date
                 * @description The day of departure: after the day of arrival.
                 * @example 2021-05-08
                 */
                endDate: string;
                /**
                 * Format: date
                 * @description The day of arrival.
                 * @example 2021-05-05
                 */
                startDate: string;
            }[];
        };
        /** mypage */
        mypage: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The client's id for the booking; by default its number.
             */
            readonly bookId: number;
            /** @enum {string|null} */
            readonly bookStatus: "Booked" | "BookCanceled" | null;
            /**
             * Format: date
             * @description The day of departure: after the day of arrival.
             * @example 2021-05-08
             */
            readonly endDate: string;
            /**
             * Format: int64
             * @description The guest.
             * @example 3
             */
            readonly guestId: number | null;
            /**
             * Format: int64
             * @description The host of the room.
             * @example 2
             */
            readonly hostId: number | null;
            /** @enum {string|null} */
            readonly payStatus: "PayApproved" | "PayCanceled" | null;
            /**
             * Format: int64
             * @example 1500
             */
            readonly price: number;
            /**
             * Format: int64
             * @description The number of the room.
             * @example 1
             */
            readonly roomId: number;
            /**
             * Format: date
             * @description The day of arrival.
             * @example 2021-05-05
             */
            readonly startDate: string;
        };
        /** sentNotification */
        notification: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The client's id for the booking; by default its number.
             */
            readonly bookId: number;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly createTime: string;
            readonly text: string;
            /** @description "guest" or "host", with the number if known. */
            readonly to: string;
        };
        /** payment */
        payment: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The client's id for the booking; by default its number.
             */
            readonly bookId: number;
            /**
             * Format: date
             * @description The day of departure: after the day of arrival.
             * @example 2021-05-08
             */
            readonly endDate: string;
            /**
             * Format: int64
             * @description The guest.
             * @example 3
             */
            readonly guestId: number | null;
            /**
             * Format: int64
             * @description The host of the room.
             * @example 2
             */
            readonly hostId: number | null;
            /**
             * Format: int64
             * @example 1500
             */
            readonly price: number;
            /**
             * Format: int64
             * @description The number of the room.
             * @example 1
             */
            readonly roomId: number;
            /**
             * Format: date
             * @description The day of arrival.
             * @example 2021-05-05
             */
            readonly startDate: string;
            /** @enum {string} */
            readonly status: "PayApproved" | "PayCanceled";
        };
        /** room */
        room: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The host of the room.
             * @example 2
             */
            hostId: number | null;
            name: string | null;
            /**
             * Format: int64
             * @example 1500
             */
            price: number;
            /** @enum {string} */
            readonly status: "Registered" | "Removed";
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
