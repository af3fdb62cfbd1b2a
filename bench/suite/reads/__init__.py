"""The queries and the sides of the row `reads`."""
