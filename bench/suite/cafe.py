"""A café that takes payments at the sandbox's Stripe."""

import contextlib
import functools

import crema
from cafe import basket, open_cafe

from suite.servers import node

BASKET = basket()
POLL_MS = 300_000  # the maximum
BATCH = 1000  # orders that wait for their payment at one time
QUEUE = {"stripe.bulkhead.maxQueued": BATCH, "stripe.queueWaitMaxMs": 3_600_000}  # a whole batch may wait for its pages


def paying(provider):
    """The café's settings. A node that runs longer than POLL_MS polls the provider for each unpaid order."""
    return {**provider.settings("stripe"), "stripe.ratePerSecond": 0, "payment.pollMs": POLL_MS}


@contextlib.contextmanager
def cafe(directory, settings, binary):
    """Yields a node that sells BASKET."""
    with node(directory, settings, make=functools.partial(crema.Node, system="cafe", binary=binary)) as own:
        open_cafe(own)
        yield own
