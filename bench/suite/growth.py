"""Throughput as a function of stored orders, from samples of (seconds, orders) taken under continuous load."""


def seconds_at(samples, orders):
    """The time at which the order count was reached, by linear interpolation between samples."""
    for (t0, n0), (t1, n1) in zip(samples, samples[1:]):
        if n0 <= orders <= n1 and n1 > n0:
            return t0 + (t1 - t0) * (orders - n0) / (n1 - n0)
    raise ValueError(f"{orders} orders lie outside of the samples, which go from {samples[0][1]} to {samples[-1][1]}")


def throughput(samples, begin, end):
    """Orders per second between two order counts."""
    return (end - begin) / (seconds_at(samples, end) - seconds_at(samples, begin))
