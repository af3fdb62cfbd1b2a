"""The two sides of the row `tpcc`, and the checks of their data. bench/tpcc/ has the SQL, the population and the terminals."""
