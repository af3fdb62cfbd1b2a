// Buttons that send commands.

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { ask } from "../core/node";
import { notify, notifyFailure } from "./notices";
import { AIMED_MS } from "./places";
import { say } from "./texts";

const SEEN_MS = 800; // the time to see a result and press again; a slow double click takes 500
let pressedAt = Number.NEGATIVE_INFINITY; // the time of the last press of any button, or of its result once that is shown

const restMs = () => SEEN_MS - (performance.now() - pressedAt);

interface Once {
  /** The action is in progress. */
  readonly isBusy: boolean;
  /** If false, the button is aria-disabled. The `disabled` attribute would remove its focus. */
  readonly isReady: boolean;
  readonly run: (act: () => Promise<unknown>) => Promise<void>;
}

/** Runs an action once for each press. A second press is ignored until the user could have seen the result of the first. */
export function useOnce(): Once {
  // A button that appears right after a press may be under the pointer, so it is briefly inactive too.
  const [state, setState] = useState<"ready" | "busy" | "done">(() => (restMs() > 0 ? "done" : "ready"));
  const isTaken = useRef(false); // a second press may come before the button is drawn again
  useEffect(() => {
    if (state !== "done") return;
    const seen = setTimeout(() => {
      isTaken.current = false;
      setState("ready");
    }, restMs());
    return () => clearTimeout(seen);
  }, [state]);
  const run = async (act: () => Promise<unknown>) => {
    if (isTaken.current || state !== "ready") return;
    isTaken.current = true;
    setState("busy");
    pressedAt = performance.now();
    try {
      await act();
    } finally {
      pressedAt = performance.now();
      setState("done");
    }
  };
  return { isBusy: state === "busy", isReady: state === "ready", run };
}

interface ActProps {
  readonly children: ComponentChildren;
  readonly onAct: () => Promise<unknown>;
  /** The success message. */
  readonly done?: string | undefined;
  readonly kind?: "main" | "danger" | "quiet";
  readonly disabled?: boolean;
  readonly title?: string;
}

/** A button that is busy during its request, to prevent double submission. Shows the error on failure. */
export function Act({ children, onAct, done, kind, disabled = false, title }: ActProps) {
  const { isBusy, isReady, run } = useOnce();
  const act = async () => {
    try {
      await onAct();
      if (done) notify(done);
    } catch (why) {
      notifyFailure(why);
    }
  };
  return (
    <button
      type="button"
      class={kind}
      title={title}
      disabled={disabled}
      aria-disabled={!isReady}
      aria-busy={isBusy}
      onClick={() => run(act)}
    >
      {children}
    </button>
  );
}

interface SureProps extends Omit<ActProps, "kind" | "title"> {
  /** "Drop 3 for good?" */
  readonly question: string;
  /** The label of the button that declines, such as "Keep it". Use it where "Cancel" could be mistaken for the action itself. */
  readonly keep?: string;
  /** The consequences, in one sentence. */
  readonly costs?: string;
  /** The default is "danger". */
  readonly kind?: "danger" | "main" | "quiet" | "plain";
}

/** A button that asks for confirmation, for irreversible actions. */
export function Sure({ children, question, keep, costs, kind = "danger", onAct, done, disabled = false }: SureProps) {
  const [asks, setAsks] = useState(false);
  const [wasSeen, setWasSeen] = useState(false);
  const cancel = useRef<HTMLButtonElement>(null);
  const opener = useRef<HTMLButtonElement>(null);
  const isDeclined = useRef(false);
  const decline = () => {
    isDeclined.current = true;
    setAsks(false);
  };
  useEffect(() => {
    if (isDeclined.current) opener.current?.focus();
    isDeclined.current = false;
    if (!asks) return;
    cancel.current?.focus(); // the safe answer: pressing Enter twice does no harm
    const seen = setTimeout(setWasSeen, AIMED_MS, true); // a double tap that lands on the confirmation does no harm either
    return () => {
      clearTimeout(seen);
      setWasSeen(false);
    };
  }, [asks]);
  if (!asks || disabled)
    return (
      <button type="button" ref={opener} class={kind} disabled={disabled} onClick={() => setAsks(true)}>
        {children}
      </button>
    );
  const act = async () => {
    await onAct();
    setAsks(false);
  };
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset may not stand within a text
    <span class="row" role="group" aria-label={question}>
      {costs && <small>{costs}</small>}
      <Act kind="danger" disabled={!wasSeen} onAct={act} done={done}>
        {question}
      </Act>
      <button type="button" ref={cancel} onClick={decline}>
        {keep ?? say("cancel")}
      </button>
    </span>
  );
}

// A spreadsheet follows the user's locale, also where the pages are not translated into its language.
const decimalSign = () => ((0.5).toLocaleString(navigator.language).includes(",") ? "comma" : "point");

interface CsvFile {
  /** "/orders", or a finder with its values, without page and size. */
  readonly path: string;
  readonly name: string;
  /** The name of a list field, such as "lines". If set, the file has one line for each item of that list, instead of one for each row. */
  readonly items?: string;
}

async function saveCsv({ path, name, items }: CsvFile): Promise<void> {
  const type = `text/csv;decimal=${decimalSign()}${items ? `;items=${items}` : ""}`;
  const rows = await (await ask(path, { headers: { Accept: type } })).blob();
  const file = URL.createObjectURL(new Blob([rows], { type: "text/csv" }));
  Object.assign(document.createElement("a"), { href: file, download: `${name}.csv` }).click();
  URL.revokeObjectURL(file);
}

/** Saves all rows as a file for a spreadsheet. */
export const SaveCsv = ({ label, ...file }: CsvFile & { label?: string }) => (
  <Act onAct={() => saveCsv(file)}>{label ?? say("saveCsv")}</Act>
);
