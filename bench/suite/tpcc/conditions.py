"""Checks the data of either side after a run. Pure."""

import collections

District = collections.namedtuple("District", "w_id ytd next_o_id last_order orders first_new last_new new_orders ol_cnt lines")
WAREHOUSE_YTD, CUSTOMER_PAYMENT = 30_000_000, 1000  # in the initial population


def broken_conditions(totals, size):
    """The consistency conditions 1 to 4 of clause 3.3.2, and further checks that a half-done or lost transaction would break."""
    districts, warehouses = [District(*d) for d in totals["districts"]], totals["warehouses"]
    placed = sum(d.next_o_id - 1 - size.customers for d in districts)
    holds = {
        "all districts": len(districts) == 10 * size.warehouses,
        "condition 1": all(ytd == sum(d.ytd for d in districts if d.w_id == w) for w, ytd in warehouses.items()),
        "condition 2": all(d.next_o_id - 1 == d.last_order == d.orders and (not d.new_orders or d.last_new == d.last_order) for d in districts),
        "condition 3": all(not d.new_orders or d.last_new - d.first_new + 1 == d.new_orders for d in districts),
        "condition 4": all(d.ol_cnt == d.lines for d in districts),
        "history": all(ytd - WAREHOUSE_YTD == totals["history"][w] - 10 * size.customers * CUSTOMER_PAYMENT for w, ytd in warehouses.items()),
        "customers": totals["paid"] == sum(totals["history"].values()),
        "stock": totals["taken"] == totals["new_lines"],
        "acknowledged orders": totals.get("acknowledged", placed) == placed,  # pgbench does not tell which orders were rolled back
    }
    return [name for name, is_true in holds.items() if not is_true]
