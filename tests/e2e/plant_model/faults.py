"""The ERP and the cluster have trouble."""

from actions import action
from api import timestamp
from script import require

OUTAGE_REQUESTS = 6  # enough to open the breaker; more would keep it open for many seconds


async def pause(h, paused):
    h.paused = paused
    for real in h.plants.values():
        body = {"until": timestamp(3600), "reason": "maintenance", "drain_per_s": 10_000} if paused else {"reason": "done"}
        await h.operate("POST", f"/v1/endpoints/{real}/erp/pause", body)


async def restore(h):
    h.erp.down = 0
    if h.paused:
        await pause(h, False)


@action(routine=1.5, rough=1.5)
async def erp_down(h, c):
    require(h.erp_is_reachable())
    if c.flag("unannounced", 0.3):
        h.erp.down = OUTAGE_REQUESTS
    else:
        await pause(h, True)


@action(routine=7, rough=7)
async def erp_up(h, c):
    require(h.erp.down or h.paused)
    await restore(h)


@action(routine=0.5, rough=0.5)
async def erp_loses_response(h, c):
    require(h.erp.responses_to_lose < 2)  # each one doubles the time for which an open breaker stays open
    h.erp.responses_to_lose += 1


@action(routine=0, rough=0.6)
async def erp_refuses_goods_issue(h, c):
    """The next one becomes a dead letter, which an operator retries at the end."""
    h.erp.issues_to_refuse = 1


@action(routine=0.4, rough=0.4)
async def kill_leader(h, c):
    require(h.setup.nodes > 1)
    await h.site.kill_leader(h.plants[c.variant("plant", *h.plants)])


@action(routine=0, rough=0)
async def upgrade(h, c):
    """The next node gets the new version, or the upgrade is finished. Late reports and waiting deliveries outlast it."""
    require(not h.site.upgraded)
    await h.send(lambda report: report.task)
    await h.site.upgrade_together()
