// layer: nodes
// IDoc and B2MML files, from their bytes to commands, and B2MML replies.
#include "nodes/adapters/b2mml/b2mml_message.hpp"
#include "nodes/adapters/documents/documents_connector.hpp"
#include "tests/fuzz/input_properties.hpp"

namespace millrace::fuzz {

void fuzz(std::string_view input) {
  static const auto reader = open_input(connectors::documents_connector(), {});
  expect_clear_outcomes(*reader, input);
  const auto answer = documents::b2mml::read_reply(input);
  if (answer)
    return expect(answer->accepted || !answer->reason.empty(), "a rejection has a reason");
  expect(answer.error().code == "document.invalid" || answer.error().code == "document.incomplete",
         "a clear error");
}

}  // namespace millrace::fuzz
