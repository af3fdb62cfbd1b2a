-- Places all queued orders in one statement and one commit. Sales are locked in order, so that two writers cannot deadlock.
WITH new AS (SELECT nextval('ids') AS id, * FROM unnest($1::text[], $2::text[], $3::int[], $4::bigint[]) AS sent (phone, product, qty, amt)),
  ordered AS (INSERT INTO orders SELECT *, 'Ordered' FROM new),
  paid AS (INSERT INTO payments SELECT id, phone, amt, 'PaymentApproved' FROM new),
  queued AS (INSERT INTO drinks SELECT id, phone, product, qty, 'PaymentApproved' FROM new),
  shown AS (INSERT INTO mypages SELECT *, 'Ordered' FROM new),
  told AS (INSERT INTO outbox SELECT phone, 'Your Order is Ordered' FROM new),
  counted AS (INSERT INTO sales SELECT phone, date_trunc('month', now()), sum(amt) FROM new GROUP BY phone ORDER BY phone
              ON CONFLICT (phone, month) DO UPDATE SET total = sales.total + excluded.total)
SELECT id FROM new
