// The original experiments (docs/drills.md), each a button: what is done, and what is expected beside what is seen.

import { signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Declaration } from "../../core/declaration";
import { duration, number } from "../../core/format";
import { read } from "../../core/node";
import { prefix, systemName } from "../../core/site";
import { pagesOfSystem } from "../../pages";
import { useDeclaration } from "../../parts/declared";
import { notifyFailure } from "../../parts/notices";
import { type Column, Table } from "../../parts/table";
import type { Bulkheads } from "../answers";
import { type Facts, Lab, PutBack, type Subject, subjects } from "./lab";
import { say, type Text } from "./texts";

interface Expectation {
  readonly text: Text;
  readonly seen: (facts: Facts) => string;
  readonly holds: (facts: Facts) => boolean;
  /** It has to hold at the end; others have to hold once. */
  readonly atEnd?: true;
}

interface Drill {
  readonly name: "slow" | "partner" | "later" | "zombie" | "crash" | "restart";
  /** The corresponding experiment of `crema drill`. */
  readonly command?: "breaker" | "down" | "zombie" | "rolling";
  /** Only for systems in which a partner is asked before the answer. */
  readonly needsPartner?: true;
  readonly expects: readonly Expectation[];
  readonly run: (lab: Lab) => Promise<void>;
}

const CUSTOMERS = 5; // a browser has six connections, and one is the event stream's
const AT_ONCE_MS = 50;

const booksBalance: Expectation = {
  text: "booksBalance",
  seen: ({ books }) => say(books ?? "unknown"),
  holds: ({ books }) => books === "balanced",
  atEnd: true,
};

const circuitSeen = ({ circuit }: Facts) => say("circuit", { state: circuit ?? "–" });
const livenessSeen = ({ isAlive }: Facts) => (isAlive === undefined ? say("unknown") : isAlive ? "UP" : "DOWN");
const ordersSeen = ({ accepted, refused, failed }: Facts) => say("ordersAll", { accepted, refused, failed });

const allAccepted: Expectation = {
  text: "laterAccepted",
  seen: ordersSeen,
  holds: ({ sent, accepted }) => sent > 0 && accepted === sent,
  atEnd: true,
};

async function slow(lab: Lab): Promise<void> {
  const { partner = "" } = lab.subject;
  const { circuitBreakers } = await read<Bulkheads>("/actuator/circuitbreakers");
  const patienceMs = circuitBreakers[partner]?.limits.callTimeoutMs ?? 1000;
  await lab.fault({ target: partner, kind: "slow", delayMinMs: patienceMs, delayMaxMs: 2 * patienceMs });
  await lab.load({ customers: CUSTOMERS, untilMs: 45_000, until: ({ wasOpen, refused }) => wasOpen && refused >= 20 });
  await lab.timeRefusals();
  await lab.heal();
  const isWell = ({ circuit }: Facts) => circuit === "CLOSED";
  await lab.load({ customers: 2, untilMs: 30_000, until: isWell });
}

async function partnerDown(lab: Lab): Promise<void> {
  const { partner = "" } = lab.subject;
  await lab.stop(partner);
  await lab.load({ customers: 1, most: 5, untilMs: 10_000 });
  await lab.start(partner);
  await lab.load({ customers: 1, untilMs: 10_000, until: ({ accepted }) => accepted >= 5 });
}

async function laterDown(lab: Lab): Promise<void> {
  const { later } = lab.subject;
  await lab.stop(later);
  await lab.load({ customers: 2, most: 20, untilMs: 10_000 });
  await lab.until(({ mostWaiting }) => mostWaiting > 0, 5000);
  await lab.start(later);
  await lab.until(({ waiting }) => waiting === 0, 15_000);
}

async function zombie(lab: Lab): Promise<void> {
  await lab.fault({ target: "node", kind: "zombie" });
  await lab.load({ customers: 1, most: 10, untilMs: 10_000 });
  await lab.until(({ isAlive }) => isAlive === false, 5000);
  await lab.heal();
  await lab.until(({ isAlive }) => isAlive === true, 5000);
}

async function crash(lab: Lab): Promise<void> {
  const { partner, later } = lab.subject;
  await lab.fault({ target: partner ?? later, kind: "crash", rate: 0.05 });
  await lab.load({ customers: CUSTOMERS, untilMs: 20_000, until: ({ struck }) => struck >= 10 });
}

async function restart(lab: Lab): Promise<void> {
  let answeredAtReturn: number | undefined;
  const until = ({ wasAway, isAlive, accepted }: Facts) => {
    if (!wasAway || !isAlive) return false;
    answeredAtReturn ??= accepted;
    return accepted > answeredAtReturn + 20;
  };
  await lab.load({ customers: 3, most: 100_000, untilMs: 60_000, until, insists: true });
}

export const drills: readonly Drill[] = [
  {
    name: "slow",
    command: "breaker",
    needsPartner: true,
    run: slow,
    expects: [
      { text: "slowOpens", seen: circuitSeen, holds: ({ circuit }) => circuit === "OPEN" },
      {
        text: "slowQuick",
        seen: ({ refused, refusalMs }) =>
          refusalMs === undefined
            ? say("refused", { refused })
            : say("quickly", { refused, time: duration(refusalMs) }),
        holds: ({ refusalMs }) => refusalMs !== undefined && refusalMs < AT_ONCE_MS,
        atEnd: true,
      },
      { text: "slowCloses", seen: circuitSeen, holds: ({ wasOpen, circuit }) => wasOpen && circuit === "CLOSED" },
      booksBalance,
    ],
  },
  {
    name: "partner",
    command: "down",
    needsPartner: true,
    run: partnerDown,
    expects: [
      { text: "partnerRefused", seen: ordersSeen, holds: ({ refused, failed }) => refused + failed >= 5 },
      { text: "partnerAgain", seen: ordersSeen, holds: ({ accepted }) => accepted > 0 },
      booksBalance,
    ],
  },
  {
    name: "later",
    command: "down",
    run: laterDown,
    expects: [
      allAccepted,
      {
        text: "laterWaits",
        seen: ({ mostWaiting }) => say("waiting", { count: mostWaiting }),
        holds: ({ mostWaiting }) => mostWaiting > 0,
      },
      {
        text: "laterHandled",
        seen: ({ mostWaiting, waiting }) => say("waited", { most: mostWaiting, count: waiting }),
        holds: ({ mostWaiting, waiting }) => mostWaiting > 0 && waiting === 0,
      },
      booksBalance,
    ],
  },
  {
    name: "zombie",
    command: "zombie",
    run: zombie,
    expects: [
      {
        text: "zombieDown",
        seen: livenessSeen,
        holds: ({ isAlive }) => isAlive === false,
      },
      allAccepted,
      {
        text: "zombieUp",
        seen: livenessSeen,
        holds: ({ isAlive, isHealed }) => isHealed && isAlive === true,
        atEnd: true,
      },
    ],
  },
  {
    name: "crash",
    run: crash,
    expects: [
      {
        text: "crashStrikes",
        seen: ({ struck }) => say("struck", { count: number(struck) }),
        holds: ({ struck }) => struck > 0,
      },
      { ...allAccepted, text: "crashNone" },
      booksBalance,
    ],
  },
  {
    name: "restart",
    command: "rolling",
    run: restart,
    expects: [
      {
        text: "restartAway",
        seen: ({ isAlive, wasAway }) => say(!wasAway ? "here" : isAlive ? "cameBack" : "away"),
        holds: ({ isAlive, wasAway }) => wasAway && isAlive === true,
      },
      {
        text: "restartAll",
        seen: ({ accepted, sent, repeated }) => say("repeated", { accepted, sent, repeated }),
        holds: ({ accepted, sent, wasAway }) => wasAway && sent > 0 && accepted === sent,
        atEnd: true,
      },
      booksBalance,
    ],
  },
];

type Verdict = "yes" | "notYet" | "no";

const isBusy = signal(false); // one drill at a time, so that effects can be attributed

/** Also excludes other tabs, if the browser supports it. Returns false if another tab runs a drill. */
async function alone(act: () => Promise<void>): Promise<boolean> {
  if (!navigator.locks) return act().then(() => true);
  return navigator.locks.request(`crema drill ${prefix}`, { ifAvailable: true }, async lock => {
    if (lock) await act();
    return lock !== null;
  });
}

/** Keeps the observations that satisfied each expectation, to show beside its check mark. */
export class Checks {
  private readonly proofs = new Map<Expectation, Facts>();

  constructor(private readonly expects: readonly Expectation[]) {}

  note(facts: Facts): void {
    for (const expectation of this.expects) if (expectation.holds(facts)) this.proofs.set(expectation, facts);
  }

  of(expectation: Expectation, now: Facts, isOver: boolean): { verdict: Verdict; seen: string } {
    const proof = expectation.atEnd ? isOver && expectation.holds(now) && now : this.proofs.get(expectation);
    return { verdict: proof ? "yes" : isOver ? "no" : "notYet", seen: expectation.seen(proof || now) };
  }
}

interface Run {
  readonly lab: Lab;
  readonly end: AbortController;
  readonly checks: Checks;
  readonly isOver: boolean;
}

const signs = { yes: "✓", notYet: "…", no: "✗" };
const tones = { yes: "good", notYet: "muted", no: "bad" };

function Seen({ expectation, run }: { expectation: Expectation; run: Run }) {
  const { verdict, seen } = run.checks.of(expectation, run.lab.facts.value, run.isOver);
  return (
    <span class={tones[verdict]}>
      <span role="img" aria-label={say(verdict)} title={say(verdict)}>
        {signs[verdict]}
      </span>{" "}
      {seen}
    </span>
  );
}

function State({ drill, run }: { drill: Drill; run: Run }) {
  const facts = run.lab.facts.value;
  if (!run.isOver) return <>{say(run.end.signal.aborted ? "puttingBack" : "running")}</>;
  const isGood = drill.expects.every(expectation => run.checks.of(expectation, facts, true).verdict === "yes");
  return <span class={isGood ? "good" : "bad"}>{say(isGood ? "asExpected" : "differs")}</span>;
}

function DrillCard({ drill, subject, declaration }: { drill: Drill; subject: Subject; declaration: Declaration }) {
  const [run, setRun] = useState<Run>();
  const latest = useRef(run);
  latest.current = run;
  useEffect(() => () => latest.current?.end.abort(), []); // leaving the page aborts the drill and cleans up
  const names = { partner: subject.partner ?? subject.later, later: subject.later };

  const start = async () => {
    const end = new AbortController();
    const begun: Run = {
      lab: new Lab(subject, declaration, end.signal),
      end,
      checks: new Checks(drill.expects),
      isOver: false,
    };
    begun.lab.facts.subscribe(facts => begun.checks.note(facts));
    isBusy.value = true;
    try {
      const isAlone = await alone(async () => {
        setRun(begun);
        await begun.lab.run(drill.run);
      });
      if (!isAlone) notifyFailure(say("busy"));
    } catch (why) {
      notifyFailure(why);
    } finally {
      isBusy.value = false;
      setRun(now => now && { ...now, isOver: true });
    }
  };
  const stop = () => {
    run?.end.abort();
    setRun(run && { ...run });
  };
  const columns: readonly Column<Expectation>[] = [
    { title: say("expected"), cell: ({ text }) => say(text, names) },
    { title: say("seen"), cell: expectation => run && <Seen expectation={expectation} run={run} /> },
  ];
  const isRunning = run !== undefined && !run.isOver;
  return (
    <li class="card drill">
      <h3>{say(`${drill.name}Title`, names)}</h3>
      <p>{say(`${drill.name}About`, names)}</p>
      {drill.command && (
        <p>
          {say("command")} <code>{`crema drill ${drill.command} ${systemName}`}</code>
        </p>
      )}
      <Table rows={drill.expects} keyOf={({ text }) => text} columns={columns} />
      <p class="row">
        {isRunning ? (
          <button type="button" disabled={run.end.signal.aborted} onClick={stop}>
            {say("stop")}
          </button>
        ) : (
          <button type="button" class="main" disabled={isBusy.value} onClick={start}>
            {say("start")}
          </button>
        )}
        <span role="status">{run && <State drill={drill} run={run} />}</span>
      </p>
    </li>
  );
}

/** Undoes the changes that a closed page left behind. */
function useLeftovers(): boolean {
  const [isBack, setBack] = useState(true);
  useEffect(() => {
    const left = new PutBack();
    if (left.isEmpty) return;
    void alone(async () => {
      setBack(false);
      await left.all();
      setBack(true);
    });
  }, []);
  return isBack;
}

export function Drills() {
  const { data } = useDeclaration();
  const isBack = useLeftovers();
  const subject = pagesOfSystem.length > 0 ? subjects[systemName] : undefined; // not by the name alone
  return (
    <section>
      <h2>{say("drills")}</h2>
      <p>{say(subject ? "about" : "noExample")}</p>
      {!isBack && <p class="busy">{say("leftover")}</p>}
      {data && subject && (
        <ul class="cards drills">
          {drills
            .filter(({ needsPartner }) => !needsPartner || subject.partner)
            .map(drill => (
              <DrillCard key={drill.name} drill={drill} subject={subject} declaration={data} />
            ))}
        </ul>
      )}
    </section>
  );
}
