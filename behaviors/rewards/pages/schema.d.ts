// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        /** gift */
        gift: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /** @enum {string} */
            readonly status: "Exchanged.";
            /**
             * Format: int64
             * @description The number of the wallet.
             * @example 1
             */
            readonly walletId: number;
        };
        /** mission */
        mission: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The customer who achieved the mission.
             * @example 11
             */
            customerId: number;
            /**
             * Format: int64
             * @description The number of the reward.
             * @example 1
             */
            readonly rewardId: number | null;
            /** @enum {string} */
            status: "Achieved";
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
             * @description The customer who achieved the mission.
             * @example 11
             */
            readonly customerId: number;
            /**
             * Format: int64
             * @description The number of the gift.
             */
            readonly giftId: number | null;
            /**
             * Format: int64
             * @description The number of the mission.
             * @example 1
             */
            readonly missionId: number;
            /** @enum {string} */
            readonly missionStatus: "Achieved";
            /**
             * Format: int64
             * @description The number of the reward.
             * @example 1
             */
            readonly rewardId: number | null;
            /** @enum {string|null} */
            readonly rewardStatus: "RewardAllocated" | "RewardExchanged" | null;
            /**
             * Format: int64
             * @description The number of the wallet.
             * @example 1
             */
            readonly walletId: number | null;
            /** @enum {string|null} */
            readonly walletStatus: "Created" | "Exchanged" | null;
        };
        /** reward */
        reward: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The customer who achieved the mission.
             * @example 11
             */
            readonly customerId: number;
            /**
             * Format: int64
             * @description The number of the mission.
             * @example 1
             */
            readonly missionId: number;
            /** @enum {string} */
            readonly status: "RewardAllocated" | "RewardExchanged";
        };
        /** wallet */
        wallet: {
            readonly _links?: {
                [key: string]: {
                    href: string;
                    templated?: boolean;
                };
            };
            /**
             * Format: int64
             * @description The customer who achieved the mission.
             * @example 11
             */
            readonly customerId: number;
            /**
             * Format: int64
             * @description The number of the reward.
             * @example 1
             */
            readonly rewardId: number;
            /** @enum {string} */
            status: "Created" | "Exchanged";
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
