-- The nine tables. Money is in cents, and rates are in hundredths of a percent. The keys come after the load, in keys.sql.
CREATE TABLE warehouse (w_id int, name text, street_1 text, street_2 text, city text, region text, zip text, tax int, ytd bigint)
  WITH (fillfactor = 10);
CREATE TABLE district (w_id int, d_id int, name text, street_1 text, street_2 text, city text, region text, zip text, tax int, ytd bigint,
  next_o_id int) WITH (fillfactor = 10);
CREATE TABLE item (i_id int, i_im_id int, i_name text, i_price int, i_data text);
CREATE TABLE stock (w_id int, i_id int, s_quantity int, s_ytd int, s_order_cnt int, s_remote_cnt int, dist_1 text, dist_2 text, dist_3 text,
  dist_4 text, dist_5 text, dist_6 text, dist_7 text, dist_8 text, dist_9 text, dist_10 text, s_data text) WITH (fillfactor = 90);
CREATE TABLE customer (w_id int, d_id int, c_id int, c_first text COLLATE "C", c_middle text, c_last text COLLATE "C",
  street_1 text, street_2 text, city text,
  region text, zip text, c_phone text, c_credit text, c_credit_lim bigint, c_discount int, c_balance bigint, c_ytd_payment bigint,
  c_payment_cnt int, c_delivery_cnt int, c_data text, c_since timestamptz DEFAULT now()) WITH (fillfactor = 85);
CREATE TABLE history (w_id int, d_id int, c_w_id int, c_d_id int, c_id int, amount int, h_data text, h_date timestamptz DEFAULT now());
CREATE TABLE orders (w_id int, d_id int, c_id int, o_id int, carrier_id int, ol_cnt int, all_local bool DEFAULT true,
  entry_d timestamptz DEFAULT now()) WITH (fillfactor = 90);
CREATE TABLE order_line (w_id int, d_id int, o_id int, number int, i_id int, supply_w_id int, quantity int, amount int, dist_info text,
  delivery_d timestamptz) WITH (fillfactor = 85);
CREATE TABLE new_order (w_id int, d_id int, o_id int);
