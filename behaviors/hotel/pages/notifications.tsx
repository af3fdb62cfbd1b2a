// A live list of the notifications to guests and hosts.

import type { WithId } from "crema-web/core/rows";
import { Cards, useRows } from "crema-web/parts/lists";
import { me } from "crema-web/parts/me";
import { Time } from "crema-web/parts/values";
import { useState } from "preact/hooks";
import type { components } from "./schema";
import { say } from "./texts";

type Notification = components["schemas"]["notification"] & WithId;

/** "guest 10" in the reader's language. */
function receiver(to: string): string {
  const [role, id = ""] = to.split(" ");
  if (role !== "guest" && role !== "host") return to;
  return say(role === "guest" ? "toGuest" : "toHost", { id }).trim();
}

const Told = ({ to, text, bookId, createTime }: Notification) => (
  <>
    <strong>{receiver(to)}</strong>
    <p>{text}</p>
    <small>
      {say("bookingNumber", { id: bookId })} · <Time at={createTime} />
    </small>
  </>
);

export default function Notifications() {
  const [only, setOnly] = useState("");
  const path = only ? `/notifications/search/findByTo?to=${encodeURIComponent(only)}` : "/notifications";
  const shown = useRows<Notification>(path, { after: { when: event => event.eventType === "Notified" } });
  const mine = [me("guestId") && `guest ${me("guestId")}`, me("hostId") && `host ${me("hostId")}`].filter(Boolean);
  return (
    <>
      <h1>{say("notifications")}</h1>
      {mine.length > 0 && (
        <fieldset class="row">
          <legend class="unseen">{say("toWhom")}</legend>
          {["", ...mine].map(to => (
            <button key={to} type="button" aria-pressed={to === only} onClick={() => setOnly(to)}>
              {to ? receiver(to) : say("toAll")}
            </button>
          ))}
        </fieldset>
      )}
      <Cards of={shown} empty={say("noNotifications")}>
        {Told}
      </Cards>
    </>
  );
}
