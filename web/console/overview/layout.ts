// Places the frames, boxes and arrows of the map. Sizes depend only on names, so nothing moves when a figure changes. Pure.

import { Graph, layout, type Point } from "@dagrejs/dagre";
import type { Arrow, Group } from "./graph";

export interface Rectangle {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly frames: ReadonlyMap<string, Rectangle>;
  readonly boxes: ReadonlyMap<string, Rectangle>;
  /** By keyOf(). `path` is that of an SVG element. */
  readonly arrows: ReadonlyMap<string, { readonly path: string; readonly label: Rectangle }>;
}

export const keyOf = ({ from, to, kind }: Arrow) => `${from} ${to} ${kind}`;

// In pixels, for the font sizes of map.css.
const BOX = { width: 124, height: 54, letter: 10, padding: 20 };
const LABEL = { width: 56, height: 18 };
const FRAME = { side: 6, caption: 22 };

const around = ({ x = 0, y = 0, width = 0, height = 0 }): Rectangle => ({
  left: x - width / 2,
  top: y - height / 2,
  width,
  height,
});

/** A curve through the ends, which rounds the corners between them. */
function pathThrough(points: readonly Point[]): string {
  const steps = points.map(({ x, y }, i) => {
    const next = points[i + 1];
    if (!next) return `L${x},${y}`;
    const halfway = `${(x + next.x) / 2},${(y + next.y) / 2}`;
    return i === 0 ? `M${x},${y} L${halfway}` : `Q${x},${y} ${halfway}`;
  });
  return steps.join(" ");
}

// Context names have no spaces.
const frameOf = (group: Group) => `frame ${group.name}`;

// The frame of a single box is a part of its node, which needs much less room than a cluster of nodes.
const framesOneBox = ({ microservice, boxes }: Group) => microservice !== undefined && boxes.length === 1;

function graphOf(groups: readonly Group[], rankdir: "LR" | "TB") {
  const graph = new Graph({ compound: true, multigraph: true });
  graph.setGraph({ rankdir, nodesep: 24, edgesep: 6, ranksep: 48, marginx: 4, marginy: 12 });
  for (const group of groups) {
    const [wider, higher] = framesOneBox(group) ? [2 * FRAME.side, FRAME.caption + FRAME.side] : [0, 0];
    if (group.boxes.length > 1) graph.setNode(frameOf(group), {});
    for (const { name } of group.boxes) {
      const width = Math.max(BOX.width, name.length * BOX.letter + BOX.padding);
      graph.setNode(name, { width: width + wider, height: BOX.height + higher });
      if (group.boxes.length > 1) graph.setParent(name, frameOf(group));
    }
  }
  for (const arrow of groups.flatMap(({ boxes }) => boxes.flatMap(box => box.arrows)))
    graph.setEdge(
      arrow.from,
      arrow.to,
      { ...LABEL, labelpos: "c", weight: arrow.kind === "asks" ? 4 : 1 },
      keyOf(arrow),
    );
  return graph;
}

export function layOut(groups: readonly Group[], direction: "LR" | "TB"): Layout {
  const graph = graphOf(groups, direction);
  layout(graph);
  const frames = new Map<string, Rectangle>();
  const boxes = new Map<string, Rectangle>();
  for (const group of groups) {
    if (group.boxes.length > 1) frames.set(group.name, around(graph.node(frameOf(group))));
    for (const { name } of group.boxes) {
      const node = around(graph.node(name));
      const inner = {
        left: node.left + FRAME.side,
        top: node.top + FRAME.caption,
        width: node.width - 2 * FRAME.side,
        height: BOX.height,
      };
      if (framesOneBox(group)) frames.set(group.name, node);
      boxes.set(name, framesOneBox(group) ? inner : node);
    }
  }
  const arrows = graph.edges().map(edge => {
    const placed = graph.edge(edge);
    return [edge.name ?? "", { path: pathThrough(placed.points), label: around(placed) }] as const;
  });
  const { width, height } = graph.graph();
  return { width, height, frames, boxes, arrows: new Map(arrows) };
}
