// Filters keep their values in the URL.
import type { ComponentChildren } from "preact";
import { usePlants } from "../api/session";
import { FirstPlant } from "../history/FirstPlant";
import { label } from "../lib/format";
import { setQuery, useRoute } from "../lib/router";
import { Loaded } from "./states";

interface Props {
  name: string;
  choices?: (string | number)[];
  hint?: string;
  /** The text of the empty choice. */
  none?: string;
}

export function Filter({ name, choices, hint, none }: Props) {
  const isProblem = name === "problem";
  const value = useRoute().query[name] ?? "";
  const onChange = (event: Event) => setQuery({ [name]: (event.target as HTMLInputElement).value.trim() });
  if (!choices)
    return (
      <input
        aria-label={label(name)}
        placeholder={hint ?? label(name)}
        size={hint?.length ?? 11}
        defaultValue={value}
        onChange={onChange}
      />
    );
  return (
    <select aria-label={label(name)} value={value} onChange={onChange}>
      <option value="">{none ?? (isProblem ? "With or without problems" : `${label(name)}: any`)}</option>
      {choices.map((choice) => (
        <option key={choice} value={choice}>
          {isProblem ? `Problem: ${label(String(choice))}` : label(String(choice))}
        </option>
      ))}
    </select>
  );
}

/** The days `from` and `to`, both included. */
export function PeriodFilter({ name }: { name: string }) {
  const { query } = useRoute();
  const day = (bound: "from" | "to") => (
    <input
      type="date"
      aria-label={`${name} ${bound}`}
      min="1971-01-01"
      max="9998-12-31"
      defaultValue={query[bound]}
      onChange={({ currentTarget }) => currentTarget.validity.valid && setQuery({ [bound]: currentTarget.value })}
    />
  );
  return (
    <span class="row period" title="Days in this browser's time zone">
      {name} {day("from")} to {day("to")}
    </span>
  );
}

function startOfDay(day: string | undefined, daysLater: number) {
  const start = new Date(`${day}T00:00`);
  start.setDate(start.getDate() + daysLater);
  return Number.isNaN(start.getTime()) ? undefined : start.toISOString();
}

/** The times that `PeriodFilter` selects. `before` is not included. */
export function usePeriod() {
  const { from, to } = useRoute().query;
  return { from: startOfDay(from, 0), before: startOfDay(to, 1) };
}

export function PlantFilter({ required }: { required?: boolean }) {
  const plants = usePlants().data ?? [];
  const value = useRoute().query.plant ?? (required ? plants[0] : "");
  return (
    <select aria-label="Plant" value={value} onChange={(event) => setQuery({ plant: event.currentTarget.value })}>
      {!required && <option value="">All plants</option>}
      {plants.map((plant) => (
        <option key={plant}>{plant}</option>
      ))}
    </select>
  );
}

/** The plant that the filter selects, or all plants. The list is never empty. */
export function WithPlants({ children }: { children: (plants: [string, ...string[]]) => ComponentChildren }) {
  const { plant } = useRoute().query;
  const all = usePlants();
  return (
    <Loaded query={plant ? { data: [plant] } : all}>
      {([first, ...rest]) => (first ? children([first, ...rest]) : <FirstPlant />)}
    </Loaded>
  );
}
