// A list with a detail pane. A phone shows one at a time. Not a modal dialog: that would put the notices and the renewal of a sign-in out
// of reach.

import { say } from "crema-web/parts/texts";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import "./staff.css";

export const Panes = ({ children, detail, hint }: Record<"children" | "detail" | "hint", ComponentChildren>) => (
  <div class="panes">
    <div>{children}</div>
    {detail || <p class="pane-hint muted">{hint}</p>}
  </div>
);

interface Props {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** It takes the focus, and gives it back when it is closed. */
export function Detail({ title, onClose, children }: Props) {
  const heading = useRef<HTMLHeadingElement>(null);
  const opener = useRef(document.activeElement as HTMLElement | null);
  useLayoutEffect(() => heading.current?.focus(), []);
  const close = () => {
    onClose();
    requestAnimationFrame(() => opener.current?.focus());
  };
  return (
    <section class="card pane-detail" aria-label={title}>
      <div class="title-bar">
        <h2 ref={heading} tabIndex={-1}>
          {title}
        </h2>
        <button type="button" class="quiet" aria-label={say("close")} onClick={close}>
          ✕
        </button>
      </div>
      {children}
    </section>
  );
}
