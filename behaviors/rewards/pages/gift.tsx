// A decorative drawing of a gift. It stays closed until the customer owns it.

import "./rewards.css";

export function Gift({ open = false }: { open?: boolean }) {
  return (
    <svg class="gift" viewBox="0 0 60 60" aria-hidden="true">
      <path d="M30 17c-5-12-18-10-14-3 2 3 8 4 14 3 6 1 12 0 14-3 4-7-9-9-14 3z" />
      <rect class="box" x="11" y="28" width="38" height="25" rx="2" />
      <g class={open ? "lid open" : "lid"}>
        <rect class="box" x="7" y="18" width="46" height="10" rx="2" />
        <path d="M30 18v10" />
      </g>
      <path d="M30 28v25" />
    </svg>
  );
}
