// An order's inputs and outputs. The state lists the first ones; once it is `lists_full`, the rest
// are child rows. Positions count from 1 over both parts and never change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "actors/production/order_parts.hpp"

namespace millrace::actors::order_parts {

/// Entries in force, and the position after which the next page starts.
template <class Entry>
struct lot_page {
  std::vector<Entry> entries;
  std::uint32_t end = 0;
  bool more = false;
};

[[nodiscard]] std::uint32_t input_count(const po::StateT& state);
[[nodiscard]] std::uint32_t output_count(const po::StateT& state);
/// Whether the lists in the state have become too long to take more.
[[nodiscard]] bool lists_outgrown(const po::StateT& state, context& ctx);
/// The page size; unlimited below the feature level that brought continuations.
[[nodiscard]] std::size_t work_limit(context& ctx);

// An input that names an output goes into that lot. It also goes into the by-products and
// co-products that no input names, and into every output if the order has ended without that lot.
// The two lists below have such links for what is in the state; order_side_links.cpp and
// order_corrected_outputs.cpp make the rest.

/// Whether the lot is not the order's product, and no input names it.
[[nodiscard]] bool is_side_output(const po::StateT& state, context& ctx,
                                  const po::OutputLotT& output);
/// Whether no further output is expected: the order has ended, or has delivered the yield of its
/// final confirmation. `more_delivered` is not in the state yet.
[[nodiscard]] bool has_all_outputs(const po::StateT& state, decimal more_delivered = {});
/// Whether the order has ended without the output that the input names.
[[nodiscard]] bool is_stray(const po::StateT& state, context& ctx, const po::InputLotT& input);
/// The inputs after position `after` that go into `output`.
[[nodiscard]] lot_page<po::InputLotT> inputs_into(const po::StateT& state, context& ctx,
                                                  const po::OutputLotT& output,
                                                  std::uint32_t after);
/// The outputs after position `after` that `input` goes into.
[[nodiscard]] lot_page<po::OutputLotT> outputs_from(const po::StateT& state, context& ctx,
                                                    const po::InputLotT& input,
                                                    std::uint32_t after);
[[nodiscard]] bool is_output(const po::StateT& state, context& ctx, const std::string& lot_id);
[[nodiscard]] std::optional<po::OutputLotT> find_output(const po::StateT& state, context& ctx,
                                                        const std::string& lot_id);

/// Sends the output lots to the actor that has requested them. `request` is "TAG/KIND/ID".
[[nodiscard]] made list_outputs(const po::StateT& state, std::string_view request,
                                std::string_view cursor, context& ctx);

/// Replaces the input at `position`, or appends it if that is 0. Returns its position.
std::uint32_t put_input(po::StateT& state, po::InputLotT input, std::uint32_t position,
                        evolution& evo);
/// Adds a signed quantity to the output of that lot. An output with nothing left is removed.
void add_output(po::StateT& state, po::OutputLotT change, evolution& evo);

}  // namespace millrace::actors::order_parts
