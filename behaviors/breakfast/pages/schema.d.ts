// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** customer */
        customer: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            address: string | null;
            /** Format: int64 */
            age: number | null;
            /** @example Ann */
            name: string;
            phone: string | null;
        };
        /** delivery */
        delivery: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The number of the order.
             */
            readonly orderId: number;
            /** @enum {string} */
            status: "Ordered" | "Delivery Start" | "Delivery Completed" | "Cancelled-delivery";
        };
        /** foodCatalog */
        foodCatalog: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @example egg */
            name: string;
            /**
             * Format: double
             * @description The unit price, with up to six decimal places.
             * @example 1000
             */
            price: number;
            /**
             * Format: int64
             * @description The quantity in stock.
             * @example 100
             */
            stock: number;
        };
        /** foodCatalogView */
        foodCatalogView: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** Format: int64 */
            readonly foodCatalogId: number;
            /** @example egg */
            readonly name: string;
            /**
             * Format: double
             * @description The unit price, with up to six decimal places.
             * @example 1000
             */
            readonly price: number;
            /**
             * Format: int64
             * @description The quantity in stock.
             * @example 100
             */
            readonly stock: number;
        };
        /** myOrder */
        myOrder: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The customer's number in /customers.
             * @example 1
             */
            readonly customerid: number;
            /** Format: int64 */
            readonly deliveryid: number | null;
            /** Format: int64 */
            readonly foodcatlogid: number;
            /** Format: int64 */
            readonly orderid: number;
            /**
             * Format: int64
             * @description The quantity.
             * @example 2
             */
            readonly qty: number;
            /** @enum {string|null} */
            readonly status: "Ordered" | "Delivery Start" | "Delivery Completed" | "Cancelled-delivery" | null;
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
             * @description The customer's number in /customers.
             * @example 1
             */
            customerid: number;
            /**
             * Format: int64
             * @description The food's number in /foodCatalogs.
             * @example 1
             */
            foodcaltalogid: number;
            /**
             * Format: int64
             * @description The quantity.
             * @example 2
             */
            qty: number;
            /**
             * @description The latest delivery status.
             * @enum {string|null}
             */
            readonly status: "Ordered" | "Delivery Start" | "Delivery Completed" | "Cancelled-delivery" | null;
        };
        /** pay */
        pay: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: double
             * @description Quantity times price.
             */
            readonly amount: number;
            /**
             * Format: int64
             * @description The quantity paid for.
             */
            readonly amout: number;
            /**
             * Format: int64
             * @description The number of the order.
             */
            readonly orderid: number;
            /** @enum {string} */
            readonly status: "Paid" | "Order Canceled-payment";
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
