// What the pages show until the café has a menu.

import { href } from "crema-web/core/router";
import { hasRole } from "crema-web/core/session";
import { Act } from "crema-web/parts/act";
import { Empty } from "crema-web/parts/shown";
import { setUp } from "./in_shop";
import { addSampleMenu } from "./sample_menu";
import { say } from "./texts";
import "./empty_cafe.css";

export const SampleMenuButton = (look: { kind?: "main" }) => (
  <Act {...look} onAct={addSampleMenu}>
    {say("addSample")}
  </Act>
);

export const EmptyCafe = () => (
  <section class="card empty-cafe">
    <h1>{say("noMenu")}</h1>
    {hasRole("manager") ? (
      <>
        <p>{say("trySample")}</p>
        <div class="row">
          <SampleMenuButton kind="main" />
          <a class="button" href={href(setUp.value ? "products" : "set-up")}>
            {say(setUp.value ? "ownMenu" : "ownCafe")}
          </a>
        </div>
        {!setUp.value && <small>{say("sampleCurrency")}</small>}
      </>
    ) : (
      <Empty>{say("comeBack")}</Empty>
    )}
  </section>
);
