// Archived revisions. When a material's revisions outgrow its state, all but the current one keep
// their routing and components in a row. Orders can still use them.
#include <algorithm>

#include "actors/masterdata/material_rows.hpp"

namespace millrace::actors::materials {

namespace mt = millrace::material;

std::size_t line_count(const std::vector<mt::RevisionT>& revisions) {
  std::size_t lines = 0;
  for (const auto& one : revisions) lines += one.routing.size() + one.components.size();
  return lines;
}

std::optional<mt::RevisionT> whole_revision(const mt::StateT& state, const std::string& name,
                                            context& ctx) {
  const auto* found = find_revision(state, name);
  if (found == nullptr) found = find_revision(state, state.revision);
  if (found == nullptr) return std::nullopt;
  if (!found->archived) return *found;
  auto row = ctx.row<mt::RevisionRowT>(archived_revisions, found->revision);
  return row ? std::optional(std::move(*row->revision)) : std::nullopt;
}

void archive(mt::RevisionT& revision, evolution& evo) {
  if (revision.archived) return;
  mt::RevisionRowT row;
  row.revision = std::make_unique<mt::RevisionT>(revision);
  evo.put_row(archived_revisions, revision.revision, row);
  revision.routing = std::vector<mt::RoutingStepT>();
  revision.components = std::vector<mt::ComponentT>();
  revision.archived = true;
}

bool fetch_archived(made& d, const mt::StateT& state, const mt::TakeMasterT& c, context& ctx) {
  if (c.archived) {
    mt::RevisionArchivedT event;
    event.revision = std::make_unique<mt::RevisionT>(*c.archived);
    d.emit(std::move(event));
  }
  for (const auto& one : c.master->revisions) {
    if (!one.archived || (c.archived && c.archived->revision == one.revision)) continue;
    const auto* own = find_revision(state, one.revision);
    if (own != nullptr && own->defined_at == one.defined_at) continue;
    if (const auto row = ctx.row_bytes(archived_revisions, one.revision)) {
      const auto* defined_at =
          flatbuffers::GetRoot<mt::RevisionRow>(row->data())->revision()->defined_at();
      if (defined_at != nullptr && defined_at->us() == one.defined_at.micros()) continue;
    }
    mt::RevisionRequestedT event;
    event.revision = one.revision;
    d.emit(std::move(event));
    return true;
  }
  return false;
}

void follow_archive(mt::StateT& state, const mt::MasterT& master, evolution& evo) {
  for (auto& own : state.revisions) {
    const auto theirs = std::ranges::find(master.revisions, own.revision, &mt::RevisionT::revision);
    if (theirs == master.revisions.end() || !theirs->archived) {
      if (own.archived) evo.erase_row(archived_revisions, own.revision);
    } else if (theirs->defined_at == own.defined_at) {
      archive(own, evo);
    }
  }
}

}  // namespace millrace::actors::materials
