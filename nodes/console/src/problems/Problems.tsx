import { useQuery } from "../api/query";
import { useRoute, withQuery } from "../lib/router";
import { url } from "../lib/util";
import { PeriodFilter, PlantFilter, WithPlants, usePeriod } from "../ui/filters";
import { Card, Page, Tabs } from "../ui/layout";
import { Empty, Loaded, Notice } from "../ui/states";
import { type Problem, SOURCES, loadProblems } from "./model";
import { ProblemGroup } from "./ProblemGroup";

export function Problems() {
  return (
    <Page
      title="Problems"
      note="Everything that did not post, grouped by cause."
      actions={
        <>
          <PeriodFilter name="Since" />
          <PlantFilter />
        </>
      }
    >
      <WithPlants>{(plants) => <BySource plants={plants} />}</WithPlants>
    </Page>
  );
}

const timeOf = ({ since }: Problem) => Date.parse(since ?? "") || 0;

function sorted(problems: Problem[], sort = "") {
  const name = ({ address, subject }: Problem) => address ?? subject;
  const sign = sort.startsWith("-") ? -1 : 1;
  if (sort.endsWith("since")) return problems.toSorted((a, b) => sign * (timeOf(a) - timeOf(b)));
  return sort ? problems.toSorted((a, b) => sign * name(a).localeCompare(name(b))) : problems;
}

function BySource({ plants }: { plants: string[] }) {
  const { sort, exception } = useRoute().query;
  const { from, before } = usePeriod();
  const all = !!(sort ?? from ?? before ?? exception);
  const inPeriod = (one: Problem) =>
    (!from || timeOf(one) >= Date.parse(from)) && (!before || timeOf(one) < Date.parse(before));
  const isNamed = ({ path }: Problem) => !exception || path === url("/v1/exceptions/{id}", { id: exception });
  return (
    <Loaded query={useQuery([all, ...plants].join(), () => loadProblems(plants, all))}>
      {({ problems: loaded, gaps }) => {
        const problems = sorted(loaded.filter(inPeriod).filter(isNamed), sort);
        const lists = [
          ["all", problems] as const,
          ...SOURCES.map((name) => [`${name}s`, problems.filter(({ source }) => source === name)] as const),
        ];
        return (
          <>
            {gaps.length > 0 && <Notice tone="warn" title="This list is incomplete" items={gaps} />}
            {exception && (
              <Notice tone="info" title={`Only exception ${exception} is shown`}>
                <a href={withQuery({ exception: undefined })}>Show all problems</a>
              </Notice>
            )}
            <Tabs
              tabs={Object.fromEntries(
                lists.map(([name, list]) => [
                  name,
                  <ByCause problems={list} complete={!gaps.length && problems.length === loaded.length} />,
                ]),
              )}
              counts={Object.fromEntries(lists.map(([name, list]) => [name, list.length]))}
            />
          </>
        );
      }}
    </Loaded>
  );
}

function ByCause({ problems, complete }: { problems: Problem[]; complete: boolean }) {
  if (!problems.length && !complete) return <Empty title="No problem found in this selection" />;
  if (!problems.length)
    return (
      <Card>
        <Empty icon="check" title="Nothing to resolve">
          New problems appear here as they occur.
        </Empty>
      </Card>
    );
  const groups = Map.groupBy(problems, ({ source, cause }) => source + cause);
  return (
    <>
      {[...groups].map(([key, [first, ...rest]]) => (
        <ProblemGroup key={key} problems={[first!, ...rest]} />
      ))}
    </>
  );
}
