"""Topic contents, authorization, and the limits of the Kafka listener."""

import http.client
import json
import select
import signal
import struct
import time

import pytest
from confluent_kafka import OFFSET_END, KafkaError, KafkaException, Producer, TopicCollection
from confluent_kafka.admin import AdminClient, NewTopic

from cluster import Cluster
from crema import DEADLINE_S, REPOSITORY, await_log, await_text, barrier, order_body, run, wait_until
from erasure import SMALL_FILES, answers_with, files_with
from kafka_clients import address_of, listening
from lost_changes import losing_changes
from microservices import Microservices
from people import People
from samples import Sample
from topics import Wire, array, event_lines, group_of, order, partitions, short, sized, take, text

ONE_PARTITION = {"kafka.aliases": "all=cafeteria/1"}


@pytest.mark.parametrize("compression, codec", [("none", 0), ("gzip", 1), ("zstd", 0)])  # Wire's Fetch version predates zstd
def test_a_record_is_an_event_with_its_id_time_and_headers(make_node, make_consumer, compression, codec):
    node = make_node({**listening(), **ONE_PARTITION, "kafka.compression": compression})
    order(node, 20)
    lines = list(event_lines(node))
    consumer = make_consumer(node)
    consumer.assign(partitions("all", count=1))
    messages = take(consumer, len(lines))
    assert [(m.offset(), m.value()) for m in messages] == list(enumerate(lines))
    timeline = node.get("/events?from=end").headers["Crema-Timeline"]
    events = {f"{timeline}-{event['offset']}": event for event in map(json.loads, lines)}
    for message, (position, event) in zip(messages, events.items()):
        headers = {name: value.decode() for name, value in message.headers()}
        assert (int(message.key()), headers["type"], headers["position"]) == (event["id"], event["eventType"], position)
        assert headers["traceparent"].split("-")[1] == event["traceId"]
        assert time.strftime("%Y%m%d%H%M%S", time.gmtime(message.timestamp()[1] // 1000)) == event["timestamp"]
        if event["context"] == "drink":
            assert events[headers["causation"]]["traceId"] == event["traceId"]
        if event["eventType"] == "Ordered":
            assert "causation" not in headers
    assert short(Wire(node).fetch("all")[1], 21) == codec


def test_a_context_is_read_from_a_time_and_from_its_end(make_node, make_consumer):
    node = make_node(listening())
    order(node, 16)
    then_ms = int(time.time() * 1000) + 1
    wait_until(lambda: time.time() * 1000 > then_ms)
    order(node, 8)
    consumer = make_consumer(node)
    assert {p.offset for p in consumer.offsets_for_times(partitions("cafeteria.order", then_ms * 2), DEADLINE_S)} == {OFFSET_END}
    assert {consumer.get_watermark_offsets(p, DEADLINE_S) for p in partitions("cafeteria.order")} == {(0, 3)}
    consumer.assign(consumer.offsets_for_times(partitions("cafeteria.order", then_ms), DEADLINE_S))
    assert sorted((int(m.key()), m.partition(), m.offset()) for m in take(consumer, 8)) == [(n, n % 8, 2) for n in range(17, 25)]


@pytest.mark.parametrize("system, topic", [("breakfast", "gmfd"), ("preorder", "prereservation")])
def test_the_shipped_settings_have_the_topic_of_the_original(make_node, make_consumer, system, topic):
    node = make_node(listening(), system=system, config=REPOSITORY / f"config/{system}.json")
    Sample(node)
    barrier(node)
    lines = list(event_lines(node))
    consumer = make_consumer(node)
    consumer.assign(partitions(topic, count=1))
    assert [m.value() for m in take(consumer, len(lines))] == lines


def test_a_single_partition_has_the_order_of_all_microservices_also_after_a_recovery(tmp_path, make_consumer):
    system = Microservices(tmp_path, "preorder", {"kafka.aliases": "all=preorder/1,payments=preorder.payment/1"}, has_default_shards=True)
    for node in system.nodes.values():
        node.settings |= listening()
    door, receipt = system.gateway, system.nodes["receipt"]

    def reserve_and_cancel(count):
        """Returns all events, as /events orders them."""
        system.wait_until_whole()
        for user in range(count):
            assert door.delete(door.post("/preReservations", json={"userId": user + 1}).headers["Location"].removeprefix(door.base)).ok
        barrier(door)
        return list(event_lines(door))

    with system.start():
        consumer, payments = make_consumer(door, auto_offset_reset="error"), make_consumer(door)
        consumer.assign(partitions("all", count=1))
        lines = reserve_and_cancel(5)
        assert list(consumer.list_topics("all", DEADLINE_S).topics["all"].partitions) == [0]
        messages = take(consumer, len(lines))
        assert [(m.offset(), m.value()) for m in messages] == list(enumerate(lines))
        assert [dict(m.headers())["position"].rpartition(b"-")[2] for m in messages] == [b"%d" % json.loads(line)["offset"] for line in lines]

        receipt.kill9()
        payments.assign(partitions("payments", count=1))  # it needs no other microservice
        assert sorted(json.loads(m.value())["eventType"] for m in take(payments, 10)) == ["PaymentCancelled"] * 5 + ["PaymentCreated"] * 5
        receipt.start()

        with losing_changes(receipt):
            take(consumer, len(reserve_and_cancel(2)) - len(lines))
            consumer.pause(consumer.assignment())
            lines = list(event_lines(door))
        receipt.start()
        unread = [line for line in reserve_and_cancel(1) if line not in lines]
        consumer.resume(consumer.assignment())
        read = [take(consumer, 1)[0].value()]
        while read[-1] != unread[-1]:
            read.append(take(consumer, 1)[0].value())
        assert [line for line in read if line not in lines] == unread


def test_one_group_reads_several_systems_and_each_keeps_its_offsets(make_node, make_consumer):
    node = make_node(listening(), system="--all")
    assert node.post("/cafeteria/orders", json=order_body()).ok and node.post("/breakfast/customers", json={"name": "Kim"}).ok
    consumer = make_consumer(node)
    consumer.subscribe(["cafeteria.order", "breakfast.customer"])
    take(consumer, 2)
    consumer.commit(asynchronous=False)
    consumer.close()
    node.restart()
    assert node.delete("/cafeteria/actuator/groups/billing", headers=node.as_manager).status_code == 204
    assert node.get("/cafeteria/actuator/groups").json() == []
    [group] = node.get("/breakfast/actuator/groups").json()
    assert group["lag"] == 0 and {p["topic"] for p in group["partitions"]} == {"breakfast.customer"}


def test_a_group_goes_on_by_http_where_kafkas_client_has_stopped(make_node, make_consumer):
    node = make_node(listening())
    order(node, 5)
    consumer = make_consumer(node)
    consumer.subscribe(["cafeteria.order"])
    take(consumer, 5)
    consumer.commit(asynchronous=False)
    assert node.get("/events?group=billing&context=order").status_code == 409
    consumer.close()
    wait_until(lambda: group_of(node)["state"] == "Empty")
    order(node, 1)
    assert node.get("/events?group=billing&context=order").json()["id"] == 6


def test_a_member_that_keeps_running_misses_no_event_after_a_recovery(make_node, make_consumer):
    node = make_node({**listening(), "kafka.aliases": "orders=cafeteria.order/1"})
    order(node, 2)
    consumer = make_consumer(node, auto_offset_reset="error")
    with losing_changes(node):
        order(node, 3)
        consumer.assign(partitions("orders", count=1))
        take(consumer, 5)
        consumer.pause(consumer.assignment())
    order(node.start(), 4)
    consumer.resume(consumer.assignment())
    assert [int(m.key()) for m in take(consumer, 4)] == [3, 4, 5, 6]
    order(node, 1)
    assert int(take(consumer, 1)[0].key()) == 7


def test_writing_is_rejected_with_a_sentence(make_node):
    node = make_node(listening())
    errors = []
    producer = Producer({"bootstrap.servers": address_of(node)})
    producer.produce("cafeteria", b"{}", on_delivery=lambda error, _: errors.append(error))
    producer.flush(DEADLINE_S)
    assert [e.code() for e in errors] == [KafkaError.POLICY_VIOLATION]
    assert b"can only be read" in Wire(node).ask(0, 8, struct.pack(">hhi", -1, 1, 0) + array(text("cafeteria") + array(struct.pack(">ii", 0, -1))))
    with pytest.raises(KafkaException, match="can only be read"):
        Producer({"bootstrap.servers": address_of(node), "transactional.id": "till"}).init_transactions(DEADLINE_S)
    admin = AdminClient({"bootstrap.servers": address_of(node)})
    made = admin.create_topics([NewTopic("cafeteria", 1), NewTopic("other", 1)])
    assert [f.exception(DEADLINE_S).args[0].code() for f in made.values()] == [KafkaError.TOPIC_ALREADY_EXISTS, KafkaError.POLICY_VIOLATION]


def test_a_fetch_waits_for_an_event_and_keeps_to_its_sizes(make_node):
    node = make_node({**listening(), **ONE_PARTITION, "feed.batchBytesMax": 2048})
    wire = Wire(node)
    wire.begin_fetch("cafeteria.order", partition=1, wait_ms=60000)
    assert Wire(node).fetch("cafeteria.order", partition=1, wait_ms=50) == (0, b"")
    assert select.select([wire.socket], [], [], 0)[0] == []
    order(node, 10)
    assert b'"Ordered"' in wire.end_fetch()[1]
    end = len(list(event_lines(node)))
    assert [wire.fetch("all", offset)[0] for offset in (end, end + 1, -1)] == [0, KafkaError.OFFSET_OUT_OF_RANGE, KafkaError.OFFSET_OUT_OF_RANGE]
    assert wire.fetch("all", partition=1)[0] == wire.fetch("other")[0] == KafkaError.UNKNOWN_TOPIC_OR_PART
    batch = wire.fetch("all")[1]
    assert batch.rindex(b'"eventType"') - 20 < 2048 <= len(batch)
    assert wire.fetch("all", batch.count(b'"eventType"'), bytes_max=1)[1].count(b'"eventType"') == 1  # though more was read ahead
    assert wire.fetch("all")[1] == batch


def test_each_limit_holds_at_its_edge(make_node):
    node = make_node({**listening(), "kafka.requestBytesMax": 1024, "kafka.requestEntriesMax": 16, "kafka.connectionsMax": 2,
                      "feed.groupsMax": 1, "feed.waitMaxMs": 100})
    first, second = Wire(node), Wire(node)
    assert Wire(node).receive() is None
    assert first.fetch("cafeteria.order", wait_ms=60000) == (0, b"")
    assert first.commit("a", "cafeteria") == 0
    assert [first.commit(name, "cafeteria") for name in ("b" * 255, "b" * 256)] == [KafkaError.POLICY_VIOLATION, KafkaError.INVALID_GROUP_ID]
    assert [first.ask(3, 1, array(text("t" * (n - Wire.HEADER_BYTES - 6)))) is None for n in (1024, 1025)] == [False, True]
    assert [second.ask(3, 1, array(*[text("t")] * n)) is None for n in (16, 17)] == [False, True]


def test_each_topic_has_an_id_that_outlasts_a_restart_and_finds_it(make_node):
    node = make_node(listening())

    def ids():
        admin = AdminClient({"bootstrap.servers": address_of(node)})
        found = admin.describe_topics(TopicCollection(["cafeteria", "cafeteria.order"])).values()
        numbers = [topic.result(DEADLINE_S).topic_id for topic in found]
        return [struct.pack(">qq", id.get_most_significant_bits(), id.get_least_significant_bits()) for id in numbers]

    whole, orders = ids()
    assert len({whole, orders, bytes(16)}) == 3
    node.restart()
    assert ids() == [whole, orders]
    found, unknown = (Wire(node).ask(3, 12, b"\0\2" + id + bytes(5)) for id in (orders, b"x" * 16))  # one topic, without a name
    assert b"cafeteria.order" + orders in found and struct.pack(">h", KafkaError.UNKNOWN_TOPIC_ID) + b"\0" + b"x" * 16 in unknown


def test_a_group_takes_few_assignors_and_tells_each_offset_once(make_node):
    wire = Wire(make_node({**listening(), "kafka.joinDelayMs": 0}))
    assert [wire.join(f"of {n}", "cafeteria", n) for n in (16, 17)] == [0, KafkaError.POLICY_VIOLATION]
    assert [wire.commit("billing", "cafeteria", "m" * n) for n in (4096, 4097)] == [0, KafkaError.OFFSET_METADATA_TOO_LARGE]
    assert wire.commit("billing", "cafeteria", "a note") == 0
    assert wire.ask(9, 3, text("billing") + array(text("cafeteria") + array(bytes(4), bytes(4)))).count(b"a note") == 1


def test_all_groups_together_have_a_limit(make_node):
    node = make_node({**listening(), "kafka.groupsBytesMax": 1024})
    wire = Wire(node)
    assert [wire.commit(name, "cafeteria", "m" * n) for name, n in (("a", 1000), ("b", 25), ("b", 24))] == [0, KafkaError.POLICY_VIOLATION, 0]
    assert wire.join("c", "cafeteria") == KafkaError.POLICY_VIOLATION
    await_log(node, "needs too much memory")


def test_a_client_that_leaves_during_a_rebalance_frees_its_connection(make_node):
    node = make_node({**listening(), "kafka.joinDelayMs": 0})
    silent, leaving = Wire(node), Wire(node)
    assert silent.join("billing", "cafeteria", session_ms=600_000) == 0
    leaving.begin_join("billing", "cafeteria")
    wait_until(lambda: len(group_of(node)["members"]) == 2)
    leaving.socket.close()
    wait_until(lambda: "crema_kafka_connections 1\n" in node.get("/actuator/prometheus").text)
    assert group_of(node)["state"] == "PreparingRebalance"


def test_a_reader_by_http_is_told_of_an_offset_beyond_the_end(make_node):
    node = make_node(listening())
    for offset, status in ((0, 200), (1, 409)):
        assert Wire(node).commit("billing", "cafeteria", offset=offset) == 0
        assert node.get("/events?group=billing").status_code == status


def test_what_cannot_be_answered_ends_only_its_connection(make_node):
    node = make_node(listening())
    for request in [(999, 0), (1, 3), (3, 1), (3, 1, array(text("cafeteria"))[:-1])]:
        assert Wire(node).ask(*request) is None
    assert short(Wire(node).ask(18, 99)) == KafkaError.UNSUPPORTED_VERSION
    await_log(node, "999 is not supported")
    waiting = Wire(node)
    waiting.begin_fetch("cafeteria.order", wait_ms=30000)
    node.stop()


@pytest.mark.parametrize("settings, said", [
    ({"kafka.listen": "0.0.0.0:9092", "kafka.advertise": "shop.example:9092"}, "kafka.listen is 0.0.0.0:9092, which is not a loopback address"),
    ({"kafka.listen": "0.0.0.0:9092", "security.insecure": "true"}, "set kafka.advertise"),
    ({"kafka.listen": "192.0.2.1:9092", "security.insecure": "true"}, "set kafka.listen to"),
    ({"kafka.aliases": "orders=order"}, "choose one of cafeteria, "),
    ({"kafka.aliases": "orders=cafeteria/3"}, "1, 2, 4, 8 or 16"),
    ({"kafka.aliases": "cafeteria=cafeteria.order"}, "with this name already"),
])
def test_a_wrong_setting_is_told_with_its_fix(make_node, settings, said):
    node = make_node(settings, started=False).launch()
    assert node.wait_for_exit() != 0 and said in node.tail()


def test_roles_decide_on_topics_and_groups_as_on_events(make_node, tmp_path):
    machines = tmp_path / "machines.json"
    keys = {role: run("key", machines, role, "--role", role).stdout.strip() for role in ("manager", "barista", "operator")}
    node = make_node({**listening(), "security.machinesFile": machines, "kafka.joinDelayMs": 0})
    assert Wire(node).ask(3, 1, array()) is None
    wires = {role: Wire(node).sign_in(key) for role, key in keys.items()}
    for role, readable in {"manager": [None, "drink", "payment"], "barista": ["drink"], "operator": []}.items():
        for context in (None, "drink", "payment"):
            topic, may = f"cafeteria.{context}" if context else "cafeteria", context in readable
            assert wires[role].fetch(topic)[0] == wires[role].commit(role, topic) == (0 if may else KafkaError.TOPIC_AUTHORIZATION_FAILED)
            for group in (None, "by-http"):
                answer = node.get("/events", params={"context": context, "group": group}, headers={"Authorization": f"Bearer {keys[role]}"})
                assert answer.status_code == (200 if may else 403)
    rejected = KafkaError.GROUP_AUTHORIZATION_FAILED
    assert wires["manager"].join("billing", "cafeteria") == wires["barista"].join("bar", "cafeteria.drink") == 0
    assert wires["barista"].join("billing", "cafeteria.drink") == wires["barista"].join("other", "cafeteria") == rejected
    assert wires["barista"].join("manager", "cafeteria.drink") == rejected  # it has offsets, and no member now
    assert short(wires["barista"].ask(42, 0, array(text("manager"))), -2) == rejected
    assert b"billing" in wires["manager"].ask(16, 0) and b"billing" not in wires["barista"].ask(16, 0)
    directories = wires["barista"].ask(35, 1, struct.pack(">i", -1))
    assert b"cafeteria.drink" in directories and b"cafeteria.payment" not in directories
    await_text(node.data / "logs/audit.log", "kafka:cafeteria.payment")
    machines.write_text('{"machines": []}')
    node.process.send_signal(signal.SIGHUP)
    wait_until(lambda: wires["manager"].ask(16, 0) is None, "the end of the key on an open connection")


def test_only_a_manager_reads_who_made_a_change(make_node, tmp_path):
    machines = tmp_path / "machines.json"
    keys = {role: run("key", machines, role, "--role", role).stdout.strip() for role in ("manager", "barista")}
    node = make_node({**listening(), "security.machinesFile": machines})
    assert node.post("/orders", json=order_body(), headers={"Authorization": f"Bearer {keys['manager']}"}).ok
    for role, key in keys.items():
        batch = Wire(node).sign_in(key).fetch("cafeteria.order", partition=1, wait_ms=1000 * DEADLINE_S)[-1]
        assert b'"Ordered"' in batch
        assert (b'"principal":{"kind":"key","id":"manager"}' in batch) == (role == "manager")


def test_after_a_handshake_of_version_0_the_key_comes_bare_and_a_rejection_is_logged(make_node, tmp_path):
    key = run("key", tmp_path / "machines.json", "billing", "--role", "manager").stdout.strip()
    node = make_node({**listening(), "security.machinesFile": tmp_path / "machines.json"})

    def sign_in(password):
        wire = Wire(node)
        assert short(wire.ask(17, 0, text("PLAIN"))) == 0
        wire.socket.sendall(sized(b"\0any\0" + password.encode()))
        return wire, wire.receive()

    wire, answer = sign_in(key)
    assert answer == b"" and wire.fetch("cafeteria")[0] == 0
    assert sign_in(key + "0")[1] is None
    await_log(node, "is not valid")


def test_offsets_are_deleted_unless_a_member_reads_the_topic(make_node):
    node = make_node({**listening(), "kafka.joinDelayMs": 0})
    wire = Wire(node)

    def delete(group, topic):
        """Returns the error codes of the group and of partition 0."""
        answer = wire.ask(47, 0, text(group) + array(text(topic) + array(struct.pack(">i", 0))))
        return short(answer), short(answer, -2)

    assert wire.commit("billing", "cafeteria.order") == wire.commit("billing", "cafeteria.drink") == 0
    assert wire.join("billing", "cafeteria.drink") == 0
    assert delete("nobody", "cafeteria.order")[0] == KafkaError.GROUP_ID_NOT_FOUND
    assert delete("billing", "nothing") == (0, KafkaError.UNKNOWN_TOPIC_OR_PART)
    assert delete("billing", "cafeteria.drink") == (0, KafkaError.GROUP_SUBSCRIBED_TO_TOPIC)
    assert delete("billing", "cafeteria.order") == (0, 0)
    node.kill9()
    assert [p["topic"] for p in group_of(node.start())["partitions"] if "committed" in p] == ["cafeteria.drink"]


def test_a_log_directory_has_the_partitions_that_were_asked_for(make_node):
    wire = Wire(make_node(listening()))
    asked = array(text("cafeteria.order") + array(struct.pack(">i", 3), struct.pack(">i", 8)), text("nothing") + array())
    described = array(text("cafeteria.order") + array(struct.pack(">iqq?", 3, 0, 0, False)))
    assert wire.ask(35, 1, asked)[4:] == array(struct.pack(">h", 0) + text("/journal") + described)
    assert text("cafeteria.drink") in wire.ask(35, 1, struct.pack(">i", -1))


def test_clients_come_by_tls_with_a_key_a_token_or_a_certificate(make_node, make_consumer, tmp_path):
    node = make_node(listening())
    order(node, 1)
    node.stop()
    people, machines, certificates = People(tmp_path), tmp_path / "machines.json", tmp_path / "certificates"
    assert run("certs", certificates, "localhost", "books").returncode == 0
    key = run("key", machines, "billing", "--role", "manager").stdout.strip()
    assert run("key", machines, "books", "--role", "manager", "--certificate", "books").returncode == 0
    node.settings |= {**people.settings, "security.machinesFile": machines, "kafka.advertise": address_of(node).replace("127.0.0.1", "localhost"),
                      "http.certificateFile": certificates / "localhost.pem", "http.keyFile": certificates / "localhost-key.pem",
                      "http.clientAuthorityFile": certificates / "authority.pem"}
    node.launch()
    await_log(node, "events at localhost")

    def connect(shown="localhost", security_protocol="SASL_SSL", **options):
        consumer = make_consumer(node, bootstrap_servers=node.settings["kafka.advertise"], broker_address_family="v4", security_protocol=security_protocol,
                                 ssl_ca_location=certificates / "authority.pem", ssl_certificate_location=certificates / f"{shown}.pem",
                                 ssl_key_location=certificates / f"{shown}-key.pem", **options)
        consumer.assign(partitions("cafeteria.order"))
        return consumer

    token, errors = people.token("manager"), []
    for consumer in (connect(sasl_mechanism="PLAIN", sasl_username="billing", sasl_password=key), connect("books", "SSL"),
                     connect(sasl_mechanism="OAUTHBEARER", oauth_cb=lambda _: (token, time.time() + 3600))):
        assert take(consumer, 1)[0].key() == b"1"
    anonymous = connect(sasl_mechanism="PLAIN", sasl_username="billing", sasl_password=key + "0", error_cb=errors.append)
    wait_until(lambda: anonymous.poll(0) is None and any("is not valid" in e.str() for e in errors))


def test_a_node_that_lacks_the_sign_outs_neither_admits_a_token_nor_calls_it_invalid(tmp_path):
    people = People(tmp_path)
    cluster = Cluster(tmp_path, settings={"http.managementToken": "drill", **people.settings})
    node = cluster.nodes["n3"]
    node.settings |= listening()

    def sign_in():
        """Returns the error code, or None if the node has closed the connection."""
        wire = Wire(node)
        wire.send(17, 1, text("PLAIN"))
        assert short(wire.receive()) == 0
        wire.send(36, 0, sized(b"\0-\0" + people.token("manager").encode()))
        answer = wire.receive()
        return answer and short(answer)

    try:
        await_log(node.launch(), "events at ")
        assert sign_in() is None
        cluster.nodes["n1"].launch(), cluster.nodes["n2"].launch()
        wait_until(lambda: sign_in() == 0, "the token is accepted")
    finally:
        cluster.end()


def test_in_a_cooperative_rebalance_a_member_gives_up_only_what_moves(make_node, make_consumer):
    node = make_node(listening())
    first, second = (make_consumer(node, partition_assignment_strategy="cooperative-sticky", heartbeat_interval_ms=100, group_instance_id=name) for name in "ab")
    revoked = []

    def await_partitions(consumer, count):
        wait_until(lambda: first.poll(0) is second.poll(0) is None and len(consumer.assignment()) == count, f"{count} partitions")

    first.subscribe(["cafeteria.order"], on_revoke=lambda _, given_up: revoked.extend(given_up))
    await_partitions(first, 8)
    second.subscribe(["cafeteria.order"])
    await_partitions(second, 4)
    assert sorted(p.partition for p in revoked) == sorted(p.partition for p in second.assignment())


def test_anonymous_clients_do_not_keep_consumers_out(make_node, tmp_path):
    machines = tmp_path / "machines.json"
    key = run("key", machines, "billing", "--role", "manager").stdout.strip()
    node = make_node({**listening(), "security.machinesFile": machines, "kafka.connectionsMax": 1, "http.connectionsMax": 10})
    silent = [Wire(node) for _ in range(20)]
    assert silent[0].receive() is None
    assert Wire(node).sign_in(key).fetch("cafeteria")[0] == 0


def test_nothing_that_a_forgotten_customer_sent_is_in_any_file_or_leaves_by_any_way(make_node, make_consumer, tmp_path):
    people, phone, address = People(tmp_path), "01098765432", "127.0.7.77"
    manager, operator = people.token("manager"), people.token("operator")
    node = make_node({**listening(), **SMALL_FILES, **people.settings, "kafka.joinDelayMs": 0, "http.managementToken": "t"})
    node.session.headers["Authorization"] = f"Bearer {manager}"
    hers = {"Authorization": f"Bearer {people.token('customer', sub='kim@example.com', phoneNumber=phone)}", "User-Agent": "HerPhone/1",
            "Content-Type": "application/json"}
    her_connection = http.client.HTTPConnection(node.host, node.port, source_address=(address, 0))
    for spelling in (phone, "+82 10-9876-5432"):
        her_connection.request("POST", "/orders", json.dumps(order_body(spelling)), hers)
        assert b"orders" in her_connection.getresponse().read()
    sent = ["98765432", "9876-5432", "kim@example.com", "HerPhone", address]

    def consumed(group):
        barrier(node)
        events = list(event_lines(node))
        assert sum(json.loads(line)["eventType"] == "PaymentApproved" for line in events) == 2
        consumer = make_consumer(node, group_id=group, security_protocol="SASL_PLAINTEXT", sasl_mechanism="PLAIN", sasl_username="-", sasl_password=manager)
        consumer.assign(partitions("cafeteria"))
        batches = b""
        while receipt := (batch := node.get("/events", params={"group": f"{group}-http"})).headers.get("Crema-Receipt"):
            batches += batch.content
            assert node.post("/events/acknowledgements", json={"group": f"{group}-http", "receipt": receipt}).ok
        return b"".join(message.value() for message in take(consumer, len(events))).decode(), batches.decode()

    assert all(phone in way and "kim@example.com" in way for way in consumed("before"))
    assert run("forget", "order/1", "--url", node.base, "--token", operator).returncode == 0
    barrier(node)
    assert len(list(event_lines(node, type="PersonForgotten"))) == 7
    ways = consumed("after")
    assert all("PersonForgotten" in way for way in ways)
    assert [text for text in sent if any(text in way for way in ways)] == []
    assert not answers_with(node, *sent)
    node.session.headers["Authorization"] = f"Bearer {operator}"
    assert not [text for text in sent if text in node.get("/actuator/traces").text]
    node.stop()
    assert not files_with(node.data, *sent)
