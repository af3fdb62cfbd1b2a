/** Calls `run` immediately, then at most once per `everyMs`. The last call is never dropped. */
export function throttled(run: () => void, everyMs: number): { call(): void; end(): void } {
  let waits: ReturnType<typeof setTimeout> | undefined;
  let wanted = false;
  const call = () => {
    if (waits !== undefined) {
      wanted = true;
      return;
    }
    run();
    waits = setTimeout(() => {
      waits = undefined;
      if (wanted) {
        wanted = false;
        call();
      }
    }, everyMs);
  };
  return { call, end: () => clearTimeout(waits) };
}
