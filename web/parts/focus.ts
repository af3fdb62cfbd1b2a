// Keeps the keyboard's focus in place when an action removes or disables the focused control. A browser would move the focus to the
// document, so the next Tab would start at the top, and a screen reader would lose its position.

const isUsable = (element: Element) =>
  element.isConnected && !element.matches(":disabled") && !element.closest("[inert], [hidden], dialog:not([open])");

function focusContainer(element: HTMLElement): void {
  if (!element.hasAttribute("tabindex")) {
    element.tabIndex = -1;
    element.addEventListener("blur", () => element.removeAttribute("tabindex"), { once: true });
  }
  element.focus({ preventScroll: true });
}

/** Moves a lost focus to the nearest element that contained it. Returns a function that ends this. */
export function keepFocus(): () => void {
  let path: readonly HTMLElement[] = []; // from the focused element outwards
  const note = (event: FocusEvent) => {
    path = event.composedPath().filter(target => target instanceof HTMLElement);
  };
  const changes = new MutationObserver(() => {
    const [focused, ...containers] = path;
    const { activeElement, body } = document;
    if (!focused || isUsable(focused) || (activeElement !== focused && activeElement !== body)) return;
    const nearest = containers.find(isUsable);
    const next = nearest === body ? body.querySelector("main") : nearest;
    if (next) focusContainer(next);
  });
  addEventListener("focusin", note);
  changes.observe(document.body, { subtree: true, childList: true, attributeFilter: ["disabled", "inert"] });
  return () => {
    removeEventListener("focusin", note);
    changes.disconnect();
  };
}
