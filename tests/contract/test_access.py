"""Authorization of every role against every collection in every system, and token validation."""

import base64
import contextlib
import functools
import http.server
import json
import re
import subprocess
import sys
import threading
import time

import pytest
import requests

from crema import BINARY, DEADLINE_S, REPOSITORY, await_log, await_text, barrier, free_port, id_of, order_body, run, run_ok, total, wait_until
from people import make_token
from restarts import SOCKET_PARENT
from samples import SYSTEMS as SAMPLES

SYSTEMS = {"cafeteria": {"customer", "barista"}, "hotel": {"guest", "host"}, "rewards": {"customer"},
           "breakfast": {"customer", "rider"}, "preorder": {"customer"}}
MINE, OTHERS = "01011111111", "01022222222"


class Caller:
    """A client with or without a token."""

    def __init__(self, node, token=None):
        self.node, self.headers = node, {"Authorization": f"Bearer {token}"} if token else {}

    def request(self, method, path, **options):
        return requests.request(method, self.node.base + path, headers={**self.headers, **options.pop("headers", {})}, timeout=DEADLINE_S,
                                **options)

    def get(self, path, **options):
        return self.request("GET", path, **options)

    def post(self, path, **options):
        return self.request("POST", path, **options)

    def patch(self, path, **options):
        return self.request("PATCH", path, **options)


def barrier_as_operator(node, token):
    barrier(node, headers=Caller(node, token("operator")).headers)


def test_a_customer_has_what_is_hers_and_learns_of_nothing_else(serve, token):
    node = serve()
    mine, other = (Caller(node, token("customer", phoneNumber=phone)) for phone in (MINE, OTHERS))
    manager = Caller(node, token("manager"))
    placed = mine.post("/orders", json=order_body(MINE))
    assert placed.status_code == 201
    path = placed.headers["Location"].removeprefix(node.base)
    assert mine.get(path).status_code == 200
    assert mine.get(f"/orders/search/findByPhoneNumber?phoneNumber={MINE}").json()["_embedded"]["orders"]
    barrier_as_operator(node, token)
    assert mine.get(f"/mypages/search/findByPhoneNumber?phoneNumber={MINE}").json()

    # To another user, the owner's resources are indistinguishable from resources that do not exist.
    missing = path.replace("/1", "/999")
    for below in ("", "/events", "/trace"):
        seen, unseen = (other.get(p + below) for p in (path, missing))
        assert seen.status_code == unseen.status_code == 404
        assert seen.json()["detail"] == unseen.json()["detail"]
        assert seen.headers.get("ETag") == unseen.headers.get("ETag")
    for conditions in ({}, {"If-Match": '"1"'}, {"If-None-Match": "*"}):
        assert other.patch(path, json={"status": "OrderCanceled"}, headers=conditions).status_code == 404
    assert other.get(f"/orders/search/findByPhoneNumber?phoneNumber={MINE}").status_code == 403
    assert other.get("/orders").status_code == 403 and "search by your own phoneNumber" in other.get("/orders").json()["detail"]
    for rows in ("/orders", f"/orders/search/findByPhoneNumber?phoneNumber={MINE}"):
        assert other.get(rows, headers={"Accept": "text/csv"}).status_code == 403
    assert other.post("/orders", json=order_body(MINE)).status_code == 403
    assert other.get("/events").status_code == 403
    assert manager.get("/orders").json()["page"]["totalElements"] == 1
    assert manager.get("/events").status_code == 200
    assert mine.patch(path, json={"status": "OrderCanceled"}).status_code == 200


def test_a_customer_sees_her_sums_and_their_ledger(serve, token):
    node = serve()
    mine, other = (Caller(node, token("customer", phoneNumber=phone)) for phone in (MINE, OTHERS))
    assert mine.post("/orders", json=order_body(MINE)).status_code == 201
    barrier_as_operator(node, token)
    for path in ("salePages/search/findByPhoneNumber?", f"sales/search/findByPhoneNumberAndYyyymm?yyyymm={time.strftime('%Y%m', time.gmtime())}&"):
        collection = path.split("/")[0]
        seen = mine.get(f"/{path}phoneNumber={MINE}").json()["_embedded"][collection]
        assert [row["sumAmt"] for row in seen] == [order_body(MINE)["amt"]]
        assert other.get(f"/{path}phoneNumber={MINE}").status_code == 403


def test_a_customer_of_breakfast_joins_changes_and_leaves_by_herself(serve, token):
    node = serve("breakfast")
    joined = Caller(node, token("customer")).post("/customers", json={"name": "Kim"})
    assert joined.status_code == 201
    path = joined.headers["Location"].removeprefix(node.base)
    customer_id = path.rsplit("/", 1)[1]
    assert Caller(node, token("customer")).get(path).status_code == 404
    mine, other = (Caller(node, token("customer", customerid=of)) for of in (customer_id, int(customer_id) + 1))
    assert mine.patch(path, json={"address": "Main Street 1"}).json()["address"] == "Main Street 1"
    assert other.get(path).status_code == other.patch(path, json={"name": "Lee"}).status_code == other.request("DELETE", path).status_code == 404
    assert mine.request("DELETE", path).status_code == 204
    assert mine.get(path).status_code == 404


def test_only_an_operator_sees_more_of_health_than_a_status(serve, token):
    node = serve()
    assert Caller(node).get("/actuator/health").json()["components"]["journal"] == {"status": "UP"}
    assert "queue" in Caller(node, token("operator")).get("/actuator/health").json()["components"]["journal"]


def test_two_people_may_use_the_same_idempotency_key(serve, token):
    node = serve()
    key = {"Idempotency-Key": "1"}
    for phone in (MINE, OTHERS):
        placed = [Caller(node, token("customer", phoneNumber=phone, sub=phone)).post("/orders", json=order_body(phone), headers=key) for _ in range(2)]
        assert [answer.status_code for answer in placed] == [201, 201]
        assert placed[0].headers["Location"] == placed[1].headers["Location"]


def test_who_has_no_name_may_use_a_key_that_others_use(serve, token):
    node = serve()
    for phone in (MINE, OTHERS):
        for renewed in (token("customer", phoneNumber=phone), token("customer", phoneNumber=phone, jti="2")):
            placed = Caller(node, renewed).post("/orders", json=order_body(phone), headers={"Idempotency-Key": "1"})
            assert placed.status_code == 201 and placed.json()["phoneNumber"] == phone
    assert total(Caller(node, token("manager")), "orders") == 2


def test_who_repeats_the_request_that_removed_what_was_hers_gets_her_answer(serve, token):
    node = serve("preorder")
    mine, other = (Caller(node, token("customer", userId=user, sub=f"user {user}")) for user in (1, 2))
    made = [mine.post("/preReservations", json={"userId": 1}).headers["Location"].removeprefix(node.base) for _ in range(2)]
    key = {"Idempotency-Key": "cancel"}
    answers = [mine.request("DELETE", made[0], headers=key) for _ in range(2)]
    assert [a.status_code for a in answers] == [204, 204] and answers[1].headers["Idempotency-Replayed"] == "true"
    # Another user can neither discover the resource nor change anything with that key.
    missing = other.request("DELETE", "/preReservations/999", headers=key)
    for path in made:
        rejected = other.request("DELETE", path, headers=key)
        assert rejected.status_code == missing.status_code == 404 and rejected.json()["detail"] == missing.json()["detail"]
    assert mine.request("DELETE", made[0]).status_code == 404
    assert mine.get(made[1]).status_code == 200


def test_what_everybody_sees_does_not_tell_who_used_it(serve, token):
    node = serve("breakfast")
    manager, customer = Caller(node, token("manager")), Caller(node, token("customer", customerid="7"))
    food = manager.post("/foodCatalogs", json={"name": "egg", "stock": 5, "price": 100}).headers["Location"].removeprefix(node.base)
    assert customer.get(food).status_code == manager.get(food + "/trace").status_code == 200
    buyer = id_of(manager.post("/customers", json={"name": "Kim"}).headers["Location"])
    assert manager.post("/orders", json={"qty": 1, "foodcaltalogid": id_of(food), "customerid": buyer}).status_code == 201
    barrier_as_operator(node, token)
    assert "order/1" in manager.get(food + "/trace").text
    seen = customer.get(food + "/trace")
    assert "order" in seen.json()["hiddenContexts"] and len(set(re.findall(r'"aggregate":"(.*?)"', seen.text))) == 1


def test_a_trace_has_the_steps_that_its_reader_may_read(serve, token):
    node = serve()
    manager = Caller(node, token("manager"))
    assert manager.post("/orders", json=order_body(MINE)).status_code == 201
    barrier_as_operator(node, token)
    seen = Caller(node, token("barista")).get("/drinks/1/trace")
    assert "payment" in seen.json()["hiddenContexts"] and "drink/1" in str(seen.json()["steps"])
    assert "payment/1" not in seen.text and "PaymentApproved" not in seen.text

    def trace(what, *roles, **claims):
        return run("trace", what, "--url", node.base, "--token", token(*roles, **claims))

    assert "your roles may not read all their rows" in trace("drink/1", "barista").stdout
    assert "PaymentApproved" in trace("order/1", "customer", phoneNumber=MINE).stdout
    assert "your roles may not read orders" in trace("order/1", "operator").stderr


def test_a_barista_makes_drinks_and_nothing_else(serve, token):
    node = serve()
    barista, manager = Caller(node, token("barista")), Caller(node, token("manager"))
    order_id = int(manager.post("/orders", json=order_body()).headers["Location"].rsplit("/", 1)[1])
    barrier_as_operator(node, token)
    assert barista.get("/drinks").status_code == 200
    assert barista.patch(f"/drinks/{order_id}", json={"status": "Receipted"}).status_code == 200
    assert barista.patch(f"/orders/{order_id}", json={"status": "OrderCanceled"}).status_code == 403
    assert barista.get("/payments").status_code == 403 and barista.get(f"/payments/{order_id}").status_code == 404
    assert barista.get("/events?context=drink").status_code == 200 and barista.get("/events?context=payment").status_code == 403


def test_a_guest_sees_when_a_room_is_taken_and_not_by_whom(serve, token):
    node = serve("hotel")
    assert Caller(node, token("host", hostId=2)).post("/rooms", json={"price": 1, "hostId": 2}).status_code == 201
    stay = {"roomId": 1, "price": 1, "guestId": 3, "startDate": "2121-05-05", "endDate": "2121-05-08"}
    assert Caller(node, token("guest", guestId=3)).post("/books", json=stay).status_code == 201
    other = Caller(node, token("guest", guestId=4))
    taken = other.get("/calendars/search/findByRoomId?roomId=1").json()["_embedded"]["calendars"]
    assert [calendar["stays"] for calendar in taken] == [[{"startDate": "2121-05-05", "endDate": "2121-05-08", "booking": 1}]]
    assert other.get("/events?context=calendar").status_code == 200
    assert other.get("/books/search/findByRoomId?roomId=1").status_code == 403


def test_a_guest_is_not_taken_at_her_word(serve, token):
    node = serve("hotel")
    guest, manager, host = (Caller(node, token(role, guestId=3, hostId=2)) for role in ("guest", "manager", "host"))
    assert host.post("/rooms", json={"price": 1500, "hostId": 2}).status_code == 201
    stay = {"roomId": 1, "price": 1, "hostId": 99, "guestId": 3, "startDate": "2121-05-05", "endDate": "2121-05-08"}
    assert guest.post("/books", json={**stay, "senderRoles": ""}).json()["field"] == "senderRoles"
    booked = guest.post("/books", json=stay).json()
    assert (booked["price"], booked["hostId"]) == (4500, 2) and host.get("/books/1").ok
    over = manager.post("/books", json={**stay, "startDate": "2021-05-05", "endDate": "2021-05-08"}).json()
    assert (over["price"], over["hostId"]) == (1, 2)
    # A host, but not of this room.
    also_a_host = Caller(node, token("guest", "host", guestId=3, hostId=5))
    assert [who.request("DELETE", "/books/2").status_code for who in (guest, also_a_host, host)] == [409, 409, 204]
    assert guest.request("DELETE", "/books/1").status_code == 204


def test_a_customer_pays_for_a_phone_what_its_page_says(serve, token):
    customer = Caller(serve("preorder"), token("customer", userId=1))
    page = (REPOSITORY / "behaviors" / "preorder" / "pages" / "reserve.tsx").read_text()
    shown = re.findall(r'id: (\d+), name: "([^"]+)".* price: ([\d_]+)', page)
    assert shown
    for product_id, name, price in shown:
        reserved = customer.post("/preReservations", json={"userId": 1, "productId": int(product_id), "productName": "x", "price": 1}).json()
        assert (reserved["productName"], reserved["price"]) == (name, int(price))


def test_a_host_finds_the_rooms_that_are_hers(serve, token):
    node = serve("hotel")
    host = Caller(node, token("host", hostId=2))
    assert host.post("/rooms", json={"price": 1, "hostId": 2}).status_code == 201
    assert len(host.get("/rooms/search/findByHostId?hostId=2").json()["_embedded"]["rooms"]) == 1
    assert host.get("/rooms/search/findByHostId?hostId=3").status_code == 403


@pytest.mark.parametrize("system", SYSTEMS)
def test_what_is_not_said_is_rejected(serve, token, system):
    """Every role against every collection: only operations listed in /actuator/permissions are allowed, and none without a token."""
    node = serve(system)
    said = Caller(node, token("operator")).get("/actuator/permissions").json()
    assert said["asked"]
    assert {grant["role"] for grants in said["collections"].values() for grant in grants} == SYSTEMS[system]
    document = Caller(node).get("/openapi.json").json()
    assert document["security"] == [{"bearer": []}, {"cookie": []}]
    for role in SYSTEMS[system] | {"nobody", "operator"}:
        caller = Caller(node, token(role))
        for collection, grants in said["collections"].items():
            all_of = {what for grant in grants if grant["role"] == role and "own" not in grant for what in grant["may"]}
            methods = document["paths"][f"/{collection}"]
            assert caller.get(f"/{collection}").status_code == (200 if "read" in all_of else 403), (role, collection)
            if "post" in methods:  # the body is valid, but the caller has no claims and so owns nothing in it
                examples = methods["post"]["requestBody"]["content"]["application/json"]["examples"]
                body = next(iter(examples.values()))["value"]
                assert caller.post(f"/{collection}", json=body).status_code == (201 if "create" in all_of else 403), (role, collection)
            assert Caller(node).get(f"/{collection}").status_code == 401
    manager = Caller(node, token("manager"))
    assert all(manager.get(f"/{collection}").status_code == 200 for collection in said["collections"])
    assert manager.get("/actuator/contexts").status_code == 403


def changes_of(item, words):
    """The possible changes to one resource: (method, body, the operation's name in grants)."""
    if "patch" in item:
        yield from (("PATCH", {"status": word}, word) for word in sorted(words) if word[0].isupper())
        yield "PATCH", {}, "change"
    if "put" in item:
        yield "PUT", None, "replace"
    if "delete" in item:
        yield "DELETE", None, "remove"


@pytest.mark.parametrize("system", SYSTEMS)
def test_each_change_by_id_is_for_whom_it_is_granted(serve, token, system):
    """Every role against every change of every row: without claims, with another user's claims, and with the owner's."""
    token = functools.cache(token)  # each call starts a process
    node = serve(system, **SAMPLES[system].settings)
    manager = Caller(node, token("manager"))
    for method, path, body in SAMPLES[system].requests:
        assert manager.request(method, path, json=body).ok, (method, path)
        barrier_as_operator(node, token)
    operator = Caller(node, token("operator"))
    permissions = operator.get("/actuator/permissions").json()["collections"]
    paths = manager.get("/openapi.json").json()["paths"]
    tried = 0
    for collection, grants in permissions.items():
        words = {what for grant in grants for what in grant["may"]}
        if not (changes := list(changes_of(paths.get(f"/{collection}/{{id}}", {}), words))):
            continue
        assert manager.get(f"/{collection}/1").ok
        row = {name: value for name, value in manager.get(f"/{collection}/1").json().items() if name != "_links"}
        own = {grant["own"]: 1 for grant in grants if "own" in grant}  # for a hidden field, use the row's id
        own.update({name: row[name] for name in own if name in row})
        persons = ({}, {name: 987654 for name in own}, own)
        for method, body, what in changes:
            for role in SYSTEMS[system] | {"nobody", "operator"}:
                for claims in persons:
                    if any(g["role"] == role and what in g["may"] and ("own" not in g or claims.get(g["own"]) == own[g["own"]]) for g in grants):
                        continue
                    answer = Caller(node, token(role, **claims)).request(method, f"/{collection}/1", json=row if method == "PUT" else body)
                    # An empty change is invalid if only the status can be changed.
                    assert answer.status_code in ((403, 404, 422) if body == {} else (403, 404)), (role, claims, method, collection, body)
                    tried += 1
        assert manager.get(f"/{collection}/1").json() | {"_links": 0} == row | {"_links": 0}
    assert tried > 0


def test_only_managers_and_operators_have_a_customer_forgotten_and_staff_stay_named(serve, token):
    node = serve()
    manager = Caller(node, token("manager", sub="the-boss"))
    order = Caller(node, token("customer", phoneNumber="01098765432", sub="ingeborg")).post("/orders", json=order_body("01098765432"))
    assert manager.patch(f"/orders/{id_of(order.headers['Location'])}", json={"status": "OrderCanceled"}).ok and "ingeborg" in manager.get("/events").text
    for role, status in (("customer", 403), ("barista", 403), ("manager", 202), ("operator", 202)):
        assert Caller(node, token(role)).post("/actuator/erasures", json={"subjects": ["phoneNumber=01098765432"]}).status_code == status
    assert Caller(node).get("/actuator/erasures").status_code == 401
    wait_until(lambda: "ingeborg" not in manager.get("/events").text, "the erasure")
    assert "the-boss" in manager.get("/events").text


def test_operators_and_probes(serve, token):
    node = serve(**{"http.managementToken": "the-one"})
    for way in (Caller(node, token("operator")), Caller(node, "the-one")):
        assert way.get("/actuator/contexts").status_code == way.get("/actuator/prometheus").status_code == 200
        assert way.post("/actuator/contexts/drink/stop", headers={"Content-Type": "application/json"}).status_code == 200
    assert Caller(node, token("operator")).get("/orders").status_code == 403
    nobody = Caller(node)
    for path in ("/", "/openapi.json", "/profile", "/problems", "/actuator/health", "/actuator/health/readiness"):
        assert nobody.get(path).status_code == 200, path
    assert nobody.get("/ui/").status_code != 401  # the pages are public
    for path in ("/actuator/prometheus", "/actuator/conditions", "/actuator/history", "/actuator/settings", "/actuator/traces", "/actuator/contexts", "/events", "/orders"):
        rejected = nobody.get(path)
        assert rejected.status_code == 401 and rejected.headers["WWW-Authenticate"] == "Bearer", path


def part(data):
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).rstrip(b"=").decode()


def test_forged_old_and_foreign_tokens_do_not_count(serve, token, secrets, tmp_path):
    node = serve()
    good = token("manager")
    head, claims, signature = good.split(".")
    said = json.loads(base64.urlsafe_b64decode(claims + "=="))
    public = (secrets / "tokens.json").read_bytes()
    mac = subprocess.run(["openssl", "dgst", "-sha256", "-binary", "-hmac", public.decode()], input=f"{part({'alg': 'HS256'})}.{claims}".encode(),
                         capture_output=True, check=True).stdout
    bad = {
        "another person's claims": f"{head}.{part({**said, 'roles': ['operator']})}.{signature}",
        "no signature": f"{part({'alg': 'none'})}.{claims}.",
        "none, with the signature": f"{part({'alg': 'none'})}.{claims}.{signature}",
        "the public key as a secret": f"{part({'alg': 'HS256'})}.{claims}.{part(mac)}",
        "an unknown key's name": f"{part({'alg': 'ES256', 'kid': '../../etc/passwd'})}.{claims}.{signature}",
        "another authority's": make_token(tmp_path / "theirs", "manager"),
        "another issuer": token("manager", iss="theirs"),
        "another audience": token("manager", aud="theirs"),
        "no time": token("manager", exp="soon"),
        "no token": "x", "dots": "..", "much": "a" * 6000,
    }
    assert Caller(node, good).get("/orders").status_code == 200
    for what, forged in bad.items():
        rejected = Caller(node, forged).get("/orders")
        assert rejected.status_code == 401 and 'error="invalid_token"' in rejected.headers["WWW-Authenticate"], what


def openssl(*words, data=b""):
    return subprocess.run(["openssl", *map(str, words)], input=data, capture_output=True, check=True).stdout


@pytest.mark.parametrize("algorithm", ["EdDSA", "RS256"])
def test_tokens_of_others_tools_count(make_node, tmp_path, algorithm):
    """Uses keys and signatures generated by OpenSSL."""
    key = tmp_path / "key.pem"
    openssl("genpkey", "-algorithm", *(["ed25519"] if algorithm == "EdDSA" else ["RSA", "-pkeyopt", "rsa_keygen_bits:2048"]), "-out", key)
    if algorithm == "EdDSA":
        public = {"kty": "OKP", "crv": "Ed25519", "x": part(openssl("pkey", "-in", key, "-pubout", "-outform", "DER")[-32:])}
    else:
        modulus = openssl("rsa", "-in", key, "-noout", "-modulus").decode().strip().removeprefix("Modulus=")
        public = {"kty": "RSA", "n": part(bytes.fromhex(modulus)), "e": "AQAB"}
    (tmp_path / "keys.json").write_text(json.dumps({"keys": [{**public, "kid": "a", "use": "sig"}]}))
    node = make_node({"security.keysFile": tmp_path / "keys.json"})
    text = f"{part({'alg': algorithm, 'kid': 'a'})}.{part({'iss': 'crema', 'aud': ['x', 'crema'], 'exp': time.time() + 3600, 'roles': 'manager'})}"
    (tmp_path / "text").write_text(text)
    if algorithm == "EdDSA":
        signature = openssl("pkeyutl", "-sign", "-rawin", "-inkey", key, "-in", tmp_path / "text")
    else:
        signature = openssl("dgst", "-sha256", "-sign", key, tmp_path / "text")
    assert Caller(node, f"{text}.{part(signature)}").get("/orders").status_code == 200
    assert Caller(node, f"{text}.{part(signature[:-1] + bytes([signature[-1] ^ 1]))}").get("/orders").status_code == 401


@contextlib.contextmanager
def issuer_of(served):
    """It responds with served["body"], and counts in served["asked"]."""
    class Issuer(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            served["asked"] += 1
            self.send_response(served["errors"].pop() if served.get("errors") else 200)
            self.end_headers()
            self.wfile.write(served["body"])

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Issuer) as issuer:
        threading.Thread(target=issuer.serve_forever, daemon=True).start()
        yield issuer
        issuer.shutdown()


def test_a_token_with_an_unknown_key_id_waits_for_the_issuers_keys_at_a_limited_rate(make_node, token, tmp_path):
    new = make_token(tmp_path / "keys", "manager")
    key, = json.loads((tmp_path / "keys/tokens.json").read_text())["keys"]
    served = {"body": json.dumps({"keys": [key | {"kid": "old"}]}).encode(), "asked": 0}
    with issuer_of(served) as issuer:
        node = make_node({"security.keysUrl": f"http://127.0.0.1:{issuer.server_port}/keys"})
        served.update(body=json.dumps({"keys": [key]}).encode(), asked=0)
        began = time.monotonic()
        assert Caller(node, new).get("/orders").status_code == 200 and served["asked"] == 1
        unknown = base64.urlsafe_b64encode(b'{"alg":"ES256","kid":"unknown"}').decode().rstrip("=") + new[new.index("."):]
        assert {Caller(node, unknown).get("/orders").status_code for _ in range(20)} == {401}
        assert served["asked"] <= 1 + (time.monotonic() - began) // 5


def test_a_first_start_outlasts_temporary_errors_of_the_issuer(make_node, tmp_path):
    token = make_token(tmp_path / "keys", "manager")
    served = {"body": (tmp_path / "keys/tokens.json").read_bytes(), "asked": 0, "errors": [429, 503]}
    with issuer_of(served) as issuer:
        node = make_node({"security.keysUrl": f"http://127.0.0.1:{issuer.server_port}/keys"})
        assert Caller(node, token).get("/orders").status_code == 200 and served["asked"] == 3


def test_keys_are_fetched_from_the_issuer(make_node, token, tmp_path):
    """The issuer rotates its keys, returns garbage, and goes down. The node is restarted meanwhile."""
    ours, next_ones = tmp_path / "ours", tmp_path / "next"
    old, new = make_token(ours, "manager"), make_token(next_ones, "manager")
    served = {"body": (ours / "tokens.json").read_bytes(), "asked": 0}
    with issuer_of(served) as issuer:
        node = make_node({"security.keysUrl": f"http://127.0.0.1:{issuer.server_port}/keys", "security.keysRefreshSeconds": 1})
        assert Caller(node, old).get("/orders").status_code == 200 and Caller(node, new).get("/orders").status_code == 401
        served["body"] = (next_ones / "tokens.json").read_bytes()
        wait_until(lambda: Caller(node, new).get("/orders").status_code == 200, "the new keys")
        assert Caller(node, old).get("/orders").status_code == 401
        served.update(body=b"{}", asked=0)
        wait_until(lambda: node.get("/actuator/health").json()["components"]["backgroundJobs"]["status"] == "DEGRADED", "overdue keys")
        assert served["asked"] >= 2 and Caller(node, new).get("/orders").status_code == 200
        without_token = run("health", "--url", node.base)
        assert without_token.returncode == 1 and "give an operator's --token" in without_token.stdout
    node.restart()
    assert Caller(node, new).get("/orders").status_code == 200
    never = run("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--set", f"security.keysUrl={node.settings['security.keysUrl']}")
    assert never.returncode != 0 and "security.keysUrl: cannot fetch keys from" in never.stderr


def test_a_public_address_needs_tokens_and_tls(tmp_path, secrets, token):
    token("nobody")
    certificates = tmp_path / "certificates"
    assert run("certs", certificates, "localhost").returncode == 0
    tls = ["--set", f"http.certificateFile={certificates}/localhost.pem", "--set", f"http.keyFile={certificates}/localhost-key.pem"]
    tokens = ["--set", f"security.keysFile={secrets}/tokens.json"]
    public = ["serve", "--data", tmp_path / "data", "--listen", "0.0.0.0:0"]
    for given, missing in (([], "security.keysFile"), (tls, "security.keysFile"), (tokens, "http.certificateFile")):
        told = run(*public, *given)
        assert told.returncode != 0 and f"{missing} is not set" in told.stderr


def test_an_inherited_socket_that_others_reach_stops_the_start_as_well(tmp_path):
    """http.listen has its default value, which is not the address that the node would listen on."""
    command = [sys.executable, SOCKET_PARENT, f"0.0.0.0:{free_port()}", "--", BINARY, "serve", "--data", tmp_path / "data"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S)
    assert done.returncode == 2
    assert "which is not a loopback address" in done.stderr



def test_a_node_that_checks_nobody_says_so(make_node):
    node = make_node({"security.insecure": "true"})
    assert node.get("/actuator/health").json()["components"]["security"] == {"status": "UP", "insecure": True}
    await_log(node, "security.insecure")


def test_the_audit_log_says_who_managed_and_who_was_rejected(serve, token):
    node = serve()
    operator, barista = Caller(node, token("operator", sub="kim")), Caller(node, token("barista", sub="lee"))
    json_body = {"Content-Type": "application/json"}
    log = node.data / "logs" / "audit.log"

    def wait_for_lines(count):
        """A line is written after its response, so the next connection could overtake it."""
        await_text(log, "\n", count)

    assert operator.post("/actuator/contexts/drink/stop", headers=json_body).status_code == 200
    wait_for_lines(1)
    assert barista.post("/actuator/contexts/drink/start", headers=json_body).status_code == 403
    wait_for_lines(2)
    assert Caller(node).get("/orders").status_code == 401
    assert barista.get("/drinks").status_code == 200
    wait_for_lines(3)
    lines = [json.loads(line) for line in log.read_text().splitlines()]
    assert [(line["who"], line["method"], line["target"], line["status"]) for line in lines] == [
        ("kim", "POST", "/actuator/contexts/drink/stop", 200), ("lee", "POST", "/actuator/contexts/drink/start", 403), ("", "GET", "/orders", 401)]
    whole = run("audit", "verify", "--data", node.data)
    assert whole.returncode == 0 and "3 lines" in whole.stdout
    log.write_text(log.read_text().replace("lee", "kim"))
    assert run("audit", "verify", "--data", node.data).returncode == 1


def test_nobody_fills_the_audit_log(serve, token):
    node = serve()
    for _ in range(100):
        assert node.post("/actuator/health?" + "a" * 7000).status_code == 405
        assert node.get("/orders/makeZombie").status_code == 401
    operator = Caller(node, token("operator", sub="kim"))
    assert operator.post("/actuator/contexts/drink/stop?" + "a" * 7000, headers={"Content-Type": "application/json"}).status_code == 400
    log = node.data / "logs" / "audit.log"
    await_text(log, '"kim"')
    lines = [json.loads(line) for line in log.read_text().splitlines()]
    assert lines[-1]["who"] == "kim"
    assert sum(line.get("rejectionsOmitted", 0) for line in lines) >= 80  # the test may span two minutes
    assert len(log.read_text()) < 100_000


def test_a_machine_comes_with_a_key_until_it_is_replaced(make_node, tmp_path):
    machines = tmp_path / "machines.json"

    def key():
        made = run_ok("key", machines, "till-3", "--role", "barista", "--days", "30")
        return made.stdout.strip()
    first = key()
    node = make_node({"security.machinesFile": machines})
    assert Caller(node, first).get("/drinks").status_code == 200
    assert Caller(node, first).get("/payments").status_code == 403
    assert Caller(node).get("/drinks").status_code == Caller(node, first + "0").get("/drinks").status_code == 401

    second = key()
    node.reload(lambda: Caller(node, second).get("/drinks").status_code == 200)
    assert Caller(node, first).get("/drinks").status_code == 401


def test_a_key_ends_though_another_file_is_wrong(make_node, token, tmp_path):
    machines, keys = tmp_path / "machines.json", tmp_path / "tokens.json"
    make_token(tmp_path, "nobody")
    key = run("key", machines, "till-3", "--role", "barista").stdout.strip()
    node = make_node({"security.machinesFile": machines, "security.keysFile": keys})
    assert Caller(node, key).get("/drinks").status_code == 200
    keys.write_text("half")
    machines.write_text('{"machines": []}')
    node.reload(lambda: Caller(node, key).get("/drinks").status_code == 401)


def test_the_ceiling_of_anonymous_clients_does_not_apply_to_customers(serve, token):
    node = serve(**{"http.quota.writesPerMinute": 4})
    caller = Caller(node, token("customer", sub="kim", phoneNumber=MINE))
    assert {caller.post("/orders", json=order_body(MINE)).status_code for _ in range(20)} == {201}


@pytest.mark.parametrize("settings, name", [({}, "customer"), ({"security.staffRoles": "customer"}, None)])
def test_a_role_is_staff_only_if_that_is_declared(serve, token, settings, name):
    node = serve(**settings)
    assert Caller(node, token("customer", sub="kim", phoneNumber=MINE)).post("/orders", json=order_body(MINE)).ok
    first = Caller(node, token("manager")).get("/orders/1/events").text.splitlines()[0]
    assert json.loads(first)["principal"].get("name") == name


def test_an_operator_may_change_what_roles_may_do(serve, token, tmp_path, make_node):
    file = tmp_path / "permissions.json"
    file.write_text(json.dumps({"drinks": [{"role": "customer", "own": "phoneNumber", "may": ["read"]}]}))
    node = serve(**{"security.permissionsFile": file})
    collections = Caller(node, token("operator")).get("/actuator/permissions").json()["collections"]
    assert collections["drinks"] == json.loads(file.read_text())["drinks"]
    assert {grant["role"] for grant in collections["orders"]} == {"customer", "barista"}
    mine = Caller(node, token("customer", phoneNumber=MINE))
    mine.post("/orders", json=order_body(MINE))
    barrier_as_operator(node, token)
    assert mine.get("/drinks/1").status_code == 200
    assert mine.get("/drinks").status_code == 403
    assert Caller(node, token("barista")).get("/drinks/1").status_code == 404

    for wrong, why in (({"drinks": [{"role": "barista", "may": ["drink"]}]}, "'drink' in 'drinks', but there is no such operation"),
                       ({"drinks": [{"role": "barista", "may": ["read"], "own": "phone"}]}, "there is no field"),
                       ({"drinks": [{"role": "customer", "may": ["read"], "owns": "phoneNumber"}]}, "a grant has the unknown member 'owns'"),
                       ({"cups": []}, "there is no collection 'cups'")):
        file.write_text(json.dumps(wrong))
        rejected = make_node({"security.permissionsFile": file}, started=False).launch()
        assert rejected.process.wait(DEADLINE_S) != 0
        assert why in rejected.output.read_text()
