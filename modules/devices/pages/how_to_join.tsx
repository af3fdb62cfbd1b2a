import { signInNeeded } from "crema-web/core/session";
import { deviceRolesOf } from "./session";
import { say } from "./texts";

export function HowToJoin({ isOnlyWay }: { isOnlyWay: boolean }) {
  if (!deviceRolesOf(signInNeeded.value)) return null;
  return (
    <>
      {isOnlyWay && <h1>{say("notSignedIn")}</h1>}
      <p>{say("askForLink")}</p>
      <details>
        <summary class="link">{say("isOwner")}</summary>
        <p>{say("firstLink")}</p>
        <pre class="command">--set security.ownerLink=true</pre>
      </details>
    </>
  );
}
