import { reachable } from "../api/client";
import { signOut } from "../api/oidc";
import { useUser } from "../api/session";
import { href } from "../lib/router";
import { useStore } from "../lib/store";
import { toggleTheme } from "../lib/theme";
import { Badge } from "../ui/Badge";
import { Icon } from "../ui/Icon";

function search(event: SubmitEvent) {
  event.preventDefault();
  const input = (event.target as HTMLFormElement).querySelector("input")!;
  if (!input.value.trim()) return;
  location.assign(href("/search", { q: input.value.trim() }));
  input.blur();
}

export function TopBar({ hasMenu, onMenu }: { hasMenu: boolean; onMenu: () => void }) {
  const user = useUser();
  const connected = useStore(reachable);
  return (
    <header class="topbar">
      <button class="menu-switch" aria-expanded={hasMenu} onClick={onMenu}>
        Menu
      </button>
      <form role="search" onSubmit={search}>
        <Icon name="search" />
        <input
          id="search"
          type="search"
          aria-label="Search"
          placeholder="Order, lot, serial, supplier lot or ERP number"
          autocomplete="off"
        />
        <kbd>/</kbd>
      </form>
      <span class={`connection ${connected ? "good" : "bad"}`}>{connected ? "Live" : "Offline"}</span>
      <button class="quiet" aria-label="Switch theme" title="Switch theme" onClick={toggleTheme}>
        <Icon name="theme" />
      </button>
      <strong title={`Acts for ${user.systems.join(", ")}`}>{user.person ?? user.name}</strong>
      {user.read_only && <Badge>Read-only</Badge>}
      <button class="quiet" onClick={signOut}>
        Sign out
      </button>
    </header>
  );
}
