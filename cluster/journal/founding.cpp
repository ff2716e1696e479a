// Builds the entries that begin a generation.
#include "cluster/journal/founding.hpp"

#include "cluster/journal/entry.hpp"
#include "cluster/journal/generations.hpp"

namespace millrace {

std::vector<log_entry> founding_entries(const founding& how, const journal_anchor& last,
                                        timestamp stamp) {
  engine::RecordT r;
  r.source = engine::Source::host;
  r.code = founded_code;
  r.detail = how.statement;
  r.principal = how.by;
  r.consumed = std::make_unique<engine::ConsumedT>();
  r.consumed->generation = how.generation;
  flatbuffers::FlatBufferBuilder builder(256);
  builder.Finish(engine::Record::Pack(builder, &r));
  entry_builder entry;
  entry.add({builder.GetBufferPointer(), builder.GetSize()});
  const auto term = last.term + terms_apart;
  return {{last.index + 1, term, entry_type::change,
           std::make_shared<const bytes>(how.members.encode())},
          {last.index + 2, term, entry_type::command, entry.finish(stamp)}};
}

}  // namespace millrace
