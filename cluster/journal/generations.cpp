// Rows of a plant's generations.
#include "cluster/journal/generations.hpp"

namespace millrace {

void generations::save(row_writer& to) const {
  to.u32(static_cast<std::uint32_t>(all_.size() - 1));
  for (std::size_t i = 1; i < all_.size(); ++i)
    to.u32(all_[i].generation).u64(all_[i].index).u64(all_[i].delivery);
}

void generations::load(row_reader& from) {
  all_.resize(1);
  for (auto n = from.u32(); n > 0 && from.ok(); --n) {
    founding f;
    f.generation = from.u32();
    f.index = from.u64();
    f.delivery = from.u64();
    all_.push_back(f);
  }
}

}  // namespace millrace
