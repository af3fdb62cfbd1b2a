// Why a message or a call still waits.

import { duration } from "../../core/format";
import type { Outbox, WaitingCall } from "../answers";
import { say } from "./texts";
import "./stuck.css";

type Waiting = Outbox["messages"][number] | WaitingCall;

/** `context`: the one that has to act. */
export function Why({ of, context }: { of: Waiting; context: string }) {
  const words = {
    queued: say("behind"),
    "in transit": say("inTransit"),
    "not due": "",
  };
  if (of.state === "failing")
    return (
      <span class="bad">
        {say("failing", { tries: of.tries ?? 0, error: of.lastError ?? "" })}
        {of.nextTryInMs !== undefined && (
          <>
            <br />
            <small>{say("nextTry", { time: duration(of.nextTryInMs) })}</small>
          </>
        )}
      </span>
    );
  if (of.state === "context stopped") return <span class="busy">{say("stopped", { context })}</span>;
  if (of.state === "paused" || of.state === "circuit open")
    return <span class="busy">{say(of.state === "paused" ? "paused" : "circuitOpen", { context })}</span>;
  return <>{words[of.state]}</>;
}
