import { type User, useUser } from "../api/session";
import { label } from "../lib/format";
import { useRoute } from "../lib/router";
import { Icon, type IconName } from "../ui/Icon";

/** The sections by group, each under the key that follows `g` in its shortcut. */
export const SECTIONS: Record<string, Record<string, IconName>> = {
  Plants: { v: "overview", o: "orders", l: "lots", n: "recall", h: "holds", y: "history", i: "drills" },
  Integration: { p: "problems", e: "endpoints", m: "messages", s: "reconciliation", r: "rules" },
  Platform: { c: "cluster", u: "people", a: "audit", d: "data" },
};

/** These serve only operators, or those who connect a system. */
const FOR_OPERATORS = ["endpoints", "messages", "rules", "cluster", "people", "audit"];
const isQualityOnly = ({ systems }: User) => systems.every((system) => ["qms", "sqm"].includes(system));

function isOffered(name: string, user: User) {
  if (user.systems.includes("ops")) return !user.plants.length || !["cluster", "people"].includes(name);
  return !(isQualityOnly(user) ? FOR_OPERATORS : ["people", "audit"]).includes(name);
}

export function Sidebar({ onChoice }: { onChoice: () => void }) {
  const user = useUser();
  const [section = "overview"] = useRoute().segments;
  return (
    <div class="sidebar">
      <nav aria-label="Main">
        <a class="brand" href="#/">
          <img src="console/icon.svg" alt="" width={28} height={28} />
          Millrace
        </a>
        {Object.entries(SECTIONS).map(([group, sections]) => (
          <div key={group}>
            <small>{group}</small>
            {Object.values(sections)
              .filter((name) => isOffered(name, user))
              .map((name) => (
                <a key={name} href={`#/${name}`} aria-current={name === section && "page"} onClick={onChoice}>
                  <Icon name={name} />
                  {label(name)}
                </a>
              ))}
          </div>
        ))}
        <button class="quiet" popovertarget="shortcuts">
          Shortcuts <kbd>?</kbd>
        </button>
      </nav>
    </div>
  );
}
