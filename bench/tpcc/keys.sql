-- The keys and indexes. They are built after the load, which is the fastest way to fill PostgreSQL.
ALTER TABLE warehouse ADD PRIMARY KEY (w_id);
ALTER TABLE district ADD PRIMARY KEY (w_id, d_id);
ALTER TABLE item ADD PRIMARY KEY (i_id);
ALTER TABLE stock ADD PRIMARY KEY (w_id, i_id);
ALTER TABLE customer ADD PRIMARY KEY (w_id, d_id, c_id);
CREATE INDEX ON customer (w_id, d_id, c_last, c_first);
ALTER TABLE orders ADD PRIMARY KEY (w_id, d_id, o_id);
CREATE INDEX ON orders (w_id, d_id, c_id, o_id);
ALTER TABLE order_line ADD PRIMARY KEY (w_id, d_id, o_id, number);
ALTER TABLE new_order ADD PRIMARY KEY (w_id, d_id, o_id);
VACUUM ANALYZE;
CHECKPOINT;
