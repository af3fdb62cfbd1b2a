// A manager adds devices by one-time links, and revokes them. The key of a link is made here; the node keeps only its digest.

import { day, parseTime } from "crema-web/core/format";
import { anyEventOf, useLoaded } from "crema-web/core/live";
import { request } from "crema-web/core/node";
import { newKey } from "crema-web/core/pending_requests";
import { language } from "crema-web/core/preferences";
import { href } from "crema-web/core/router";
import { readAll, withId } from "crema-web/core/rows";
import { session, signOut } from "crema-web/core/session";
import { roleNames } from "crema-web/pages";
import { Sure } from "crema-web/parts/act";
import { type Field, Form, type Values } from "crema-web/parts/form";
import { QrCode } from "crema-web/parts/qr_code";
import { Empty, Shown } from "crema-web/parts/shown";
import { Badge, Copied } from "crema-web/parts/values";
import { useEffect, useRef, useState } from "preact/hooks";
import { deviceOf, deviceRolesOf } from "./session";
import { say } from "./texts";
import "./devices.css";

interface Device {
  readonly id: number;
  readonly name: string;
  readonly role: string;
  readonly linkExpiresAt: string;
  readonly signedInAt: string | null;
  readonly lastSeenAt: string | null;
}

const describeRole = (role: string) => (role === "manager" ? say("manager") : (roleNames[role]?.() ?? role));

function Link({ device, url }: { device: Device; url: string }) {
  const title = say("linkFor", { name: device.name });
  const time = parseTime(device.linkExpiresAt).toLocaleString(language.value, {
    dateStyle: "medium",
    timeStyle: "short",
  });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), [url]);
  return (
    <section class="card device-link" aria-label={title}>
      <h2 ref={heading} tabIndex={-1}>
        {title}
      </h2>
      <QrCode text={url} label={title} />
      <p>{say("scan", { time })}</p>
      <Copied text={url} />
      {/^(localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname) && (
        <p>
          <small>{say("onlyHere")}</small>
        </p>
      )}
    </section>
  );
}

function Row({ device, onRevoked }: { device: Device; onRevoked: () => void }) {
  const { id, name, role, signedInAt, lastSeenAt } = device;
  const isThis = id === deviceOf(session.value);
  const revoke = () => (isThis ? signOut() : request("DELETE", `/devices/${id}`).then(onRevoked));
  return (
    <li>
      <div>
        <strong>{name}</strong> {isThis && <Badge tone="good">{say("thisDevice")}</Badge>}
        {!signedInAt && <Badge tone="busy">{say("waits")}</Badge>}
        <small>{describeRole(role)}</small>
        {signedInAt && <small>{say("since", { day: day(parseTime(signedInAt)) })}</small>}
        {lastSeenAt && <small>{say("lastSeen", { day: day(parseTime(lastSeenAt)) })}</small>}
      </div>
      <Sure question={say("revokeIt", { name })} costs={say(isThis ? "needsNewLink" : "revokesIssued")} onAct={revoke}>
        {say("revoke")}
      </Sure>
    </li>
  );
}

export default function Devices() {
  const roles = deviceRolesOf(session.value);
  const [devices, reload] = useLoaded(roles && "/devices", { read: readAll<Device>, after: anyEventOf("device") });
  const [link, setLink] = useState<{ id: number; url: string }>();
  if (!roles) return <Empty>{say("off")}</Empty>;
  const choices = roles.map(role => ({ value: role, label: describeRole(role) }));
  const fields: Field[] = [
    { name: "name", label: say("name"), kind: "text", required: true, hint: say("nameHint") },
    {
      name: "role",
      label: say("role"),
      kind: "choice",
      required: true,
      choices,
      value: roles[0],
      hint: say("roleHint"),
    },
  ];
  const invite = async (values: Values) => {
    const key = newKey();
    const { id } = withId(await request<object>("POST", "/devices", { body: { ...values, key }, isSecret: true }));
    setLink({ id, url: `${location.origin}${href("join")}#${id}.${key}` });
    reload();
  };
  const invited = devices.value.data?.find(device => device.id === link?.id && !device.signedInAt);
  return (
    <>
      <h1>{say("devices")}</h1>
      <p>{say("about")}</p>
      <Shown of={devices} onRetry={reload}>
        {all => (
          <div class="devices">
            <div>
              {link && invited && <Link device={invited} url={link.url} />}
              <section class="card">
                <h2>{say("add")}</h2>
                <Form fields={fields} send={say("makeLink")} onSend={invite} clears />
              </section>
            </div>
            <section class="card">
              <h2>{say("yourDevices")}</h2>
              <ul>
                {all.map(device => (
                  <Row key={device.id} device={device} onRevoked={reload} />
                ))}
              </ul>
              {all.filter(device => device.role === "manager" && device.signedInAt).length === 1 && (
                <p>{say("addSecond")}</p>
              )}
            </section>
          </div>
        )}
      </Shown>
    </>
  );
}
