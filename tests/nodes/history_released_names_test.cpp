// layer: nodes
// A program written against the history headers of version 0.4 still compiles.
#define BOOST_TEST_MODULE history_released_names
#include <boost/test/unit_test.hpp>

#include "nodes/history/store.hpp"

BOOST_AUTO_TEST_CASE(released_history_declarations_keep_their_form) {
  namespace old = millrace::past;
  static_assert(requires(const old::history_store& store, const old::upload& given,
                         const millrace::principal& by) {
    store.movements_without(*store.state(), millrace::history_import::Status::adding);
    store.add(given, *store.picture(), *store.state(), by);
    store.apply();
    old::upload{given.sheets, given.rows,  given.new_materials, given.customers,
                given.noted,  given.known, given.replaces};
  });
  static_assert(static_cast<int>(old::field::input_lot) == 0);
  static_assert(static_cast<int>(old::field::stock_type) == 36);
  const old::movement one{old::action::issue, {}, true, 1, 2, {}, {}, {}, "L-1"};
  BOOST_CHECK(old::stored_form(one).batch == "L-1");
  BOOST_CHECK(old::row_of(old::field::stock_type).name == "stock_type");
}
