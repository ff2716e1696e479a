"""The rule signature.person, with tokens of a real OpenID provider."""

import time
import unittest

from millrace_cluster import Cluster, eventually
from oidc_provider import OidcProvider


class Signatures(unittest.TestCase):
    def setUp(self):
        self.provider = self.enterContext(OidcProvider())
        self.cluster = self.enterContext(Cluster(3, self.provider.config()))
        self.cluster.commission("hamburg")
        self.cluster.must("erp", "hamburg", "materials/M/define", {"revision": "A", "base_unit": "EA"})
        self.recipes = iter(range(1000))

    def approve(self, token, meaning="approved"):
        """Through a follower, so that the time of the sign-in has to travel to the leader."""
        path = f"recipes/R{next(self.recipes)}"
        self.cluster.must("plm", "hamburg", f"{path}/define", {"revision": "A", "material": "M", "batch_size": "1", "unit": "EA"})
        follower = next(node for node in self.cluster.nodes if node is not self.cluster.leader("hamburg"))
        body = {"revision": "A", "signature": {"meaning": meaning, "reason": "test"}}
        headers = {"Authorization": f"Bearer {token}", "Idempotency-Key": path}
        got = eventually("the outcome is known", lambda: (
            one := follower.request("POST", f"/v1/plants/hamburg/{path}/approve", body, headers=headers)).status not in (202, 503) and one)
        self.assertEqual(bool(self.cluster.state("hamburg", path).get("approved")), got.status == 200)
        return got.json.get("code")

    def test_only_a_recent_sign_in_and_a_listed_meaning_sign(self):
        self.assertIsNone(self.approve("dev-qms", "x"))
        rules = {"signature.person": "yes", "signature.sign_in_s": "3600", "signature.meanings": "approved, geprüft"}
        got = self.cluster.request("PUT", "/v1/rules", {"level": "plant", "plant": "hamburg", "rules": rules, "reason": "test"})
        self.assertEqual(got.status, 200, got)
        eventually("the plant has adopted the rule", lambda: self.approve("dev-qms"))
        now = int(time.time())
        for token in ("dev-qms", self.provider.service_token("load"), self.provider.sign(), self.provider.sign(auth_time=now - 3700),
                      self.provider.sign(auth_time=now + 7200)):
            self.assertEqual(self.approve(token), "signature.sign_in")
        recent = self.provider.sign(auth_time=now)
        self.assertEqual([self.approve(recent, meaning) for meaning in ("x", "approved", "geprüft")], ["signature.meaning", None, None])


if __name__ == "__main__":
    unittest.main()
