"""rules.md: the business rules, as a node lists them."""

import re

from millrace_cluster import Cluster

from .markdown import table

# By prefix: the heading, the text that the group's meanings share, and the sentence that replaces it.
RULE_GROUPS = {
    "approval": ("Four-eyes approval", r"^yes: | needs four-eyes approval$", "With `yes`, the action needs four-eyes approval."),
    "owner": (
        "Field ownership",
        r"^the only system that may write this field; shared: any owner of the command$",
        "`owner.KIND.FIELD` names the only system that may write the field. With `shared`, any owner of the command may.",
    ),
    "alone": (
        "Partitioned plants",
        r"^whether a partitioned plant may do this on its own$",
        "Each rule sets whether a partitioned plant may take the named action on its own.",
    ),
}


def rules() -> str:
    with Cluster() as cluster:
        catalogue = cluster.get("/v1/rules")["items"]
    groups: dict[str, list[tuple[str, ...]]] = {prefix: [] for prefix in ("", *RULE_GROUPS)}
    for rule in catalogue:
        prefix, meaning = rule["name"].partition(".")[0], rule["meaning"]
        if prefix in RULE_GROUPS and re.search(RULE_GROUPS[prefix][1], meaning):
            meaning = re.sub(RULE_GROUPS[prefix][1], "", meaning)
        else:
            prefix = ""
        groups[prefix].append((f"`{rule['name']}`", rule.get("default", ""), ", ".join(rule.get("choices", [])), meaning))
    text = "# Rule catalogue\n\nSee [how to set rules](../domain/rules.md).\n\n"
    text += table(("Rule", "Default", "Choices", "Meaning"), groups[""])
    for prefix, (heading, _, sentence) in RULE_GROUPS.items():
        rows = groups[prefix]
        head = ("Rule", "Default", "Choices", "Action")[: 4 if any(row[3] for row in rows) else 3]
        text += f"\n## {heading}\n\n{sentence}\n\n" + table(head, [row[: len(head)] for row in rows])
    return text
