from samples import SYSTEMS


def test_every_system_is_sampled(make_node):
    node = make_node(system="--all")
    assert set(node.get("/").json()["_links"]) == set(SYSTEMS)
