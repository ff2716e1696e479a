"""Formats through `millrace mapping try`, judged by other readers and writers: lxml, spyne, csv, struct and urllib."""

import base64
import csv
import io
import json
import pathlib
import re
import struct
import subprocess
import tempfile
import unittest
import urllib.parse

from millrace_cluster import ROOT, run

# Readers trim values, so these have no blank at their ends.
HOSTILE = ["a<b>&amp;\"'c", "]]><!--", "</Lot><Lot>x", "a\r\nb\rc\nd\te", "x;y,z|\"\"", "a=1&b=2+%41", "Größe € 日本 😀", "007"]
WSSE = "http://docs.oasis-open.org/wss/2004/01/oasis-200401-wss-wssecurity-secext-1.0.xsd"
NIL = "{http://www.w3.org/2001/XMLSchema-instance}nil"


def judge(*calls):
    command = ["/usr/bin/python3", "-B", pathlib.Path(__file__).with_name("xml_judges.py")]  # Debian's, which has the modules
    return json.loads(subprocess.check_output(command, input=json.dumps(calls).encode()))


def as_base64(data):
    return base64.b64encode(data).decode()


class Formats(unittest.TestCase):
    def attempt(self, mapping, sample):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "mapping").write_text(json.dumps({"mapping": "m", "version": 1} | mapping))
        (folder / "sample").write_bytes(sample if isinstance(sample, bytes) else json.dumps(sample).encode())
        self.result = run("mapping", "try", folder / "mapping", folder / "sample")
        return [json.loads(line) for line in self.result.stdout.splitlines()]

    def outcome(self, rule, data):
        outcomes = self.attempt({"deliveries": {"*": {"path": ""} | rule}}, {"type": "t", "data": data})
        self.assertEqual(len(outcomes), 1, self.result.stderr)
        return outcomes[0]

    def deliver(self, rule, data):
        outcome = self.outcome(rule, data)
        self.assertIn("body", outcome)
        return outcome["body"]

    def message(self, content, tree):
        return self.deliver({"content": content, "body": {"$from": "/data"}}, tree)

    def encode(self, content, tree):
        """The exact bytes, in any encoding."""
        return base64.b64decode(self.deliver({"body": {"$encode": {"$from": "/data"}, "content": content | {"base64": True}}}, tree))

    def decode(self, content, data):
        return self.deliver({"body": {"$from": "/data", "decode": content | {"base64": True}}}, as_base64(data))

    def test_lxml_reads_our_xml(self):
        content = {"format": "xml", "namespace": "urn:a", "namespaces": {"b": "urn:b"}}
        tree = {"Lots": {"Lot": [{"@b:id": value, "#text": value} for value in HOSTILE], "b:Empty": "", "Nil": None}}
        options = [{}, {"encoding": "ISO-8859-1"}, {"encoding": "UTF-16"}, {"byte_order_mark": True}, {"qualified": False}]
        documents = judge(*(("parse", as_base64(self.encode(content | one, tree))) for one in options))
        for one, document in zip(options, documents, strict=True):
            space = "{urn:a}" if one.get("qualified", True) else ""
            children = [[space + "Lot", {"{urn:b}id": value}, value, []] for value in HOSTILE]
            children += [["{urn:b}Empty", {}, None, []], [space + "Nil", {NIL: "true"}, None, []]]
            self.assertEqual(document, ["{urn:a}Lots", {}, None, children], one)

    def test_we_read_the_xml_of_lxml(self):
        for document in judge(*(("write", HOSTILE, encoding) for encoding in ("UTF-8", "UTF-16", "ISO-8859-1", "ASCII"))):
            self.assertEqual(self.decode({"format": "xml"}, base64.b64decode(document)),
                             {"Lots": {"Lot": [{"@id": value, "#text": value} for value in HOSTILE]}})

    def test_an_external_entity_is_not_read(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "private"
        file.write_text("private text")
        document = f'<!DOCTYPE a [<!ENTITY e SYSTEM "{file.as_uri()}">]><a>&e;</a>'
        outcome = self.outcome({"body": {"$from": "/data", "decode": "xml"}}, document)
        self.assertEqual(outcome["reason"], "mapping.bad_value: /data: Line 1: a DOCTYPE is not allowed; remove it.")

    def test_spyne_validates_both_versions_of_soap(self):
        token = {"wsse:UsernameToken": {"wsse:Username": "millrace", "wsse:Password": "p<&>w"}}
        parts = [{"@unit": "KG", "quantity": 1.5, "note": value} for value in HOSTILE] + [{"@unit": "EA", "quantity": "2", "note": None}]
        for version, path, wanted_codes in (("soap", ["faultcode"], ["Client.Lot", "Server.Lot", "Client.SchemaValidationError"]),
                                            ("soap12", ["Code", "Value"], ["Sender", "Receiver"])):
            content = {"format": version, "namespace": "urn:lims", "namespaces": {"wsse": WSSE}}
            requests = [self.message(content, {"HoldLot": {"lot": lot, "part": parts}, "Header": {"wsse:Security": token}})
                        for lot in ("L&1", "Client", "Server")]
            if version == "soap":  # shows that the judge is strict; spyne cannot word this fault in SOAP 1.2
                requests.append(self.message(content | {"qualified": False}, {"HoldLot": {"lot": "L"}}))
            (status, response), *faults = judge(*(("soap", version, request) for request in requests))
            self.assertEqual(status, 200, response)
            self.assertEqual(self.decode({"format": version}, response.encode())["HoldLotResponse"]["HoldLotResult"]["string"],
                             ["millrace", "p<&>w", "L&1"] + [f"1.5 KG {value}" for value in HOSTILE] + ["2 EA None"])
            codes = []
            for _, response in faults:
                code = self.decode({"format": version}, response.encode())["Fault"]
                for step in path:
                    code = code[step]
                codes.append(code.partition(":")[2])
            self.assertEqual(codes, wanted_codes)

    def test_csv(self):
        rows = [{"lot": value, "note; \"long\"": value[::-1]} for value in HOSTILE]
        for separator, encoding, quoting in ((",", "utf-8", "minimal"), (";", "utf-16", "all"), ("\t", "gb18030", "minimal")):
            content = {"format": "csv", "separator": separator, "encoding": encoding, "quoting": quoting}
            theirs = io.StringIO(newline="")
            writer = csv.DictWriter(theirs, rows[0], delimiter=separator, quoting=csv.QUOTE_ALL if quoting == "all" else csv.QUOTE_MINIMAL)
            writer.writeheader()
            writer.writerows(rows)
            self.assertEqual(self.encode(content, rows).decode(encoding), theirs.getvalue())
            self.assertEqual(self.decode(content, theirs.getvalue().encode(encoding)), rows)

    def test_fixed_width(self):
        content = {"format": "fixed", "encoding": "windows-1252",
                   "fields": [{"name": "lot", "width": 8}, {"width": 2}, {"name": "kg", "width": 9, "decimals": 3}]}
        rows = [{"lot": "Größe €", "kg": 12.5}, {"lot": "007", "kg": -0.001}]
        self.assertEqual(list(struct.iter_unpack("8s2x9s2x", self.encode(content, rows))),
                         [(row["lot"].ljust(8).encode("cp1252"), b"%09d" % round(row["kg"] * 1000)) for row in rows])
        theirs = "".join(f"{row['lot']:10}{round(row['kg'] * 1000):09}\n" for row in rows)
        self.assertEqual(self.decode(content, theirs.encode("cp1252")), rows)

    def test_form(self):
        fields = {"lot": HOSTILE} | {value: [value, ""] for value in HOSTILE}
        self.assertEqual(urllib.parse.parse_qs(self.message("form", fields), keep_blank_values=True, strict_parsing=True), fields)
        self.assertEqual(self.decode({"format": "form"}, urllib.parse.urlencode(fields, doseq=True).encode()), fields)

    def test_a_decoded_value_is_converted_for_its_field(self):
        body = {name: {"$from": "/xml", "decode": "xml", "at": f"/R/{name}"} for name in ("material", "quantity", "unit")}
        command = {"kind": "batch", "id": "{/id}", "command": "receive", "body": body}
        mapping = {"inbound": {"key": "{/id}", "rules": [{"commands": [command]}]}}
        (outcome,) = self.attempt(mapping, {"id": "L1", "xml": "<R><material>M</material><quantity>2.50</quantity><unit>kg</unit></R>"})
        self.assertEqual(outcome["commands"][0]["body"], {"material": "M", "quantity": "2.5", "unit": "KGM"})

    def test_a_table_with_options_does_not_guess_a_decimal_sign(self):
        body = {"material": "M", "quantity": {"$from": "/quantity"}, "unit": "KGM"}
        rules = [{"commands": [{"kind": "batch", "id": "{/lot}", "command": "receive", "body": body}]}]
        for options, header in (({}, b"lot;quantity\n"), ({"header": False, "separator": ";"}, b"")):
            content = {"format": "csv", "columns": ["lot", "quantity"]} | options
            unclear, clear = self.attempt({"inbound": {"content": content, "rules": rules}}, header + b"L1;1.500\nL2;1,5\n")
            self.assertIn("ambiguous", unclear.get("reason", ""), unclear)
            self.assertEqual(clear["commands"][0]["body"]["quantity"], "1.5")

    def test_a_wrong_option_is_named_when_the_mapping_is_loaded(self):
        body = {"a": {"$encode": {"$from": "nowhere"}, "content": {"format": "csv", "seperator": ";"}},
                "b": {"$from": "/a", "decode": "yaml"}}
        self.assertEqual(self.attempt({"deliveries": {"*": {"path": "", "body": body}}}, {}), [])
        for place in ("a/content/seperator is not an option of csv", "a/$encode/$from must be", "b/decode must be one of json, xml"):
            self.assertIn("/deliveries/*/body/" + place, self.result.stderr)

    def test_the_examples_of_the_manual(self):
        page = (ROOT / "docs/reference/formats.md").read_text()
        examples = re.findall(r"```json\n([^`]*)```\n[^`]*```(?:xml|text)\n([^`]*)```", page)
        self.assertEqual(len(examples), 5)
        data = {"batch": "A&B", "order": "42", "lines": [{"lot": "L1", "quantity": "12.5"}, {"lot": "L2", "quantity": "3"}]}
        for rule, shown in examples:
            body = self.deliver(json.loads(rule), data)
            text = body if isinstance(body, str) else json.dumps(body)
            if shown.startswith("<"):  # indented for the reader
                text, shown = (re.sub(r"\s+", " ", re.sub(r">\s+", ">", one)) for one in (text, shown))
            self.assertEqual(text.splitlines(), shown.splitlines())
