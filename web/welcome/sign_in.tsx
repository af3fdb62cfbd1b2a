// The sign-in page: by OpenID provider, by token, or as a module offers.

import { Problem } from "../core/node";
import { place } from "../core/router";
import { session, signInNeeded, signInWithToken } from "../core/session";
import { prefix, programName } from "../core/site";
import { Form, type Values } from "../parts/form";
import { Slot } from "../parts/slot";
import { say } from "./texts";
import "./sign_in.css";

const tokenCommand = `${programName} token ./secrets --role manager`;

// Show any rejection at the token field, whichever field the node names.
async function signIn({ token }: Values): Promise<void> {
  try {
    await signInWithToken(String(token).trim());
  } catch (why) {
    if (!(why instanceof Problem) || why.isTransient) throw why;
    throw new Problem(why.status, say("tokenRejected", { why: why.message }), "token");
  }
}

export function SignIn() {
  if (signInNeeded.value?.tokens === false)
    return (
      <div class="sign-in card">
        <Slot name="signIn" props={{ isOnlyWay: true }} />
      </div>
    );
  const { path, query: asked } = place.value; // return to this page after the sign-in
  const query = new URLSearchParams(asked);
  const wasRejected = query.get("signIn") === "rejected";
  query.delete("signIn");
  const here = `/ui/${path}${query.size > 0 ? `?${query}` : ""}`;
  const hasIssuer = signInNeeded.value?.issuer === true;
  const hasExpired = session.value?.signedIn === true;
  return (
    <div class="sign-in card">
      <h1>{say(hasExpired ? "expired" : "signIn")}</h1>
      <p role={hasExpired ? "alert" : undefined}>{say(hasExpired ? "expiredWhy" : "signInWhy")}</p>
      {wasRejected && (
        <p class="bad" role="alert">
          {say("signInRejected")}
        </p>
      )}
      {hasIssuer && (
        <a class="button main" href={`${prefix}/session/sign-in?to=${encodeURIComponent(here)}`}>
          {say("signInAt")}
        </a>
      )}
      <Slot name="signIn" props={{ isOnlyWay: false }} />
      {hasIssuer && <h2>{say("orToken")}</h2>}
      <Form
        fields={[{ name: "token", label: say("token"), kind: "text", required: true, hint: say("tokenHint") }]}
        send={say("signInWithToken")}
        onSend={signIn}
      />
      <details>
        <summary class="link">{say("noToken")}</summary>
        <p>{say("noTokenHow")}</p>
        <pre class="command">{tokenCommand}</pre>
      </details>
    </div>
  );
}
