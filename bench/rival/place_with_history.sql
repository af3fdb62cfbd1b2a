-- As place.sql, and also fills the tables of history.sql. A batch may have several orders of one customer: each gets its own version of
-- the sale and its own running total.
WITH new AS (SELECT nextval('ids') AS id, * FROM unnest($1::text[], $2::text[], $3::int[], $4::bigint[]) AS sent (phone, product, qty, amt)),
  sums AS (INSERT INTO sales SELECT phone, date_trunc('month', now()), sum(amt), count(*) FROM new GROUP BY phone ORDER BY phone
           ON CONFLICT (phone, month) DO UPDATE SET total = sales.total + excluded.total, version = sales.version + excluded.version
           RETURNING *),
  counted AS (SELECT new.*, month, total - coalesce(sum(amt) OVER later, 0) AS total, version - count(*) OVER later AS version
              FROM new JOIN sums USING (phone)
              WINDOW later AS (PARTITION BY phone ORDER BY id DESC ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)),
  listed AS (INSERT INTO sale_pages SELECT phone, month, id, product, amt, total FROM counted),
  recorded AS (INSERT INTO events (context, stream, version, type, correlation, at, data)
               SELECT e.context, e.stream, e.version, e.type, id, now(), e.data FROM counted, LATERAL (VALUES
                 (1, id::text, 1, 'Ordered', json_build_object('phoneNumber', phone, 'productName', product, 'qty', qty, 'amt', amt)),
                 (2, id::text, 1, 'PaymentApproved', json_build_object('phoneNumber', phone, 'amt', amt)),
                 (3, id::text, 1, 'DrinkOrdered', json_build_object('phoneNumber', phone, 'productName', product, 'qty', qty)),
                 (4, phone || '/' || month, counted.version, 'SaleCounted', json_build_object('orderId', id, 'amt', amt, 'sumAmt', total))
               ) AS e (context, stream, version, type, data)),
  ordered AS (INSERT INTO orders SELECT *, 'Ordered' FROM new),
  paid AS (INSERT INTO payments SELECT id, phone, amt, 'PaymentApproved' FROM new),
  queued AS (INSERT INTO drinks SELECT id, phone, product, qty, 'PaymentApproved' FROM new),
  shown AS (INSERT INTO mypages SELECT *, 'Ordered' FROM new),
  told AS (INSERT INTO outbox SELECT phone, 'Your Order is Ordered' FROM new)
SELECT id FROM new
