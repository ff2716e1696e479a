// Exceptions, approvals, dead letters and rejected records in one shape.
import { ApiError, allPages, get } from "../api/client";
import { checkAvailable } from "../api/session";
import type { Item, ListPage } from "../api/types";
import { eventLabel, label, number } from "../lib/format";
import { url } from "../lib/util";
import { endpointsOf, openRecords } from "../api/endpoints";

export const SOURCES = ["dead_letter", "exception", "rejected_record", "approval"] as const;

export interface Problem {
  source: (typeof SOURCES)[number];
  /** The problem's resource. Its actions are below it. */
  path: string;
  plant: string;
  /** Problems with the same cause are shown and resolved together. */
  cause: string;
  heading: string;
  subject: string;
  address?: string;
  command?: string;
  message?: string;
  /** The other system may have booked this dead letter. */
  outcomeUnknown?: boolean;
  /** A subscription makes this message from an event, so it cannot be edited. */
  isEvent?: boolean;
  since?: string;
  correlation?: string;
  body?: unknown;
}

const limit = 1000;

function fromException({
  id,
  plant,
  actor,
  code,
  title,
  command,
  principal,
  reason,
  raised_at,
  correlation,
  body,
}: Item<"/v1/exceptions">): Problem {
  const approval = code === "approval.needed";
  return {
    source: approval ? "approval" : "exception",
    path: url("/v1/exceptions/{id}", { id }),
    cause: [code, actor.split("/")[0], command].join(),
    heading: approval ? `${label(command)} needs four-eyes approval` : (title ?? label(code)),
    subject: `${label(command)}${principal ? `, from ${principal}` : ""}`,
    address: `${plant}/${actor}`,
    message: (approval && (body as { reason?: string } | undefined)?.reason) || reason,
    since: raised_at,
    plant,
    command,
    correlation,
    body,
  };
}

function fromDeadLetter({
  id,
  plant,
  system,
  actor,
  type,
  last_error: message,
  outcome_unknown: outcomeUnknown,
  filed_at,
  correlation,
  body,
}: Item<"/v1/deadletters">): Problem {
  return {
    source: "dead_letter",
    path: url("/v1/deadletters/{id}", { id }),
    cause: [system, actor?.split("/")[0], message?.replace(/\d{4,}|(?<=-)\d+/g, "#")].join(), // without order and lot numbers
    outcomeUnknown,
    heading: outcomeUnknown
      ? `The ${label(system)} may or may not have booked this`
      : `The ${label(system)} did not accept this`,
    subject: eventLabel(type),
    address: actor && `${plant}/${actor}`,
    since: filed_at,
    plant,
    message,
    correlation,
    body,
  };
}

/** The items of the first page, or of all pages. */
async function itemsOf<T>(load: (cursor?: string) => Promise<ListPage<T>>, all: boolean) {
  return all ? (await allPages(load)).pages.flatMap(({ items }) => items) : (await load()).items;
}

async function loadRecords(plant: string, name: string, isEvent: boolean, all: boolean) {
  const items = await itemsOf(
    (cursor) => get("/v1/plants/{plant}/endpoints/{name}/rejected", { plant, name, limit, cursor }),
    all,
  );
  return items.map(({ id, code, key, status, reason, received_at, source, summary }): Problem => ({
    source: "rejected_record",
    path: url("/v1/plants/{plant}/endpoints/{name}/rejected/{id}", { plant, name, id }),
    cause: [name, status, code].join(),
    heading: `Input from ${name} ${status === "waiting" ? "waits for other data" : "was rejected"}`,
    subject: `Record ${key || id}`,
    message: reason,
    since: received_at,
    plant,
    ...(isEvent && {
      isEvent,
      heading: `A message to ${name} ${status === "waiting" ? "waits to be sent" : "is set aside"}`,
      subject: eventLabel(summary),
      address: `${plant}/${source}`,
      outcomeUnknown: code === "outcome.unknown",
    }),
  }));
}

async function loadPlant(plant: string, all: boolean): Promise<Problem[][]> {
  await checkAvailable(plant);
  const [exceptions, dead, endpoints] = await Promise.all([
    itemsOf((cursor) => get("/v1/exceptions", { plant, limit, cursor }), all),
    itemsOf((cursor) => get("/v1/deadletters", { plant, limit, cursor }), all),
    endpointsOf(plant),
  ]);
  const records = await Promise.all(
    endpoints.items.filter(openRecords).map(({ name, input }) => loadRecords(plant, name, !input, all)),
  );
  return [dead.map(fromDeadLetter), exceptions.map(fromException), ...records];
}

/** Sorting and filtering by date need `all` problems. Otherwise each source is read up to a limit. */
export async function loadProblems(plants: string[], all: boolean) {
  const gaps: string[] = [];
  const lists = await Promise.all(
    plants.map((plant) =>
      loadPlant(plant, all).catch((error: unknown) => {
        if (!(error instanceof ApiError) || [0, 403].includes(error.status)) throw error;
        gaps.push(`${plant}: ${error.message}`);
        return [];
      }),
    ),
  );
  if (!all && lists.flat().some(({ length }) => length >= limit))
    gaps.push(`Each source shows ${number(limit)} problems per plant. Sort or filter by date to load all.`);
  return { problems: lists.flat(2).sort((a, b) => SOURCES.indexOf(a.source) - SOURCES.indexOf(b.source)), gaps };
}
