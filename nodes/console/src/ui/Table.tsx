import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useUrl } from "../api/query";
import type { ListPage } from "../api/types";
import { number } from "../lib/format";
import { useRoute, withQuery } from "../lib/router";
import { type Params, url } from "../lib/util";
import { Empty, Loaded, Notice } from "./states";

export type Columns<T> = Record<string, (row: T) => ComponentChildren>;

interface Props<T> {
  rows: T[];
  /** By heading. The headings "Actions" and "Select" are shown only to screen readers. */
  columns: Columns<T>;
  /** A last row, by heading. It covers the rows of all pages. */
  totals?: Record<string, ComponentChildren>;
  empty?: string;
  pageSize?: number;
  /** The sort field of some headings. A click puts it into the URL as `sort`; the caller sorts all rows by that. */
  sortable?: Record<string, string>;
  defaultSort?: string;
  /** On a phone, each row becomes a block with a line for each column. */
  stacked?: boolean;
}

function SortHeading({ name, field, defaultSort }: { name: string; field: string; defaultSort?: string }) {
  const { sort = defaultSort } = useRoute().query;
  const direction = sort === field ? "ascending" : sort === `-${field}` ? "descending" : undefined;
  return (
    <th aria-sort={direction}>
      <a class="sort" href={withQuery({ sort: direction === "ascending" ? `-${field}` : field })}>
        {name}
      </a>
    </th>
  );
}

export function Table<T>({
  rows,
  columns,
  totals,
  empty = "Nothing here yet",
  pageSize = 50,
  sortable,
  defaultSort,
  stacked,
}: Props<T>) {
  const [shown, setShown] = useState(pageSize);
  if (!rows.length) return <Empty title={empty} />;
  const cells = Object.entries(columns).map(([name, cell]) => ({
    name,
    cell,
    style: ["Actions", "Select"].includes(name) ? "controls" : undefined,
  }));
  return (
    <>
      <div class={stacked ? "table stacked" : "table"} tabIndex={0}>
        <table>
          <thead>
            <tr>
              {cells.map(({ name, style }) =>
                sortable?.[name] ? (
                  <SortHeading key={name} name={name} field={sortable[name]} defaultSort={defaultSort} />
                ) : (
                  <th key={name} class={style}>
                    <span class={style && "sr-only"}>{name}</span>
                  </th>
                ),
              )}
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, shown).map((row, at) => (
              <tr key={at}>
                {cells.map(({ name, cell, style }) => (
                  <td key={name} class={style} data-heading={stacked && !style ? name : undefined}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
          {totals && (
            <tfoot>
              <tr>
                {cells.map(({ name, style }) => (
                  <td key={name} class={style} data-heading={stacked && !style ? name : undefined}>
                    {totals[name]}
                  </td>
                ))}
              </tr>
            </tfoot>
          )}
        </table>
      </div>
      {rows.length > shown && (
        <div class="pager">
          {number(shown)} of {number(rows.length)}
          <button onClick={() => setShown(shown * 2)}>Show more</button>
        </div>
      )}
    </>
  );
}

interface PagedProps<P> {
  path: string;
  params?: Params;
  children: (page: P) => ComponentChildren;
}

/** Reads a list of the API one page at a time. */
export function Paged<P extends Omit<ListPage<unknown>, "items">>(props: PagedProps<P>) {
  return <Pages key={url(props.path, props.params)} {...props} />;
}

function Pages<P extends Omit<ListPage<unknown>, "items">>({ path, params, children }: PagedProps<P>) {
  const [cursors, setCursors] = useState<string[]>([]);
  const query = useUrl<P>(url(path, { limit: 50, ...params, cursor: cursors.at(-1) }));
  const { next, unreadable } = query.data ?? {};
  return (
    <>
      {unreadable && <Notice tone="bad" title="This list omits actors that cannot be read" items={unreadable} />}
      <Loaded query={query}>{children}</Loaded>
      {(next || cursors.length > 0) && (
        <div class="pager">
          Page {cursors.length + 1}
          {next && ", more follow"}
          <button disabled={!cursors.length} onClick={() => setCursors(cursors.slice(0, -1))}>
            Previous
          </button>
          <button disabled={!next} onClick={() => setCursors([...cursors, next!])}>
            Next
          </button>
        </div>
      )}
    </>
  );
}
