// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** dailySale */
        dailySale: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description Orders that were paid back.
             */
            readonly cancels: number;
            /**
             * Format: date
             * @description Where the shop is.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description Paid, and not canceled.
             */
            readonly orders: number;
            readonly productName: string | null;
            /**
             * Format: int64
             * @description Drinks of these orders.
             */
            readonly qty: number;
            /**
             * Format: int64
             * @description What they brought.
             */
            readonly sumAmt: number;
            /** @example 202102 */
            readonly yyyymm: string | null;
        };
        /** drink */
        drink: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * @description When it came to be.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description What to drink.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description How many.
             * @example 2
             */
            readonly qty: number;
            /** @enum {string} */
            status: "PaymentApproved" | "Receipted" | "Made" | "DrinkCanceled" | "HandedOver";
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
             * @description What the whole order costs.
             * @example 1000
             */
            readonly amt: number;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description What to drink.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description How many.
             * @example 2
             */
            readonly qty: number;
            /** @enum {string} */
            readonly status: "Ordered" | "Receipted" | "Made" | "OrderCanceled" | "HandedOver";
        };
        /** order */
        order: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description What the whole order costs.
             * @example 1000
             */
            amt: number;
            /**
             * @description When it came to be.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /** Format: int64 */
            readonly id?: number;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            phoneNumber: string;
            /**
             * @description What to drink.
             * @example coffee
             */
            productName: string;
            /**
             * Format: int64
             * @description How many.
             * @example 2
             */
            qty: number;
            /** @enum {string} */
            status: "Ordered" | "OrderCanceled";
        };
        /** orderinfo */
        orderinfo: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description What to drink.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description How many.
             * @example 2
             */
            readonly qty: number;
            /** @enum {string} */
            readonly status: "PaymentApproved" | "Receipted" | "Made" | "DrinkCanceled" | "HandedOver";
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
             * @description What the whole order costs.
             * @example 1000
             */
            readonly amt: number;
            /**
             * @description When it came to be.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /** @enum {string} */
            readonly status: "PaymentApproved" | "PaymentCanceled";
        };
        /** product */
        product: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description Of one, in the currency's minor unit: won, cents.
             * @example 500
             */
            price: number;
            /**
             * @description What to drink.
             * @example coffee
             */
            productName: string;
            /** @description It is shown, and cannot be ordered. */
            soldOut: boolean;
        };
        /** sale */
        sale: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** Format: int64 */
            readonly id?: number;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /** Format: int64 */
            readonly sumAmt: number;
            /**
             * @description The month in which it was paid, where the shop is.
             * @example 202102
             */
            readonly yyyymm: string;
        };
        /** salePage */
        salePage: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description Negative where a sale was taken back.
             * @example 1000
             */
            readonly amt: number;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description What to drink.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description The sum of this phone number and month after this row.
             */
            readonly sumAmt: number;
            /**
             * @description The month in which it was paid, where the shop is.
             * @example 202102
             */
            readonly yyyymm: string;
        };
        /** shop */
        shop: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description Whether the shop's page has a field for an e-mail address. */
            asksForEmail: boolean;
            /**
             * @description Of all prices and amounts (ISO 4217). It cannot be changed after the first order.
             * @example KRW
             */
            currency: string | null;
            /** Format: int64 */
            readonly id?: number;
            /**
             * @description Days and months begin when they do there (IANA).
             * @example Asia/Seoul
             */
            timeZone: string | null;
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
