import type { Get, Item } from "../api/types";
import { eventLabel, label } from "../lib/format";
import { href } from "../lib/router";
import type { Tone } from "../ui/Badge";

export type Message = Item<"/v1/messages">;
export type MessageDetails = Get<"/v1/messages/{id}">;

export const OUTCOMES: Record<Message["outcome"], [Tone, string]> = {
  acknowledged: ["good", "Acknowledged"],
  committed: ["good", "Committed"],
  accepted: ["info", "Accepted, no result yet"],
  pending: ["info", "Not booked yet"],
  not_sent: ["plain", "Not sent"],
  duplicate: ["plain", "Duplicate"],
  filtered: ["plain", "Filtered"],
  retry: ["warn", "Will be retried"],
  waiting: ["warn", "Waiting"],
  dead: ["bad", "Dead letter"],
  rejected: ["bad", "Rejected"],
  envelope: ["plain", "Envelope"],
  refused: ["bad", "Refused"],
};

export const messageHref = ({ id }: Message) => href("/messages/{id}", { id });

/** `quality.hold.place.v1` becomes "Place hold". */
export const deliveryLabel = (type: string) =>
  eventLabel(type.replace(/\.(\w+)\.(place|lift|dispatch|change|cancel|hold|release|post)\./, ".$2.$1."));

const OTHER_TITLES: Partial<Record<Message["outcome"], string>> = {
  envelope: "Envelope of records",
  refused: "Refused push",
};

/** False for an entry that no mapping has seen. */
export const isMapped = ({ outcome }: Pick<Message, "outcome">) => !OTHER_TITLES[outcome];

export const titleOf = ({ direction, summary, key, outcome }: Message) =>
  OTHER_TITLES[outcome] ?? (direction === "out" ? deliveryLabel(summary ?? "delivery") : `Record ${key ?? ""}`.trim());

export const partyOf = ({ direction, system, endpoint }: Message) =>
  `${direction === "out" ? "To" : "From"} ${system ? label(system) : endpoint}`;
