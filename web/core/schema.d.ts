// Made by `npm run types` from the node's OpenAPI document.
export type paths = Record<string, never>;
export type webhooks = Record<string, never>;
export type components = {
    schemas: {
        activeActor: {
            aggregate: string;
            /**
             * Format: int64
             * @description Unfinished messages, including the running one.
             */
            mailbox: number;
            /** @description The oldest 100, if the request names an aggregate. */
            messages?: {
                /** Format: int64 */
                ageMs: number;
                /** @enum {string} */
                kind: "request" | "ask" | "message" | "undo";
                message: string;
            }[];
            node?: string;
            /** Format: int64 */
            oldestAgeMs: number;
            /** Format: int64 */
            partition: number;
            /** Format: int64 */
            restarts: number;
            /** Format: int64 */
            shard?: number;
            /** @enum {string} */
            state: "stuck" | "running" | "queued" | "restarting" | "idle";
            step?: {
                /** Format: int64 */
                ageMs: number;
                message: string;
            };
        };
        actors: {
            /** @description At most 100 of each shard, the oldest message first. */
            actors: components["schemas"]["activeActor"][];
            contexts: {
                name: string;
                /** Format: int64 */
                oldestAgeMs: number;
                /** Format: int64 */
                waiting: number;
            }[];
            /** Format: int64 */
            more: number;
            stuck: components["schemas"]["stuckStep"][];
        };
        backlogEntry: {
            from?: string;
            id: string;
            message?: string;
            /** @enum {string} */
            outcome: "done" | "skipped" | "unknown";
            reason?: string;
            to?: string;
        };
        backlogOutcome: {
            /** Format: int64 */
            done: number;
            dryRun: boolean;
            entries: components["schemas"]["backlogEntry"][];
            failedShards: components["schemas"]["failedShard"][];
            /**
             * Format: int64
             * @description Matching entries beyond runtime.backlogChangeMax. Repeat the request for them.
             */
            more: number;
            /** Format: int64 */
            skipped: number;
            /** Format: int64 */
            unknown: number;
        };
        backup: {
            /** @description A new or empty directory. */
            directory: string;
        };
        backupRequest: {
            /** @description A new or empty directory. */
            directory: string;
        };
        bookDifference: {
            /** Format: int64 */
            left: number;
            of: string;
            /** Format: int64 */
            right: number;
            since: string;
            /** @enum {string} */
            status: "balanced" | "pending" | "broken";
        };
        /**
         * @example {
         *       "at": "2021-02-25T04:28:24.716Z",
         *       "behind": 0,
         *       "books": [
         *         {
         *           "broken": 0,
         *           "differences": [
         *             {
         *               "left": 1,
         *               "of": "order/17",
         *               "right": 0,
         *               "since": "2021-02-25T04:28:24.716Z",
         *               "status": "pending"
         *             }
         *           ],
         *           "left": {
         *             "name": "orders",
         *             "sum": 12
         *           },
         *           "name": "drinks",
         *           "open": 1,
         *           "right": {
         *             "name": "drinks",
         *             "sum": 11
         *           },
         *           "says": "Each valid order has a drink.",
         *           "status": "pending"
         *         }
         *       ],
         *       "pendingSeconds": 60,
         *       "status": "pending",
         *       "upTo": 60
         *     }
         */
        books: {
            at: string | null;
            /** Format: int64 */
            behind: number;
            books: components["schemas"]["countedBook"][];
            /** Format: int64 */
            pendingSeconds: number;
            /** @enum {string} */
            status: "balanced" | "pending" | "broken";
            /** Format: int64 */
            upTo: number;
        };
        build: {
            /** Format: int64 */
            done: number;
            name: string;
            /** @enum {string} */
            state: "clearing" | "building" | "removing" | "failed";
            /** Format: int64 */
            total: number;
        };
        /**
         * @description Either `result` or `response`.
         * @example {
         *       "result": "unknown"
         *     }
         */
        callResolution: {
            response?: {
                body?: string;
                headers?: {
                    [key: string]: string;
                };
                /** Format: int64 */
                status: number;
            };
            /** @enum {string} */
            result?: "unknown";
        };
        callTry: {
            /** Format: double */
            durationMs: number;
            failed: boolean;
            /** @enum {string} */
            kind: "call" | "lookup";
            note?: string;
            /** Format: double */
            startMs: number;
            /** Format: int64 */
            status?: number;
        };
        calls: {
            calls: components["schemas"]["waitingCall"][];
            /** Format: int64 */
            more: number;
            services: components["schemas"]["externalService"][];
        };
        causalStep: {
            aggregate: string;
            /** Format: int64 */
            causation?: number;
            /** @enum {string} */
            cause: "request" | "ask" | "message" | "timer" | "undo" | "notification" | "replay" | "call" | "result" | "webhook";
            /** Format: double */
            committedMs?: number;
            compensating?: boolean;
            deadLetter?: {
                /** Format: int64 */
                attempts: number;
                /** Format: int64 */
                id: number;
            };
            dueAt?: string;
            events?: string[];
            /** Format: int64 */
            failedTries?: number;
            /** Format: double */
            handledMs?: number;
            key?: string;
            marks?: components["schemas"]["mark"][];
            marksComplete?: boolean;
            message?: string;
            nextTraceId?: string;
            node?: string;
            notes?: string[];
            previousTraceId?: string;
            principal?: components["schemas"]["recordedPrincipal"];
            /** Format: double */
            queuedMs?: number;
            /** Format: int64 */
            sequence?: number;
            /** Format: int64 */
            shard?: number;
            spanId?: string;
            /** @enum {string} */
            state: "recorded" | "waiting" | "dead" | "dropped" | "unknown" | "cancelled" | "fired" | "ended" | "refused";
            steps: components["schemas"]["causalStep"][];
            traceId?: string;
            tries?: components["schemas"]["callTry"][];
            undone?: boolean;
            /** Format: int64 */
            version?: number;
        };
        causalTree: {
            aggregate: string;
            complete: boolean;
            /** Format: double */
            durationMs: number;
            /** @description Their steps are left out, because the reader may not read all their rows. */
            hiddenContexts?: string[];
            startedAt: string;
            steps: components["schemas"]["causalStep"][];
        };
        circuitBreaker: {
            /** Format: int64 */
            inFlight: number;
            limits: {
                /** Format: int64 */
                callTimeoutMs: number;
                /** Format: int64 */
                failureRatePercent: number;
                /** Format: int64 */
                maxConcurrent: number;
                /** Format: int64 */
                maxQueued: number;
                /** Format: int64 */
                openMs: number;
            };
            opened?: {
                at: string;
                /** Format: int64 */
                calls: number;
                /** Format: int64 */
                failed: number;
                lastError?: string;
                /** Format: int64 */
                slow: number;
            };
            /** Format: int64 */
            queued: number;
            /** @enum {string} */
            state: "CLOSED" | "OPEN" | "HALF_OPEN";
            total: {
                /** Format: int64 */
                failed: number;
                /** Format: int64 */
                passed: number;
                /** Format: int64 */
                refused: number;
                /** Format: int64 */
                timedOut: number;
            };
            unreachable?: string;
            window: {
                /** Format: int64 */
                calls: number;
                /** Format: int64 */
                failed: number;
                /** Format: int64 */
                slow: number;
            };
        };
        circuitBreakers: {
            circuitBreakers: {
                [key: string]: components["schemas"]["circuitBreaker"];
            };
        };
        cluster: {
            /** Format: int64 */
            applied: number;
            chosenLeader: string;
            cluster: string;
            /** Format: int64 */
            committed: number;
            leader: string;
            microservices?: components["schemas"]["microservice"][];
            node: string;
            nodes: components["schemas"]["clusterNode"][];
            problems: string[];
            shards?: components["schemas"]["clusterShard"][];
            /** @enum {string} */
            status: "UP" | "DOWN";
            /** Format: int64 */
            term: number;
        };
        clusterNode: {
            address: string;
            /** Format: int64 */
            behind?: number;
            /** @enum {string} */
            connection?: "UP" | "DOWN";
            /** Format: int64 */
            connectionSinceMs?: number;
            /** Format: int64 */
            diskFreeBytes?: number;
            drained: boolean;
            lastError?: string;
            leads?: number[];
            /** Format: double */
            load?: number;
            microservice?: string;
            node: string;
            replicas?: number[];
            /** @enum {string} */
            role: "leader" | "follower" | "learner" | "removed" | "none";
            /** Format: int64 */
            roundTripUs?: number;
            /** @description Whether a drained node can be stopped. */
            stop?: {
                reasons: string[];
                /** @enum {string} */
                state: "safe" | "pending" | "unsafe";
            };
            timeZoneRules?: string;
            /** Format: int64 */
            upMs?: number;
            version?: string;
        };
        clusterShard: {
            /** Format: int64 */
            applied: number;
            chosenLeader: string;
            cluster: string;
            /** Format: int64 */
            committed: number;
            leader: string;
            node: string;
            nodes: components["schemas"]["clusterNode"][];
            problems: string[];
            /** @enum {string} */
            status: "UP" | "DOWN";
            /** Format: int64 */
            term: number;
        };
        consumerGroup: {
            /** Format: int64 */
            generation: number;
            /**
             * Format: int64
             * @description Events that the group has not committed.
             */
            lag: number;
            members: components["schemas"]["groupMember"][];
            name: string;
            partitions: components["schemas"]["groupPartition"][];
            /** @enum {string} */
            state: "Empty" | "PreparingRebalance" | "CompletingRebalance" | "Stable";
        };
        context: {
            /** Format: int64 */
            active: number;
            builds?: components["schemas"]["build"][];
            /** Format: int64 */
            deadLetters: number;
            /** @enum {string} */
            kind?: "service";
            links: components["schemas"]["contextLink"][];
            /** Format: int64 */
            mailbox: number;
            name: string;
            /** Format: int64 */
            outbox: number;
            /** Format: int64 */
            restarts: number;
            /** @enum {string} */
            state: "running" | "starting" | "stopped" | "unavailable";
            /**
             * Format: int64
             * @description The part of `outbox` that is not due yet.
             */
            timers: number;
        };
        contextLink: {
            /** @description It is asked. Its circuit breaker counts the asks. */
            asks?: boolean;
            /**
             * Format: double
             * @description Calls per second, during the last 5 seconds.
             */
            calls?: number;
            /**
             * Format: double
             * @description Events for its views per second, during the last 5 seconds.
             */
            events?: number;
            /**
             * Format: double
             * @description Messages of policies per second, during the last 5 seconds.
             */
            messages?: number;
            /** @description The receiving context. */
            name: string;
            /**
             * Format: double
             * @description Notifications per second, during the last 5 seconds.
             */
            notifications?: number;
        };
        contextState: {
            name: string;
            /** @enum {string} */
            state: "running" | "stopped";
        };
        countedBook: {
            /** Format: int64 */
            broken: number;
            /** @description The outside records have been read up to this time. */
            comparedUntil?: string;
            differences: components["schemas"]["bookDifference"][];
            /** Format: int64 */
            groups?: number;
            left: {
                name: string;
                /** Format: int64 */
                sum: number;
            };
            name: string;
            /** Format: int64 */
            open: number;
            /** @description Why the book is not known to balance. */
            overdue?: string;
            right: {
                name: string;
                /** Format: int64 */
                sum: number;
            };
            says: string;
            /** @enum {string} */
            status: "balanced" | "pending" | "broken";
        };
        deadLetter: {
            /** Format: int64 */
            aggregate: number;
            at: string;
            /** Format: int64 */
            attempts: number;
            context: string;
            error: string;
            fields: Record<string, never>;
            from?: string;
            /** Format: int64 */
            id: number;
            key?: string;
            /** @enum {string} */
            kind: "message" | "request" | "ask" | "call" | "result" | "webhook";
            message: string;
            reason?: string;
            /** Format: int64 */
            shard?: number;
            /** @enum {string} */
            state: "replayable" | "given up";
            traceId: string;
        };
        emptyRequest: Record<string, never>;
        erasure: {
            /** Format: int64 */
            aggregates: number;
            id: string;
            requestedAt: string;
            /** @enum {string} */
            state: "searching" | "redacting" | "rechecking" | "purging" | "complete" | "previewed";
            waitsFor: string[];
            /** @description Only of a dry run: the paths of the person's resources. */
            wouldErase?: string[];
        };
        erasureRequest: {
            subjects: string[];
        };
        erasures: {
            erasures: components["schemas"]["erasure"][];
            fields: string[];
        };
        externalService: {
            /** @enum {string} */
            circuit: "CLOSED" | "OPEN" | "HALF_OPEN";
            missingSetting?: string;
            name: string;
            /** Format: int64 */
            oldestAgeMs?: number;
            refusal?: string;
            /** @enum {string} */
            state: "running" | "paused" | "stopped";
            unauthorized?: string;
            /**
             * Format: int64
             * @description Calls that have no result yet.
             */
            waiting: number;
        };
        failedShard: {
            /** @enum {string} */
            outcome: "skipped" | "unknown";
            reason: string;
            /** Format: int64 */
            shard: number;
        };
        failingUndo: {
            aggregate: string;
            lastError: string;
            /** Format: int64 */
            nextTryInMs?: number;
            since?: string;
            /** Format: int64 */
            tries: number;
            undo: string;
        };
        fault: {
            /** Format: int64 */
            byMs?: number;
            /** Format: int64 */
            count?: number;
            /** Format: int64 */
            delayMaxMs?: number;
            /** Format: int64 */
            delayMinMs?: number;
            /** Format: int64 */
            durationMs?: number;
            /** Format: int64 */
            fired: number;
            /** Format: int64 */
            id: number;
            kind: string;
            note?: string;
            /** Format: double */
            rate?: number;
            /** Format: int64 */
            seed?: number;
            /** Format: int64 */
            shard?: number;
            /** @enum {string} */
            state: "on" | "over";
            target: string;
        };
        /**
         * @example {
         *       "count": 1,
         *       "kind": "slow",
         *       "target": "nobody"
         *     }
         */
        faultRequest: {
            /** Format: int64 */
            byMs?: number;
            /** Format: int64 */
            count?: number;
            /** Format: int64 */
            delayMaxMs?: number;
            /** Format: int64 */
            delayMinMs?: number;
            /** Format: int64 */
            durationMs?: number;
            kind: string;
            note?: string;
            /** Format: double */
            rate?: number;
            /** Format: int64 */
            seed?: number;
            target: string;
        };
        groupMember: {
            client?: string;
            host?: string;
            id: string;
            /** @enum {string} */
            protocol: "kafka" | "http";
        };
        groupPartition: {
            /** Format: int64 */
            committed?: number;
            /** Format: int64 */
            end: number;
            /** Format: int64 */
            lag: number;
            member?: string;
            /** Format: int64 */
            partition: number;
            topic: string;
        };
        health: {
            components: {
                asks?: {
                    openCircuits: number[];
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                backup?: {
                    /** Format: int64 */
                    ageMs?: number;
                    appendOnly?: boolean;
                    /** @enum {string} */
                    status: "UP" | "DEGRADED";
                };
                budgets?: {
                    details: {
                        [key: string]: string;
                    };
                    /** @enum {string} */
                    status: "DEGRADED";
                };
                builds?: {
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                    unfinished: components["schemas"]["build"][];
                };
                certificates?: {
                    problems: string[];
                    /** @enum {string} */
                    status: "DEGRADED";
                };
                clock?: {
                    /** Format: int64 */
                    jumps: number;
                    lastJump?: {
                        at: string;
                        /** Format: int64 */
                        byMs: number;
                    };
                    /** Format: int64 */
                    machineOffsetMs?: number;
                    /** Format: int64 */
                    recordsAheadMs?: number;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                cluster?: components["schemas"]["cluster"];
                contexts?: {
                    details: {
                        [key: string]: "UP" | "STOPPED";
                    };
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                duties?: {
                    details: {
                        [key: string]: {
                            dueAt?: string;
                            lastError?: string;
                            /** @enum {string} */
                            status: "UP" | "DEGRADED";
                            succeededUntil?: string;
                        };
                    };
                    problems: string[];
                    /** @enum {string} */
                    status: "UP" | "DEGRADED";
                };
                journal?: {
                    problems?: string[];
                    /** Format: int64 */
                    queue: number;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                microservices?: {
                    details: {
                        [key: string]: "UP" | "DOWN";
                    };
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                notifications?: {
                    /** Format: int64 */
                    failingReceivers: number;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                    /** Format: int64 */
                    waitingForRetry: number;
                };
                outbox?: {
                    full: string[];
                    /** Format: int64 */
                    limit: number;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                recovery?: {
                    /** Format: int64 */
                    pendingUndos: number;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                security?: {
                    insecure: boolean;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                services?: {
                    details?: components["schemas"]["externalService"][];
                    problems: string[];
                    /** @enum {string} */
                    status: "UP" | "DEGRADED";
                };
                storage?: {
                    /** Format: int64 */
                    bytesInMemory: number;
                    /** Format: int64 */
                    bytesLimit: number;
                    /** Format: int64 */
                    bytesUsed: number;
                    /** Format: int64 */
                    damagedValues: number;
                    /** @enum {string} */
                    shortage?: "disk" | "mapBytesMax";
                    slowsCommits: boolean;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                threads?: {
                    /** Format: int64 */
                    lost: number;
                    /** Format: int64 */
                    lostMax: number;
                    problems: string[];
                    /** @enum {string} */
                    status: "DOWN" | "DEGRADED";
                    stuck: components["schemas"]["stuckStep"][];
                };
                undos?: {
                    /** Format: int64 */
                    failing: number;
                    /** @enum {string} */
                    status: "UP" | "DOWN";
                };
                versions?: {
                    problems: string[];
                    /** @enum {string} */
                    status: "DEGRADED";
                };
                viewCopy?: {
                    /** Format: int64 */
                    behind?: number;
                    connected: boolean;
                    /** @enum {string} */
                    status: "UP" | "DEGRADED";
                };
            };
            groups: string[];
            /** @enum {string} */
            status: "UP" | "DEGRADED" | "DOWN";
        };
        history: {
            /** @description All series have the same length, oldest value first. Missing values are null. */
            series: {
                /** @description Active aggregates. */
                active: (number | null)[];
                /** @description Mean commit duration. */
                commitMs: (number | null)[];
                /** @description CPU usage of the process; 100 is one core. */
                cpuPercent: (number | null)[];
                /** @description New dead letters per second. */
                deadLetters: (number | null)[];
                /** @description Events per second. */
                events: (number | null)[];
                /** @description Customer requests per second with a 5xx response. */
                failures: (number | null)[];
                /** @description Memory of the process, in 1,000,000 bytes. */
                memoryMB: (number | null)[];
                /** @description Median latency of these requests, in milliseconds. */
                p50Ms: (number | null)[];
                /** @description 99th percentile latency, in milliseconds. */
                p99Ms: (number | null)[];
                /** @description Queued messages and records. */
                queue: (number | null)[];
                /** @description Completed customer requests per second, excluding event streams. */
                requests: (number | null)[];
                /** @description Restarts per second. */
                restarts: (number | null)[];
            };
            /** Format: int64 */
            stepSeconds: number;
            /**
             * Format: date-time
             * @description When the last value of each series was taken.
             */
            to: string;
        };
        hold: {
            aggregate: string;
            asker?: string;
            /** Format: int64 */
            askerShard?: number;
            lastError?: string;
            /** Format: int64 */
            nextTryInMs?: number;
            since: string;
            /** @enum {string} */
            state: "failing" | "context stopped" | "in transit" | "waiting for another shard" | "caller in progress";
            /** Format: int64 */
            tries?: number;
            undo?: string;
        };
        holds: {
            holds: components["schemas"]["hold"][];
            /** Format: int64 */
            more: number;
        };
        info: {
            collections: {
                [key: string]: string;
            };
            contexts: string[];
            name: string;
            system: string;
            timeZoneRules: string;
            unused: string[];
            version: string;
        };
        kafkaListener: {
            /** @description Empty: kafka.listen is not set. */
            address: string;
            /** @description The shards that this node leads. */
            leads: number[];
            /** @description The node's name in the cluster. Empty for a standalone node. */
            node: string;
            topics: {
                name: string;
                /** Format: int64 */
                partitions: number;
            }[];
        };
        link: {
            href: string;
            templated?: boolean;
        };
        links: {
            [key: string]: components["schemas"]["link"];
        };
        linksOnly: {
            _links: components["schemas"]["links"];
        };
        mark: {
            /** Format: int64 */
            count: number;
            /** Format: double */
            durationMs?: number;
            /** @enum {string} */
            kind: "queue" | "fault" | "crash" | "restart" | "redelivery" | "refusal";
            note?: string;
            /** Format: double */
            startMs: number;
        };
        microservice: {
            contexts: string[];
            name: string;
            nodes: string[];
            shards: number[];
            /** @enum {string} */
            status: "UP" | "DOWN";
        };
        outbox: {
            messages: components["schemas"]["waitingMessage"][];
            /** Format: int64 */
            more: number;
        };
        page: {
            /** Format: int64 */
            number: number;
            /** Format: int64 */
            size: number;
            /**
             * Format: int64
             * @description Omitted if counting the matches would be slow.
             */
            totalElements?: number;
            /**
             * Format: int64
             * @description Omitted if counting the matches would be slow.
             */
            totalPages?: number;
        };
        permission: {
            may: string[];
            own?: string;
            role: string;
        };
        permissions: {
            asked: boolean;
            collections: {
                [key: string]: components["schemas"]["permission"][];
            };
        };
        /** @description RFC 9457, plus the error fields of the original services. */
        problem: {
            detail: string;
            /** @description The reason phrase of the status. */
            error: string;
            /** @description The invalid field, parameter or header. */
            field?: string;
            /** Format: uri-reference */
            instance: string;
            /** @description The same text as `detail`. */
            message: string;
            /** @description For a request that changes something: `not-done` is certain, `unknown` is not. */
            outcome?: string;
            path: string;
            status: number;
            /** @example 2021-02-25T04:28:24.716+0000 */
            timestamp: string;
            title: string;
            traceId: string;
            /**
             * Format: uri-reference
             * @description A page that explains this kind of problem.
             */
            type: string;
        };
        /** @description Who made the change. Only managers and operators see it. Omitted if it is unknown. */
        recordedPrincipal: {
            id?: string;
            /** @enum {string} */
            kind: "user" | "device" | "key" | "guest" | "timer" | "webhook" | "operator";
            name?: string;
        };
        removed: {
            /** Format: int64 */
            removed: number;
        };
        schedule: {
            cron: string;
            lastDue?: string;
            name: string;
            nextDue?: string;
            timeZone: string;
        };
        /** @description The browser's session. */
        session: {
            /** @description Whether this node requires authentication. If false, the other fields are absent. */
            asks: boolean;
            /** @description Whether /session/sign-in leads to the issuer of tokens. */
            issuer?: boolean;
            name?: string;
            /** @description The fields and values that identify the principal's own rows. */
            own?: {
                [key: string]: string | number;
            };
            roles?: string[];
            signedIn?: boolean;
            /** @description Whether tokens or API keys are accepted. Present if a module offers another way to sign in. */
            tokens?: boolean;
            /**
             * Format: date-time
             * @description When the token expires. Omitted if it never expires.
             */
            until?: string;
        };
        setting: {
            alsoFrom?: string[];
            bounds: string;
            choices?: string[];
            default: boolean | number | string | string[];
            environment: string;
            fixedAtCreation: boolean;
            /** Format: int64 */
            max?: number;
            meaning: string;
            /** Format: int64 */
            min?: number;
            name: string;
            origin: string;
            restart: boolean;
            secret: boolean;
            /** @enum {string} */
            type: "boolean" | "integer" | "decimal" | "text" | "list" | "choice";
            unit?: string;
            /** @description Secrets are shown as asterisks. */
            value: boolean | number | string | string[];
        };
        span: {
            aggregate?: string;
            /** Format: int64 */
            durationUs: number;
            failed: boolean;
            /** @enum {string} */
            kind: "request" | "timer" | "wait" | "handle" | "ask" | "commit" | "view" | "notify" | "call" | "lookup" | "queue" | "fault" | "crash" | "restart" | "redelivery" | "refusal";
            name: string;
            node?: string;
            note?: string;
            parentSpanId?: string;
            previousTraceId?: string;
            /** Format: int64 */
            shard?: number;
            spanId: string;
            /** Format: int64 */
            startUs: number;
            traceId: string;
        };
        spans: {
            spans: components["schemas"]["span"][];
        };
        status: {
            /** @enum {string} */
            status: "UP" | "DOWN";
        };
        stuckStep: {
            /** @description It exceeded runtime.stepTimeoutMs, and its thread is lost. */
            abandoned: boolean;
            /** Format: int64 */
            ageMs: number;
            aggregate?: string;
            context: string;
            message: string;
            node?: string;
            /** Format: int64 */
            shard?: number;
            stack: string[];
            step: string;
        };
        supervised: {
            /** Format: int64 */
            active?: number;
            /** Format: int64 */
            backoffMs?: number;
            children?: components["schemas"]["supervised"][];
            /** @enum {string} */
            circuit?: "CLOSED" | "OPEN" | "HALF_OPEN";
            /** Format: int64 */
            entityAndChildRestarts?: number;
            /** Format: int64 */
            intensity?: number;
            lastFailure?: string;
            /** @enum {string} */
            lifetime: "permanent";
            /** Format: int64 */
            mailbox?: number;
            name: string;
            /** Format: int64 */
            periodMs?: number;
            /** Format: int64 */
            restarts: number;
            /** Format: int64 */
            restartsInPeriod?: number;
            running?: boolean;
            slots?: {
                /** Format: int64 */
                inFlight: number;
                /** Format: int64 */
                maxConcurrent: number;
                /** Format: int64 */
                queued: number;
            };
            /** @enum {string} */
            state: "running" | "restarting" | "stopped";
            /** @enum {string} */
            strategy?: "one_for_one";
            undos?: components["schemas"]["failingUndo"][];
        };
        supervisionTree: {
            children: components["schemas"]["supervised"][];
            /** Format: int64 */
            intensity: number;
            name: string;
            /** Format: int64 */
            periodMs: number;
            /** Format: int64 */
            restartsInPeriod: number;
            /** @enum {string} */
            strategy: "one_for_one";
        };
        waitingCall: {
            /** Format: int64 */
            ageMs: number;
            aggregate: string;
            call: string;
            id: string;
            /** @description The idempotency key that every attempt sends. */
            key: string;
            lastError?: string;
            /** Format: int64 */
            nextTryInMs?: number;
            service: string;
            since: string;
            /** @enum {string} */
            state: "failing" | "context stopped" | "paused" | "circuit open" | "queued" | "in transit";
            /** Format: int64 */
            tries?: number;
        };
        waitingMessage: {
            dueAt?: string;
            from: string;
            id: string;
            /** @enum {string} */
            kind: "message" | "call" | "result" | "webhook" | "timer";
            lastError?: string;
            message: string;
            /** Format: int64 */
            nextTryInMs?: number;
            since?: string;
            /** @enum {string} */
            state: "failing" | "context stopped" | "paused" | "circuit open" | "queued" | "in transit" | "not due";
            to: string;
            /** Format: int64 */
            tries?: number;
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
