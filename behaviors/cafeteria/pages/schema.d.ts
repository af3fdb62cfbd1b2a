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
            /** @description The text shown on the provider's page. */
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
             * @description The total of all refunds, due or completed.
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
             * @description The amount of failed refunds that the shop has returned in another way.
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
             * @description Null if the cash was not counted.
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
             * @description Refunded on this day, regardless of the day of sale.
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
             * @description Older open orders that did not fit in the lists.
             */
            readonly unlisted: number;
            readonly unmade: {
                /**
                 * Format: int64
                 * @description The order total.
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
                 * @description The name of the product.
                 * @example coffee
                 */
                productName: string;
            }[];
            readonly unpaid: {
                /**
                 * Format: int64
                 * @description The order total.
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
                 * @description The name of the product.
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
             * @description Refunded orders.
             */
            readonly cancels: number;
            /**
             * Format: date
             * @description In the shop's time zone.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id?: number;
            /**
             * Format: int64
             * @description Paid orders, less cancellations. An order counts under the first product of its receipt.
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
             * @description The refunded amount.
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
             * @description The number of changes by staff.
             */
            readonly amendments?: number | null;
            /**
             * @description The creation time.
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
                     * @description The surcharge per unit.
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
                 * @description Including options.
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
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * Format: int64
             * @description It begins at 1 on each business day.
             */
            readonly pickupNumber?: number | null;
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
             * @description The order total.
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
                     * @description The surcharge per unit.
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
                 * @description Including options.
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
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /**
             * Format: int64
             * @description It begins at 1 on each business day.
             */
            readonly pickupNumber?: number | null;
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
                         * @description The surcharge per unit.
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
                     * @description Including options.
                     */
                    unitPrice: number;
                }[];
                /** Format: int64 */
                orderId: number;
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
                /** Format: int64 */
                pickupNumber: number;
                /** @description The reason for a refund. */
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
             * @description The status of refunds due from the provider.
             * @enum {string|null}
             */
            readonly refund?: "Pending" | "Refunded" | "Failed" | null;
            /**
             * Format: int64
             * @description The part of amt returned by refunds or a cancellation.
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
             * @description The order total.
             * @example 1000
             */
            amt: number;
            /**
             * Format: int64
             * @description Before change was given.
             */
            cashReceived?: number | null;
            /**
             * @description The creation time.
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
                     * @description The surcharge per unit.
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
                 * @description Including options.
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
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            phoneNumber: string;
            /**
             * Format: int64
             * @description It begins at 1 on each business day.
             */
            readonly pickupNumber?: number | null;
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
                         * @description The surcharge per unit.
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
                     * @description Including options.
                     */
                    unitPrice: number;
                }[];
                /** Format: int64 */
                orderId: number;
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
                /** Format: int64 */
                pickupNumber: number;
                /** @description The reason for a refund. */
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
             * @description The status of refunds due from the provider.
             * @enum {string|null}
             */
            readonly refund?: "Pending" | "Refunded" | "Failed" | null;
            /**
             * Format: int64
             * @description The part of amt returned by refunds or a cancellation.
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
             * @description The net change of amt from refunds and amendments.
             */
            readonly adjustment?: number | null;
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
            /** Format: int64 */
            readonly id?: number;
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
        /** pickup */
        pickup: {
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
                 * @description The surcharge per unit.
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
             * @description The sort position in the menu, lowest first.
             */
            position?: number | null;
            /**
             * Format: int64
             * @description The unit price, in the currency's minor unit: won, cents.
             * @example 500
             */
            price: number;
            /**
             * @description The name of the product.
             * @example coffee
             */
            productName: string;
            /** @description A sold-out product is shown, but cannot be ordered. */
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
                     * @description The surcharge per unit.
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
                 * @description Including options.
                 */
                unitPrice: number;
            }[];
            /** Format: int64 */
            readonly orderId: number;
            /** @enum {string} */
            readonly paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | "Other";
            /** Format: int64 */
            readonly pickupNumber: number;
            /** @description The reason for a refund. */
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
             * @description The customer's phone number, also used for notifications. Any common format is accepted.
             * @example 01012345678
             */
            readonly phoneNumber: string;
            /** Format: int64 */
            readonly sumAmt: number;
            /**
             * @description The month of payment, in the shop's time zone.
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
            /** Format: int64 */
            readonly id?: number;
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
             * @description The month of payment, in the shop's time zone.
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
             * @description The cash in the drawer at the start of a day.
             */
            cashFloat?: number | null;
            /**
             * @description The currency of all prices and amounts (ISO 4217). It cannot be changed after the first order.
             * @example KRW
             */
            currency: string | null;
            /**
             * @description Sales before this time count toward the previous day.
             * @example 08:30
             */
            dayEndsAt?: string | null;
            /** Format: int64 */
            readonly id?: number;
            /** @description With a name, the shop takes guests' orders, and gives every order a receipt. */
            name?: string | null;
            /** @description Default: always open. */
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
             * @description The IANA time zone that defines days and months.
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
             * @description Refunded on this day, regardless of the day of sale.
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
             * @description Older open orders that did not fit in the lists.
             */
            readonly unlisted: number;
            readonly unmade: {
                /**
                 * Format: int64
                 * @description The order total.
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
                 * @description The name of the product.
                 * @example coffee
                 */
                productName: string;
            }[];
            readonly unpaid: {
                /**
                 * Format: int64
                 * @description The order total.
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
                 * @description The name of the product.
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
