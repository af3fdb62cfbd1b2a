// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** checkout */
        checkout: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * @description With the provider's records.
             * @enum {string}
             */
            readonly comparison: "None" | "Due" | "Equal" | "Different";
            /** @description What the provider's page shows. */
            readonly description: string;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly expiresAt: string;
            /** Format: int64 */
            readonly id?: number;
            /** @description The provider's payment page. */
            readonly pageUrl: string;
            /** @description Stripe's PaymentIntent, Toss's paymentKey. */
            readonly paymentId: string;
            readonly price: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description stripe or toss. */
            readonly provider: string;
            readonly reason: string;
            /** @description The checkout's name at the provider: its number and a random token. */
            readonly reference: string;
            /**
             * Format: int64
             * @description All that is to be returned, or has been.
             */
            readonly refundDue: number;
            /**
             * @description Failed: a manager has to retry or waive what is due.
             * @enum {string}
             */
            readonly refundStatus: "None" | "Pending" | "Unknown" | "Failed" | "Succeeded";
            /**
             * Format: int64
             * @description The sum of the refunds that have succeeded.
             */
            readonly refunded: number;
            readonly refunds: {
                /** Format: int64 */
                amount: number;
                /** @enum {string} */
                cause: "Cancel" | "Request" | "Provider";
                key: string;
                providerId: string;
                /** @example 2021-02-25T04:28:24.716+0000 */
                requestedAt: string;
                /** @enum {string} */
                status: "Requested" | "Unknown" | "Pending" | "Succeeded" | "Failed";
            }[];
            /** @description Stripe's Checkout Session, Toss's paymentKey. */
            readonly sessionId: string;
            /** @enum {string} */
            readonly status: "Opening" | "Open" | "Expiring" | "Paid" | "Expired" | "Canceled" | "Failed";
            /**
             * Format: int64
             * @description What failed refunds left due, and the shop has returned in another way.
             */
            readonly waived: number;
        };
        /** closedDay */
        closedDay: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            readonly byMethod: {
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
                /** Format: int64 */
                refunds: number;
                /** Format: int64 */
                sales: number;
                /** Format: int64 */
                tax: number;
            }[];
            /**
             * Format: int64
             * @description Null: nobody has counted.
             */
            readonly cashCounted: number | null;
            /**
             * Format: int64
             * @description Negative: cash is missing.
             */
            readonly cashDifference: number | null;
            /**
             * Format: int64
             * @description The float, plus cash sales, less cash refunds.
             */
            readonly cashExpected: number;
            /** Format: int64 */
            readonly cashFloat: number;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly closedAt: string;
            /** Format: date */
            readonly day: string | null;
            /**
             * Format: int64
             * @description 0: the day has none.
             */
            readonly firstReceipt: number;
            /** Format: int64 */
            readonly id?: number;
            /** Format: int64 */
            readonly lastReceipt: number;
            readonly note: string;
            /**
             * Format: int64
             * @description Given back on this day, whenever it was sold.
             */
            readonly refunds: number;
            /** Format: int64 */
            readonly sales: number;
            /**
             * Format: int64
             * @description Of sales less refunds.
             */
            readonly tax: number;
            readonly taxes: {
                /** Format: int64 */
                amt: number;
                /** Format: int64 */
                tax: number;
                /** Format: double */
                taxRate: number;
            }[];
            /**
             * Format: int64
             * @description Older open orders, for which the lists had no room.
             */
            readonly unlisted: number;
            readonly unmade: {
                /**
                 * Format: int64
                 * @description What the whole order costs.
                 * @example 1000
                 */
                amt: number;
                /**
                 * Format: date
                 * @description The business day of the sale.
                 */
                day?: string | null;
                /**
                 * Format: int64
                 * @description The number of the order.
                 * @example 1
                 */
                orderId: number;
                /**
                 * Format: int64
                 * @description It begins at 1 on each business day.
                 */
                pickupNumber?: number | null;
                /**
                 * @description What to drink.
                 * @example coffee
                 */
                productName: string;
            }[];
            readonly unpaid: {
                /**
                 * Format: int64
                 * @description What the whole order costs.
                 * @example 1000
                 */
                amt: number;
                /**
                 * Format: date
                 * @description The business day of the sale.
                 */
                day?: string | null;
                /**
                 * Format: int64
                 * @description The number of the order.
                 * @example 1
                 */
                orderId: number;
                /**
                 * Format: int64
                 * @description It begins at 1 on each business day.
                 */
                pickupNumber?: number | null;
                /**
                 * @description What to drink.
                 * @example coffee
                 */
                productName: string;
            }[];
            /** @example 202102 */
            readonly yyyymm: string;
        };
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
             * @description Paid, less cancels. An order counts under the first product of its receipt.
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
             * @description What was paid back.
             */
            readonly refunds: number;
            /**
             * Format: int64
             * @description Sales less refunds.
             */
            readonly sumAmt: number;
            /**
             * Format: int64
             * @description Included in sumAmt.
             */
            readonly tax: number;
            /** @example 202102 */
            readonly yyyymm: string | null;
        };
        /** device */
        device: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** Format: int64 */
            readonly id?: number;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly linkExpiresAt: string;
            /** @example Tablet */
            name: string;
            /**
             * @description One of the setting devices.roles.
             * @example manager
             */
            role: string;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly signedInAt: string | null;
            /** @enum {string} */
            readonly status: "Invited" | "Active" | "Revoked";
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
             * Format: int64
             * @description How often staff have changed it.
             */
            readonly amendments?: number | null;
            /**
             * @description When it came to be.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /** Format: int64 */
            readonly id?: number;
            readonly lines?: {
                /** Format: int64 */
                amt: number;
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /**
                     * Format: int64
                     * @description What it adds to the price of one.
                     */
                    price: number;
                }[];
                /**
                 * Format: int64
                 * @description 0: it was sold without a menu.
                 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** Format: int64 */
                refundedQty: number;
                /**
                 * Format: int64
                 * @description Included in amt.
                 */
                tax: number;
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /**
                 * Format: int64
                 * @description With its options.
                 */
                unitPrice: number;
            }[] | null;
            /** @description For the barista. */
            readonly note?: string | null;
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
             * Format: int64
             * @description It begins at 1 on each business day.
             */
            readonly pickupNumber?: number | null;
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
        /** guestQuota */
        guestQuota: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** Format: int64 */
            readonly id?: number;
            readonly unpaid: {
                /**
                 * Format: int64
                 * @description The number of the order.
                 * @example 1
                 */
                orderId: number;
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
             * @description What the whole order costs.
             * @example 1000
             */
            readonly amt: number;
            /**
             * Format: int64
             * @description Before change was given.
             */
            readonly cashReceived?: number | null;
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /** Format: int64 */
            readonly id?: number;
            readonly lines?: {
                /** Format: int64 */
                amt: number;
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /**
                     * Format: int64
                     * @description What it adds to the price of one.
                     */
                    price: number;
                }[];
                /**
                 * Format: int64
                 * @description 0: it was sold without a menu.
                 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** Format: int64 */
                refundedQty: number;
                /**
                 * Format: int64
                 * @description Included in amt.
                 */
                tax: number;
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /**
                 * Format: int64
                 * @description With its options.
                 */
                unitPrice: number;
            }[] | null;
            /** @description For the barista. */
            readonly note?: string | null;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /** @enum {string|null} */
            readonly paymentMethod?: "Cash" | "Terminal" | "Provider" | "Counter" | "Other" | null;
            /** @description The provider's page, while the order waits for its payment. */
            readonly paymentUrl?: string | null;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * Format: int64
             * @description It begins at 1 on each business day.
             */
            readonly pickupNumber?: number | null;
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
            readonly receipts?: {
                /**
                 * Format: int64
                 * @description Negative in a refund.
                 */
                amt: number;
                /** Format: int64 */
                cashReceived?: number | null;
                /**
                 * Format: date
                 * @description The business day on which it counts.
                 */
                day: string | null;
                /** @example 2021-02-25T04:28:24.716+0000 */
                issuedAt: string;
                /** @enum {string} */
                kind: "Sale" | "Refund";
                lines: {
                    /** Format: int64 */
                    amt: number;
                    options: {
                        /** @description Options of one group exclude each other. */
                        group?: string | null;
                        /** @example iced */
                        name: string;
                        /**
                         * Format: int64
                         * @description What it adds to the price of one.
                         */
                        price: number;
                    }[];
                    /**
                     * Format: int64
                     * @description 0: it was sold without a menu.
                     */
                    productId: number;
                    productName: string;
                    /** Format: int64 */
                    qty: number;
                    /** Format: int64 */
                    refundedQty: number;
                    /**
                     * Format: int64
                     * @description Included in amt.
                     */
                    tax: number;
                    /**
                     * Format: double
                     * @description In percent.
                     */
                    taxRate: number;
                    /**
                     * Format: int64
                     * @description With its options.
                     */
                    unitPrice: number;
                }[];
                /** Format: int64 */
                orderId: number;
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
                /** Format: int64 */
                pickupNumber: number;
                /** @description Of a refund. */
                reason: string;
                /**
                 * Format: int64
                 * @description 1, 2, 3 and so on, without gaps.
                 */
                receiptNumber: number;
                seller: {
                    address: string;
                    name: string;
                    taxId: string;
                };
                /**
                 * Format: int64
                 * @description Included in amt.
                 */
                tax: number;
                taxes: {
                    /** Format: int64 */
                    amt: number;
                    /** Format: int64 */
                    tax: number;
                    /** Format: double */
                    taxRate: number;
                }[];
                /** @example 202102 */
                yyyymm: string;
            }[] | null;
            /**
             * @description Of what is due back from the provider.
             * @enum {string|null}
             */
            readonly refund?: "Pending" | "Refunded" | "Failed" | null;
            /**
             * Format: int64
             * @description Of amt, by refunds or a cancel.
             */
            readonly refunded?: number | null;
            /** @enum {string} */
            readonly status: "Ordered" | "Receipted" | "Made" | "OrderCanceled" | "HandedOver" | "AwaitingPayment" | "Expired" | "PaymentFailed";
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
             * Format: int64
             * @description Before change was given.
             */
            cashReceived?: number | null;
            /**
             * @description When it came to be.
             * @example 2021-02-25T04:28:24.716+0000
             */
            readonly createTime: string;
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /** Format: int64 */
            readonly id?: number;
            lines?: {
                /** Format: int64 */
                amt: number;
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /**
                     * Format: int64
                     * @description What it adds to the price of one.
                     */
                    price: number;
                }[];
                /**
                 * Format: int64
                 * @description 0: it was sold without a menu.
                 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** Format: int64 */
                refundedQty: number;
                /**
                 * Format: int64
                 * @description Included in amt.
                 */
                tax: number;
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /**
                 * Format: int64
                 * @description With its options.
                 */
                unitPrice: number;
            }[] | null;
            /** @description For the barista. */
            note?: string | null;
            /** @enum {string|null} */
            paymentMethod?: "Cash" | "Terminal" | "Provider" | "Counter" | "Other" | null;
            /** @description The provider's page, while the order waits for its payment. */
            readonly paymentUrl?: string | null;
            /**
             * @description Whose order it is, and whom to tell about it. Any usual spelling is taken.
             * @example 01012345678
             */
            phoneNumber: string;
            /**
             * Format: int64
             * @description It begins at 1 on each business day.
             */
            readonly pickupNumber?: number | null;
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
            readonly receipts?: {
                /**
                 * Format: int64
                 * @description Negative in a refund.
                 */
                amt: number;
                /** Format: int64 */
                cashReceived?: number | null;
                /**
                 * Format: date
                 * @description The business day on which it counts.
                 */
                day: string | null;
                /** @example 2021-02-25T04:28:24.716+0000 */
                issuedAt: string;
                /** @enum {string} */
                kind: "Sale" | "Refund";
                lines: {
                    /** Format: int64 */
                    amt: number;
                    options: {
                        /** @description Options of one group exclude each other. */
                        group?: string | null;
                        /** @example iced */
                        name: string;
                        /**
                         * Format: int64
                         * @description What it adds to the price of one.
                         */
                        price: number;
                    }[];
                    /**
                     * Format: int64
                     * @description 0: it was sold without a menu.
                     */
                    productId: number;
                    productName: string;
                    /** Format: int64 */
                    qty: number;
                    /** Format: int64 */
                    refundedQty: number;
                    /**
                     * Format: int64
                     * @description Included in amt.
                     */
                    tax: number;
                    /**
                     * Format: double
                     * @description In percent.
                     */
                    taxRate: number;
                    /**
                     * Format: int64
                     * @description With its options.
                     */
                    unitPrice: number;
                }[];
                /** Format: int64 */
                orderId: number;
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
                /** Format: int64 */
                pickupNumber: number;
                /** @description Of a refund. */
                reason: string;
                /**
                 * Format: int64
                 * @description 1, 2, 3 and so on, without gaps.
                 */
                receiptNumber: number;
                seller: {
                    address: string;
                    name: string;
                    taxId: string;
                };
                /**
                 * Format: int64
                 * @description Included in amt.
                 */
                tax: number;
                taxes: {
                    /** Format: int64 */
                    amt: number;
                    /** Format: int64 */
                    tax: number;
                    /** Format: double */
                    taxRate: number;
                }[];
                /** @example 202102 */
                yyyymm: string;
            }[] | null;
            /**
             * @description Of what is due back from the provider.
             * @enum {string|null}
             */
            readonly refund?: "Pending" | "Refunded" | "Failed" | null;
            /**
             * Format: int64
             * @description Of amt, by refunds or a cancel.
             */
            readonly refunded?: number | null;
            /** @enum {string} */
            status: "Ordered" | "OrderCanceled" | "AwaitingPayment" | "Expired" | "PaymentFailed";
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
             * @description By how much refunds and amendments have changed amt.
             */
            readonly adjustment?: number | null;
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
        /** pickup */
        pickup: {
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
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description It begins at 1 on each business day.
             */
            readonly pickupNumber?: number | null;
            /** @enum {string} */
            readonly status: "PaymentApproved" | "Receipted" | "Made" | "DrinkCanceled" | "HandedOver";
        };
        /** picture */
        picture: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @example data:image/png;base64,iVBORw0KGgo= */
            dataUrl: string;
            /** Format: int64 */
            readonly id?: number;
        };
        /** product */
        product: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description Empty: none. */
            category?: string | null;
            /** Format: int64 */
            readonly id?: number;
            options?: {
                /** @description Options of one group exclude each other. */
                group?: string | null;
                /** @example iced */
                name: string;
                /**
                 * Format: int64
                 * @description What it adds to the price of one.
                 */
                price: number;
            }[] | null;
            /**
             * Format: int64
             * @description In /pictures. 0: none.
             */
            pictureId?: number | null;
            /**
             * Format: int64
             * @description The menu shows the lowest first.
             */
            position?: number | null;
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
            /**
             * Format: double
             * @description In percent, included in the price. The default is the shop's.
             * @example 10
             */
            taxRate?: number | null;
        };
        /** receipt */
        receipt: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description Negative in a refund.
             */
            readonly amt: number;
            /** Format: int64 */
            readonly cashReceived?: number | null;
            /**
             * Format: date
             * @description The business day on which it counts.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id?: number;
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly issuedAt: string;
            /** @enum {string} */
            readonly kind: "Sale" | "Refund";
            readonly lines: {
                /** Format: int64 */
                amt: number;
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /**
                     * Format: int64
                     * @description What it adds to the price of one.
                     */
                    price: number;
                }[];
                /**
                 * Format: int64
                 * @description 0: it was sold without a menu.
                 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** Format: int64 */
                refundedQty: number;
                /**
                 * Format: int64
                 * @description Included in amt.
                 */
                tax: number;
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /**
                 * Format: int64
                 * @description With its options.
                 */
                unitPrice: number;
            }[];
            /** Format: int64 */
            readonly orderId: number;
            /** @enum {string} */
            readonly paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
            /** Format: int64 */
            readonly pickupNumber: number;
            /** @description Of a refund. */
            readonly reason: string;
            /**
             * Format: int64
             * @description 1, 2, 3 and so on, without gaps.
             */
            readonly receiptNumber: number;
            readonly seller: {
                address: string;
                name: string;
                taxId: string;
            };
            /**
             * Format: int64
             * @description Included in amt.
             */
            readonly tax: number;
            readonly taxes: {
                /** Format: int64 */
                amt: number;
                /** Format: int64 */
                tax: number;
                /** Format: double */
                taxRate: number;
            }[];
            /** @example 202102 */
            readonly yyyymm: string;
        };
        /** reconciliation */
        reconciliation: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @example 2021-02-25T04:28:24.716+0000 */
            readonly beganAt: string;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description Payments and refunds of this run that have a reference of Crema's form.
             */
            readonly listed: number;
            /** @description stripe or toss. */
            readonly provider: string;
            readonly reason: string;
            /**
             * Format: int64
             * @description Counts the reconciliations.
             */
            readonly run: number;
            /**
             * @description Payments from this time on are listed.
             * @example 2021-02-25T04:28:24.716+0000
             */
            since: string;
            /** @enum {string} */
            readonly status: "Running" | "Completed" | "Failed";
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
            address?: string | null;
            /** @description Whether the shop's page has a field for an e-mail address. */
            asksForEmail: boolean;
            /**
             * Format: int64
             * @description In the drawer when a day begins.
             */
            cashFloat?: number | null;
            /**
             * @description Of all prices and amounts (ISO 4217). It cannot be changed after the first order.
             * @example KRW
             */
            currency: string | null;
            /**
             * @description Until then, sales count on the day before.
             * @example 08:30
             */
            dayEndsAt?: string | null;
            /** Format: int64 */
            readonly id?: number;
            /** @description With a name, the shop takes guests' orders, and gives every order a receipt. */
            name?: string | null;
            /** @description Left out: it is always open. */
            openingHours?: {
                /**
                 * @description If it is not after 'opens', it is on the next day.
                 * @example 08:30
                 */
                closes: string;
                /** @example 08:30 */
                opens: string;
                /** @enum {string} */
                weekday: "Monday" | "Tuesday" | "Wednesday" | "Thursday" | "Friday" | "Saturday" | "Sunday";
            }[] | null;
            /** @description The business registration number, for receipts. */
            taxId?: string | null;
            /**
             * Format: double
             * @description In percent, included in prices. The default is 0.
             * @example 10
             */
            taxRate?: number | null;
            /**
             * @description Days and months begin when they do there (IANA).
             * @example Asia/Seoul
             */
            timeZone: string | null;
        };
        /** till */
        till: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            readonly byMethod: {
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
                /** Format: int64 */
                refunds: number;
                /** Format: int64 */
                sales: number;
                /** Format: int64 */
                tax: number;
            }[];
            /**
             * Format: int64
             * @description The float, plus cash sales, less cash refunds.
             */
            readonly cashExpected: number;
            /** Format: int64 */
            readonly cashFloat: number;
            /** Format: date */
            day: string | null;
            /**
             * Format: int64
             * @description 0: the day has none.
             */
            readonly firstReceipt: number;
            /** Format: int64 */
            readonly id?: number;
            /** Format: int64 */
            readonly lastReceipt: number;
            /**
             * Format: int64
             * @description Given back on this day, whenever it was sold.
             */
            readonly refunds: number;
            /** Format: int64 */
            readonly sales: number;
            /**
             * Format: int64
             * @description Of sales less refunds.
             */
            readonly tax: number;
            readonly taxes: {
                /** Format: int64 */
                amt: number;
                /** Format: int64 */
                tax: number;
                /** Format: double */
                taxRate: number;
            }[];
            /**
             * Format: int64
             * @description Older open orders, for which the lists had no room.
             */
            readonly unlisted: number;
            readonly unmade: {
                /**
                 * Format: int64
                 * @description What the whole order costs.
                 * @example 1000
                 */
                amt: number;
                /**
                 * Format: date
                 * @description The business day of the sale.
                 */
                day?: string | null;
                /**
                 * Format: int64
                 * @description The number of the order.
                 * @example 1
                 */
                orderId: number;
                /**
                 * Format: int64
                 * @description It begins at 1 on each business day.
                 */
                pickupNumber?: number | null;
                /**
                 * @description What to drink.
                 * @example coffee
                 */
                productName: string;
            }[];
            readonly unpaid: {
                /**
                 * Format: int64
                 * @description What the whole order costs.
                 * @example 1000
                 */
                amt: number;
                /**
                 * Format: date
                 * @description The business day of the sale.
                 */
                day?: string | null;
                /**
                 * Format: int64
                 * @description The number of the order.
                 * @example 1
                 */
                orderId: number;
                /**
                 * Format: int64
                 * @description It begins at 1 on each business day.
                 */
                pickupNumber?: number | null;
                /**
                 * @description What to drink.
                 * @example coffee
                 */
                productName: string;
            }[];
            /** @example 202102 */
            readonly yyyymm: string;
        };
        /** unmatchedPayment */
        unmatchedPayment: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** Format: int64 */
            readonly id?: number;
            /** @description Stripe's PaymentIntent, Toss's paymentKey. */
            readonly paymentId: string;
            readonly price: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description stripe or toss. */
            readonly provider: string;
            readonly reason: string;
            /** @description The checkout's name at the provider: its number and a random token. */
            readonly reference: string;
            readonly refunds: {
                /** Format: int64 */
                amount: number;
                /** @enum {string} */
                cause: "Cancel" | "Request" | "Provider";
                key: string;
                providerId: string;
                /** @example 2021-02-25T04:28:24.716+0000 */
                requestedAt: string;
                /** @enum {string} */
                status: "Requested" | "Unknown" | "Pending" | "Succeeded" | "Failed";
            }[];
            /** @description Stripe's Checkout Session, Toss's paymentKey. */
            readonly sessionId: string;
            /** @enum {string} */
            readonly status: "Unmatched" | "Refunding" | "Refunded" | "Accepted";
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
