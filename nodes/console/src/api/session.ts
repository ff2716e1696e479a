// The signed-in user, and the plants with their time zones.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { Store, useStore } from "../lib/store";
import { ApiError, get } from "./client";
import { useQuery } from "./query";
import type { Get } from "./types";

export type User = Get<"/v1/me">;
export const UserContext = createContext<User | null>(null);
export const useUser = () => useContext(UserContext)!;

/** Why the user may not send a command of these systems, if so. The node decides in the end. */
export function missingRight(user: User, owners: string[] = []): string | undefined {
  if (user.read_only) return "Your access is read-only.";
  if (owners.length && !user.systems.some((system) => owners.includes(system)))
    return `Needs a token for ${owners.join(" or ")}.`;
}

let leaderless: string[] = [];

/**
 * Call this before several requests to a plant. Requests to an unavailable plant wait for a leader,
 * and would take up all six connections that a browser opens to the node.
 */
export async function checkAvailable(plant: string) {
  if (leaderless.includes(plant)) throw new ApiError(503, { detail: "It has no leader." });
  await get("/v1/plants/{plant}", { plant });
}

/** The cluster's placement also names the plants that have no leader. */
async function plantNames(user: User) {
  if (user.plants.length) return user.plants;
  const { plants } = await get("/v1/cluster");
  leaderless = plants.filter(({ state }) => state === "leaderless").map(({ plant }) => plant);
  const names = plants.map(({ plant }) => plant).filter((plant) => plant !== "_system");
  // `enterprise` also comes into being to keep secrets and suppliers. It is a plant only once it is commissioned.
  if (!names.includes("enterprise") || leaderless.includes("enterprise")) return names;
  const isPlant = await get("/v1/plants/{plant}", { plant: "enterprise" }).then(
    () => true,
    (error: ApiError) => error.status !== 404,
  );
  return names.filter((plant) => isPlant || plant !== "enterprise");
}

export function usePlants() {
  const user = useUser();
  return useQuery("plants", () => plantNames(user), 2000);
}

const zones = new Store(new Map<string, string>());
const requested = new Set(["", "_system"]);

/** UTC until the plant has responded. Every time is shown with its zone. */
export function useZone(plant = ""): string {
  if (!requested.has(plant)) {
    requested.add(plant);
    get("/v1/plants/{plant}", { plant }).then(
      ({ state }) => zones.set(new Map(zones.value).set(plant, state.time_zone ?? "UTC")),
      () => setTimeout(() => requested.delete(plant), 10_000),
    );
  }
  return useStore(zones).get(plant) ?? "UTC";
}
