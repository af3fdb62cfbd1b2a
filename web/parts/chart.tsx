// A time series chart. uPlot draws it on a canvas, which is fast even with many points.

import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import "./chart.css";
import { axisTime } from "../core/format";
import { language, theme } from "../core/preferences";
import { say } from "./texts";

export interface Line {
  readonly label: string;
  readonly points: readonly (number | null)[];
}

interface Props {
  readonly title: string;
  /** Seconds since 1970, one for each point. */
  readonly times: readonly number[];
  readonly lines: readonly Line[];
  readonly format?: (value: number) => string;
}

const HEIGHT = 150;
const colours = ["--line-1", "--line-2", "--line-3"];

const dataOf = ({ times, lines }: Props) => [times, ...lines.map(line => line.points)] as uPlot.AlignedData;

// A canvas does not support light-dark(), so colours are resolved in `element`.
function coloursOf(element: HTMLElement): (name: string) => string {
  const probe = element.appendChild(document.createElement("i"));
  const colour = (name: string) => {
    probe.style.color = `var(${name})`;
    return getComputedStyle(probe).color;
  };
  queueMicrotask(() => probe.remove());
  return colour;
}

/** Without a hovered point, the legend shows the latest values. */
function valueAt(plot: uPlot, line: number, index: number | null): number | null | undefined {
  const points = (plot.data[line] ?? []) as readonly (number | null)[];
  return index === null ? points.findLast(value => value !== null) : points[index];
}

function optionsOf({ title, lines, format = String }: Props, element: HTMLElement): uPlot.Options {
  const colour = coloursOf(element);
  const axis: uPlot.Axis = {
    stroke: colour("--muted"),
    grid: { stroke: colour("--border"), width: 1 },
    ticks: { show: false },
  };
  return {
    title,
    width: element.clientWidth,
    height: HEIGHT,
    cursor: { points: { size: 6 } },
    scales: { y: { range: (_, low, high) => [Math.min(0, low ?? 0), (high || 1) * 1.1] } },
    axes: [
      { ...axis, size: 28, space: 70, values: (_, times) => times.map(axisTime) },
      { ...axis, size: 60, values: (_, values) => values.map(format) },
    ],
    series: [
      { label: say("time"), value: (plot, _, line, index) => axisTime(valueAt(plot, line, index) ?? 0) },
      ...lines.map(({ label }, i) => ({
        label,
        stroke: colour(colours[i % colours.length] ?? "--line-1"),
        width: 1.5,
        points: { show: false },
        value: (plot: uPlot, _: number, line: number, index: number | null) => {
          const value = valueAt(plot, line, index);
          return typeof value === "number" ? format(value) : "–";
        },
      })),
    ],
  };
}

export function Chart(props: Props) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const labels = props.lines.map(line => line.label).join();
  const looks = `${theme.value} ${language.value}`;

  useEffect(() => {
    const element = place.current;
    if (!element) return;
    const draw = () => {
      plot.current?.destroy();
      plot.current = new uPlot(optionsOf(latest.current, element), dataOf(latest.current), element);
    };
    draw();
    const dark = matchMedia("(prefers-color-scheme: dark)");
    dark.addEventListener("change", draw);
    const resized = new ResizeObserver(() => plot.current?.setSize({ width: element.clientWidth, height: HEIGHT }));
    resized.observe(element);
    return () => {
      dark.removeEventListener("change", draw);
      resized.disconnect();
      plot.current?.destroy();
      plot.current = undefined;
    };
  }, [props.title, labels, looks]);

  useEffect(() => {
    const redraw = () => {
      if (!plot.current) return;
      plot.current.setData(dataOf(latest.current));
      const pointedAt = plot.current.cursor.idx ?? null;
      plot.current.setLegend({ idxs: plot.current.series.map(() => pointedAt) });
    };
    const turn = setTimeout(redraw); // one task per chart, so that redrawing does not block input
    return () => clearTimeout(turn);
  }, [props.times, props.lines]);
  return <div class="chart" ref={place} role="img" aria-label={props.title} />;
}
