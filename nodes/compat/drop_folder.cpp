// The released base class and the released XML input, as readers over the folder transport.
#include "nodes/compat/drop_folder.hpp"

#include "nodes/adapters/exchange/receiver_input.hpp"
#include "nodes/adapters/folder/folder_input.hpp"
#include "nodes/adapters/folder/folder_transport.hpp"
#include "nodes/adapters/kit/files/xml_input.hpp"

namespace millrace::documents {

class drop_folder_input::format_reader final : public connectors::message_reader {
 public:
  explicit format_reader(drop_folder_input& format) : format_(format) {}

  result<std::vector<connectors::input_record>> split(
      const connectors::pushed_message& message) override {
    return format_.split(message);
  }
  result<connectors::mapped_record> map(const connectors::input_record& record) override {
    if (record.format != connectors::whole_message_format) return format_.translate(record);
    auto whole = record;
    whole.format.clear();
    return format_.translate(whole);
  }
  [[nodiscard]] bool is_complete(const std::string& content) const override {
    return format_.is_complete(content);
  }
  [[nodiscard]] result<void> doubt(connectors::input_record& last) const override {
    return format_.doubt(last);
  }

 private:
  drop_folder_input& format_;
};

drop_folder_input::drop_folder_input(connectors::endpoint_context served)
    : endpoint_(std::move(served)),
      files_(exchange::open_input(
          transports::folder::transport(), endpoint_,
          std::unique_ptr<connectors::message_reader>(std::make_unique<format_reader>(*this)))) {}

result<connectors::input_page> drop_folder_input::poll(const std::string& cursor) {
  return files_ ? (*files_)->poll(cursor) : files_.error();
}

result<void> drop_folder_input::acknowledge(const connectors::input_page& page,
                                            std::span<const connectors::record_outcome> outcomes) {
  return files_ ? (*files_)->acknowledge(page, outcomes) : files_.error();
}

result<connectors::mapped_record> drop_folder_input::map(const connectors::input_record& record) {
  return files_ ? (*files_)->map(record) : translate(record);
}

result<std::unique_ptr<connectors::input>> open_xml_input(
    const connectors::endpoint_context& endpoint, const xml_format& format) {
  return transports::folder::open_input(endpoint, open_xml_reader(endpoint, format));
}

}  // namespace millrace::documents
