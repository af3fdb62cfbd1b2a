// A stack trace, innermost frame first.

import "./stack.css";

export const Stack = ({ lines }: { lines: readonly string[] }) => (
  <ol class="stack-trace code">
    {lines.map((line, i) => (
      <li key={i}>{line}</li>
    ))}
  </ol>
);
