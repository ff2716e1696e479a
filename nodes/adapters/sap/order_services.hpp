// SAP has one pair of services for production orders, and a nearly equal one for process orders.
#pragma once

#include "nodes/adapters/sap/odata_session.hpp"

namespace millrace::connectors::sap {

struct order_services {
  std::string orders, operations, components;  // an entity set, and two of its links
  std::string release, confirmations, cancel;
  bool is_process = false;
};

inline const order_services production_orders{"A_ProductionOrder_2",
                                              "to_ProductionOrderOperation",
                                              "to_ProductionOrderComponent",
                                              "ReleaseOrder",
                                              "ProdnOrdConf2",
                                              "CancelProdnOrdConf"};
inline const order_services process_orders{"A_ProcessOrder_2",
                                           "to_ProcessOrderOperation",
                                           "to_ProcessOrderComponent",
                                           "API_PROCESS_ORDER_2_SRV/ReleaseOrder",
                                           "ProcOrdConf2",
                                           "CancelProcOrdConf",
                                           true};

/// By the type of Millrace's order with this id.
[[nodiscard]] const order_services& services_for(odata_session& s, const std::string& order);

}  // namespace millrace::connectors::sap
