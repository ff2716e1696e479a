// layer: nodes
// Messages that go together: what is sent as OData's JSON batch, and how each gets its own verdict.
#define BOOST_TEST_MODULE rest_batch
#include <boost/test/unit_test.hpp>

#include "nodes/adapters/rest/rest_batch.hpp"
#include "nodes/adapters/webhook_signature.hpp"
#include "nodes/simulators/simulator_service.hpp"
#include "tests/support/outer_system.hpp"

using namespace millrace;

namespace {

/// An endpoint that takes three messages at once.
struct batching {
  batching() {
    auto started = http::server::start({}, system);
    BOOST_REQUIRE(started);
    server = *std::move(started);
    rest_endpoint erp;
    erp.system = System::erp;
    erp.url = "http://127.0.0.1:" + std::to_string(server->port()) + "/base";
    erp.secrets = {webhook_secret};
    erp.batch = 3;
    auto made = rest_adapter::start(schema_model::built_in(), {erp},
                                    {.batch_wait = std::chrono::milliseconds(200),
                                     .batch_quiet = std::chrono::milliseconds(200),
                                     .allow_loopback = true});
    BOOST_REQUIRE(made);
    adapter = *std::move(made);
  }

  void send(std::string id, std::function<void(attempt&)> change = {}) {
    auto a = hold_attempt();
    a.id = std::move(id);
    if (change) change(a);
    results.push_back(begun(*adapter, std::move(a)));
  }

  std::shared_ptr<outer_system> system = std::make_shared<outer_system>();
  std::vector<std::future<attempt_result>> results;
  std::unique_ptr<http::server> server;
  std::unique_ptr<rest_adapter> adapter;
};

std::vector<std::string> ids_of(const http::request& r) {
  std::vector<std::string> out;
  const auto body = json_value::parse(r.body);
  BOOST_REQUIRE(body);
  BOOST_REQUIRE(body->has("requests"));
  for (const auto& part : body->find("requests")->items()) out.push_back(part.text("id"));
  return out;
}

}  // namespace

BOOST_AUTO_TEST_CASE(one_plant_may_fill_a_batch_unless_concurrency_is_set) {
  rest_endpoint erp;
  erp.system = System::erp;
  erp.url = "http://127.0.0.1:9/unused";
  erp.batch = 100;
  auto mes = erp;
  mes.system = System::mes;
  mes.limits.concurrency = 4;
  const auto made =
      rest_adapter::start(schema_model::built_in(), {erp, mes}, {.allow_loopback = true});
  BOOST_REQUIRE(made);
  BOOST_TEST((*made)->limits("hamburg", System::erp).concurrency == 100u);
  BOOST_TEST((*made)->limits("hamburg", System::mes).concurrency == 4u);
}

BOOST_FIXTURE_TEST_CASE(what_waits_goes_together_and_each_has_its_own_answer, batching) {
  system->then(http::response{200, {}, R"({"responses":[
      {"id":"b","status":422,"body":{"detail":"order is closed"}},
      {"id":"a","status":201,"body":{"document":"D-1"}},
      {"id":"c","status":503,"headers":{"Retry-After":"7"}}]})"});
  for (const auto* id : {"a", "b", "c", "d"}) send(id);
  const auto a = results[0].get(), b = results[1].get(), c = results[2].get();
  BOOST_TEST(a.what == verdict::acknowledged);
  BOOST_TEST(a.document == "D-1");
  BOOST_TEST(b.what == verdict::dead);
  BOOST_TEST(b.detail == "HTTP 422: order is closed");
  BOOST_TEST(c.what == verdict::retry);
  BOOST_TEST(c.retry_after_ms == 7'000u);
  BOOST_TEST(results[3].get().what == verdict::acknowledged);  // nobody came to go with it
  const auto seen = system->seen();
  BOOST_REQUIRE_EQUAL(seen.size(), 2u);
  BOOST_TEST(seen[1].target == "/base/inbox");
  const auto& batch = seen[0];
  BOOST_TEST(batch.target == "/base/$batch");
  BOOST_TEST(!batch.has("idempotency-key"));
  BOOST_TEST(webhook_secrets::parse({webhook_secret})
                 ->verify(batch.get("webhook-id"), batch.get("webhook-timestamp"),
                          batch.get("webhook-signature"), batch.body,
                          std::stoll(std::string(batch.get("webhook-timestamp")))));
  const std::vector<std::string> wanted{"a", "b", "c"};
  BOOST_TEST(ids_of(batch) == wanted, boost::test_tools::per_element());
  const auto body = json_value::parse(batch.body);
  BOOST_TEST(body->at("/requests/0/url")->text() == "inbox");
  BOOST_TEST(body->at("/requests/0/method")->text() == "POST");
  BOOST_TEST(body->at("/requests/0/headers/idempotency-key")->text() == "a");
  BOOST_TEST(body->at("/requests/0/headers/correlation-id")->text() == "c-1");
  BOOST_TEST(body->at("/requests/0/body/data/batch")->text() == "PMP-0001");
}

BOOST_FIXTURE_TEST_CASE(holds_and_what_has_failed_before_go_alone, batching) {
  send("again", [](attempt& a) { a.attempt = 2; });
  send("hold", [](attempt& a) { a.lane = Lane::hold; });
  for (auto& r : results) BOOST_TEST(r.get().what == verdict::acknowledged);
  for (const auto& r : system->seen()) BOOST_TEST(r.target == "/base/inbox");
}

BOOST_FIXTURE_TEST_CASE(a_message_that_cannot_be_said_leaves_the_others, batching) {
  system->then(http::response{
      200, {}, R"({"responses":[{"id":"a","status":200},{"id":"b","status":200}]})"});
  send("a");
  send("damaged", [](attempt& a) { a.body = std::make_shared<const bytes>(bytes{1, 2, 3}); });
  send("b");
  BOOST_TEST(results[0].get().what == verdict::acknowledged);
  BOOST_TEST(results[1].get().what == verdict::dead);
  BOOST_TEST(results[2].get().what == verdict::acknowledged);
  BOOST_TEST(system->seen().size() == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_refused_batch_says_nothing_of_its_messages_nor_of_the_endpoint,
                        batching) {
  system->then(http::response{404, {}, "no such function"});
  send("a");
  send("b");
  for (auto& result : results) {
    const auto r = result.get();
    BOOST_TEST(r.what == verdict::retry);
    BOOST_TEST(!r.tried);
    BOOST_TEST(r.detail == "HTTP 404: not a batch response");
  }
}

BOOST_FIXTURE_TEST_CASE(a_request_that_fails_for_all_counts_once, batching) {
  system->then(http::response{500, {}, R"({"detail":"dump"})"});
  for (const auto* id : {"a", "b", "c"}) send(id);
  int tried = 0;
  for (auto& result : results) {
    const auto r = result.get();
    BOOST_TEST(r.what == verdict::retry);
    BOOST_TEST(r.detail == "HTTP 500: dump");
    BOOST_TEST(!r.answered);  // that was not about this message
    tried += r.tried;
  }
  BOOST_TEST(tried == 1);
}

BOOST_AUTO_TEST_CASE(bad_answers_to_a_batch_lose_nothing) {
  const std::vector<std::string_view> ids{"a", "b"};
  for (const long status : {0l, 408l, 410l, 425l, 429l, 500l, 503l})
    BOOST_CHECK(read_batch({status, "", ""}, ids).how == batch_end::failed);
  for (const long status : {302l, 400l, 404l, 413l, 501l})
    BOOST_CHECK(read_batch({status, "", ""}, ids).how == batch_end::refused);
  for (const std::string body : {"", "[]", "{}", "x", R"({"responses":7})"})
    BOOST_CHECK(read_batch({200, "", body}, ids).how == batch_end::refused);
  for (const std::string body :
       {R"({"responses":[]})", R"({"responses":[7,{"id":"b"},{"id":"a","status":"x"}]})",
        R"({"responses":[{"id":"a","status":7},{"id":"z","status":200}]})"}) {
    const auto answer = read_batch({200, "", body}, ids);
    BOOST_CHECK(answer.how == batch_end::heard);
    BOOST_REQUIRE_EQUAL(answer.parts.size(), 2u);
    for (const auto& a : answer.parts) {
      BOOST_TEST(a.status == 0, body);
      BOOST_TEST(!a.failure.empty(), body);
    }
  }
}

BOOST_AUTO_TEST_CASE(batches_shrink_when_they_fail_and_grow_again) {
  batch_size::clock::time_point now;
  batch_size size(32);
  const auto sent = [&](batch_end how) { size.learn(size.at(now), how, now); };
  BOOST_TEST(size.at(now) == 32u);
  sent(batch_end::failed);
  sent(batch_end::failed);
  BOOST_TEST(size.at(now) == 8u);
  size.learn(1, batch_end::heard, now);  // a single one says nothing of eight
  BOOST_TEST(size.at(now) == 8u);
  for (int i = 0; i < 10; ++i) sent(batch_end::failed);
  BOOST_TEST(size.at(now) == 1u);
  sent(batch_end::heard);
  BOOST_TEST(size.at(now) == 2u);
  for (int i = 0; i < 100; ++i) sent(batch_end::heard);
  BOOST_TEST(size.at(now) == 32u);
  sent(batch_end::refused);
  BOOST_TEST(size.at(now) == 1u);
  now += batch_size::refused_for;
  BOOST_TEST(size.at(now) == 32u);
}

BOOST_AUTO_TEST_CASE(the_simulated_erp_acts_once_on_each_message_of_a_batch) {
  simulator::settings s;
  s.system = "erp";
  s.host = "127.0.0.1";
  s.secrets = {webhook_secret};
  auto erp = simulator::service::start(s);
  BOOST_REQUIRE_MESSAGE(erp, (erp ? "" : erp.error().detail));
  rest_endpoint to;
  to.system = System::erp;
  to.url = "http://127.0.0.1:" + std::to_string((*erp)->port());
  to.secrets = {webhook_secret};
  to.batch = 20;
  auto adapter = rest_adapter::start(schema_model::built_in(), {to}, {.allow_loopback = true});
  BOOST_REQUIRE(adapter);
  std::vector<std::future<attempt_result>> results;
  for (int i = 0; i < 200; ++i) {
    auto a = hold_attempt();
    a.id = "msg_" + std::to_string(i % 100);  // each comes twice
    results.push_back(begun(**adapter, std::move(a)));
  }
  std::vector<std::string> documents;
  for (auto& r : results) {
    auto out = r.get();
    BOOST_TEST(out.what == verdict::acknowledged, out.detail);
    BOOST_TEST(!out.document.empty());
    documents.push_back(std::move(out.document));
  }
  for (std::size_t i = 0; i < 100; ++i) BOOST_TEST(documents[i] == documents[i + 100]);
}

BOOST_FIXTURE_TEST_CASE(a_partial_answer_is_continued_at_its_link, batching) {
  system->then(
      http::response{200, {}, R"({"responses":[{"id":"a","status":200}],"@nextLink":"more?t=1"})"});
  system->then(http::response{200, {}, R"({"responses":[{"id":"b","status":429,
      "headers":{"retry-after":"Fri, 01 Jan 2100 00:00:00 GMT"}}]})"});
  for (const auto* id : {"a", "b", "c"}) send(id);
  BOOST_TEST(results[0].get().what == verdict::acknowledged);
  BOOST_TEST(results[1].get().retry_after_ms == 3'600'000u);
  BOOST_TEST(results[2].get().unknown);
  BOOST_TEST(system->seen().at(1).target == "/base/more?t=1");
}

BOOST_FIXTURE_TEST_CASE(a_request_is_not_resent_when_a_reused_connection_closes, batching) {
  BOOST_TEST(outcome_of(*adapter, hold_attempt()).what == verdict::acknowledged);
  system->then([](http::exchange& e) { e.drop(); });
  BOOST_TEST(outcome_of(*adapter, hold_attempt()).unknown);
  BOOST_TEST(system->seen().size() == 2u);
}

BOOST_AUTO_TEST_CASE(only_an_empty_lookup_allows_a_resend) {
  mapped_request request;
  request.lookup.document_pointer = "/items/0/number";
  const auto read = [&](long status, const char* body) {
    return verdict_of_lookup({status, "", body}, request);
  };
  BOOST_TEST(read(200, R"({"items":[{"number":7}]})").value().document == "7");
  BOOST_TEST(!read(200, R"({"items":[],"count":0})"));
  BOOST_TEST(!read(404, ""));
  BOOST_TEST(read(404, "<html>").value().what == verdict::retry);
  for (const auto* unclear :
       {"<html>", R"({"items":[{"no":7}]})", R"({"value":[]})", R"({"items":[],"error":"busy"})"})
    BOOST_TEST(read(200, unclear).value().what == verdict::retry, unclear);
  for (const long status : {0, 400, 401, 410, 500})
    BOOST_TEST(read(status, "{}").value().what == verdict::retry, status);
}
