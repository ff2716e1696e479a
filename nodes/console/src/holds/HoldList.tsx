import type { Get, Schemas } from "../api/types";
import { useRoute } from "../lib/router";
import { Filter, PeriodFilter, PlantFilter, usePeriod } from "../ui/filters";
import { Card, Page } from "../ui/layout";
import { Notice } from "../ui/states";
import { Paged, Table } from "../ui/Table";
import { Time } from "../ui/values";
import { HoldStatus, holdHref, scopeOf } from "./wholeHold";

const PROBLEMS: Schemas["HoldProblem"][] = [
  "not_enforced",
  "in_doubt",
  "recall_open",
  "not_notified",
  "release_unfinished",
  "plant_unavailable",
];

export function HoldList() {
  const { plant, show, problem, sort } = useRoute().query;
  const { from, before } = usePeriod();
  const params = { plant, show, problem, sort, placed_from: from, placed_before: before };
  return (
    <Page title="Holds" note="To place a hold, start a recall, or search for a lot or supplier lot.">
      <Card>
        <div class="toolbar">
          <PlantFilter />
          <Filter name="show" choices={["closed", "all"]} none="Open holds and recalls" />
          <Filter name="problem" choices={["any", ...PROBLEMS]} />
          <PeriodFilter name="Placed" />
        </div>
        <Paged<Get<"/v1/views/holds">> path="/v1/views/holds" params={params}>
          {({ items, missing }) => (
            <>
              {missing.length > 0 && (
                <Notice tone="bad" title={`This list lacks the holds of ${missing.join(", ")}`}>
                  That plant cannot be read now.
                </Notice>
              )}
              <Table
                stacked
                rows={items}
                empty={show || problem || from || before ? "Nothing matches these filters" : "No open holds found"}
                sortable={{ Hold: "hold", Status: "status", Reason: "reason", Placed: "placed_at" }}
                defaultSort="-placed_at"
                columns={{
                  Hold: (one) => (
                    <>
                      <a class="id" href={holdHref(one)}>
                        {one.hold}
                      </a>
                      {scopeOf(one) && <div class="muted">{scopeOf(one)}</div>}
                    </>
                  ),
                  Plants: ({ plants }) => plants.join(", "),
                  Status: (one) => <HoldStatus {...one} />,
                  Reason: ({ reason }) => reason,
                  Placed: (one) => <Time at={one.placed_at} plant={one.plant} />,
                }}
              />
            </>
          )}
        </Paged>
      </Card>
    </Page>
  );
}
