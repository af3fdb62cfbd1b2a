"""Real Kafka clients consume in groups, while nodes and members are stopped and killed."""

import json
import shutil
import subprocess

import pytest
from confluent_kafka.admin import AdminClient

from cluster import Cluster, place_with_key
from crema import DEADLINE_S, REPOSITORY, Node, barrier, free_port, order_body, run_ok, wait_until
from kafka_clients import SOURCES, address_of, java, listening
from microservices import Microservices
from samples import Sample
from topics import committed_of, event_lines, group_of, order
from wrk import wrk

EVERYDAY = ["java", "librdkafka", "kafkajs"]
EVENTS_PER_ORDER = 4
long = pytest.mark.long


def has_go():
    """Whether Go is new enough for the clients, or can download a newer toolchain."""
    return shutil.which("go") and subprocess.run(["go", "list", "."], cwd=SOURCES / "go", capture_output=True).returncode == 0


def read_all(readers, node):
    hashes = [hash(line) for line in event_lines(node)]
    readers.read_until(lambda: readers.count >= len(hashes) and group_of(node)["lag"] == 0, "all is read and committed", 300)
    readers.check_against(hashes)
    readers.note_committed(committed_of(node))


def read_over_a_restart_and_a_kill(readers, client, node, events):
    reader = readers.start(client)
    for third, end in enumerate([node.stop, node.kill9], 1):
        readers.read_until(lambda: readers.count >= events * third // 3 and committed_of(node), "a third is read, and some of it committed", 300)
        readers.note_committed(committed_of(node))
        end()
        node.start()
        kept = committed_of(node)
        assert all(kept[partition] >= offset for partition, offset in readers.committed.items())
        order(node, 10)
    read_all(readers, node)
    print(f"{client}: {readers.count} events, {readers.repeated} of them twice before their commit")
    return reader


@pytest.mark.parametrize("client", EVERYDAY)
def test_a_client_reads_over_a_restart_and_a_kill(make_node, make_readers, client):
    node = make_node({**listening(), "feed.batchBytesMax": 16384})
    order(node, 200)
    read_over_a_restart_and_a_kill(make_readers(node), client, node, 800)


@pytest.fixture(scope="module")
def backlog(tmp_path_factory, request):
    """A data directory, and the number of events that it has at least."""
    events = request.config.getoption("--events")
    node = Node(tmp_path_factory.mktemp("backlog")).start()
    try:
        while node.get("/orders?size=1").json()["page"]["totalElements"] * EVENTS_PER_ORDER < events:
            wrk(node.directory, node.base + "/orders", order_body(amt=1), 1)
        barrier(node)
    finally:
        node.stop()
    yield node.data, events
    shutil.rmtree(node.data)


@long
@pytest.mark.parametrize("client", [*EVERYDAY, "kafka-python", "aiokafka", "franz-go", "sarama", "spring", "flink"])
def test_a_client_reads_a_large_backlog_and_its_successor_none_of_it(make_node, make_readers, backlog, client):
    if client in ("franz-go", "sarama") and not has_go():
        pytest.skip("this client needs a newer Go")
    node = make_node(listening(), started=False)
    data, events = backlog
    shutil.copytree(data, node.data)
    readers = make_readers(node.start())
    readers.kill(read_over_a_restart_and_a_kill(readers, client, node, events))
    assert readers.count >= events
    order(node, 10)
    count = sum(p["end"] for p in group_of(node)["partitions"])
    readers.start(client)
    readers.read_until(lambda: readers.count == count, "the successor has read what is new")
    node.kill9()
    shutil.rmtree(node.data)


def test_five_members_share_the_work_and_one_that_dies_is_replaced(make_node, make_readers):
    node = make_node(listening())
    readers = make_readers(node)

    def shared_by(count):
        group = group_of(node)
        return group["state"] == "Stable" and len(group["members"]) == len({p.get("member") for p in group["partitions"]}) == count

    members = [readers.start(client) for client in ["librdkafka"] * 3 + ["kafka-python", "java"]]
    readers.read_until(lambda: shared_by(5), "five members")
    order(node, 40)
    read_all(readers, node)
    readers.kill(members[0])
    order(node, 40)
    read_all(readers, node)
    readers.read_until(lambda: shared_by(4), "four members")


@pytest.fixture
def make_cluster(tmp_path):
    cluster = Cluster(tmp_path, settings={"faults.enabled": "true", "http.managementToken": "drill"})

    def make(shards, replicas=0):
        for node in cluster.nodes.values():
            node.settings |= {**listening(), "cluster.shards": shards, "cluster.replicas": replicas}
        return cluster.start()

    yield make
    cluster.end()


@pytest.mark.parametrize("client, shards, losses", [("java", 3, 1), *(pytest.param(c, s, 3, marks=long) for c in EVERYDAY for s in (1, 3))])
def test_a_reader_survives_the_loss_of_any_node(make_cluster, make_readers, client, shards, losses):
    cluster = make_cluster(shards)
    readers = make_readers(*cluster.nodes.values())
    readers.start(client)
    order(cluster.leader(), 30)
    read_all(readers, cluster.leader())
    assert len(group_of(cluster.leader())["partitions"]) == 8 * shards
    for lost in [cluster.leader(), *cluster.followers()][:losses]:
        lost.kill9()
        order(cluster.leader(), 30)
        read_all(readers, cluster.followers()[0])
        lost.start()
        cluster.wait_for_members(cluster.nodes)


def test_the_events_of_running_microservices_are_read_while_one_is_down(tmp_path, make_consumer):
    system = Microservices(tmp_path)
    for node in system.nodes.values():
        node.settings |= listening()
    try:
        door = system.start().gateway
        order(door, 1)
        system.nodes["drink"].kill9()
        system.await_down("drink")
        place_with_key(door)
        consumer, seen = make_consumer(door), []

        def await_events(kind, count):
            def has_read():
                seen.extend(message for message in consumer.consume(100, 0.05) if not message.error())
                return sum(json.loads(message.value())["eventType"] == kind for message in seen) == count

            wait_until(has_read, f"{count} events {kind}")

        consumer.subscribe(["cafeteria"])
        await_events("Ordered", 2)
        assert not any(partition.error for partition in consumer.commit(asynchronous=False))
        system.nodes["drink"].start()
        await_events("DrinkOrdered", 2)
    finally:
        system.end()


def test_a_dead_node_stays_a_replica_and_is_not_in_sync(make_cluster):
    cluster = make_cluster(1)
    asked, (lost, _) = cluster.leader_and_followers()

    def described():
        """Brokers, replicas, and in-sync replicas. A client that knew the dead node could wait for it until the timeout."""
        cluster_metadata = AdminClient({"bootstrap.servers": address_of(asked)}).list_topics("cafeteria", DEADLINE_S)
        partition = cluster_metadata.topics["cafeteria"].partitions[0]
        return set(cluster_metadata.brokers), set(partition.replicas), set(partition.isrs)

    everybody = wait_until(lambda: len((now := described())[0]) == 3 and now[0] == now[1] == now[2] and now[0], "three replicas in sync")
    lost.kill9()
    wait_until(lambda: len((now := described())[0]) == 2 and now == (now[0], everybody, now[0]), "two of three replicas in sync")


@long
def test_topics_are_read_through_a_node_that_has_only_some_shards(make_cluster, make_readers):
    cluster = make_cluster(3, replicas=1)
    n1, n2, _ = cluster.nodes.values()
    order(n1, 30)
    readers = make_readers(n2)
    readers.start("java")
    read_all(readers, n1)
    n2.restart()
    cluster.wait_for_members(cluster.nodes)
    order(n2, 30)
    read_all(readers, n1)


@long
def test_a_reader_leaves_a_node_that_is_cut_off_from_the_others(make_cluster, make_readers):
    cluster = make_cluster(1)
    alone, others = cluster.leader(), cluster.followers()
    readers = make_readers(alone)
    readers.start("java")
    order(alone, 10)
    read_all(readers, alone)
    for other in others:
        run_ok("fault", "add", f"{cluster.name_of(alone)}->{cluster.name_of(other)}", "--kind", "cut", "--for", "600s", "--url", alone.base, "--token", "drill")
    wait_until(lambda: cluster.status(others[0])["leader"] not in ("", cluster.name_of(alone)), "another leader")
    order(others[0], 10)
    read_all(readers, others[0])


def tool(main, node, *arguments, **options):
    """Runs the main class of one of the scripts in Kafka's bin/."""
    done = subprocess.run([*java("tools", f"org.apache.kafka.tools.{main}"), "--bootstrap-server", address_of(node), *map(str, arguments)],
                          capture_output=True, text=True, timeout=120, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return done


@long
def test_kafkas_command_line_tools_work_as_in_the_original(make_node):
    node = make_node(listening(), system="breakfast", config=REPOSITORY / "config/breakfast.json")
    Sample(node)
    barrier(node)
    lines = [line.decode() for line in event_lines(node)]
    for more in ([], ["--group", "billing"]):
        assert tool("consumer.ConsoleConsumer", node, "--topic", "gmfd", "--from-beginning", "--max-messages", len(lines), *more).stdout.splitlines() == lines
    assert "can only be read" in tool("ConsoleProducer", node, "--topic", "gmfd", input="{}\n").stderr
    assert "PartitionCount: 8" in tool("TopicCommand", node, "--describe", "--topic", "breakfast.order").stdout

    def groups(*arguments):
        return tool("consumer.group.ConsumerGroupCommand", node, *arguments).stdout.split()

    assert groups("--list") == ["billing"]
    groups("--group", "billing", "--reset-offsets", "--shift-by", -2, "--topic", "gmfd", "--execute")
    assert f"billing gmfd 0 {len(lines) - 2} {len(lines)} 2" in " ".join(groups("--group", "billing", "--describe"))
    assert "Successful" in groups("--group", "billing", "--delete-offsets", "--topic", "gmfd")
    assert committed_of(node) == {}
    assert '"partition":"gmfd-0"' in tool("LogDirsCommand", node, "--describe", "--topic-list", "gmfd").stdout
    groups("--group", "billing", "--reset-offsets", "--to-earliest", "--topic", "gmfd", "--execute")
    groups("--group", "billing", "--delete")
    assert node.get("/actuator/groups").json() == []


@long
def test_kafka_connect_writes_a_topic_into_a_file(make_node, tmp_path):
    node = make_node(listening())
    order(node, 100)
    strings, sink = "org.apache.kafka.connect.storage.StringConverter", tmp_path / "events.txt"
    files = {"worker.properties": {"bootstrap.servers": address_of(node), "key.converter": strings, "value.converter": strings, "plugin.discovery": "service_load",
                                   "offset.storage.file.filename": "offsets", "offset.flush.interval.ms": 200, "listeners": f"http://127.0.0.1:{free_port()}"},
             "sink.properties": {"name": "file", "connector.class": "FileStreamSink", "topics": "cafeteria", "file": sink}}
    for name, settings in files.items():
        (tmp_path / name).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    worker = subprocess.Popen([*java("tools", "org.apache.kafka.connect.cli.ConnectStandalone"), *files], cwd=tmp_path)
    try:
        wait_until(lambda: worker.poll() is not None or group_of(node, "connect-file")["lag"] == 0, "the sink's commit", pause_s=0.2)
    finally:
        worker.kill()
        worker.wait()
    assert sorted(sink.read_bytes().splitlines()) == sorted(event_lines(node))
