"""The order of the actions in a new scopes history: production, a hold at a random point, and recalls at the end."""

import random

RECALLS = 10


def action_names(h, seed, steps, done):
    """Yields the next action until `done` has enough steps. An action that is not possible adds no step."""
    rng = random.Random(f"plan {seed}")
    weights = [one.rough * rng.choice((0.5, 1, 1, 2)) for one in h.actions.values()]
    events = ["reach-the-present"] * (rng.random() < 0.7) + ["hold"] * rng.choice((1, 1, 2, 3))
    planned = sorted((rng.randint(steps // 4, steps), name) for name in events)
    yield from ["receive"] * 3
    while len(done) < steps or planned:
        yield planned.pop(0)[1] if planned and planned[0][0] <= len(done) else rng.choices(list(h.actions), weights)[0]
    for queue, name in ("20", "second-operation"), ("output", "output"):
        while any(order.waiting[queue] for order in h.orders):
            yield name
    yield from ["recall"] * RECALLS
