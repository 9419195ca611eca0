-- The five transactions of TPC-C, each as one request, with few rows and columns. All tables are at home in us-east1.
CREATE TABLE warehouse (w_id integer PRIMARY KEY, w_name varchar(10) NOT NULL, w_tax numeric(4,4) NOT NULL, w_ytd numeric(12,2) NOT NULL);
> CREATE TABLE
CREATE TABLE district (
    d_w_id integer, d_id smallint, d_name varchar(10) NOT NULL, d_tax numeric(4,4) NOT NULL, d_ytd numeric(12,2) NOT NULL,
    d_next_o_id integer NOT NULL, PRIMARY KEY (d_w_id, d_id)
);
> CREATE TABLE
CREATE TABLE customer (
    c_w_id integer, c_d_id smallint, c_id integer, c_first varchar(16) NOT NULL, c_last varchar(16) NOT NULL, c_credit char(2) NOT NULL,
    c_discount numeric(4,4) NOT NULL, c_balance numeric(12,2) NOT NULL DEFAULT -10, c_ytd_payment numeric(12,2) NOT NULL DEFAULT 10,
    c_payment_cnt integer NOT NULL DEFAULT 1, c_delivery_cnt integer NOT NULL DEFAULT 0, c_data varchar(500) NOT NULL DEFAULT '',
    PRIMARY KEY (c_w_id, c_d_id, c_id)
);
> CREATE TABLE
CREATE INDEX customer_by_name ON customer (c_w_id, c_d_id, c_last, c_first);
> CREATE INDEX
CREATE TABLE history (
    h_c_w_id integer, h_c_d_id smallint, h_c_id integer, h_w_id integer, h_d_id smallint, h_date timestamp, h_amount numeric(6,2),
    h_data varchar(24)
);
> CREATE TABLE
CREATE TABLE orders (
    o_w_id integer, o_d_id smallint, o_id integer, o_c_id integer NOT NULL, o_entry_d timestamp NOT NULL, o_carrier_id smallint,
    o_ol_cnt smallint NOT NULL, PRIMARY KEY (o_w_id, o_d_id, o_id)
);
> CREATE TABLE
CREATE UNIQUE INDEX orders_of_customer ON orders (o_w_id, o_d_id, o_c_id, o_id DESC);
> CREATE INDEX
CREATE TABLE new_order (no_w_id integer, no_d_id smallint, no_o_id integer, PRIMARY KEY (no_w_id, no_d_id, no_o_id));
> CREATE TABLE
CREATE TABLE order_line (
    ol_w_id integer, ol_d_id smallint, ol_o_id integer, ol_number smallint, ol_i_id integer NOT NULL, ol_supply_w_id integer NOT NULL,
    ol_delivery_d timestamp, ol_quantity smallint NOT NULL, ol_amount numeric(6,2) NOT NULL,
    PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number)
);
> CREATE TABLE
CREATE TABLE item (i_id integer PRIMARY KEY, i_name varchar(24) NOT NULL, i_price numeric(5,2) NOT NULL);
> CREATE TABLE
CREATE TABLE stock (
    s_w_id integer, s_i_id integer, s_quantity smallint NOT NULL, s_ytd integer NOT NULL DEFAULT 0,
    s_order_cnt integer NOT NULL DEFAULT 0, s_remote_cnt integer NOT NULL DEFAULT 0, PRIMARY KEY (s_w_id, s_i_id)
);
> CREATE TABLE

BEGIN;
INSERT INTO warehouse VALUES (1, 'North', 0.07, 300000), (2, 'South', 0.1, 300000);
INSERT INTO district SELECT 1, d, 'Ward ' || d, d / 200.0, 30000, 4 FROM generate_series(1, 10) d;
INSERT INTO customer (c_w_id, c_d_id, c_id, c_first, c_last, c_credit, c_discount)
SELECT 1, d, c, 'First' || 6 - c, CASE WHEN c <= 3 THEN 'ABLE' ELSE 'ESE' END, CASE c WHEN 2 THEN 'BC' ELSE 'GC' END, c / 100.0
FROM generate_series(1, 10) d, generate_series(1, 5) c;
INSERT INTO item SELECT i, 'Item ' || i, 1 + i * 1.25 FROM generate_series(1, 30) i;
INSERT INTO stock (s_w_id, s_i_id, s_quantity) SELECT w_id, i_id, 10 + i_id * 7 % 20 FROM warehouse, item;
INSERT INTO orders SELECT 1, d, o, o, '2020-01-01', CASE o WHEN 1 THEN 1 END, 3 FROM generate_series(1, 10) d, generate_series(1, 3) o;
INSERT INTO new_order SELECT o_w_id, o_d_id, o_id FROM orders WHERE o_carrier_id IS NULL AND o_d_id <> 7;
INSERT INTO order_line
SELECT o_w_id, o_d_id, o_id, n, (o_d_id + o_id * 3 + n * 5) % 30 + 1, 1, NULL, 5, o_d_id * n + 0.5 FROM orders, generate_series(1, 3) n;
COMMIT;
> BEGIN
> INSERT 0 2
> INSERT 0 10
> INSERT 0 50
> INSERT 0 30
> INSERT 0 60
> INSERT 0 30
> INSERT 0 18
> INSERT 0 90
> COMMIT

-- The parameters are the warehouse, the district and the customer, and the item, supplier and quantity of each line.
-- request: New-Order
-- parameters: [1, 3, 2, [7, 3, 12, 20, 29], [1, 1, 2, 1, 1], [5, 4, 1, 10, 2]]
WITH line AS (SELECT * FROM unnest($4::int[], $5::int[], $6::int[]) WITH ORDINALITY AS l (item, supplier, quantity, number)),
    d AS (UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = $1 AND d_id = $2 RETURNING d_next_o_id - 1 AS o_id, d_tax),
    o AS (INSERT INTO orders SELECT $1, $2, o_id, $3, now(), NULL, cardinality($4::int[]) FROM d),
    n AS (INSERT INTO new_order SELECT $1, $2, o_id FROM d),
    s AS (
        UPDATE stock SET s_quantity = s_quantity - quantity + CASE WHEN s_quantity >= quantity + 10 THEN 0 ELSE 91 END,
            s_ytd = s_ytd + quantity, s_order_cnt = s_order_cnt + 1, s_remote_cnt = s_remote_cnt + (supplier <> $1)::int
        FROM line WHERE s_w_id = supplier AND s_i_id = item RETURNING number, s_quantity),
    ol AS (
        INSERT INTO order_line SELECT $1, $2, o_id, number, item, supplier, NULL, quantity, quantity * i_price
        FROM d, line LEFT JOIN item i ON i_id = line.item RETURNING ol_number, ol_amount)
SELECT o_id, c_last, ol_number, s_quantity, ol_amount, round(sum(ol_amount) OVER () * (1 - c_discount) * (1 + w_tax + d_tax), 2) AS total
FROM d, warehouse, customer, ol JOIN s ON s.number = ol_number WHERE w_id = $1 AND (c_w_id, c_d_id, c_id) = ($1, $2, $3)
ORDER BY ol_number;
> o_id: integer | c_last: character varying | ol_number: smallint | s_quantity: smallint | ol_amount: numeric | total: numeric
> 4 | ABLE | 1 | 14 | 48.75 | 444.73
> 4 | ABLE | 2 | 98 | 19.00 | 444.73
> 4 | ABLE | 3 | 13 | 16.00 | 444.73
> 4 | ABLE | 4 | 91 | 260.00 | 444.73
> 4 | ABLE | 5 | 11 | 74.50 | 444.73

-- An unknown item has no price. So its line has no amount, and the whole order fails, as TPC-C demands.
-- request: New-Order with an unknown item
-- parameters: [1, 3, 2, [7, 99], [5, 4]]
WITH d AS (UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = $1 AND d_id = $2 RETURNING d_next_o_id - 1 AS o_id),
    o AS (INSERT INTO orders SELECT $1, $2, o_id, $3, now(), NULL, cardinality($4::int[]) FROM d)
INSERT INTO order_line SELECT $1, $2, o_id, number, l.item, $1, NULL, quantity, quantity * i_price
FROM d, unnest($4::int[], $5::int[]) WITH ORDINALITY AS l (item, quantity, number) LEFT JOIN item ON i_id = l.item;
> ERROR 23502

-- Of the customers with the name, the one in the middle pays.
-- request: Payment
-- parameters: [1, 3, "ABLE", 120.50]
WITH w AS (UPDATE warehouse SET w_ytd = w_ytd + $4 WHERE w_id = $1 RETURNING w_name),
    d AS (UPDATE district SET d_ytd = d_ytd + $4 WHERE d_w_id = $1 AND d_id = $2 RETURNING d_name),
    named AS (SELECT array_agg(c_id ORDER BY c_first) AS ids FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_last = $3),
    c AS (
        UPDATE customer SET c_balance = c_balance - $4, c_ytd_payment = c_ytd_payment + $4, c_payment_cnt = c_payment_cnt + 1,
            c_data = CASE c_credit WHEN 'BC' THEN left(concat_ws(' ', c_id, c_d_id, c_w_id, $4, c_data), 500) ELSE c_data END
        WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = (SELECT ids[(cardinality(ids) + 1) / 2] FROM named)
        RETURNING c_id, c_first, c_balance, c_data),
    h AS (INSERT INTO history SELECT $1, $2, c_id, $1, $2, now(), $4, w_name || '    ' || d_name FROM w, d, c)
SELECT * FROM w, d, c;
> w_name: character varying | d_name: character varying | c_id: integer | c_first: character varying | c_balance: numeric | c_data: character varying
> North | Ward 3 | 2 | First4 | -130.50 | '2 3 1 120.50 '

-- request: Order-Status
-- parameters: [1, 3, 2]
SELECT c_first, c_balance, o_id, o_carrier_id, ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d
FROM customer
CROSS JOIN LATERAL (
    SELECT o_id, o_carrier_id FROM orders WHERE o_w_id = c_w_id AND o_d_id = c_d_id AND o_c_id = c_id ORDER BY o_id DESC LIMIT 1) latest
JOIN order_line ON ol_w_id = c_w_id AND ol_d_id = c_d_id AND ol_o_id = o_id
WHERE c_w_id = $1 AND c_d_id = $2 AND c_id = $3 ORDER BY ol_number;
> c_first: character varying | c_balance: numeric | o_id: integer | o_carrier_id: smallint | ol_i_id: integer | ol_supply_w_id: integer | ol_quantity: smallint | ol_amount: numeric | ol_delivery_d: timestamp without time zone
> First4 | -130.50 | 4 | NULL | 7 | 1 | 5 | 48.75 | NULL
> First4 | -130.50 | 4 | NULL | 3 | 1 | 4 | 19.00 | NULL
> First4 | -130.50 | 4 | NULL | 12 | 2 | 1 | 16.00 | NULL
> First4 | -130.50 | 4 | NULL | 20 | 1 | 10 | 260.00 | NULL
> First4 | -130.50 | 4 | NULL | 29 | 1 | 2 | 74.50 | NULL

-- It delivers the oldest new order of each district. District 7 has none.
-- request: Delivery
-- parameters: [1, 8]
WITH oldest AS (
        SELECT d, (SELECT min(no_o_id) FROM new_order WHERE no_w_id = $1 AND no_d_id = d) AS id FROM generate_series(1, 10) d),
    taken AS (DELETE FROM new_order USING oldest WHERE no_w_id = $1 AND no_d_id = d AND no_o_id = id RETURNING no_d_id, no_o_id),
    o AS (
        UPDATE orders SET o_carrier_id = $2 FROM taken WHERE o_w_id = $1 AND o_d_id = no_d_id AND o_id = no_o_id
        RETURNING o_d_id, o_id, o_c_id),
    ol AS (
        UPDATE order_line SET ol_delivery_d = now() FROM taken WHERE ol_w_id = $1 AND ol_d_id = no_d_id AND ol_o_id = no_o_id
        RETURNING ol_d_id, ol_amount)
UPDATE customer SET c_balance = c_balance + amount, c_delivery_cnt = c_delivery_cnt + 1
FROM o JOIN (SELECT ol_d_id, sum(ol_amount) AS amount FROM ol GROUP BY ol_d_id) sums ON ol_d_id = o_d_id
WHERE c_w_id = $1 AND c_d_id = o_d_id AND c_id = o_c_id RETURNING o_d_id, o_id, c_id, c_balance;
> o_d_id: smallint | o_id: integer | c_id: integer | c_balance: numeric
> 1 | 2 | 2 | -2.50
> 10 | 2 | 2 | 51.50
> 2 | 2 | 2 | 3.50
> 3 | 2 | 2 | -111.00
> 4 | 2 | 2 | 15.50
> 5 | 2 | 2 | 21.50
> 6 | 2 | 2 | 27.50
> 8 | 2 | 2 | 39.50
> 9 | 2 | 2 | 45.50
> UPDATE 9

-- request: Stock-Level
-- parameters: [1, 3, 20]
SELECT count(DISTINCT s_i_id) AS low
FROM district JOIN order_line ON ol_w_id = d_w_id AND ol_d_id = d_id AND ol_o_id >= d_next_o_id - 20 AND ol_o_id < d_next_o_id
JOIN stock ON s_w_id = ol_w_id AND s_i_id = ol_i_id WHERE d_w_id = $1 AND d_id = $2 AND s_quantity < $3;
> low: bigint
> 6

SELECT w_ytd, (SELECT sum(d_ytd) FROM district) AS d_ytd, (SELECT sum(d_next_o_id - 1) FROM district) AS numbers,
    (SELECT count(*) FROM orders) AS orders, (SELECT count(*) FROM new_order) AS new_orders,
    (SELECT count(ol_delivery_d) FROM order_line) AS delivered, (SELECT sum(s_remote_cnt) FROM stock) AS remote,
    (SELECT string_agg(h_data || ' ' || h_amount, ',') FROM history) AS history
FROM warehouse WHERE w_id = 1;
> w_ytd: numeric | d_ytd: numeric | numbers: bigint | orders: bigint | new_orders: bigint | delivered: bigint | remote: bigint | history: text
> 300120.50 | 300120.50 | 31 | 31 | 10 | 27 | 1 | North    Ward 3 120.50
