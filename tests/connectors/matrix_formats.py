"""The columns of transport_matrix_test.py: how another system writes and parses each format, with Python's own libraries.

Every message is a list of records with the members FIELDS. `name` is the root element, in the formats that have one.
"""

import csv
import io
import json
import urllib.parse
import xml.etree.ElementTree as xml

FIELDS = {"id": 48, "kind": 8, "subject": 48, "text": 64, "quantity": 8}  # with their widths in fixed-width text
NAMESPACE = "urn:matrix"
BAD = "broken"  # stands at the fault of each malformed message


class Format:
    name = media_type = ""
    holds_lists = holds_line_breaks = True
    malformed, place = b"", ""  # a message that cannot be read, and a pattern for where its fault is

    @property
    def content(self):
        """For the mapping."""
        return self.name

    def template(self, name, record):
        """The mapping's body for one record."""
        return [record]

    def first(self, name):
        """The pointer to a message's first record."""
        return "/0"

    def splitting(self, name):
        """The members of `inbound` that split a message into its records."""
        return {"content": self.content}

    def write(self, name, records):
        raise NotImplementedError

    def parse(self, name, body):
        raise NotImplementedError


class Json(Format):
    name, media_type = "json", "application/json"
    malformed, place = b'[\n{"id": "1",\n "kind" "broken"}]\n', r"line 3\b"

    def write(self, name, records):
        return json.dumps(records).encode()

    def parse(self, name, body):
        return json.loads(body)


class Xml(Format):
    name, media_type = "xml", "application/xml"
    place = r"line 3\b"

    @property
    def malformed(self):
        return self.write("Report", [{"id": "\n\n"}]).replace(b"\n\n", b"\n\n<broken>")

    @property
    def content(self):
        return {"format": self.name, "namespace": NAMESPACE}

    def template(self, name, record):
        return {name: {"Record": record}}

    def first(self, name):
        return f"/{name}/Record"

    def splitting(self, name):
        return super().splitting(name) | {"records": self.first(name)}

    def wrap(self, root):
        return root

    def unwrap(self, document):
        return document

    def write(self, name, records):
        root = xml.Element(f"{{{NAMESPACE}}}{name}")
        for record in records:
            element = xml.SubElement(root, f"{{{NAMESPACE}}}Record")
            for field, value in record.items():
                xml.SubElement(element, f"{{{NAMESPACE}}}{field}").text = value
        return xml.tostring(self.wrap(root), "utf-8")

    def parse(self, name, body):
        root = self.unwrap(xml.fromstring(body))
        assert root.tag == f"{{{NAMESPACE}}}{name}", body
        return [{field.tag.removeprefix(f"{{{NAMESPACE}}}"): field.text or "" for field in record} for record in root]


class Soap(Xml):
    name, media_type, envelope = "soap", "text/xml", "{http://schemas.xmlsoap.org/soap/envelope/}"

    def wrap(self, root):
        document = xml.Element(f"{self.envelope}Envelope")
        xml.SubElement(document, f"{self.envelope}Body").append(root)
        return document

    def unwrap(self, document):
        assert document.tag == f"{self.envelope}Envelope", document.tag
        [root] = document.find(f"{self.envelope}Body")
        return root


class Soap12(Soap):
    name, media_type, envelope = "soap12", "application/soap+xml", "{http://www.w3.org/2003/05/soap-envelope}"


class Csv(Format):
    name, media_type = "csv", "text/csv"
    malformed, place = b'id,kind,subject,text,quantity\r\n\r\n1,receipt,L,"broken,1\r\n', r"line 3\b"

    def write(self, name, records):
        writer = csv.DictWriter(text := io.StringIO(newline=""), list(FIELDS))
        writer.writeheader()
        writer.writerows(records)
        return text.getvalue().encode()

    def parse(self, name, body):
        return list(csv.DictReader(io.StringIO(body.decode(), newline=""), strict=True))


class Fixed(Format):
    name, media_type, holds_line_breaks = "fixed", "text/plain", False
    content = {"format": "fixed", "fields": [{"name": field, "width": width} for field, width in FIELDS.items()]}
    malformed, place = b"1\r\n2\r\n" + b"broken" * 40 + b"\r\n", r"line 3\b"

    def write(self, name, records):
        return "".join("".join(one.get(field, "").ljust(width) for field, width in FIELDS.items()) + "\r\n" for one in records).encode()

    def parse(self, name, body):
        *lines, rest = body.decode().split("\r\n")
        assert not rest and all(len(line) == sum(FIELDS.values()) for line in lines), body
        return [{field: line.read(width).rstrip(" ") for field, width in FIELDS.items()} for line in map(io.StringIO, lines)]


class Form(Format):
    name, media_type, holds_lists = "form", "application/x-www-form-urlencoded", False
    malformed, place = b"id=1&text=broken%FF", r"column 6\b"

    def template(self, name, record):
        return record

    def first(self, name):
        return ""

    def write(self, name, records):
        [record] = records
        return urllib.parse.urlencode(record).encode()

    def parse(self, name, body):
        return [dict(urllib.parse.parse_qsl(body.decode("ascii"), keep_blank_values=True, strict_parsing=True, errors="strict"))]


FORMATS = (Json(), Xml(), Soap(), Soap12(), Csv(), Fixed(), Form())
