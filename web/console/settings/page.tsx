// Every setting of the running node, with its value, source and description.

import { number } from "../../core/format";
import { grouped } from "../../core/grouped";
import { useLoaded } from "../../core/live";
import { place, setQuery } from "../../core/router";
import { Empty, Shown } from "../../parts/shown";
import { Head } from "../../parts/table";
import type { Setting } from "../answers";
import { say as title } from "../texts";
import { say } from "./texts";
import "./settings.css";

export function valueText({ unit }: Setting, value: Setting["value"]): string {
  const text = Array.isArray(value) ? value.join(", ") : String(value);
  return unit && text !== "" ? `${text} ${unit}` : text;
}

/** Settings that contain all words. `changed`: only those whose value is not the default one. */
export function search(all: readonly Setting[], words: string, changed: boolean): readonly Setting[] {
  const wanted = words.toLowerCase().split(/\s+/);
  return all.filter(setting => {
    if (changed && setting.origin === "default") return false;
    const { name, meaning, environment, value, origin } = setting;
    const text = `${name} ${meaning} ${environment} ${valueText(setting, value)} ${origin}`.toLowerCase();
    return wanted.every(word => text.includes(word));
  });
}

/** Groups by the prefix before the first dot, in declaration order. */
export const bySection = (settings: readonly Setting[]) => [
  ...grouped(settings, ({ name }) => name.split(".")[0] ?? ""),
];

function Origin({ setting }: { setting: Setting }) {
  if (setting.origin === "default") return <span class="muted">{say("default")}</span>;
  return (
    <>
      <strong>{setting.origin}</strong>
      <small>{say("otherwise", { value: valueText(setting, setting.default) || say("empty") })}</small>
    </>
  );
}

function Row({ setting }: { setting: Setting }) {
  const { name, meaning, bounds, environment, value } = setting;
  return (
    <tr>
      <th scope="row">
        <code>{name}</code>
        <small>
          <code>{environment}</code>
        </small>
      </th>
      <td data-label={say("value")}>
        <code class="value">{valueText(setting, value) || say("empty")}</code>
      </td>
      <td data-label={say("origin")}>
        <Origin setting={setting} />
      </td>
      <td data-label={say("bounds")}>{bounds}</td>
      <td data-label={say("meaning")} lang="en">
        {meaning}
      </td>
    </tr>
  );
}

function Found({ all }: { all: readonly Setting[] }) {
  const { query } = place.value;
  const onlyChanged = query.get("changed") === "yes";
  const found = search(all, query.get("find") ?? "", onlyChanged);
  return (
    <>
      <p class="muted" role="status">
        {say("found", { count: number(found.length), all: number(all.length) })}
      </p>
      {found.length === 0 && <Empty>{say(onlyChanged ? "noneChanged" : "noneFound")}</Empty>}
      {bySection(found).map(([section, settings]) => (
        <section key={section}>
          <h2>{section}</h2>
          <div class="table">
            <table class="settings">
              <Head of={[say("name"), say("value"), say("origin"), say("bounds"), say("meaning")]} />
              <tbody>
                {settings.map(setting => (
                  <Row key={setting.name} setting={setting} />
                ))}
              </tbody>
            </table>
          </div>
        </section>
      ))}
    </>
  );
}

export default function Settings() {
  const [settings, again] = useLoaded<readonly Setting[]>("/actuator/settings");
  const { query } = place.value;
  return (
    <>
      <h1>{title("settings")}</h1>
      <p class="muted">{say("about")}</p>
      <search class="row finder">
        <input
          type="search"
          aria-label={say("find")}
          placeholder={say("find")}
          value={query.get("find") ?? ""}
          onInput={event => setQuery({ find: event.currentTarget.value || undefined })}
        />
        <label class="row">
          <input
            type="checkbox"
            checked={query.get("changed") === "yes"}
            onChange={event => setQuery({ changed: event.currentTarget.checked ? "yes" : undefined })}
          />
          {say("changed")}
        </label>
      </search>
      <Shown of={settings} onRetry={again}>
        {all => <Found all={all} />}
      </Shown>
    </>
  );
}
