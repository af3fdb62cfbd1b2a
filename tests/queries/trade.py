"""Requests to the program in trade.hpp."""


def money(amount, currency="EUR"):
    return {"amount": amount, "currency": currency}


def create(node, collection, headers=None, **fields):
    answer = node.post(f"/{collection}", json=fields, headers=headers)
    assert answer.status_code == 201, answer.text
    return answer.json()


def pages_of(node, url, link="next", **options):
    """The body of each page, following one kind of link."""
    while url:
        answer = node.get(url, **options)
        assert answer.status_code == 200, (url, answer.text)
        yield answer.json()
        url = answer.json()["_links"].get(link, {}).get("href")


def rows_in(page):
    [rows] = page["_embedded"].values()
    return rows


def all_of(node, url, **options):
    return [row for page in pages_of(node, url, **options) for row in rows_in(page)]
