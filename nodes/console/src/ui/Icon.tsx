const CIRCLE = "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18z";
const PATHS = {
  overview: "M3 12h4l3-7 4 14 3-7h4",
  orders: "M9 3h6v4H9zM9 5H5v16h14V5h-4M9 12h6M9 16h4",
  lots: "M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9",
  recall: "M9 14L4 9l5-5M4 9h10a6 6 0 0 1 0 12h-3",
  holds: "M8 3h8l5 5v8l-5 5H8l-5-5V8zM8 12h8",
  history: "M4 12a8 8 0 1 0 3-6L4 9M4 4v5h5M12 8v4l3 2",
  drills: `${CIRCLE}M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8z`,
  people: "M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM4 21a8 7 0 0 1 16 0",
  problems: "M12 4l9 16H3zM12 10v4M12 17v.1",
  endpoints: "M4 8h15M15 4l4 4-4 4M20 16H5M9 12l-4 4 4 4",
  messages: "M3 5h18v14H3zM3 7l9 6 9-6",
  reconciliation: "M12 4v16M8 20h8M6 7h12M6 7l-3 7h6zM18 7l-3 7h6z",
  rules: "M4 7h16M4 17h16M9 4v6M15 14v6",
  cluster: "M4 4h16v6H4zM4 14h16v6H4zM8 7h.1M8 17h.1",
  audit: "M12 3l8 3v6c0 4-3 7-8 9-5-2-8-5-8-9V6zM9 12l2 2 4-4",
  data: "M4 5h16v14H4zM4 10h16M10 10v9",
  search: "M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14zM16 16l5 5",
  theme: "M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10z",
  lock: "M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4",
  check: `${CIRCLE}M8 12l3 3 5-6`,
  clock: `${CIRCLE}M12 7v5l3 2`,
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
