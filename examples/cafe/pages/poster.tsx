// The sheet with the QR code that opens the menu. The code has the address at which this page was opened.

import { href } from "crema-web/core/router";
import { QrCode } from "crema-web/parts/qr_code";
import { EmptyCafe } from "./empty_cafe";
import { inShop, setUp } from "./in_shop";
import { say } from "./owner_texts";
import "./staff.css";
import "./manager.css";

const LOOPBACK = /^((.+\.)?localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/;

export default inShop(() => {
  if (!setUp.value) return <EmptyCafe />;
  const url = location.origin + href("shop");
  return (
    <div class="office">
      <div class="title-bar not-printed">
        <h1>{say("poster")}</h1>
        <button type="button" class="main" onClick={() => print()}>
          {say("print")}
        </button>
      </div>
      {LOOPBACK.test(location.hostname) && (
        <p class="card warning not-printed">{say("onlyHere", { host: location.hostname })}</p>
      )}
      <section class="poster">
        <h2>{setUp.value.name}</h2>
        <strong>{say("scanToOrder")}</strong>
        <QrCode text={url} label={url} />
        <p>{say("noApp")}</p>
        <small>{url}</small>
      </section>
    </div>
  );
});
