// Storage of an order's inputs and outputs. Input rows sort by the output that the report named,
// so a new output reads only its own inputs and those that go into every output.
#include "actors/production/order_lots.hpp"

#include <algorithm>

#include "actors/common/id_lists.hpp"
#include "actors/common/paging.hpp"
#include "actors/common/row_keys.hpp"
#include "cluster/feature_level.hpp"

namespace millrace::actors::order_parts {

namespace {

constexpr std::size_t listed_pages_max = 10;
constexpr std::size_t listed_bytes_max = 200'000;

std::string input_prefix(const std::string& output) { return output + '\x1f'; }

/// An input with serial numbers counts as several items of a page.
std::size_t weight_of(const po::InputLotT& input) {
  return 1 + (input.serials.size() + input.output_serials.size()) / 20;
}

/// `Rows` is a context or an evolution.
template <class Rows>
po::OutputLotT output_at(const po::StateT& state, Rows& rows, std::uint32_t position) {
  if (position <= state.outputs.size()) return state.outputs[position - 1];
  auto row = rows.template row<po::OutputRowT>("more_outputs", number_key(position));
  return row && row->output ? std::move(*row->output) : po::OutputLotT();
}

/// 0 if the lot is not an output in force.
template <class Rows>
std::uint32_t output_position(const po::StateT& state, Rows& rows, const std::string& lot_id) {
  for (std::uint32_t i = 0; i < state.outputs.size(); ++i)
    if (!state.outputs[i].removed && state.outputs[i].batch == lot_id) return i + 1;
  if (state.more_outputs == 0) return 0;
  const auto row = rows.template row<po::OutputPositionRowT>("output_positions", lot_id);
  return row ? row->position : 0;
}

}  // namespace

std::uint32_t input_count(const po::StateT& state) {
  return static_cast<std::uint32_t>(state.inputs.size()) + state.more_inputs;
}

std::uint32_t output_count(const po::StateT& state) {
  return static_cast<std::uint32_t>(state.outputs.size()) + state.more_outputs;
}

bool lists_outgrown(const po::StateT& state, context& ctx) {
  const auto longest = std::max(state.inputs.size(), state.outputs.size());
  if (state.lists_full || longest == 0 || !in_force(ctx, feature::plant_data)) return false;
  std::size_t size = 0;  // estimated bytes in the serialized state
  for (const auto& one : state.outputs) size += 60 + one.batch.size() + one.material.size();
  for (const auto& one : state.inputs) {
    size += 90 + one.batch.size() + one.material.size() + one.report.size() + one.person.size() +
            one.output.size() + one.operation.size();
    for (const auto* names : {&one.serials, &one.output_serials})
      for (const auto& serial : *names) size += 24 + serial.size();
  }
  if (size >= listed_bytes_max) return true;
  return longest > listed_pages_max && longest >= listed_pages_max * page_size(ctx);
}

std::size_t work_limit(context& ctx) {
  return in_force(ctx, feature::plant_data) ? page_size(ctx) : UINT32_MAX;
}

bool is_side_output(const po::StateT& state, context& ctx, const po::OutputLotT& output) {
  if (output.use == millrace::batch::MaterialUse::product && output.material == state.material)
    return false;
  return in_force(ctx, feature::holds_follow_stock) &&
         std::ranges::none_of(
             state.inputs,
             [&](const auto& one) { return !one.removed && one.output == output.batch; }) &&
         ctx.scan_rows("more_inputs", input_prefix(output.batch), {}, 1).empty();
}

bool has_all_outputs(const po::StateT& state, decimal more_delivered) {
  return state.life >= po::Life::technically_completed ||
         (state.confirmation == po::Progress::final && state.yield.is_positive() &&
          state.delivered + more_delivered >= state.yield);
}

bool is_stray(const po::StateT& state, context& ctx, const po::InputLotT& input) {
  return has_all_outputs(state) && !input.output.empty() &&
         in_force(ctx, feature::holds_follow_stock) && !is_output(state, ctx, input.output);
}

lot_page<po::InputLotT> inputs_into(const po::StateT& state, context& ctx,
                                    const po::OutputLotT& output, std::uint32_t after) {
  lot_page<po::InputLotT> page{{}, after, false};
  if (after >= input_count(state)) return page;
  const auto limit = work_limit(ctx);
  std::size_t weight = 0;
  const auto fits = [&](const po::InputLotT& input, std::uint32_t position) {
    page.more = weight >= limit;
    if (page.more) return false;
    weight += weight_of(input);
    page.end = position;
    if (!input.removed) page.entries.push_back(input);
    return true;
  };
  const bool takes_all = is_side_output(state, ctx, output);
  for (auto i = after; i < state.inputs.size(); ++i) {
    const auto& input = state.inputs[i];
    if ((takes_all || input.output.empty() || input.output == output.batch) && !fits(input, i + 1))
      return page;
  }
  std::vector<po::InputRowT> rows;
  if (state.more_inputs > 0)
    for (const auto& prefix : {input_prefix({}), input_prefix(output.batch)})
      for (auto& found :
           ctx.rows<po::InputRowT>("more_inputs", prefix, prefix + number_key(after), limit + 1))
        rows.push_back(std::move(found.second));
  std::ranges::sort(rows, {}, &po::InputRowT::position);
  for (const auto& row : rows)
    if (!fits(*row.input, row.position)) return page;
  page.end = input_count(state);
  return page;
}

lot_page<po::OutputLotT> outputs_from(const po::StateT& state, context& ctx,
                                      const po::InputLotT& input, std::uint32_t after) {
  lot_page<po::OutputLotT> page{{}, output_count(state), false};
  if (after >= page.end) return page;
  if (!input.output.empty() && !is_stray(state, ctx, input)) {
    if (const auto position = output_position(state, ctx, input.output); position > after)
      page.entries.push_back(output_at(state, ctx, position));
    for (auto i = after; i < state.outputs.size(); ++i)
      if (const auto& one = state.outputs[i];
          !one.removed && one.batch != input.output && is_side_output(state, ctx, one))
        page.entries.push_back(one);
    return page;
  }
  const auto limit = std::max<std::size_t>(1, work_limit(ctx) / weight_of(input));
  page.more = page.end - after > limit;
  if (page.more) page.end = after + static_cast<std::uint32_t>(limit);
  for (auto position = after + 1; position <= page.end; ++position)
    if (auto output = output_at(state, ctx, position); !output.removed)
      page.entries.push_back(std::move(output));
  return page;
}

bool is_output(const po::StateT& state, context& ctx, const std::string& lot_id) {
  return output_position(state, ctx, lot_id) != 0;
}

std::optional<po::OutputLotT> find_output(const po::StateT& state, context& ctx,
                                          const std::string& lot_id) {
  const auto position = output_position(state, ctx, lot_id);
  return position == 0 ? std::nullopt : std::optional(output_at(state, ctx, position));
}

std::uint32_t put_input(po::StateT& state, po::InputLotT input, std::uint32_t position,
                        evolution& evo) {
  const bool appended = position == 0;
  if (appended) {
    if (state.lists_full)
      ++state.more_inputs;
    else
      state.inputs.emplace_back();
    position = input_count(state);
  }
  if (position <= state.inputs.size()) {
    state.inputs[position - 1] = std::move(input);
    return position;
  }
  const auto key = input_prefix(input.output) + number_key(position);
  if (appended && !input.parked) ++state.more_in_force;
  if (input.removed) {
    if (!input.parked) --state.more_in_force;
    evo.erase_row("more_inputs", key);
    return position;
  }
  po::InputRowT row;
  row.input = std::make_unique<po::InputLotT>(std::move(input));
  row.position = position;
  evo.put_row("more_inputs", key, row);
  return position;
}

made list_outputs(const po::StateT& state, std::string_view request, std::string_view cursor,
                  context& ctx) {
  made d;
  std::vector<std::string> lots;
  const auto add = [&](const po::OutputLotT& output) {
    if (!output.removed) lots.push_back(output.batch);
  };
  if (cursor.empty()) std::ranges::for_each(state.outputs, add);
  const auto page = next_rows<po::OutputRowT>(d, ctx, "outputs/" + std::string(request),
                                              "more_outputs", {}, cursor, Lane::release);
  for (const auto& [key, row] : page.rows) add(*row.output);
  const auto [tag, run] = split_local(request);
  if (!lots.empty()) send_ids(d, run, tag, std::move(lots), page.more);
  return d;
}

void add_output(po::StateT& state, po::OutputLotT change, evolution& evo) {
  auto position = output_position(state, evo, change.batch);
  auto output = position == 0 ? change : output_at(state, evo, position);
  if (position != 0) {
    output.quantity += change.quantity;
    output.unrecognised |= change.unrecognised;
    output.removed = !output.quantity.is_positive();
  } else if (!change.quantity.is_positive()) {
    return;
  } else if (!state.lists_full) {
    return state.outputs.push_back(std::move(output));
  } else {
    ++state.more_outputs;
    ++state.more_in_force;
    po::OutputPositionRowT index;
    index.position = position = output_count(state);
    evo.put_row("output_positions", output.batch, index);
  }
  if (position <= state.outputs.size()) {
    state.outputs[position - 1] = std::move(output);
    return;
  }
  state.more_unrecognised |= std::exchange(output.unrecognised, false);
  if (output.removed) {
    --state.more_in_force;
    evo.erase_row("output_positions", output.batch);
  }
  po::OutputRowT row;
  row.output = std::make_unique<po::OutputLotT>(std::move(output));
  evo.put_row("more_outputs", number_key(position), row);
}

}  // namespace millrace::actors::order_parts
