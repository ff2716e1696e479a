// The connector behind POST /v1/plants/{plant}/documents, which detects the format.
// See docs/guides/ingest-documents.md.
#pragma once

#include "nodes/adapters/kit/connector.hpp"

namespace millrace::connectors {

struct document_readers;  // kit/message_reader.hpp

[[nodiscard]] connector documents_connector();
/// IDoc, B2MML and EPCIS, for the connectors of other transports.
[[nodiscard]] document_readers standard_documents();
/// The `document_test` for the formats whose files may be sent in parts. The events of an EPCIS
/// file refer to each other, so it is sent whole.
[[nodiscard]] bool is_known_document(std::string_view name, std::string_view parent);

}  // namespace millrace::connectors
