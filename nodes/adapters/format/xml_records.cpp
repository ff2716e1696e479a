#include "nodes/adapters/format/xml_records.hpp"

#include "nodes/adapters/format/xml_reader.hpp"

namespace millrace::documents {

result<std::vector<std::string>> read_xml_records(std::string_view text, const std::string& records,
                                                  const xml_record_handler& take) {
  return formats::read_xml(text, {records}, take);
}

}  // namespace millrace::documents
