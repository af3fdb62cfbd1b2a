// A part of a page that is read only while it is open. The page's address says whether it is.

import type { ComponentChildren } from "preact";
import { place, setQuery } from "../core/router";
import "./folded.css";

export function Folded({ name, title, children }: { name: string; title: string; children: ComponentChildren }) {
  const isOpen = place.value.query.get("open") === name;
  return (
    <details
      class="folded"
      open={isOpen}
      onToggle={({ currentTarget: { open } }) => open !== isOpen && setQuery({ open: open ? name : undefined })}
    >
      <summary class="link">{title}</summary>
      {isOpen && children}
    </details>
  );
}
