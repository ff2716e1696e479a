import { useGet } from "../api/query";
import type { Item } from "../api/types";
import { label } from "../lib/format";
import { actorHref, href, useRoute } from "../lib/router";
import { MessageTable } from "../messages/MessageList";
import { Status } from "../ui/Badge";
import { Card, Page } from "../ui/layout";
import { Empty, Loaded, Notice } from "../ui/states";
import { Table } from "../ui/Table";
import { kindLabel } from "../ui/values";

/** The receipts of one supplier lot lead to one page, and so do an order and its processes. */
function results(hits: Item<"/v1/views/search">[], q: string) {
  const rows = hits.map((hit) => {
    const { plant, kind, id, match, serial, supplier, supplier_lot = q } = hit;
    if (match === "supplier_lot")
      return {
        ...hit,
        status: undefined,
        title: `Supplier lot ${supplier_lot}`,
        why: supplier ? `From ${supplier}` : "Any supplier",
        link: href("/recall", { supplier_lot, supplier }),
      };
    if (match === "serial")
      return {
        ...hit,
        title: `Serial ${serial}`,
        why: `In lot ${id}`,
        link: href("/lots/{plant}/{id}", { plant, id, serial }),
      };
    return { ...hit, title: `${kindLabel(kind)} ${id}`, why: label(match), link: actorHref(`${plant}/${kind}/${id}`) };
  });
  return [...Map.groupBy(rows, ({ link }) => link).values()].map((same) => ({
    ...same[0]!,
    plant: [...new Set(same.map(({ plant }) => plant))].join(", "),
  }));
}

export function Search() {
  const { q = "" } = useRoute().query;
  return (
    <Page title={`Results for “${q}”`}>
      <Loaded query={useGet("/v1/views/search", { q })}>
        {({ items, more, incomplete }) => (
          <>
            {incomplete.length > 0 && <Notice tone="warn" title="These results are incomplete" items={incomplete} />}
            <Card>
              {items.length ? (
                <Table
                  rows={results(items, q)}
                  columns={{
                    Result: ({ link, title }) => (
                      <a class="id" href={link}>
                        {title}
                      </a>
                    ),
                    Match: ({ why }) => why,
                    Plant: ({ plant }) => plant,
                    Material: ({ material }) => material,
                    // A held lot can have the quality status "released".
                    Status: ({ kind, status }) =>
                      !(kind === "batch" && status === "released") && <Status value={status} />,
                  }}
                />
              ) : (
                <Empty title="No match">
                  Type the start of an ID, or a whole serial, supplier lot, ERP number or document number. Or a
                  customer, or a part of a description.
                </Empty>
              )}
            </Card>
            {more && <p class="muted">There are more matches. Type more of the number.</p>}
          </>
        )}
      </Loaded>
      {q && (
        <Card title="Messages with this number">
          <MessageTable params={{ q, limit: 10 }} />
        </Card>
      )}
    </Page>
  );
}
