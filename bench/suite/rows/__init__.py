"""The rows by name, in the order of the table. Each takes a Bench and gives a RowResult."""

from suite.rows import (backup, cluster, count, embedded, export, feed, growth, isolation, kafka, lone, microservices, post, reads,
                        ready, reconcile, recover, restore, rival, scale, searches, tpcc, transactions)

ROWS = {
    "tpcc": tpcc.measure,
    "reads": reads.measure,
    "post": post.measure,
    "rival": rival.measure,
    "embedded": embedded.measure,
    "growth": growth.measure,
    "ready": ready.measure,
    "isolation": isolation.measure,
    "cluster": cluster.measure,
    "failover": cluster.measure_failover,
    "scale": scale.measure,
    "microservices": microservices.measure,
    "processor": microservices.processor_time,
    "lone": lone.measure,
    "feed": feed.measure,
    "transactions": transactions.measure,
    "searches": searches.measure,
    "export": export.measure,
    "backup": backup.measure,
    "restore": restore.measure,
    "recover": recover.measure,
    "kafka": kafka.measure,
    "reconcile": reconcile.measure,
    "count": count.measure,
}
