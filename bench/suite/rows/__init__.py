"""The rows by name, in the order of the table. Each takes a Bench and gives a RowResult."""

from suite.rows import access, again, author, build, busy, cluster, connections, copy, cpu, curve, finder, get, growth, inflight, instances, kafka, messages, pages, post, profile, rival, scale, single, stored

ROWS = {
    "post": post.measure,
    "again": again.measure,
    "busy": busy.measure,
    "single": single.measure,
    "rival": rival.measure,
    "cpu": cpu.measure,
    "get": get.measure,
    "finder": finder.measure,
    "growth": growth.measure_growth,
    "disk": growth.measure_disk,
    "memory": stored.measure_memory,
    "ready": stored.measure_ready,
    "connections": connections.measure,
    "inflight": inflight.measure,
    "access": access.measure,
    "cluster": cluster.measure,
    "failover": cluster.measure_failover,
    "newcomer": cluster.measure_newcomer,
    "scale": scale.measure,
    "messages": messages.measure,
    "instances": instances.measure,
    "copy": copy.measure,
    "kafka": kafka.measure,
    "pages": pages.measure,
    "curve": curve.measure,
    "profile": profile.measure,
    "author": author.measure,
    "build": build.measure,
}
