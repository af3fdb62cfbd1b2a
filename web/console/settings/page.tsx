// Every setting of a running node, with its value, source and description.

import { number } from "../../core/format";
import { grouped } from "../../core/grouped";
import { useLoaded } from "../../core/live";
import { place, setQuery } from "../../core/router";
import { Empty, Shown } from "../../parts/shown";
import { Head } from "../../parts/table";
import type { ClusterState, Setting } from "../answers";
import { say as title } from "../texts";
import { say } from "./texts";
import "./settings.css";

export function valueText({ unit }: Setting, value: Setting["value"]): string {
  const text = Array.isArray(value) ? value.join(", ") : String(value);
  return unit && text !== "" ? `${text} ${unit}` : text;
}

const isChanged = (setting: Setting) => setting.origin !== "default";

/** Returns the settings that contain all of the words. */
export function search(all: readonly Setting[], words: string): readonly Setting[] {
  const wanted = words.toLowerCase().split(/\s+/);
  return all.filter(setting => {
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
  if (!isChanged(setting)) return <span class="muted">{say("default")}</span>;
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

function Table({ settings }: { settings: readonly Setting[] }) {
  return (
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
  );
}

/** The changed settings come first. The others are hundreds, so their sections stay closed until a search has narrowed them down. */
function Found({ all, words }: { all: readonly Setting[]; words: string }) {
  const found = search(all, words);
  const changed = found.filter(isChanged);
  const unchanged = found.filter(setting => !isChanged(setting));
  const isSearched = words.trim() !== "";
  return (
    <>
      <p class="muted" role="status">
        {say("found", { count: number(found.length), all: number(all.length) })}
      </p>
      {found.length === 0 && <Empty>{say("noneFound")}</Empty>}
      {(changed.length > 0 || !isSearched) && (
        <section aria-label={say("changed")}>
          <h2>{say("changed")}</h2>
          {changed.length > 0 ? <Table settings={changed} /> : <Empty>{say("noneChanged")}</Empty>}
        </section>
      )}
      {unchanged.length > 0 && (
        <section aria-label={say("unchanged")}>
          <h2>{say("unchanged")}</h2>
          {bySection(unchanged).map(([section, settings]) => (
            <details key={section} class="setting-section" open={isSearched}>
              <summary>
                {section} <span class="muted">({number(settings.length)})</span>
              </summary>
              <Table settings={settings} />
            </details>
          ))}
        </section>
      )}
    </>
  );
}

/** `shown`: the node whose settings the page shows, or "" for a standalone node. */
function NodeChoice({ shown }: { shown: string }) {
  const nodes = useLoaded<ClusterState>(shown ? "/actuator/cluster" : undefined)[0].value.data?.nodes ?? [];
  if (!shown) return <p>{say("standalone")}</p>;
  return (
    <p>
      <label class="row">
        {say("ofNode")}
        <select value={shown} onChange={event => setQuery({ node: event.currentTarget.value })}>
          {[...new Set([...nodes.map(({ node }) => node), shown])].map(name => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
    </p>
  );
}

export default function Settings() {
  const chosen = place.value.query.get("node");
  const [settings, again] = useLoaded<readonly Setting[]>(
    `/actuator/settings${chosen ? `?node=${encodeURIComponent(chosen)}` : ""}`,
  );
  // Behind a load balancer, only the answer tells which node has sent it.
  const shown = chosen ?? settings.value.data?.find(({ name }) => name === "cluster.node")?.value;
  const words = place.value.query.get("find") ?? "";
  return (
    <>
      <h1>{title("settings")}</h1>
      <p class="muted">{say("about")}</p>
      {shown !== undefined && <NodeChoice shown={String(shown)} />}
      <search class="row finder">
        <input
          type="search"
          aria-label={say("find")}
          placeholder={say("find")}
          value={words}
          onInput={event => setQuery({ find: event.currentTarget.value || undefined })}
        />
      </search>
      <Shown of={settings} onRetry={again}>
        {all => <Found all={all} words={words} />}
      </Shown>
    </>
  );
}
