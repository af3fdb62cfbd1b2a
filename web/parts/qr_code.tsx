// A link as a QR code. Always black on white, with the quiet zone of ISO 18004: some scanners read nothing else.

import { useMemo } from "preact/hooks";
import { encode } from "uqr";

interface Props {
  readonly text: string;
  /** For screen readers. */
  readonly label: string;
  /** In CSS pixels. */
  readonly size?: number;
}

export function QrCode({ text, label, size = 240 }: Props) {
  const { data, size: modules } = useMemo(() => encode(text, { ecc: "M", border: 4 }), [text]);
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : "")));
  return (
    <svg class="qr-code" role="img" aria-label={label} width={size} height={size} viewBox={`0 0 ${modules} ${modules}`}>
      <rect width={modules} height={modules} fill="#fff" />
      <path d={squares.join("")} fill="#000" shape-rendering="crispEdges" />
    </svg>
  );
}
