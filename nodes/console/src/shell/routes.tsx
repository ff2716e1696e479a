import { Audit } from "../admin/Audit";
import { People } from "../admin/People";
import { Reconciliation } from "../admin/Reconciliation";
import { Rules } from "../admin/Rules";
import { ClusterPage } from "../cluster/ClusterPage";
import { ActorList } from "../data/ActorList";
import { ActorPage } from "../data/ActorPage";
import { Kinds } from "../data/Kinds";
import { Search } from "../data/Search";
import { EndpointPage, NewEndpointPage } from "../endpoints/EndpointPage";
import { Endpoints } from "../endpoints/Endpoints";
import { HistoryPage } from "../history/HistoryPage";
import { ImportPage } from "../history/ImportPage";
import { HoldList } from "../holds/HoldList";
import { HoldPage } from "../holds/HoldPage";
import { useRoute } from "../lib/router";
import { BackwardPage } from "../lots/BackwardPage";
import { DrillList, DrillPage } from "../lots/DrillPage";
import { LotList, LotPage } from "../lots/LotPage";
import { RecallPage } from "../lots/RecallPage";
import { ReportPage } from "../lots/ReportPage";
import { isEmpty, useSubject } from "../lots/scope";
import { ScopePage } from "../lots/ScopePage";
import { ShipmentPage } from "../lots/ShipmentPage";
import { MessageList } from "../messages/MessageList";
import { MessagePage } from "../messages/MessagePage";
import { OrderList, OrderPage } from "../orders/OrderPage";
import { TransactionPage } from "../orders/Timeline";
import { Overview } from "../overview/Overview";
import { ServiceLevels } from "../overview/ServiceLevels";
import { Problems } from "../problems/Problems";
import { Page } from "../ui/layout";

function Recall({ page }: { page?: string }) {
  const { hold_plant } = useRoute().query;
  const subject = useSubject();
  if (page === "report") return <ReportPage />;
  if (page === "backward") return <BackwardPage />;
  if (page === "drill") return <DrillPage />;
  return page === "scope" || (isEmpty(subject) && !hold_plant) ? <ScopePage /> : <RecallPage />;
}

export function pageAt([section = "overview", first, second, third]: string[]) {
  const actor = first && second ? { plant: first, id: second } : undefined;
  switch (section) {
    case "overview":
      return first ? <ServiceLevels plant={first} /> : <Overview />;
    case "search":
      return <Search />;
    case "orders":
      return actor ? <OrderPage {...actor} /> : <OrderList />;
    case "lots":
      return actor ? <LotPage {...actor} /> : <LotList />;
    case "recall":
      return <Recall page={first} />;
    case "shipments":
      return actor ? <ShipmentPage {...actor} /> : <ActorList name="shipment" />;
    case "drills":
      return <DrillList />;
    case "history":
      return first ? <ImportPage /> : <HistoryPage />;
    case "people":
      return <People />;
    case "holds":
      return actor ? <HoldPage {...actor} /> : <HoldList />;
    case "problems":
      return <Problems />;
    case "endpoints":
      return actor ? <EndpointPage {...actor} /> : first ? <NewEndpointPage /> : <Endpoints />;
    case "messages":
      return first ? <MessagePage id={first} /> : <MessageList />;
    case "reconciliation":
      return <Reconciliation />;
    case "rules":
      return <Rules />;
    case "cluster":
      return <ClusterPage />;
    case "audit":
      return <Audit />;
    case "transactions":
      return <TransactionPage correlation={first ?? ""} />;
    case "data":
      if (!first) return <Kinds />;
      return third ? <ActorPage address={`${second}/${first}/${third}`} /> : <ActorList name={first} />;
    default:
      return <Page title="Page not found" note={<a href="#/">Go to the overview</a>} />;
  }
}
