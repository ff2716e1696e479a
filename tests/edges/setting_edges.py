"""Rules, endpoint settings and operators' requests at their edges, from the node's own catalogues."""

import json
import re

from millrace_cluster import ROOT
from schema_values import NUMBER

EDGES = ("absent", "zero", "lowest", "highest")
SECRET = "generated"
SECRET_VALUE = "whsec_" + "QUFB" * 11
ADMIN_FIELDS = {"reason": "test", "systems": ["mes"], "plant": "commands", "supplier_lot": "L", "wait_s": 1}


def rule_values(rule):
    if "choices" in rule:
        return rule["choices"]
    if "maximum" in rule:
        return [str(rule["minimum"]), str(rule["maximum"]), "0", ""]
    return ["", "x" * 100]


def set_rules(client, work):
    """Plant number N has the Nth value of every rule. Returns for each value whether it was accepted."""
    rules, outcomes = client.must("GET", "/v1/rules")["items"], []
    for turn in range(max(len(rule_values(rule)) for rule in rules)):
        client.commission(plant := f"rules-{turn}")
        for rule in rules:
            for value in rule_values(rule)[turn:turn + 1]:
                body = {"level": "plant", "plant": plant, "rules": {rule["name"]: value}, "reason": "test"}
                outcomes.append(client.send("PUT", "/v1/rules", body).is_accepted)
        work(plant)
    return outcomes


class Endpoints:
    """No value and no default leads anywhere but to `url`, to `port` on loopback, or into `directory`.

    A text whose meaning is unknown is a path in that directory, which is neither a host name nor a URL.
    """

    def __init__(self, client, url, port, directory):
        self.client, self.directory = client, directory
        self.addresses = {"host": "127.0.0.1", "port": port, "brokers": f"127.0.0.1:{port}", "allowed": "127.0.0.1/32", "url": url,
                          "token_url": url, "proxy": url, "odbc": "odbc", "secret_url": "url"}
        for name, value in {SECRET: SECRET_VALUE, "url": url, "odbc": f"Driver={directory}/absent.so"}.items():
            client.must("POST", f"/v1/secrets/{name}", {"value": value, "reason": "test"})

    def is_pinned(self, setting):
        """Without a value, it would stand for a port, a socket or a file of the machine."""
        return bool(re.fullmatch(r"(.*_)?(host|port|address)", setting["name"]) or re.search(r"[/:]|localhost", setting.get("default", "")))

    def ordinary(self, connector, setting, plant):
        name = setting["name"]
        if name in self.addresses:
            return self.addresses[name]
        assert setting["type"] != "integer" or not self.is_pinned(setting), f"give {name} a value in Endpoints.addresses"
        if name == "mapping":
            example = ROOT / f"config/mappings/{connector['name']}_example.json"
            other = "amqp_mes" if connector["name"] in ("amqp", "kafka_topics", "sftp", "ftp") else "rest_example"
            return json.loads((example if example.exists() else ROOT / f"config/mappings/{other}.json").read_text())
        if setting["secret"]:
            return SECRET
        forms = {"to": "to@example.invalid", "from": "from@example.invalid", "topic": "topic", "database": "test", "tls": False,
                 "topics": "topic", "input_table": "input", "output_table": "output", "security": "none", "held_lots": "ns=1;s=Held",
                 "send_to": "out", "receive_from": "in", "host_key": "SHA256:" + "A" * 43}
        if name in forms:
            return forms[name]
        if "choices" in setting:
            return setting["choices"][0]
        path = self.directory / plant / name
        if name.endswith("directory"):
            path.mkdir(parents=True, exist_ok=True)
        return {"integer": max(setting.get("min", 1), 1), "boolean": True}.get(setting["type"], str(path))

    def at_edge(self, connector, setting, plant, edge):
        """None removes a setting."""
        if edge == "absent":
            return None
        if setting["type"] == "integer":
            return {"zero": 0, "lowest": setting.get("min", 0), "highest": setting["max"]}[edge]
        if setting["type"] == "boolean":
            return edge == "highest"
        if edge == "zero":
            return [] if setting["type"] == "list" else ""
        if "choices" in setting:
            return setting["choices"][0 if edge == "lowest" else -1]
        value = self.ordinary(connector, setting, plant)
        is_path = isinstance(value, str) and value.startswith(str(self.directory))
        return value + "/x" * 400 if is_path and edge == "highest" else value

    def add(self, connector, plant):
        """With the fewest settings that make it reach out."""
        settings = {one["name"]: one for one in connector["settings"]}
        needed = [name for name, one in settings.items() if one["required"] or self.is_pinned(one)]
        usual = [name for name in ("url", "directory", "database", "tls", "trust_delivery", "security", "send_to", "receive_from",
                                   "host_key") if name in settings and not (name == "trust_delivery" and "output_documents" in settings)]
        for extra in ([], ["mapping"], ["mapping", "topics", "input_table", "held_lots"], ["template", "secrets"],
                      ["output_directory", "username", "password"], ["mapping", "output_directory", "username", "password"]):
            values = {name: self.ordinary(connector, settings[name], plant) for name in needed + usual + extra if name in settings}
            body = {"name": "edge", "system": "erp", "connector": connector["name"], "settings": values}
            if (got := self.client.send("POST", f"/v1/plants/{plant}/endpoints", body)).is_accepted:
                return
        print("never accepted: the connector", connector["name"], got.json.get("errors") or got.json["detail"])

    def change(self, plant, settings):
        """Sets as many of the settings as the node accepts. Returns for each whether it was accepted."""
        if self.client.send("PATCH", f"/v1/plants/{plant}/endpoints/edge", {"settings": dict(settings), "reset_cursor": False}).is_accepted:
            return [True] * len(settings)
        half = len(settings) // 2
        return self.change(plant, settings[:half]) + self.change(plant, settings[half:]) if half else [False]

    def set_edges(self, connector, edge, work):
        self.client.commission(plant := f"{connector['name']}-{edge}")
        self.add(connector, plant)
        outcomes = self.change(plant, [(one["name"], self.at_edge(connector, one, plant, edge))
                                       for one in connector["settings"] if not self.is_pinned(one)])
        work(plant)
        return outcomes


def call_admin_routes(client, openapi, values, chance):
    """Clients, secrets, pauses, drills and the like. Returns for each edge whether it was accepted.

    Left out are queries, routes that need an existing id, and those that change the cluster's members or call an external system.
    """
    routes = {path: post for path, methods in openapi["paths"].items() if (post := methods.get("post")) and "x-owner" not in post
              and "{id}" not in path and "/views/" not in path and not {"system", "endpoints"} & set(post["tags"])}
    client.must("POST", "/v1/clients", {"name": "edge", "systems": ["mes"], "reason": "test"})
    outcomes = []
    for path in sorted(routes, key=lambda path: path.endswith(("revoke", "remove"))):
        if schema := routes[path].get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema"):
            fields = values.flat(schema).get("properties", {})
            body = values.ordinary(schema, "") | {name: value for name, value in ADMIN_FIELDS.items() if name in fields}
            target = path.format(plant="commands", system="erp", name="edge")
            for bodies in values.variants(schema, body, chance):
                texts = (json.dumps(one, ensure_ascii=False).replace(NUMBER, str(len(outcomes))) for one in bodies)
                outcomes.append(any(client.send("POST", target, text).is_accepted for text in texts))
    return outcomes
