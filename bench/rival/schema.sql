-- The minimal schema for taking an order: the cafeteria without event history, idempotency keys, ledger or report.
CREATE SEQUENCE ids;
CREATE TABLE orders (id bigint PRIMARY KEY, phone text, product text, qty int, amt bigint, status text, created timestamptz DEFAULT now());
CREATE TABLE payments (id bigint PRIMARY KEY, phone text, amt bigint, status text, created timestamptz DEFAULT now());
CREATE TABLE drinks (id bigint PRIMARY KEY, phone text, product text, qty int, status text, created timestamptz DEFAULT now());
CREATE TABLE mypages (id bigint, phone text, product text, qty int, amt bigint, status text, PRIMARY KEY (phone, id));
CREATE TABLE sales (phone text, month date, total bigint, PRIMARY KEY (phone, month)) WITH (fillfactor = 50);
CREATE TABLE outbox (phone text, message text) WITH (vacuum_truncate = off);
