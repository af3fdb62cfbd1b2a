// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** accountMovement */
        accountMovement: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description Of a payout: what goes to the bank. Otherwise: the change of the balance. */
            amount: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Of a payout whose parts the provider has listed. */
            readonly breakdown: {
                /** Format: int64 */
                disputes: number;
                /** Format: int64 */
                fees: number;
                /**
                 * Format: int64
                 * @description All other movements, such as reserves and failed payouts.
                 */
                other: number;
                /** Format: int64 */
                payments: number;
                /** Format: int64 */
                refunds: number;
            } | null;
            /**
             * @description With the provider's records.
             * @enum {string}
             */
            readonly comparison: "None" | "Due" | "Equal" | "Different";
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly createdAt: string;
            /** @description The provider's name for this type of movement. */
            readonly description: string;
            /** @description In the provider's words. */
            readonly explanation: string;
            /** @description Of a payout: its amount is back in the balance. */
            readonly hasFailed: boolean;
            /** Format: int64 */
            readonly id: number;
            /** @enum {string} */
            kind: "Payout" | "Fee" | "Other" | "Reserve" | "Unreadable";
            /**
             * @description Test: no real money moves.
             * @enum {string}
             */
            readonly mode: "Test" | "Live";
            readonly openItems: {
                /** @description The provider's amount less ours. */
                amount: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /** @description In the provider's words, if it has any. */
                explanation: string;
                /** @enum {string} */
                kind: "UnmatchedPayment" | "MissingPayment" | "ProviderRefund" | "ExcessRefund" | "Dispute" | "RefundDue" | "RefundHeld" | "PayoutDifference" | "OtherMovement" | "RefundStalled" | "FailedPayout" | "UnreadableMovement";
                /** @description The usual one is first. */
                resolutions: ("Accept" | "Refund" | "Offset" | "Waive" | "Exclude")[];
            }[];
            /** @description stripe or toss. */
            readonly provider: string;
            readonly providerId: string;
        };
        /** cashFloat */
        cashFloat: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description The cash in the drawer at the start of a day. Default: unchanged. */
            readonly cashFloat?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /** Format: int64 */
            readonly id: number;
        };
        /** checkout */
        checkout: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            readonly balance: {
                /**
                 * Format: int64
                 * @description Charged, less refunds and disputes, before fees.
                 */
                providerNet: number;
                /**
                 * Format: int64
                 * @description What the system counts as received through the provider.
                 */
                takings: number;
            };
            /**
             * @description With the provider's records.
             * @enum {string}
             */
            readonly comparison: "None" | "Due" | "Equal" | "Different";
            /** @description The text shown on the provider's page. */
            readonly description: string;
            /**
             * @description Of the most urgent dispute.
             * @enum {string}
             */
            readonly disputeStatus: "None" | "Won" | "Lost" | "UnderReview" | "NeedsResponse";
            readonly disputes: {
                /** Format: int64 */
                amount: number;
                providerId: string;
                reason: string;
                /**
                 * Format: date-time
                 * @description The deadline for evidence, which is submitted in the provider's dashboard.
                 * @example 2021-02-25T04:28:24.716Z
                 */
                respondBy: string | null;
                /** @enum {string} */
                status: "None" | "Won" | "Lost" | "UnderReview" | "NeedsResponse";
                /**
                 * Format: int64
                 * @description What the bank has taken, and has not returned. 0 in an inquiry.
                 */
                withdrawn: number;
            }[];
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly expiresAt: string;
            /** Format: int64 */
            readonly id: number;
            /**
             * @description Test: no real money moves.
             * @enum {string}
             */
            readonly mode: "Test" | "Live";
            readonly openItems: {
                /** @description The provider's amount less ours. */
                amount: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /** @description In the provider's words, if it has any. */
                explanation: string;
                /** @enum {string} */
                kind: "UnmatchedPayment" | "MissingPayment" | "ProviderRefund" | "ExcessRefund" | "Dispute" | "RefundDue" | "RefundHeld" | "PayoutDifference" | "OtherMovement" | "RefundStalled" | "FailedPayout" | "UnreadableMovement";
                /** @description The usual one is first. */
                resolutions: ("Accept" | "Refund" | "Offset" | "Waive" | "Exclude")[];
            }[];
            /** @description The provider's payment page. */
            readonly pageUrl: string;
            /**
             * @description Why the customer could not pay online.
             * @enum {string|null}
             */
            readonly paymentFailure?: "Declined" | "AmountTooSmall" | "Unavailable" | null;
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
             * @description The total that the merchant has decided to refund.
             */
            readonly refundDue: number;
            /**
             * @description Failed, Held: a manager has to resolve an open item.
             * @enum {string}
             */
            readonly refundStatus: "None" | "Pending" | "Unknown" | "Failed" | "Succeeded" | "Held";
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
                /**
                 * Format: date-time
                 * @example 2021-02-25T04:28:24.716Z
                 */
                requestedAt: string;
                stallReason: string;
                /** @enum {string} */
                status: "Requested" | "Unknown" | "Pending" | "Succeeded" | "Failed";
                /** Format: int64 */
                taxFree: number;
            }[];
            /** @description Stripe's Checkout Session, Toss's paymentKey. */
            readonly sessionId: string;
            /** @enum {string} */
            readonly status: "Opening" | "Open" | "Expiring" | "Paid" | "Expired" | "Canceled" | "Failed" | "Unmatched";
            /**
             * Format: int64
             * @description The part of the price that is exempt from tax.
             */
            readonly taxFree: number;
            /**
             * Format: int64
             * @description The part of refundDue that is exempt from tax.
             */
            readonly taxFreeDue: number;
            /**
             * Format: int64
             * @description What the merchant has repaid in another way.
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
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter";
                refunds: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                sales: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
            }[];
            /** @description Null if the cash was not counted. */
            readonly cashCounted: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /** @description Negative: cash is missing. */
            readonly cashDifference: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /** @description The float, plus cash sales, less cash refunds. */
            readonly cashExpected: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly cashFloat: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly closedAt: string;
            /**
             * Format: date
             * @description Set if this day was opened in error: the day that the till returned to.
             */
            readonly correctedTo: string | null;
            /** Format: date */
            readonly day: string | null;
            /**
             * Format: int64
             * @description 0: the day has none.
             */
            readonly firstReceipt: number;
            /** Format: int64 */
            readonly id: number;
            /** Format: int64 */
            readonly lastReceipt: number;
            readonly note: string;
            /** @description Refunded on this day, regardless of the day of sale. */
            readonly refunds: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly sales: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Of sales less refunds. */
            readonly tax: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly taxes: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /** Format: double */
                taxRate: number;
            }[];
            /** @description Less their refunds. They are in no other total. */
            readonly testPayments?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /**
             * Format: int64
             * @description Older open orders that did not fit in the lists.
             */
            readonly unlisted: number;
            readonly unmade: {
                /** @description The order total. */
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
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
                /** @description The order total. */
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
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
             * @description The business day.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id: number;
            /** @description sumAmt less tax. */
            readonly net: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /**
             * Format: int64
             * @description Paid orders, less cancellations. An order counts under the first product of its receipt.
             */
            readonly orders: number;
            /** @enum {string|null} */
            readonly paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | null;
            readonly productName: string | null;
            /**
             * Format: int64
             * @description Drinks of these orders.
             */
            readonly qty: number;
            /** @description The refunded amount. */
            readonly refunds: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Sales less refunds. */
            readonly sumAmt: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Included in sumAmt. */
            readonly tax: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /**
             * Format: double
             * @description In percent.
             */
            readonly taxRate: number | null;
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
            readonly id: number;
            /**
             * Format: date-time
             * @description It may be behind by a hundredth of devices.idleExpiryMs.
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly lastSeenAt: string | null;
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly linkExpiresAt: string;
            /** @example Tablet */
            name: string;
            /**
             * @description One of the setting devices.roles.
             * @example manager
             */
            role: string;
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly signedInAt: string | null;
            /** @enum {string} */
            readonly status: "Invited" | "Active" | "Revoked";
        };
        /** drawerCount */
        drawerCount: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            readonly cashCounted: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Negative: cash is missing. */
            readonly cashDifference: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly countedAt: string;
            /** Format: date */
            readonly day: string | null;
            /** Format: int64 */
            readonly id: number;
            readonly note: string;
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
             * Format: date-time
             * @description The creation time.
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly createTime: string;
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /**
             * @description It selects the tax rates. Default: EatIn.
             * @enum {string}
             */
            readonly dining: "EatIn" | "TakeAway";
            /** Format: int64 */
            readonly id: number;
            readonly lines: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /** @description The surcharge per unit. */
                    price: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                }[];
                /** Format: int64 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** @description It needs no making. */
                readyMade: boolean;
                /** Format: int64 */
                refundedQty: number;
                /** @description Included in amt. */
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /** @description Including options. */
                unitPrice: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
            }[];
            /** @description For the barista. */
            readonly note?: string | null;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description Of an online payment. Test money does not count as a sale.
             * @enum {string|null}
             */
            readonly paymentMode?: "Test" | "Live" | null;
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
             * @description The units of all lines.
             */
            readonly qty: number;
            /** @enum {string} */
            status: "PaymentApproved" | "Receipted" | "Made" | "DrinkCanceled" | "HandedOver";
            /** @description It was Made once, so it cannot be voided. */
            readonly wasReopened: boolean;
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
            readonly id: number;
            readonly unpaid: {
                /**
                 * Format: int64
                 * @description The number of the order.
                 * @example 1
                 */
                orderId: number;
                reachedLimit: boolean;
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
            /** @description The order total. */
            readonly amt: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Before change was given. */
            readonly cashReceived?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /**
             * @description It selects the tax rates. Default: EatIn.
             * @enum {string}
             */
            readonly dining: "EatIn" | "TakeAway";
            /** Format: int64 */
            readonly id: number;
            readonly lines: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /** @description The surcharge per unit. */
                    price: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                }[];
                /** Format: int64 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** @description It needs no making. */
                readyMade: boolean;
                /** Format: int64 */
                refundedQty: number;
                /** @description Included in amt. */
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /** @description Including options. */
                unitPrice: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
            }[];
            /** @description For the barista. */
            readonly note?: string | null;
            /**
             * Format: int64
             * @description The number of the order.
             * @example 1
             */
            readonly orderId: number;
            /**
             * @description Why the customer could not pay online.
             * @enum {string|null}
             */
            readonly paymentFailure?: "Declined" | "AmountTooSmall" | "Unavailable" | null;
            /** @enum {string|null} */
            readonly paymentMethod?: "Cash" | "Terminal" | "Provider" | "Counter" | null;
            /**
             * @description Of an online payment. Test money does not count as a sale.
             * @enum {string|null}
             */
            readonly paymentMode?: "Test" | "Live" | null;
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
             * @description The units of all lines.
             */
            readonly qty: number;
            readonly receipts: {
                /** @description Negative in a refund. */
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                cashReceived?: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                } | null;
                /**
                 * Format: date
                 * @description The business day on which it counts.
                 */
                day: string | null;
                /** @description Money has moved at the provider, but no items. If such a refund is positive, it reverses an earlier one. */
                isAdjustment: boolean;
                /**
                 * Format: date-time
                 * @example 2021-02-25T04:28:24.716Z
                 */
                issuedAt: string;
                /** @enum {string} */
                kind: "Sale" | "Refund";
                lines: {
                    amt: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    options: {
                        /** @description Options of one group exclude each other. */
                        group?: string | null;
                        /** @example iced */
                        name: string;
                        /** @description The surcharge per unit. */
                        price: {
                            /**
                             * Format: int64
                             * @description In minor units of the currency: 1250 is 12.50 EUR.
                             * @example 1250
                             */
                            amount: number;
                            /** @example EUR */
                            currency: string;
                        };
                    }[];
                    /** Format: int64 */
                    productId: number;
                    productName: string;
                    /** Format: int64 */
                    qty: number;
                    /** @description It needs no making. */
                    readyMade: boolean;
                    /** Format: int64 */
                    refundedQty: number;
                    /** @description Included in amt. */
                    tax: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    /**
                     * Format: double
                     * @description In percent.
                     */
                    taxRate: number;
                    /** @description Including options. */
                    unitPrice: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                }[];
                /**
                 * @description By the shop's clock.
                 * @example 2021-02-25 13:00:05
                 */
                localTime: string;
                /** Format: int64 */
                orderId: number;
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter";
                /**
                 * @description Of an online payment. Test money does not count as a sale.
                 * @enum {string|null}
                 */
                paymentMode?: "Test" | "Live" | null;
                /** Format: int64 */
                pickupNumber: number;
                /** @description The reason for a refund. */
                reason: string;
                /**
                 * Format: int64
                 * @description 1, 2, 3 and so on, without gaps. Test receipts have numbers of their own.
                 */
                receiptNumber: number;
                seller: {
                    address: string;
                    name: string;
                    taxId: string;
                };
                /** @description Included in amt. */
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                taxes: {
                    amt: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    tax: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    /** Format: double */
                    taxRate: number;
                }[];
                /** @example 202102 */
                yyyymm: string;
            }[];
            /**
             * @description The status of refunds due from the provider.
             * @enum {string|null}
             */
            readonly refund?: "Pending" | "Refunded" | "Failed" | null;
            /** @description The sum of the refunds that have this status. */
            readonly refundAmt?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /** @description The part of amt returned by refunds or a void. */
            readonly refunded?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /** @enum {string} */
            readonly status: "Ordered" | "Receipted" | "Made" | "OrderCanceled" | "HandedOver" | "AwaitingPayment" | "Expired" | "PaymentFailed";
        };
        /** nonSale */
        nonSale: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description Negative: it has left. */
            readonly amt: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /**
             * Format: date
             * @description The business day.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id: number;
            /** @enum {string} */
            readonly kind: "Loss" | "OtherCurrency";
            /**
             * @description By the shop's clock.
             * @example 2021-02-25 13:00:05
             */
            readonly localTime: string;
            /**
             * Format: int64
             * @description 0: it belongs to no order.
             */
            readonly orderId: number;
            /** @enum {string} */
            readonly paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter";
            readonly reason: string;
        };
        /** openItem */
        openItem: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description The provider's amount less ours. */
            readonly amount: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description POST /{collection}/{number}/resolve resolves the item. */
            readonly collection: string;
            /** @description In the provider's words, if it has any. */
            readonly explanation: string;
            /** Format: int64 */
            readonly id: number;
            /** @enum {string} */
            readonly kind: "UnmatchedPayment" | "MissingPayment" | "ProviderRefund" | "ExcessRefund" | "Dispute" | "RefundDue" | "RefundHeld" | "PayoutDifference" | "OtherMovement" | "RefundStalled" | "FailedPayout" | "UnreadableMovement";
            /**
             * @description Test: no real money moves.
             * @enum {string}
             */
            readonly mode: "Test" | "Live";
            /** Format: int64 */
            readonly number: number;
            /** @description The provider's id of the payment or movement. */
            readonly providerId: string;
            /** @description The usual one is first. */
            readonly resolutions: ("Accept" | "Refund" | "Offset" | "Waive" | "Exclude")[];
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly since: string;
        };
        /** order */
        order: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description The order total. */
            amt: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Before change was given. */
            cashReceived?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /**
             * Format: date-time
             * @description The creation time.
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly createTime: string;
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /**
             * @description It selects the tax rates. Default: EatIn.
             * @enum {string}
             */
            dining: "EatIn" | "TakeAway";
            /** Format: int64 */
            readonly id: number;
            lines: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /** @description The surcharge per unit. */
                    price: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                }[];
                /** Format: int64 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** @description It needs no making. */
                readyMade: boolean;
                /** Format: int64 */
                refundedQty: number;
                /** @description Included in amt. */
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /** @description Including options. */
                unitPrice: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
            }[];
            /** @description For the barista. */
            note?: string | null;
            /**
             * @description Why the customer could not pay online.
             * @enum {string|null}
             */
            readonly paymentFailure?: "Declined" | "AmountTooSmall" | "Unavailable" | null;
            /** @enum {string|null} */
            paymentMethod?: "Cash" | "Terminal" | "Provider" | "Counter" | null;
            /**
             * @description Of an online payment. Test money does not count as a sale.
             * @enum {string|null}
             */
            readonly paymentMode?: "Test" | "Live" | null;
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
            readonly productName: string;
            /**
             * Format: int64
             * @description The units of all lines.
             */
            readonly qty: number;
            readonly receipts: {
                /** @description Negative in a refund. */
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                cashReceived?: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                } | null;
                /**
                 * Format: date
                 * @description The business day on which it counts.
                 */
                day: string | null;
                /** @description Money has moved at the provider, but no items. If such a refund is positive, it reverses an earlier one. */
                isAdjustment: boolean;
                /**
                 * Format: date-time
                 * @example 2021-02-25T04:28:24.716Z
                 */
                issuedAt: string;
                /** @enum {string} */
                kind: "Sale" | "Refund";
                lines: {
                    amt: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    options: {
                        /** @description Options of one group exclude each other. */
                        group?: string | null;
                        /** @example iced */
                        name: string;
                        /** @description The surcharge per unit. */
                        price: {
                            /**
                             * Format: int64
                             * @description In minor units of the currency: 1250 is 12.50 EUR.
                             * @example 1250
                             */
                            amount: number;
                            /** @example EUR */
                            currency: string;
                        };
                    }[];
                    /** Format: int64 */
                    productId: number;
                    productName: string;
                    /** Format: int64 */
                    qty: number;
                    /** @description It needs no making. */
                    readyMade: boolean;
                    /** Format: int64 */
                    refundedQty: number;
                    /** @description Included in amt. */
                    tax: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    /**
                     * Format: double
                     * @description In percent.
                     */
                    taxRate: number;
                    /** @description Including options. */
                    unitPrice: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                }[];
                /**
                 * @description By the shop's clock.
                 * @example 2021-02-25 13:00:05
                 */
                localTime: string;
                /** Format: int64 */
                orderId: number;
                /** @enum {string} */
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter";
                /**
                 * @description Of an online payment. Test money does not count as a sale.
                 * @enum {string|null}
                 */
                paymentMode?: "Test" | "Live" | null;
                /** Format: int64 */
                pickupNumber: number;
                /** @description The reason for a refund. */
                reason: string;
                /**
                 * Format: int64
                 * @description 1, 2, 3 and so on, without gaps. Test receipts have numbers of their own.
                 */
                receiptNumber: number;
                seller: {
                    address: string;
                    name: string;
                    taxId: string;
                };
                /** @description Included in amt. */
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                taxes: {
                    amt: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    tax: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                    /** Format: double */
                    taxRate: number;
                }[];
                /** @example 202102 */
                yyyymm: string;
            }[];
            /**
             * @description The status of refunds due from the provider.
             * @enum {string|null}
             */
            readonly refund?: "Pending" | "Refunded" | "Failed" | null;
            /** @description The sum of the refunds that have this status. */
            readonly refundAmt?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /** @description The part of amt returned by refunds or a void. */
            readonly refunded?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /** @enum {string} */
            status: "Ordered" | "OrderCanceled" | "AwaitingPayment" | "Expired" | "PaymentFailed";
        };
        /** paymentAccount */
        paymentAccount: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * @description Passed: no part of the last check has failed.
             * @enum {string}
             */
            readonly check: "Unverified" | "Pending" | "Passed" | "Failed";
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly checkedAt: string | null;
            /** Format: int64 */
            readonly id: number;
            readonly keyMode: {
                detail: string;
                /** @enum {string} */
                result: "Unverified" | "Pending" | "Passed" | "Failed";
            };
            /**
             * @description Test: no real money moves.
             * @enum {string}
             */
            readonly mode: "Test" | "Live";
            /** @description Open it to verify the public address. */
            readonly probeUrl: string;
            /** @description stripe or toss. */
            readonly provider: string;
            readonly publicAddress: {
                detail: string;
                /** @enum {string} */
                result: "Unverified" | "Pending" | "Passed" | "Failed";
            };
            /** @description The checkout's name at the provider: its number and a random token. */
            readonly reference: string;
            readonly refusedCheckouts: {
                /** Format: int64 */
                count: number;
                /**
                 * Format: date-time
                 * @example 2021-02-25T04:28:24.716Z
                 */
                lastAt: string | null;
                lastReason: string;
            };
            readonly session: {
                detail: string;
                /** @enum {string} */
                result: "Unverified" | "Pending" | "Passed" | "Failed";
            };
            readonly unreadableWebhooks: {
                /** Format: int64 */
                count: number;
                /**
                 * Format: date-time
                 * @example 2021-02-25T04:28:24.716Z
                 */
                lastAt: string | null;
                lastReason: string;
            };
            readonly webhook: {
                detail: string;
                /** @enum {string} */
                result: "Unverified" | "Pending" | "Passed" | "Failed";
            };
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
             * Format: date-time
             * @description The creation time.
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly createTime: string;
            /**
             * Format: date
             * @description The business day of the sale.
             */
            readonly day?: string | null;
            /** Format: int64 */
            readonly id: number;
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
            readonly id: number;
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
            readonly id: number;
            options?: {
                /** @description Options of one group exclude each other. */
                group?: string | null;
                /** @example iced */
                name: string;
                /** @description The surcharge per unit. */
                price: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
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
            /** @description The unit price, in the shop's currency. */
            price: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /**
             * @description The name of the product.
             * @example coffee
             */
            productName: string;
            /** @description It needs no making, so the barista's board skips it. */
            readyMade?: boolean | null;
            /** @description The groups of options of which a customer must choose one. */
            requiredGroups?: string[] | null;
            /** @description A sold-out product is shown, but cannot be ordered. */
            soldOut: boolean;
            /**
             * Format: double
             * @description It replaces taxRate in orders to take away.
             * @example 10
             */
            takeAwayTaxRate?: number | null;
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
            /** @description Negative in a refund. */
            readonly amt: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly cashReceived?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /**
             * Format: date
             * @description The business day on which it counts.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id: number;
            /** @description Money has moved at the provider, but no items. If such a refund is positive, it reverses an earlier one. */
            readonly isAdjustment: boolean;
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly issuedAt: string;
            /** @enum {string} */
            readonly kind: "Sale" | "Refund";
            readonly lines: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /** @description The surcharge per unit. */
                    price: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                }[];
                /** Format: int64 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** @description It needs no making. */
                readyMade: boolean;
                /** Format: int64 */
                refundedQty: number;
                /** @description Included in amt. */
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /** @description Including options. */
                unitPrice: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
            }[];
            /**
             * @description By the shop's clock.
             * @example 2021-02-25 13:00:05
             */
            readonly localTime: string;
            /** Format: int64 */
            readonly orderId: number;
            /** @enum {string} */
            readonly paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter";
            /**
             * @description Of an online payment. Test money does not count as a sale.
             * @enum {string|null}
             */
            readonly paymentMode?: "Test" | "Live" | null;
            /** Format: int64 */
            readonly pickupNumber: number;
            /** @description The reason for a refund. */
            readonly reason: string;
            /**
             * Format: int64
             * @description 1, 2, 3 and so on, without gaps. Test receipts have numbers of their own.
             */
            readonly receiptNumber: number;
            readonly seller: {
                address: string;
                name: string;
                taxId: string;
            };
            /** @description Included in amt. */
            readonly tax: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly taxes: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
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
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly beganAt: string;
            /**
             * Format: date-time
             * @description All movements up to this time have been read.
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly comparedUntil: string | null;
            /**
             * Format: date-time
             * @description When a run must have completed. Null: the last one has.
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly dueAt: string | null;
            /** Format: int64 */
            readonly id: number;
            /**
             * Format: int64
             * @description The entries that this run has read.
             */
            readonly listed: number;
            /**
             * @description Test: no real money moves.
             * @enum {string}
             */
            readonly mode: "Test" | "Live";
            /** @description stripe or toss. */
            provider: string;
            readonly reason: string;
            /**
             * Format: int64
             * @description Counts the reconciliations.
             */
            readonly run: number;
            /**
             * Format: date-time
             * @description Movements from this time on are listed.
             * @example 2021-02-25T04:28:24.716Z
             */
            since: string;
            /** @enum {string} */
            readonly status: "Running" | "Completed" | "Failed";
        };
        /** reversal */
        reversal: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description What was given back, or the total of an unpaid order. Negative in a correction. */
            readonly amt: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /**
             * Format: date
             * @description The business day.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id: number;
            /** @description The order was taken back before it was made. */
            readonly isVoid: boolean;
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly madeAt: string;
            /**
             * @description The principal.
             * @example device 3 (Front till)
             */
            readonly madeBy: string;
            /** Format: int64 */
            readonly orderId: number;
            /**
             * @description Null if the order was unpaid.
             * @enum {string|null}
             */
            readonly paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter" | null;
            readonly reason: string;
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
             * @description The currency of all prices and amounts (ISO 4217). It cannot be changed after the first order.
             * @example EUR
             */
            currency: string;
            /**
             * @description Sales before this time count toward the previous day.
             * @example 08:30
             */
            dayEndsAt?: string | null;
            /** Format: int64 */
            readonly id: number;
            /** @example Dal */
            name: string;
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
            /**
             * Format: double
             * @description It replaces taxRate in orders to take away.
             * @example 10
             */
            takeAwayTaxRate?: number | null;
            /** @description The business registration number, for receipts. */
            taxId?: string | null;
            /**
             * Format: double
             * @description In percent, included in prices. The default is 0.
             * @example 10
             */
            taxRate?: number | null;
            /**
             * @description The IANA time zone that defines days and opening hours. Default: the node's.
             * @example Europe/Berlin
             */
            timeZone: string | null;
        };
        /** testReceipt */
        testReceipt: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @description Negative in a refund. */
            readonly amt: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly cashReceived?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /**
             * Format: date
             * @description The business day on which it counts.
             */
            readonly day: string | null;
            /** Format: int64 */
            readonly id: number;
            /** @description Money has moved at the provider, but no items. If such a refund is positive, it reverses an earlier one. */
            readonly isAdjustment: boolean;
            /**
             * Format: date-time
             * @example 2021-02-25T04:28:24.716Z
             */
            readonly issuedAt: string;
            /** @enum {string} */
            readonly kind: "Sale" | "Refund";
            readonly lines: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                options: {
                    /** @description Options of one group exclude each other. */
                    group?: string | null;
                    /** @example iced */
                    name: string;
                    /** @description The surcharge per unit. */
                    price: {
                        /**
                         * Format: int64
                         * @description In minor units of the currency: 1250 is 12.50 EUR.
                         * @example 1250
                         */
                        amount: number;
                        /** @example EUR */
                        currency: string;
                    };
                }[];
                /** Format: int64 */
                productId: number;
                productName: string;
                /** Format: int64 */
                qty: number;
                /** @description It needs no making. */
                readyMade: boolean;
                /** Format: int64 */
                refundedQty: number;
                /** @description Included in amt. */
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /**
                 * Format: double
                 * @description In percent.
                 */
                taxRate: number;
                /** @description Including options. */
                unitPrice: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
            }[];
            /**
             * @description By the shop's clock.
             * @example 2021-02-25 13:00:05
             */
            readonly localTime: string;
            /** Format: int64 */
            readonly orderId: number;
            /** @enum {string} */
            readonly paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter";
            /**
             * @description Of an online payment. Test money does not count as a sale.
             * @enum {string|null}
             */
            readonly paymentMode?: "Test" | "Live" | null;
            /** Format: int64 */
            readonly pickupNumber: number;
            /** @description The reason for a refund. */
            readonly reason: string;
            /**
             * Format: int64
             * @description 1, 2, 3 and so on, without gaps. Test receipts have numbers of their own.
             */
            readonly receiptNumber: number;
            readonly seller: {
                address: string;
                name: string;
                taxId: string;
            };
            /** @description Included in amt. */
            readonly tax: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly taxes: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /** Format: double */
                taxRate: number;
            }[];
            /** @example 202102 */
            readonly yyyymm: string;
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
                paymentMethod: "Cash" | "Terminal" | "Provider" | "Counter";
                refunds: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                sales: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
            }[];
            /** @description The float, plus cash sales, less cash refunds. */
            readonly cashExpected: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly cashFloat: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** Format: date */
            day: string | null;
            /**
             * Format: int64
             * @description 0: the day has none.
             */
            readonly firstReceipt: number;
            /** Format: int64 */
            readonly id: number;
            /** Format: int64 */
            readonly lastReceipt: number;
            /** @description Refunded on this day, regardless of the day of sale. */
            readonly refunds: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly sales: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            /** @description Of sales less refunds. */
            readonly tax: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            };
            readonly taxes: {
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                tax: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
                /** Format: double */
                taxRate: number;
            }[];
            /** @description Less their refunds. They are in no other total. */
            readonly testPayments?: {
                /**
                 * Format: int64
                 * @description In minor units of the currency: 1250 is 12.50 EUR.
                 * @example 1250
                 */
                amount: number;
                /** @example EUR */
                currency: string;
            } | null;
            /**
             * Format: int64
             * @description Older open orders that did not fit in the lists.
             */
            readonly unlisted: number;
            readonly unmade: {
                /** @description The order total. */
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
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
                /** @description The order total. */
                amt: {
                    /**
                     * Format: int64
                     * @description In minor units of the currency: 1250 is 12.50 EUR.
                     * @example 1250
                     */
                    amount: number;
                    /** @example EUR */
                    currency: string;
                };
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
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: never;
    pathItems: never;
};
export type $defs = Record<string, never>;
export type operations = Record<string, never>;
