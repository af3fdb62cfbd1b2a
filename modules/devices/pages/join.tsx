// The landing page of a one-time link. Its key is in the fragment, which no request carries, and only the button uses it: a preview does
// not.

import { Problem, request } from "crema-web/core/node";
import { href } from "crema-web/core/router";
import { session, signInNeeded, signOut } from "crema-web/core/session";
import { Act, Sure } from "crema-web/parts/act";
import { useEffect, useState } from "preact/hooks";
import { deviceOf } from "./session";
import { say } from "./texts";

function SignedIn({ name }: { name: string }) {
  return (
    <>
      <p>{say("already", { name })}</p>
      <p>
        <a class="button main" href={href("")}>
          {say("goOn")}
        </a>
      </p>
      <Sure kind="quiet" question={say("revokeIt", { name })} costs={say("needsNewLink")} onAct={signOut}>
        {say("signOut")}
      </Sure>
    </>
  );
}

function UseLink() {
  const [wasRejected, setWasRejected] = useState(false);
  useEffect(() => {
    const forget = () => setWasRejected(false); // another link in the same tab does not load the page again
    addEventListener("hashchange", forget);
    return () => removeEventListener("hashchange", forget);
  }, []);
  const join = async () => {
    try {
      await request("POST", "/session", { body: { link: location.hash.slice(1) } });
      location.replace(href(""));
    } catch (why) {
      if (!(why instanceof Problem) || why.status !== 401) throw why;
      setWasRejected(true);
    }
  };
  // Over plain HTTP the browser would drop the cookie, and the link would be used up.
  if (wasRejected || !isSecureContext)
    return (
      <p class="failure" role="alert">
        {say(wasRejected ? "unusable" : "needsHttps")}
      </p>
    );
  return (
    <>
      <p>{say("joinWhy")}</p>
      <Act kind="main" onAct={join}>
        {say("join")}
      </Act>
    </>
  );
}

export default function Join() {
  const now = signInNeeded.value ?? session.value;
  return (
    <div class="sign-in card">
      <h1>{say("joinTitle")}</h1>
      {deviceOf(now) ? <SignedIn name={now?.name ?? ""} /> : <UseLink />}
    </div>
  );
}
