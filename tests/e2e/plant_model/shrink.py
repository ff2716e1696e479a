"""Makes a failing script as short and as plain as it can be while it fails in the same way."""

import dataclasses
import time

from script import Script, Step

ROUND = 24  # candidates that are played together


def without_steps(script, size):
    starts = range(len(script.steps) - size, -size, -size)
    return [Script(script.setup, script.steps[: max(start, 0)] + script.steps[start + size:]) for start in starts]


def plainer(script):
    """The script with one optional choice less, or a simpler setup."""
    for name, value in {"nodes": 1, "plants": 1, "page_size": 200, "upgrades": False, "retires_erp": False}.items():
        if getattr(script.setup, name) != value:
            yield Script(dataclasses.replace(script.setup, **{name: value}), script.steps)
    for index, step in enumerate(script.steps):
        for name in [name for name, value in step.arguments.items() if value is True or name in ("sent", "by", "type", "release")]:
            arguments = {key: value for key, value in step.arguments.items() if key != name}
            yield Script(script.setup, [*script.steps[:index], Step(step.action, arguments), *script.steps[index + 1:]])


def size_of(script):
    return len(script.steps), script.setup.nodes, len(str(script))


def shrink(outcome, kind, play, seconds=120):
    """`play(scripts)` returns their outcomes. Returns the smallest outcome that has a failure of this kind."""
    deadline = time.monotonic() + seconds

    def improve(candidates):
        nonlocal outcome
        before = size_of(outcome.script)
        for start in range(0, len(candidates), ROUND):
            if size_of(outcome.script) < before or time.monotonic() > deadline:
                break
            failing = [one for one in play(candidates[start: start + ROUND]) if kind in one.kinds()]
            failing.sort(key=lambda one: size_of(one.script))
            if len(failing) > 1:
                failing += [one for one in play(combinations(outcome.script, [one.script for one in failing])) if kind in one.kinds()]
            outcome = min([outcome, *failing], key=lambda one: size_of(one.script))
        return size_of(outcome.script) < before

    if outcome.script.setup.nodes > 1:
        improve([next(plainer(outcome.script))])
    size = len(outcome.script.steps)
    while size > 1:
        size = max(1, min(size // 2, len(outcome.script.steps) // 8))
        while improve(without_steps(outcome.script, size)) and size == 1:
            pass
    while improve(list(plainer(outcome.script))):
        pass
    return outcome


def combinations(script, smaller):
    """Applies the reductions of the first two, the first three and so on of the smaller scripts together."""
    steps, result = dict(enumerate(script.steps)), []
    for other in smaller:
        rest, kept = list(other.steps), {}
        for index, step in enumerate(script.steps):
            if rest and is_reduced(rest[0], step):
                kept[index] = rest.pop(0)
        steps = {index: min(step, kept[index], key=lambda one: len(one.arguments)) for index, step in steps.items() if index in kept}
        result.append(Script(other.setup, list(steps.values())))
    return result[1:]


def is_reduced(step, original):
    same = [value == original.arguments.get(name) for name, value in step.arguments.items() if isinstance(value, str)]
    return step.action == original.action and all(same)
