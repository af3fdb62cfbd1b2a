// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** drink */
        drink: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * @description The creation time.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description The name of the product.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description The quantity.
             * @example 2
             */
            readonly qty: number;
            /** @enum {string} */
            status: "PaymentApproved" | "Receipted" | "Made" | "DrinkCanceled";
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
             * @description The order total.
             * @example 1000
             */
            readonly amt: number;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description The name of the product.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description The quantity.
             * @example 2
             */
            readonly qty: number;
            /** @enum {string} */
            readonly status: "Ordered" | "Receipted" | "Made" | "OrderCanceled";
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
             * @description The order total.
             * @example 1000
             */
            amt: number;
            /**
             * @description The creation time.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /**
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            phoneNumber: string;
            /**
             * @description The name of the product.
             * @example coffee
             */
            productName: string;
            /**
             * Format: int64
             * @description The quantity.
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
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description The name of the product.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description The quantity.
             * @example 2
             */
            readonly qty: number;
            /** @enum {string} */
            readonly status: "PaymentApproved" | "Receipted" | "Made" | "DrinkCanceled";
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
             * @description The order total.
             * @example 1000
             */
            readonly amt: number;
            /**
             * @description The creation time.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /** @enum {string} */
            readonly status: "PaymentApproved" | "PaymentCanceled";
        };
        /** sale */
        sale: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /** Format: int64 */
            readonly sumAmt: number;
            /**
             * @description The month of payment, in local time.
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
             * @description Negative if a sale was reversed.
             * @example 1000
             */
            readonly amt: number;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * @description The name of the product.
             * @example coffee
             */
            readonly productName: string;
            /**
             * Format: int64
             * @description The running total for this phone number and month.
             */
            readonly sumAmt: number;
            /**
             * @description The month of payment, in local time.
             * @example 202102
             */
            readonly yyyymm: string;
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
