-- The five transactions, with row locks, so they are also correct at READ COMMITTED. Each returns what its terminal shows.
CREATE FUNCTION new_order(w int, d int, c int, n int, items int[], suppliers int[], quantities int[]) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  line record; terms record; left_over int; info text; data text; d_tax int; o int; total bigint := 0;
  amounts int[]; infos text[]; screen text[];
BEGIN
  SELECT c_last, c_credit, c_discount, tax INTO STRICT terms FROM customer JOIN warehouse USING (w_id) WHERE (w_id, d_id, c_id) = (w, d, c);
  FOR line IN SELECT k, items[k] AS item, suppliers[k] AS supplier, quantities[k] AS quantity, i_name, i_price, i_data
      FROM generate_series(1, n) k LEFT JOIN LATERAL (SELECT * FROM item WHERE i_id = items[k] LIMIT 1) i ON true ORDER BY 2, 3 LOOP
    IF line.i_price IS NULL THEN RAISE SQLSTATE 'TPC01'; END IF;
    UPDATE stock SET s_quantity = s_quantity - line.quantity + CASE WHEN s_quantity >= line.quantity + 10 THEN 0 ELSE 91 END,
        s_ytd = s_ytd + line.quantity, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + (line.supplier <> w)::int
      WHERE w_id = line.supplier AND i_id = line.item
      RETURNING s_quantity, s_data, CASE d WHEN 1 THEN dist_1 WHEN 2 THEN dist_2 WHEN 3 THEN dist_3 WHEN 4 THEN dist_4 WHEN 5 THEN dist_5
        WHEN 6 THEN dist_6 WHEN 7 THEN dist_7 WHEN 8 THEN dist_8 WHEN 9 THEN dist_9 ELSE dist_10 END INTO STRICT left_over, data, info;
    amounts[line.k] := line.quantity * line.i_price;
    infos[line.k] := info;
    total := total + amounts[line.k];
    screen[line.k] := concat_ws(' ', line.i_name, left_over, data LIKE '%ORIGINAL%' AND line.i_data LIKE '%ORIGINAL%', line.i_price, amounts[line.k]);
  END LOOP;
  UPDATE district SET next_o_id = next_o_id + 1 WHERE (w_id, d_id) = (w, d) RETURNING next_o_id - 1, tax INTO STRICT o, d_tax;
  INSERT INTO orders VALUES (w, d, c, o, NULL, n, w = ALL (suppliers[1:n]));
  INSERT INTO new_order VALUES (w, d, o);
  INSERT INTO order_line SELECT w, d, o, k, items[k], suppliers[k], quantities[k], amounts[k], infos[k] FROM generate_series(1, n) k;
  RETURN concat_ws(' ', o, terms, d_tax, total * (10000 - terms.c_discount) * (10000 + terms.tax + d_tax) / 100000000, screen);
EXCEPTION WHEN SQLSTATE 'TPC01' THEN  -- undoes the block
  RETURN 'Item number is not valid.';
END $$;

CREATE FUNCTION pick_customer(w int, d int, name int) RETURNS int LANGUAGE plpgsql STABLE AS $$
DECLARE
  parts CONSTANT text[] := '{BAR,OUGHT,ABLE,PRI,PRES,ESE,ANTI,CALLY,ATION,EING}';
  last text := parts[name / 100 + 1] || parts[name / 10 % 10 + 1] || parts[name % 10 + 1];
  ids int[] := ARRAY(SELECT c_id FROM customer WHERE (w_id, d_id, c_last) = (w, d, last) ORDER BY c_first);
BEGIN
  RETURN ids[(cardinality(ids) + 1) / 2];
END $$;

CREATE FUNCTION payment(w int, d int, cw int, cd int, c int, last int, paid int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE payer record; at_district record; at_warehouse record;
BEGIN
  IF c = 0 THEN c := pick_customer(cw, cd, last); END IF;
  UPDATE customer SET c_balance = c_balance - paid, c_ytd_payment = c_ytd_payment + paid, c_payment_cnt = c_payment_cnt + 1,
      c_data = CASE c_credit WHEN 'BC' THEN left(concat_ws(' ', c, cd, cw, d, w, paid, c_data), 500) ELSE c_data END
    WHERE (w_id, d_id, c_id) = (cw, cd, c)
    RETURNING c_first, c_middle, c_last, street_1, street_2, city, region, zip, c_phone, c_since, c_credit, c_credit_lim, c_discount, c_balance,
      CASE c_credit WHEN 'BC' THEN left(c_data, 200) END INTO STRICT payer;
  UPDATE district SET ytd = ytd + paid WHERE (w_id, d_id) = (w, d) RETURNING name, street_1, street_2, city, region, zip INTO STRICT at_district;
  UPDATE warehouse SET ytd = ytd + paid WHERE w_id = w RETURNING name, street_1, street_2, city, region, zip INTO STRICT at_warehouse;
  INSERT INTO history VALUES (w, d, cw, cd, c, paid, at_warehouse.name || '    ' || at_district.name);
  RETURN concat_ws(' ', c, payer, at_district, at_warehouse);
END $$;

CREATE FUNCTION order_status(w int, d int, c int, last int) RETURNS text LANGUAGE plpgsql STABLE AS $$
DECLARE who record; latest record;
BEGIN
  IF c = 0 THEN c := pick_customer(w, d, last); END IF;
  SELECT c_first, c_middle, c_last, c_balance INTO STRICT who FROM customer WHERE (w_id, d_id, c_id) = (w, d, c);
  SELECT o_id, entry_d, carrier_id INTO STRICT latest FROM orders WHERE (w_id, d_id, c_id) = (w, d, c) ORDER BY o_id DESC LIMIT 1;
  RETURN concat_ws(' ', c, who, latest,
    ARRAY(SELECT (i_id, supply_w_id, quantity, amount, delivery_d) FROM order_line WHERE (w_id, d_id, o_id) = (w, d, latest.o_id)));
END $$;

CREATE FUNCTION delivery(w int, carrier int) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE o int; c int; total bigint; delivered int[];
BEGIN
  FOR d IN 1..10 LOOP
    DELETE FROM new_order WHERE (w_id, d_id) = (w, d)
      AND o_id = (SELECT o_id FROM new_order WHERE (w_id, d_id) = (w, d) ORDER BY o_id LIMIT 1 FOR UPDATE) RETURNING o_id INTO o;
    delivered[d] := o;
    CONTINUE WHEN o IS NULL;
    UPDATE orders SET carrier_id = carrier WHERE (w_id, d_id, o_id) = (w, d, o) RETURNING c_id INTO STRICT c;
    WITH lines AS (UPDATE order_line SET delivery_d = now() WHERE (w_id, d_id, o_id) = (w, d, o) RETURNING amount) SELECT sum(amount) INTO total FROM lines;
    UPDATE customer SET c_balance = c_balance + total, c_delivery_cnt = c_delivery_cnt + 1 WHERE (w_id, d_id, c_id) = (w, d, c);
  END LOOP;
  RETURN delivered;
END $$;

CREATE FUNCTION stock_level(w int, d int, threshold int) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
DECLARE next int := (SELECT next_o_id FROM district WHERE (w_id, d_id) = (w, d));
BEGIN
  RETURN (SELECT count(*) FROM stock WHERE w_id = w AND s_quantity < threshold
    AND i_id = ANY (ARRAY(SELECT i_id FROM order_line WHERE (w_id, d_id) = (w, d) AND o_id BETWEEN next - 20 AND next - 1)));
END $$;
