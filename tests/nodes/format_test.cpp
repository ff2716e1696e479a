// layer: nodes
// Formats: exact bytes, round trips with hostile values, errors with their places, and the
// templates that use formats. connectors/formats_test.py compares with other readers and writers.
#define BOOST_TEST_MODULE format
#include <rapidcheck.h>
#include <boost/test/unit_test.hpp>

#include "nodes/adapters/format/embedded.hpp"
#include "nodes/adapters/mapping/mapping_template.hpp"
#include "schemas/text.hpp"

using namespace millrace;

namespace {

json_value json(const std::string& text) {
  const auto list = json_value::parse('[' + text + ']', 128);
  BOOST_REQUIRE_MESSAGE(list, text);
  return list->items().front();
}

formats::format_ptr format_for(const std::string& content) {
  const auto found = formats::format_of(json(content));
  BOOST_REQUIRE_MESSAGE(found, (found ? "" : found.error().detail));
  return *found;
}

std::string described(const error& failure) { return failure.code + ": " + failure.detail; }

std::string written(const std::string& content, const std::string& tree) {
  const auto bytes = format_for(content)->encode(json(tree));
  return bytes ? *bytes : described(bytes.error());
}

std::string read_as(const std::string& content, const std::string& bytes) {
  const auto tree = format_for(content)->decode(bytes);
  return tree ? tree->dump() : described(tree.error());
}

/// "LINE:RECORD " for each record, and then the paths outside them.
std::string records_in(const std::string& content, const std::string& bytes,
                       const std::string& pointer = "") {
  std::string out;
  const auto outside =
      format_for(content)->read_records(bytes, pointer, [&](json_value record, std::size_t line) {
        out += std::to_string(line) + ':' + record.dump() + ' ';
        return result<void>();
      });
  if (!outside) return described(outside.error());
  for (const auto& path : *outside) out += path;
  return out;
}

std::string wrong_options(const std::string& content) {
  std::vector<finding> findings;
  formats::check_content("/content", json(content), findings);
  std::string out;
  for (const auto& one : findings) out += (out.empty() ? "" : " ") + one.pointer;
  return out;
}

boost::test_tools::predicate_result has(const std::string& text, const std::string& part) {
  boost::test_tools::predicate_result out(text.find(part) != std::string::npos);
  out.message() << '"' << part << "\" is not in: " << text;
  return out;
}

std::string in_envelope(const std::string& parts) {
  return R"(<e:Envelope xmlns:e="http://schemas.xmlsoap.org/soap/envelope/">)" + parts +
         "</e:Envelope>";
}

const std::string bare_xml = R"({"format":"xml","declaration":false})";
const std::string order_lines = R"({"format":"fixed","line_end":"lf","type_field":"type","types":{
  "H":[{"name":"type","width":1},{"name":"order","width":6,"pad":"0"}],
  "I":[{"name":"type","width":1},{"name":"lot","width":5},{"width":1},
       {"name":"quantity","width":7,"decimals":2}],
  "T":[{"name":"type","width":1},{"name":"count","width":3,"align":"right"}]})";

/// Pieces of each format's syntax, between letters, because readers trim values.
std::string hostile_text(bool has_line_breaks = true) {
  std::vector<std::string> pieces{
      "<", ">", "&",  "&amp;", "&#10;", "]]>", "<![CDATA[", "<!--", "<?xml ", "\"", "\"\"",
      "'", ",", ";",  "|",     "=",     "+",   "%",         "%41",  " ",      "\\", "ä",
      "€", "😀", "日", "0",     "-",     "{",   "}",         "/",    "</a>"};
  if (has_line_breaks) pieces.insert(pieces.end(), {"\n", "\r", "\r\n", "\t"});
  std::string out = "x";
  for (const auto& piece : *rc::gen::resize(
           12, rc::gen::container<std::vector<std::string>>(rc::gen::elementOf(pieces))))
    out += piece;
  return out + 'y';
}

json_value hostile_element(int depth) {
  if (depth == 0 || *rc::gen::inRange(0, 3) == 0) return hostile_text();
  json_value out;
  if (*rc::gen::arbitrary<bool>()) out.set("@id", hostile_text());
  out.set("one", hostile_element(depth - 1));
  if (*rc::gen::arbitrary<bool>())
    out.set("größe", json_value::make_array({hostile_element(depth - 1), hostile_element(0)}));
  if (*rc::gen::arbitrary<bool>()) out.set("#text", hostile_text());
  return out;
}

json_value hostile_rows(bool has_line_breaks) {
  auto out = json_value::make_array();
  for (auto count = *rc::gen::inRange(1, 5); count > 0; --count)
    out.push(json_value::make_object(
        {{"a", hostile_text(has_line_breaks)}, {"b", hostile_text(has_line_breaks)}}));
  return out;
}

void check_round_trip(const std::string& content, const std::function<json_value()>& make) {
  const auto format = format_for(content);
  BOOST_TEST(rc::check(content,
                       [&] {
                         const auto tree = make();
                         const auto bytes = format->encode(tree);
                         RC_ASSERT(bytes.has_value());
                         const auto again = format->decode(*bytes);
                         RC_ASSERT((again ? again->dump() : again.error().detail) == tree.dump());
                         const auto field = format->encode_field(tree);
                         RC_ASSERT(field && is_utf8(*field));
                         const auto inner = format->decode_field(*field);
                         RC_ASSERT(inner && *inner == tree);
                       }),
             content);
}

std::string rendered_with(const std::string& node, const private_values* values = nullptr) {
  const auto file = json(R"({"login":{},"tables":{"units":{"KG":"KGM"}}})");
  const auto message = json(R"({"lot":"A&B","xml":"<O><ID>7</ID><U a=\"1\">KG</U><E/></O>",
                               "b64":"w6Q=","none":""})");
  template_renderer render(file, message, {});
  if (values != nullptr) render.use_private(*values);
  const auto out = render.body(json(node), nullptr);
  return !out ? described(out.error()) : *out ? (**out).dump() : "left out";
}

}  // namespace

BOOST_AUTO_TEST_CASE(xml_is_written_in_the_order_of_the_tree) {
  BOOST_TEST(written(R"("xml")", R"({"a":"1 < 2 & ä"})") ==
             "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<a>1 &lt; 2 &amp; ä</a>");
  BOOST_TEST(written(bare_xml, R"({"a":{"z":1.50,"@id":"\"ä\n","@no":null,"e":"","o":{},"n":[],
                                        "r":[true,[{"@u":"KG","#text":2}]]}})") ==
             R"(<a id="&quot;ä&#10;"><z>1.50</z><e/><o/><r>true</r><r u="KG">2</r></a>)");
  BOOST_TEST(written(bare_xml, R"({"a":null})") ==
             R"(<a xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:nil="true"/>)");
}

BOOST_AUTO_TEST_CASE(xml_has_namespaces) {
  const std::string options = R"({"format":"xml","declaration":false,"namespace":"urn:a")";
  BOOST_TEST(written(options + R"(,"namespaces":{"b":"urn:b"}})",
                     R"({"r":{"b:c":{"@b:d":1},"e":{"@xmlns":"urn:e"}}})") ==
             R"(<r xmlns="urn:a" xmlns:b="urn:b"><b:c b:d="1"/><e xmlns="urn:e"/></r>)");
  BOOST_TEST(written(options + R"(,"qualified":false})", R"({"r":{"c":1}})") ==
             R"(<tns:r xmlns:tns="urn:a"><c>1</c></tns:r>)");
  BOOST_TEST(has(written(bare_xml, R"({"r":{"p:a":{"@xmlns:p":"urn:p"},"p:b":1}})"),
                 "the value at /r/p:b has a prefix"));
}

BOOST_AUTO_TEST_CASE(what_xml_cannot_hold_is_an_error_with_its_pointer) {
  for (const auto& [tree, place] : std::vector<std::pair<std::string, std::string>>{
           {R"({"a":{"b":["x","\u0001"]}})", "/a/b/1 has a character"},
           {R"({"a":{"@b":"\u0000"}})", "/a/@b has a character"},
           {R"({"a":{"#text":"\uffff"}})", "/a/#text has a character"},
           {R"({"a":{"@b":[1]}})", "/a/@b must be a single value"},
           {R"({"a":{"b c":1}})", "/a/b c has a name"},
           {R"({"a":{"b><c":1}})", "/a/b><c has a name"},
           {R"({"a":1,"b":2})", "one member"},
           {R"({"a":[1,2]})", "one member"}})
    BOOST_TEST(has(written(bare_xml, tree), place));
  BOOST_TEST(has(written(R"("soap")", R"({"Op":{"a":"\u0001"}})"), "the value at /Op/a has"));
  BOOST_TEST(has(written(R"("soap")", R"({"Header":{"a":"\u0001"}})"), "at /Header/a has"));
}

BOOST_AUTO_TEST_CASE(xml_nests_64_levels_in_both_directions) {
  std::string tree = "\"x\"";
  for (int i = 0; i < 64; ++i) tree = "{\"a\":" + tree + '}';
  const auto text = written(bare_xml, tree);
  BOOST_TEST(read_as(bare_xml, text) == tree);
  BOOST_TEST(has(written(bare_xml, "{\"a\":" + tree + '}'), "deeper than 64"));
  BOOST_TEST(has(read_as(bare_xml, "<a>" + text + "</a>"), "deeper than 64"));
}

BOOST_AUTO_TEST_CASE(xml_is_read_without_prefixes_and_never_with_a_doctype) {
  const std::string text = R"(<n:a xmlns:n="urn:n"><b u="kg"> 2 </b><c>1</c><d/><d>x</d></n:a>)";
  BOOST_TEST(read_as(R"("xml")", text) ==
             R"({"a":{"b":{"@u":"kg","#text":"2"},"c":"1","d":["","x"]}})");
  BOOST_TEST(has(read_as(R"({"format":"xml","lists":["c","d"]})", text), R"("c":["1"],"d":["",)"));
  BOOST_TEST(read_as(R"("xml")", "\n<!DOCTYPE a [<!ENTITY e \"x\">]><a>&e;</a>") ==
             "document.invalid: Line 2: a DOCTYPE is not allowed; remove it.");
  BOOST_TEST(has(read_as(R"("xml")", "<a><b>1</b>"), "document.incomplete"));
  BOOST_TEST(has(read_as(R"("xml")", ""), "document.incomplete"));
}

BOOST_AUTO_TEST_CASE(many_different_names_still_repeat) {
  std::string form;
  for (int round = 0; round < 2; ++round)
    for (int i = 0; i < 40; ++i)
      form += 'n' + std::to_string(i) + '=' + std::to_string(round) + '&';
  const auto tree = json(read_as(R"("form")", form));
  BOOST_TEST(tree.members().size() == 40U);
  for (const auto& member : tree.members()) BOOST_TEST(member.value.dump() == R"(["0","1"])");
}

BOOST_AUTO_TEST_CASE(an_encoding_never_drops_a_character) {
  const std::string latin = R"({"encoding":"ISO-8859-1","format":)";
  BOOST_TEST(written(latin + R"("xml"})", R"({"a":"ä€😀"})") ==
             "<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?>\n<a>\xE4&#8364;&#128512;</a>");
  BOOST_TEST(has(written(latin + R"("xml"})", R"({"a":{"日":1}})"), "/a/日 has a character"));
  BOOST_TEST(has(written(latin + R"("csv"})", R"([{"a":"ä"},{"a":"€"}])"), "/1/a has a character"));
  BOOST_TEST(has(read_as(R"("csv")", "a\nb\n\xE4x\n"), "Line 3: the text is not UTF-8"));
  BOOST_TEST(read_as(latin + R"("csv"})", "a\n\xE4\n") == R"([{"a":"ä"}])");
  BOOST_TEST(written(R"({"format":"text","byte_order_mark":true})", R"("a")") ==
             "\xEF\xBB\xBF"
             "a");
  BOOST_TEST(format_for(latin + R"("csv"})")->media_type() == "text/csv; charset=ISO-8859-1");
}

BOOST_AUTO_TEST_CASE(the_declaration_of_an_inner_document_does_not_decide_the_encoding) {
  const std::string inner = R"(<?xml version="1.0" encoding="ISO-8859-1"?><b>ä</b>)";
  const auto outer = json(read_as(R"("xml")", "<a><![CDATA[" + inner + "]]></a>"));
  BOOST_TEST(formats::decode_fields(outer, json(R"({"/a":"xml"})"))->dump() ==
             R"({"a":{"b":"ä"}})");
}

BOOST_AUTO_TEST_CASE(soap_has_the_body_at_the_top_and_the_header_first) {
  const std::string content = R"({"format":"soap","namespace":"urn:l","action":"urn:l/Hold"})";
  const auto text = written(content, R"({"Hold":{"lot":"L"},"Header":{"Token":"t"}})");
  BOOST_TEST(has(text, R"(<soap:Header><Token xmlns="urn:l">t</Token></soap:Header><soap:Body>)"
                       R"(<Hold xmlns="urn:l"><lot>L</lot></Hold></soap:Body></soap:Envelope>)"));
  BOOST_TEST(read_as(content, text) == R"({"Hold":{"lot":"L"},"Header":{"Token":"t"}})");
  BOOST_TEST(format_for(content)->headers().at(0).second == "\"urn:l/Hold\"");
  BOOST_TEST(format_for(R"({"format":"soap12","action":"a"})")->media_type() ==
             "application/soap+xml; action=\"a\"; charset=utf-8");
  BOOST_TEST(read_as(content, in_envelope("<e:Header/><e:Body/>")) == "{}");
  BOOST_TEST(has(read_as(content, "<html><Body/></html>"), "<html> is not a SOAP envelope"));
}

BOOST_AUTO_TEST_CASE(faults_of_both_versions_say_who_is_to_blame) {
  for (const auto* name : {R"("soap")", R"({"format":"soap12","namespace":"urn:a"})"})
    for (const bool is_senders : {true, false}) {
      const auto bytes = format_for(name)->encode_fault({is_senders, "a < b\x01."});
      const auto reader = format_for(R"("soap")");
      const auto fault = reader->fault_in(*reader->decode(bytes.value())).value();
      BOOST_TEST(fault.is_senders == is_senders);
      BOOST_TEST(fault.reason == "a < b .");
    }
  const auto soap = format_for(R"("soap")");
  const auto fault_with = [&](const std::string& code) {
    return soap->fault_in(json(R"({"Fault":{"faultcode":")" + code + R"("}})")).value();
  };
  BOOST_TEST(fault_with("s:Client.UnknownLot").is_senders);
  BOOST_TEST(!fault_with("s:Server.userException").is_senders);
  BOOST_TEST(!fault_with("my:ClientTableLocked").is_senders);
  BOOST_TEST(!soap->fault_in(json(R"({"Response":{"Fault":"none"}})")));
  BOOST_TEST(!format_for(R"("xml")")->encode_fault({}));
}

BOOST_AUTO_TEST_CASE(records_are_none_one_or_several_but_never_a_fault) {
  const auto page = [](const std::string& body) {
    return records_in(
        R"("soap")", in_envelope("<e:Header><P>secret</P></e:Header><e:Body>" + body + "</e:Body>"),
        "/R/Row");
  };
  BOOST_TEST(page("<R/>") == "");
  BOOST_TEST(page("<R><Row>1</Row></R>") == "1:\"1\" ");
  BOOST_TEST(page("<R><Row>1</Row>\n<Row>2</Row><N>5</N></R>") == "1:\"1\" 2:\"2\" /R/N");
  BOOST_TEST(page("<e:Fault><faultstring>down</faultstring></e:Fault>") ==
             "document.invalid: The message is a SOAP fault: down");
  BOOST_TEST(has(page("<Other>1</Other>"), "has no element at"));
  BOOST_TEST(records_in(R"("json")", R"({"n":1,"Rows":[1,2]})", "/Rows") == "0:1 0:2 /n");
  BOOST_TEST(records_in(R"("json")", R"({"Rows":[1,2]})", "/rows") == "0:1 0:2 ");
  BOOST_TEST(records_in(R"("json")", R"({"a":1})") == "0:{\"a\":1} ");
  BOOST_TEST(has(records_in(R"("json")", R"({"a":1})", "/rows"), "nothing at /rows"));
  BOOST_TEST(records_in(R"("csv")", "a;b\n\n1;\n") == "3:{\"a\":\"1\"} ");
}

BOOST_AUTO_TEST_CASE(json_may_be_a_single_value) {
  BOOST_TEST(read_as(R"("json")", " 42\n") == "42");
  for (const auto* text : {"1,2", "1],[2", "OK", "{\"a\":}"})
    BOOST_TEST(has(read_as(R"("json")", text), "document.invalid"));
}

BOOST_AUTO_TEST_CASE(csv_takes_objects_and_lists) {
  BOOST_TEST(written(R"("csv")", R"([{"a":1},{"b":"x,\"y\"","a":null}])") ==
             "a,b\r\n1,\r\n,\"x,\"\"y\"\"\"\r\n");
  const std::string options = R"({"format":"csv","separator":";","line_end":"lf")";
  BOOST_TEST(written(options + R"(,"columns":["b","a"],"quoting":"all"})", R"({"a":1})") ==
             "\"b\";\"a\"\n\"\";\"1\"\n");
  BOOST_TEST(written(options + R"(,"last_line_end":false})", R"([["H",1],[["I",2,3]],[],["T"]])") ==
             "H;1\nI;2;3\nT");
  BOOST_TEST(read_as(options + R"(,"header":false})", "H;1\nI;;3") ==
             R"([["H","1"],["I","","3"]])");
  BOOST_TEST(
      has(written(options + R"(,"columns":["a"]})", R"([{"a":1,"b":2}])"), "/0/b is not among"));
  BOOST_TEST(has(written(options + R"(,"quoting":"none"})", R"({"a":"1;2"})"), "/a has a separ"));
  BOOST_TEST(has(written(options + R"(,"header":false})", R"({"a":1})"), "needs \"columns\""));
  BOOST_TEST(has(written(R"("csv")", R"({"a":{"b":1}})"), "/a must be a single value"));
  BOOST_TEST(has(read_as(R"("csv")", "a,b\n1,2\n1,2,3\n"), "Line 3: 3 fields"));
  BOOST_TEST(has(read_as(options + R"(,"header":false,"columns":["a","b"]})", "1;2\n1"),
                 "Line 2: 1 fields"));
}

BOOST_AUTO_TEST_CASE(fixed_width_has_several_types_of_line) {
  const std::string text = "H000042\nIL-ä   0001250\nIL2    -000005\nT  2\n";
  const std::string items = R"({"type":"I","lot":"L-ä","quantity":12.5},)"
                            R"({"type":"I","lot":"L2","quantity":-0.05})";
  const std::string head = R"([{"type":"H","order":"42")", end = R"({"type":"T","count":"2"}])";
  BOOST_TEST(written(order_lines + '}', head + "},[" + items + "]," + end) == text);
  BOOST_TEST(read_as(order_lines + '}', text) == head + "}," + items + ',' + end);
  const auto nested = order_lines + R"(,"nest":{"I":"H"}})";
  const auto tree = head + ",\"I\":[" + items + "]}," + end;
  BOOST_TEST(read_as(nested, text) == tree);
  BOOST_TEST(written(nested, tree) == text);
  BOOST_TEST(written(nested, R"({"type":"H","I":{"lot":"A"}})") == "H      \nIA            \n");
  BOOST_TEST(has(read_as(nested, "H000042\nT  0\nIL2\n"), "Line 3: a line of type I must follow"));
  BOOST_TEST(read_as(order_lines + '}', "IL2    000005-\r\nIL3\r\n\x1A") ==
             R"([{"type":"I","lot":"L2","quantity":-0.05},{"type":"I","lot":"L3"}])");
}

BOOST_AUTO_TEST_CASE(a_trailer_counts_its_lines) {
  const std::string counted = R"({"format":"fixed","type_field":"t","types":{
    "I":[{"name":"t","width":1}],
    "T":[{"name":"t","width":1},{"name":"n","width":2,"counts":["I"]}]}})";
  for (const auto* whole : {"I\nI\nT02\n", "I\nT1\nI\nI\nT2\n", "T0\n", "T1\nI\n"})
    BOOST_TEST(read_as(counted, whole).starts_with('['));
  BOOST_TEST(has(read_as(counted, "I\nT4\n"), "has 1 lines of type I, but the field n"));
  BOOST_TEST(has(read_as(counted, "I\nI\n"), "of its T lines counts 0"));
}

BOOST_AUTO_TEST_CASE(a_fixed_width_value_is_never_cut_or_rounded) {
  for (const auto& [members, place] : std::vector<std::pair<std::string, std::string>>{
           {R"("lot":"ABCDEF")", "/0/lot needs 6 characters, but its field has 5"},
           {R"("quantity":"100000")", "/0/quantity needs 8 characters"},
           {R"("quantity":"1.005")", "/0/quantity has more than 2 decimals"},
           {R"("quantity":"1,5")", "/0/quantity is not a decimal"},
           {R"("lot":"A\nB")", "/0/lot has a line break"},
           {R"("order":1)", "/0/order is not among"}})
    BOOST_TEST(has(written(order_lines + '}', R"([{"type":"I",)" + members + "}]"), place));
  for (const auto& [text, place] : std::vector<std::pair<std::string, std::string>>{
           {"H000042\nIL2    00012", "Line 2: the field quantity at column 8 is cut off"},
           {"IL2    0012.50", "Line 1: the field quantity at column 8 must be digits"},
           {"H0000421", "Line 1: it goes on after column 7"},
           {"X", "Line 1: its type is none of H, I, T"}})
    BOOST_TEST(has(read_as(order_lines + '}', text), place));
}

BOOST_AUTO_TEST_CASE(forms_text_and_base64) {
  BOOST_TEST(written(R"("form")", R"({"a b":"1+1=ä","r":[1,2],"n":null})") ==
             "a%20b=1%2B1%3D%C3%A4&r=1&r=2");
  BOOST_TEST(read_as(R"("form")", "a=1+2&&b&a=%41\n") == R"({"a":["1 2","A"],"b":""})");
  BOOST_TEST(has(read_as(R"("form")", "a=1&b=%E4"), "column 5 is not UTF-8"));
  BOOST_TEST(written(R"("text")", R"(["a",["b"]])") == "a\r\nb\r\n");
  BOOST_TEST(written(R"("base64")", R"("ä")") == "w6Q=");
  BOOST_TEST(read_as(R"("base64")", "w6\r\nQ=\n") == "\"ä\"");
  BOOST_TEST(has(read_as(R"("base64")", "w6Q=*"), "not base64 at character 5"));
}

BOOST_AUTO_TEST_CASE(a_tree_is_limited_but_a_stream_of_records_is_not) {
  const std::string content = R"({"format":"csv","header":false})";
  std::string text;
  for (int i = 0; i < 1001; ++i) text += '1' + std::string(998, ',') + '\n';
  BOOST_TEST(has(read_as(content, text), "request.too_large"));
  std::size_t count = 0;
  BOOST_TEST(format_for(content)
                 ->read_records(text, "",
                                [&](const json_value&, std::size_t) {
                                  ++count;
                                  return result<void>();
                                })
                 .has_value());
  BOOST_TEST(count == 1001U);
}

BOOST_AUTO_TEST_CASE(each_wrong_option_is_named) {
  for (const auto& [content, places] : std::vector<std::pair<std::string, std::string>>{
           {R"("yaml")", "/content"},
           {R"({"separator":";"})", "/content/format"},
           {R"({"format":"csv","separator":";;","seperator":1})",
            "/content/separator /content/seperator"},
           {R"({"format":"csv","columns":["a","a"]})", "/content/columns"},
           {R"({"format":"xml","encoding":"ascii//IGNORE"})", "/content/encoding"},
           {R"({"format":"xml","namespaces":{"a b":"urn:a"}})", "/content/namespaces/a b"},
           {R"({"format":"soap","action":"a\r\nX: y"})", "/content/action"},
           {R"("fixed")", "/content"},
           {R"({"format":"fixed","fields":[{"name":"a"},{"width":1,"pad":"0","align":"left"}]})",
            "/content/fields/0/width /content/fields/1/align"},
           {order_lines + R"(,"nest":{"I":"H","H":"I","X":"H"}})",
            "/content/nest/H /content/nest/X"}})
    BOOST_TEST(wrong_options(content) == places);
}

BOOST_AUTO_TEST_CASE(a_format_is_built_once) {
  BOOST_TEST(format_for(order_lines + '}') == format_for(order_lines + '}'));
}

BOOST_AUTO_TEST_CASE(hostile_values_come_back_unchanged) {
  const auto element = [] { return json_value::make_object({{"a", hostile_element(3)}}); };
  for (const auto* content :
       {R"("json")", R"("xml")", R"("soap")", R"({"format":"xml","encoding":"UTF-16"})",
        R"({"format":"xml","encoding":"windows-1252","base64":true})",
        R"({"format":"soap12","namespace":"urn:a","qualified":false})"})
    check_round_trip(content, element);
  for (const auto* content :
       {R"("csv")", R"({"format":"csv","separator":"tab","quoting":"all","encoding":"UTF-16LE"})",
        R"({"format":"csv","separator":"|","header":false,"columns":["a","b"]})"})
    check_round_trip(content, [] { return hostile_rows(true); });
  check_round_trip(R"({"format":"fixed","fields":[{"name":"a","width":120},
                       {"name":"b","width":120,"align":"right"}]})",
                   [] { return hostile_rows(false); });
  check_round_trip(R"("form")", [] {
    return json_value::make_object(
        {{hostile_text(), json_value::make_array({hostile_text(), hostile_text()})}});
  });
  check_round_trip(R"("base64")", [] { return json_value(hostile_text()); });
}

BOOST_AUTO_TEST_CASE(implied_decimals_keep_their_value) {
  check_round_trip(R"({"format":"fixed","fields":[{"name":"n","width":20,"decimals":6}]})", [] {
    const auto whole = *rc::gen::inRange(0, 1'000'000'000), part = *rc::gen::inRange(0, 1'000'000);
    const auto number = decimal::parse((*rc::gen::arbitrary<bool>() ? "-" : "") +
                                       std::to_string(whole) + '.' + std::to_string(part));
    return json_value::make_array(
        {json_value::make_object({{"n", json_value::number{number->to_string()}}})});
  });
}

BOOST_AUTO_TEST_CASE(documents_in_fields_are_decoded_in_order) {
  const auto decoded = [](const std::string& tree, const std::string& decode) {
    const auto out = formats::decode_fields(json(tree), json(decode));
    return out ? out->dump() : described(out.error());
  };
  BOOST_TEST(decoded(R"({"rows":[{"XML":"<a>[1]</a>"},{"XML":""},{}]})",
                     R"({"/rows/*/xml":"xml","/rows/*/xml/a":"json"})") ==
             R"({"rows":[{"XML":{"a":[1]}},{"XML":null},{}]})");
  BOOST_TEST(decoded(R"({"r":{"@t":"x","#text":"[1]"},"o":{"a":1}})",
                     R"({"/r/*":"json","/o":"json"})") == R"({"r":[1],"o":{"a":1}})");
  BOOST_TEST(
      has(decoded(R"({"rows":["<a/>","<a></b>"]})", R"({"/rows/*":"xml"})"), "In /rows/1: Line 1"));
}

BOOST_AUTO_TEST_CASE(templates_encode_and_decode) {
  BOOST_TEST(rendered_with(R"({"$encode":{"a":{"$from":"/lot"}},"content":)" + bare_xml +
                           R"(,"namespace":"u"})") == R"("<a xmlns=\"u\">A&amp;B</a>")");
  BOOST_TEST(rendered_with(R"({"$encode":{"$from":"/no","optional":true},"content":"json"})") ==
             "left out");
  BOOST_TEST(has(rendered_with(R"({"$encode":[1],"content":"json","max_length":2})"), "longer"));
  const std::string from = R"({"$from":"/xml","decode":"xml","at":)";
  BOOST_TEST(rendered_with(from + R"("/O/ID","pad":3})") == "\"007\"");
  BOOST_TEST(rendered_with(from + R"("/O/U","table":"units"})") == "\"KGM\"");
  BOOST_TEST(rendered_with(from + R"("/O/E","default":0})") == "0");
  BOOST_TEST(has(rendered_with(from + R"("/O/No"})"), "nothing at /xml/O/No"));
  BOOST_TEST(rendered_with(R"({"$from":"/none","or":"/b64","decode":"base64"})") == "\"ä\"");
  BOOST_TEST(has(rendered_with(R"({"$from":"/lot","decode":"json"})"), "mapping.bad_value: /lot"));
}

BOOST_AUTO_TEST_CASE(secrets_reach_a_request_but_no_preview_error_or_script) {
  const private_values values{json(R"({"key":"s3cret"})"),
                              json(R"({"token":"s3cret","response":{"all":["s3cret"]}})")};
  const std::string uses = R"([{"$secret":"key"},{"$text":"T {/login/token}"},
    {"$encode":{"$text":"u:{/millrace/secrets/key}"},"content":"base64"}])";
  BOOST_TEST(rendered_with(uses, &values) == R"(["s3cret","T s3cret","dTpzM2NyZXQ="])");
  BOOST_TEST(rendered_with(uses, &private_values::hidden()) ==
             R"(["[hidden]","T [hidden]","[hidden]"])");
  BOOST_TEST(has(rendered_with(R"({"$secret":"key"})"), "mapping.missing"));
  BOOST_TEST(rendered_with(R"({"$lua":"type(message.login or millrace.secrets) .. ''"})",
                           &values) == "\"nil\"");
  for (const auto* node :
       {R"({"$from":"/login/token","number":true})", R"({"$from":"/login/token","table":"units"})",
        R"({"$from":"/login/token","decode":"json"})",
        R"({"$text":"{/login/token}","max_length":2})",
        R"({"$each":"/login/response/all","do":{"$from":"@","as":"decimal"}})",
        R"({"$each":"/login/response/all","do":{"$lua":"item"}})"}) {
    const auto outcome = rendered_with(node, &values);
    BOOST_TEST(outcome.starts_with("mapping."), outcome);
    BOOST_TEST(outcome.find("s3cret") == std::string::npos, outcome);
  }
}
