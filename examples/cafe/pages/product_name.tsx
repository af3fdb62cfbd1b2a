// A product's name in a narrow place. Its font shrinks until its longest word fits, so lines break only between words.

import { useMemo } from "preact/hooks";
import "./product_name.css";

const MEASURED_PX = 100;
const pen = document.createElement("canvas").getContext("2d");

export function longestWordEm(name: string): number {
  if (!pen) return 1;
  pen.font = `bold ${MEASURED_PX}px ${getComputedStyle(document.body).fontFamily}`;
  return Math.max(...name.split(" ").map(word => pen.measureText(word).width)) / MEASURED_PX;
}

export const ProductName = ({ name }: { name: string }) => (
  <span class="product-name">
    <b style={{ "--longest-word": useMemo(() => longestWordEm(name), [name]) }}>{name}</b>
  </span>
);
