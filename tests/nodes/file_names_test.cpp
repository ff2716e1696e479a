// layer: nodes
// The names of outbound files, and the listings of SFTP servers. connectors/file_transports_test.py
// has the rest, against real servers.
#define BOOST_TEST_MODULE file_names
#include "nodes/adapters/folder/file_names.hpp"

#include <boost/test/unit_test.hpp>

#include "nodes/adapters/sftp/sftp_listing.hpp"

using namespace millrace;
using namespace millrace::transports;

namespace {

transports::request message_to(std::string target, std::string id = "msg_1") {
  return {.target = std::move(target),
          .media_type = "application/soap+xml; charset=utf-8",
          .id = std::move(id),
          .created_at = *timestamp::parse("2030-01-31T12:00:00Z"),
          .number = 42};
}

}  // namespace

BOOST_AUTO_TEST_CASE(the_default_name_has_time_number_id_and_format) {
  BOOST_TEST(*folder::file_name_of(message_to("")) == "20300131T120000Z-000000000042-msg_1.xml");
  BOOST_TEST(*folder::file_name_of(message_to("/", "a/b")) ==
             "20300131T120000Z-000000000042-a%2Fb.xml");
}

BOOST_AUTO_TEST_CASE(values_are_decoded_unless_they_would_change_the_path) {
  BOOST_TEST(*folder::file_name_of(message_to("/out/L%201%C3%BC.csv")) == "out/L 1ü.csv");
  BOOST_TEST(*folder::file_name_of(message_to("/a%2F..%5C%3A%0D.csv")) == "a%2F..%5C%3A%0D.csv");
}

BOOST_AUTO_TEST_CASE(a_name_may_not_leave_the_folder_or_reach_the_records) {
  for (const std::string target : {"/../a", "/a/../../b", "/%2E%2E/a", "//etc/a", "/a/", "/a\\b",
                                   "/a\nb", "/.millrace/a.sent", "/%FF"})
    BOOST_TEST(!folder::file_name_of(message_to(target)), target);
  BOOST_TEST(folder::file_name_of(message_to(std::string(200, 'a'))).has_value());
  BOOST_TEST(!folder::file_name_of(message_to(std::string(201, 'a'))));
}

BOOST_AUTO_TEST_CASE(messages_with_one_file_name_have_different_records) {
  BOOST_TEST(folder::record_name_of(message_to("", "a"), "HOLD.csv") !=
             folder::record_name_of(message_to("", "b"), "HOLD.csv"));
}

BOOST_AUTO_TEST_CASE(the_record_of_a_b2mml_file_keeps_the_name_of_earlier_versions) {
  const std::string name = "20300131T120000Z-000000000042-SyncMaterialLot-msg_1.xml";
  BOOST_TEST(folder::record_name_of(message_to(name), name) == name);
}

BOOST_AUTO_TEST_CASE(a_marker_replaces_only_the_files_own_extension) {
  BOOST_TEST(folder::marker_of("a.d/b.c.xml", "{stem}.ok") == "a.d/b.c.ok");
  BOOST_TEST(folder::marker_of("a.d/b", "{stem}.ok") == "a.d/b.ok");
  BOOST_TEST(folder::marker_of("b.xml", "{name}.ok") == "b.xml.ok");
  for (const auto* wrong : {".ok", "{name}", "{name}/ok", "{name}{stem}"})
    BOOST_TEST(!folder::is_marker_pattern(wrong), wrong);
}

BOOST_AUTO_TEST_CASE(a_listing_gives_the_regular_files) {
  const auto names = sftp::files_in_listing(
      "drwxr-xr-x    2 erp      erp          4096 Jan  4 13:50 archive\n"
      "lrwxrwxrwx    1 erp      erp             5 Jan  4 13:50 link -> a.csv\n"
      "-rw-r--r--    1 1001     1001           12 Jan  4 13:50 a.csv\n"
      "-rw-r--r--    1 erp      domain users    0 Dec 24  2029  1 Jan 2 2030.csv\n"
      "-rwxr--r--   1        -        -     5 Jan 14 09:05 b.xml\n");
  const std::vector<std::string> expected{"a.csv", " 1 Jan 2 2030.csv", "b.xml"};
  BOOST_TEST(*names == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(a_file_in_another_form_is_an_error_and_is_not_left_out) {
  const auto names = sftp::files_in_listing("-rw-r--r-- erp 12 2030-01-04 a.csv\n");
  BOOST_REQUIRE(!names);
  BOOST_TEST(names.error().detail.ends_with("2030-01-04 a.csv"));
}
