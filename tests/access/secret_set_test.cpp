// layer: nodes
// The rules of the secret set, and the encryption of its values.
#define BOOST_TEST_MODULE secret_set
#include <boost/test/unit_test.hpp>

#include <bit>

#include "actors/system/client_set.hpp"
#include "actors/system/secret_set.hpp"
#include "nodes/services/secrets/key_ring.hpp"
#include "tests/kind_harness.hpp"

using namespace millrace;

namespace {

const auto secrets_route = static_cast<System>(std::countr_zero(actors::client_set::administrator));

std::unique_ptr<secret_set::EncryptedT> some_ciphertext(std::size_t size) {
  auto out = std::make_unique<secret_set::EncryptedT>();
  out->key_id = "k";
  out->text.assign(size, 'A');
  return out;
}

secret_set::PutT put(const std::string& name, std::size_t size = 100) {
  secret_set::PutT c;
  c.name = name;
  c.value = some_ciphertext(size);
  return c;
}

secret_set::StartRotationT start(const std::string& certificate, const std::string& replaces = {}) {
  secret_set::StartRotationT c;
  c.authority = std::make_unique<secret_set::AuthorityT>();
  c.authority->certificate = certificate;
  c.authority->private_key = some_ciphertext(100);
  c.replaces = replaces;
  return c;
}

}  // namespace

BOOST_AUTO_TEST_CASE(the_secret_set_is_gated_and_bounded) {
  testing::given<actors::secret_set> g;
  g.when(put("a"), System::ops).then_refused("secret_set.wrong_route");
  g.rule("feature_level", "3").when(put("a"), secrets_route).then_refused("secret_set.not_enabled");
  g.rule("feature_level", "4");
  constexpr std::size_t size = actors::secret_set::total_bytes_max / 16;
  for (int n = 0; n < 16; ++n) g.when(put(std::to_string(n), size), secrets_route).then_accepted();
  g.when(put("a"), secrets_route).then_refused("secret_set.full");
  g.when(put("0", size), secrets_route).then_event_names({"Stored"});
  secret_set::RemoveT remove;
  remove.name = "0";
  remove.used_by = {"hamburg/erp"};
  g.when(remove, secrets_route).then_refused("secret_set.in_use");
  remove.used_by.clear();
  g.when(remove, secrets_route).then_event_names({"Removed"});
  g.when(remove, secrets_route).then_refused("secret_set.unknown");
  g.when(put("a"), secrets_route).then_accepted();
}

BOOST_AUTO_TEST_CASE(an_announced_authority_is_replaced_only_on_request) {
  testing::given<actors::secret_set> g;
  const secret_set::FinishRotationT finish;
  g.when(start("one"), secrets_route).then_event_names({"RotationStarted"});
  g.when(start("two"), secrets_route).then_accepted().then_nothing();
  g.when(start("two", "one"), secrets_route).then_event_names({"RotationStarted"});
  g.when(finish, secrets_route).then_event_names({"RotationFinished"});
  g.when(finish, secrets_route).then_refused("secret_set.no_rotation");
}

BOOST_AUTO_TEST_CASE(no_value_stays_under_a_retired_key) {
  testing::given<actors::secret_set> g;
  g.when(put("a"), secrets_route).then_accepted();
  secret_set::ChangeKeyT change;
  change.retired_keys = {"k"};
  g.rule("feature_level", "4").when(change, secrets_route).then_refused("secret_set.not_enabled");
  g.rule("feature_level", "5").when(change, secrets_route).then_refused("secret_set.key_retired");
  auto& value = *change.values.emplace_back(std::make_unique<secret_set::ReencryptedT>());
  value.replaces.assign(32, 'A');
  value.value = some_ciphertext(100);
  value.value->key_id = "new";
  g.when(change, secrets_route).then_event_names({"KeyChanged"});
  g.when(put("b"), secrets_route).then_refused("secret_set.key_retired");
  g.when(start("one"), secrets_route).then_refused("secret_set.key_retired");
}

BOOST_AUTO_TEST_CASE(a_value_decrypts_only_unchanged_and_under_its_own_name) {
  secrets::key_ring ring("unused"), other("unused");
  BOOST_TEST(!ring.add("not a key"));
  BOOST_REQUIRE(ring.add(std::string(64, 'a')));
  BOOST_REQUIRE(other.add(std::string(64, 'b')));
  const auto id = ring.keys().begin()->first;
  auto value = ring.encrypt(id, "hunter-2", "erp");
  BOOST_TEST(ring.decrypt(value, "erp").value_or("") == "hunter-2");
  BOOST_TEST(!ring.decrypt(value, "mes").has_value());
  BOOST_TEST(!other.decrypt(value, "erp").has_value());
  BOOST_TEST(ring.encrypt(id, "hunter-2", "erp").text != value.text);
  BOOST_TEST(ring.encrypt(id, "a much longer password", "erp").text.size() == value.text.size());
  value.text[40] = value.text[40] == 'A' ? 'B' : 'A';
  BOOST_TEST(!ring.decrypt(value, "erp").has_value());
}
