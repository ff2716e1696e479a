"""doubts.md: the causes of doubt, as a node lists them."""

import re

from millrace_cluster import Cluster

from .markdown import table


def doubts() -> str:
    with Cluster() as cluster:
        causes = cluster.get("/v1/doubt-causes")["items"]
    text = (
        "# Causes of doubt\n\nA recall or a hold is incomplete while it has one of these [doubts](../guides/trace-and-recall.md#doubts)."
        " A word in capitals stands for a value.\n"
    )

    def plain(template: str) -> str:
        return re.sub(r"\{(\w+)\}", lambda name: name[1].upper(), re.sub(r"[][]", "", template))

    def ending(cause: dict[str, str]) -> str:
        return "by itself" if cause["passes"] else "by a signature" if cause["can_be_signed"] else ""

    for name in dict.fromkeys(cause["class"] for cause in causes):
        rows = [(f"`{one['cause']}`", plain(one["finding"]), plain(one["remedy"]), ending(one)) for one in causes if one["class"] == name]
        text += f"\n## `{name}`\n\n" + table(("Cause", "Reason", "Remedy", "Also ends"), rows)
    return text
