-- 1: the totals of all shipped lines, by their state
SELECT l_returnflag, l_linestatus, sum(l_quantity), sum(l_extendedprice), sum(l_extendedprice * (1 - l_discount)),
    sum(l_extendedprice * (1 - l_discount) * (1 + l_tax)), avg(l_quantity), avg(l_extendedprice), avg(l_discount), count(*)
FROM lineitem
WHERE l_shipdate <= date '1998-09-01'
GROUP BY 1, 2 ORDER BY 1, 2;
-- 2: the cheapest suppliers of a region for parts of one size and metal
SELECT s_acctbal, s_name, n_name, p_partkey, p_mfgr, s_address, s_phone, s_comment
FROM part
JOIN partsupp ON ps_partkey = p_partkey
JOIN supplier ON s_suppkey = ps_suppkey
JOIN nation ON n_nationkey = s_nationkey
JOIN region ON r_regionkey = n_regionkey
WHERE r_name = 'EUROPE' AND p_size = 20 AND p_type LIKE '%ZINC' AND ps_supplycost = (
    SELECT min(offer.ps_supplycost)
    FROM partsupp offer
    JOIN supplier rival ON rival.s_suppkey = offer.ps_suppkey
    JOIN nation home ON home.n_nationkey = rival.s_nationkey
    JOIN region area ON area.r_regionkey = home.n_regionkey
    WHERE offer.ps_partkey = p_partkey AND area.r_name = 'EUROPE')
ORDER BY 1 DESC, 3, 2, 4 LIMIT 100;
-- 3: the most valuable orders of a segment that are not yet shipped on a day
SELECT o_orderkey, sum(l_extendedprice * (1 - l_discount)), o_orderdate, o_shippriority
FROM customer
JOIN orders ON o_custkey = c_custkey
JOIN lineitem ON l_orderkey = o_orderkey
WHERE c_mktsegment = 'FARMING' AND o_orderdate < date '1995-03-10' AND l_shipdate > date '1995-03-10'
GROUP BY 1, 3, 4 ORDER BY 2 DESC, 3, 1 LIMIT 10;
-- 4: the orders of a quarter with a late line, by priority
SELECT o_orderpriority, count(*)
FROM orders
WHERE o_orderdate >= date '1994-04-01' AND o_orderdate < date '1994-07-01'
    AND EXISTS (SELECT 1 FROM lineitem WHERE l_orderkey = o_orderkey AND l_receiptdate > l_commitdate)
GROUP BY 1 ORDER BY 1;
-- 5: the revenue of a year within each nation of a region
SELECT n_name, sum(l_extendedprice * (1 - l_discount))
FROM customer
JOIN orders ON o_custkey = c_custkey
JOIN lineitem ON l_orderkey = o_orderkey
JOIN supplier ON s_suppkey = l_suppkey AND s_nationkey = c_nationkey
JOIN nation ON n_nationkey = s_nationkey
JOIN region ON r_regionkey = n_regionkey
WHERE r_name = 'ASIA' AND o_orderdate >= date '1995-01-01' AND o_orderdate < date '1996-01-01'
GROUP BY 1 ORDER BY 2 DESC, 1;
-- 6: the revenue that some discounts on small quantities have cost in a year
SELECT sum(l_discount * l_extendedprice)
FROM lineitem
WHERE l_shipdate >= date '1995-01-01' AND l_shipdate < date '1996-01-01' AND l_discount BETWEEN 0.04 AND 0.06 AND l_quantity < 25;
-- 7: the trade between two nations, by direction and year
SELECT seller.n_name, buyer.n_name, extract(year FROM l_shipdate), sum(l_extendedprice * (1 - l_discount))
FROM supplier
JOIN lineitem ON l_suppkey = s_suppkey
JOIN orders ON o_orderkey = l_orderkey
JOIN customer ON c_custkey = o_custkey
JOIN nation seller ON seller.n_nationkey = s_nationkey
JOIN nation buyer ON buyer.n_nationkey = c_nationkey
WHERE (seller.n_name = 'ITALY' AND buyer.n_name = 'JAPAN' OR seller.n_name = 'JAPAN' AND buyer.n_name = 'ITALY')
    AND l_shipdate >= date '1995-01-01' AND l_shipdate < date '1997-01-01'
GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;
-- 8: the share of a nation in the market of a region for one type of part, by year
SELECT extract(year FROM o_orderdate),
    sum(CASE seller.n_name WHEN 'CHILE' THEN l_extendedprice * (1 - l_discount) ELSE 0 END) / sum(l_extendedprice * (1 - l_discount))
FROM part
JOIN lineitem ON l_partkey = p_partkey
JOIN supplier ON s_suppkey = l_suppkey
JOIN orders ON o_orderkey = l_orderkey
JOIN customer ON c_custkey = o_custkey
JOIN nation buyer ON buyer.n_nationkey = c_nationkey
JOIN region ON r_regionkey = buyer.n_regionkey
JOIN nation seller ON seller.n_nationkey = s_nationkey
WHERE r_name = 'AMERICA' AND p_type = 'BASIC FORGED STEEL' AND o_orderdate >= date '1995-01-01' AND o_orderdate < date '1997-01-01'
GROUP BY 1 ORDER BY 1;
-- 9: the profit from parts of one color, by the nation of the supplier and year
SELECT n_name, extract(year FROM o_orderdate), sum(l_extendedprice * (1 - l_discount) - l_quantity * ps_supplycost)
FROM part
JOIN lineitem ON l_partkey = p_partkey
JOIN supplier ON s_suppkey = l_suppkey
JOIN partsupp ON ps_partkey = l_partkey AND ps_suppkey = l_suppkey
JOIN orders ON o_orderkey = l_orderkey
JOIN nation ON n_nationkey = s_nationkey
WHERE p_name LIKE '%olive%'
GROUP BY 1, 2 ORDER BY 1, 2 DESC;
-- 10: the customers whose returns have cost most in a quarter
SELECT c_custkey, c_name, sum(l_extendedprice * (1 - l_discount)), c_acctbal, n_name, c_address, c_phone, c_comment
FROM customer
JOIN orders ON o_custkey = c_custkey
JOIN lineitem ON l_orderkey = o_orderkey
JOIN nation ON n_nationkey = c_nationkey
WHERE l_returnflag = 'R' AND o_orderdate >= date '1994-01-01' AND o_orderdate < date '1994-04-01'
GROUP BY 1, 2, 4, 5, 6, 7, 8 ORDER BY 3 DESC, 1 LIMIT 20;
-- 11: the parts that have a large share in the value of a nation's stock
SELECT ps_partkey, sum(ps_availqty * ps_supplycost)
FROM partsupp
JOIN supplier ON s_suppkey = ps_suppkey
JOIN nation ON n_nationkey = s_nationkey
WHERE n_name = 'POLAND'
GROUP BY 1
HAVING sum(ps_availqty * ps_supplycost) > (
    SELECT sum(ps_availqty * ps_supplycost) / :suppliers
    FROM partsupp
    JOIN supplier ON s_suppkey = ps_suppkey
    JOIN nation ON n_nationkey = s_nationkey
    WHERE n_name = 'POLAND')
ORDER BY 2 DESC, 1;
-- 12: the lines of a year that were shipped in time and arrived late, by mode and priority
SELECT l_shipmode, sum(CASE WHEN o_orderpriority IN ('1-URGENT', '2-HIGH') THEN 1 ELSE 0 END),
    sum(CASE WHEN o_orderpriority IN ('1-URGENT', '2-HIGH') THEN 0 ELSE 1 END)
FROM orders
JOIN lineitem ON l_orderkey = o_orderkey
WHERE l_shipmode IN ('BARGE', 'RAIL') AND l_shipdate < l_commitdate AND l_commitdate < l_receiptdate
    AND l_receiptdate >= date '1995-01-01' AND l_receiptdate < date '1996-01-01'
GROUP BY 1 ORDER BY 1;
-- 13: how many customers have each number of ordinary orders
SELECT placed, count(*)
FROM (
    SELECT count(o_orderkey) AS placed
    FROM customer
    LEFT JOIN orders ON o_custkey = c_custkey AND o_comment NOT LIKE '%special%requests%'
    GROUP BY c_custkey) counts
GROUP BY 1 ORDER BY 2 DESC, 1 DESC;
-- 14: the share of promoted parts in the revenue of a month
SELECT 100 * sum(CASE WHEN p_type LIKE 'PROMO%' THEN l_extendedprice * (1 - l_discount) ELSE 0 END)
    / sum(l_extendedprice * (1 - l_discount))
FROM lineitem
JOIN part ON p_partkey = l_partkey
WHERE l_shipdate >= date '1996-05-01' AND l_shipdate < date '1996-06-01';
-- 15: the supplier with the most revenue in a quarter
WITH earned AS (
    SELECT l_suppkey, sum(l_extendedprice * (1 - l_discount)) AS amount
    FROM lineitem
    WHERE l_shipdate >= date '1996-04-01' AND l_shipdate < date '1996-07-01'
    GROUP BY 1)
SELECT s_suppkey, s_name, s_address, s_phone, amount
FROM supplier
JOIN earned ON l_suppkey = s_suppkey
WHERE amount = (SELECT max(amount) FROM earned)
ORDER BY 1;
-- 16: how many suppliers without complaints offer each kind of part
SELECT p_brand, p_type, p_size, count(DISTINCT ps_suppkey)
FROM partsupp
JOIN part ON p_partkey = ps_partkey
WHERE p_brand <> 'Brand 24' AND p_type NOT LIKE 'HEAVY CAST%' AND p_size IN (2, 7, 11, 18, 26, 33, 41, 47)
    AND ps_suppkey NOT IN (SELECT s_suppkey FROM supplier WHERE s_comment LIKE '%customer%complaints%')
GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1, 2, 3;
-- 17: the yearly revenue from unusually small quantities of some parts
SELECT sum(l_extendedprice) / 7
FROM lineitem
JOIN part ON p_partkey = l_partkey
WHERE p_brand = 'Brand 32' AND p_container = 'MEDIUM CRATE'
    AND l_quantity < (SELECT avg(other.l_quantity) / 5 FROM lineitem other WHERE other.l_partkey = p_partkey);
-- 18: the orders with the largest quantities, and their customers
SELECT c_name, c_custkey, o_orderkey, o_orderdate, o_totalprice, sum(l_quantity)
FROM customer
JOIN orders ON o_custkey = c_custkey
JOIN lineitem ON l_orderkey = o_orderkey
WHERE o_orderkey IN (SELECT l_orderkey FROM lineitem GROUP BY 1 HAVING sum(l_quantity) > 290)
GROUP BY 1, 2, 3, 4, 5 ORDER BY 5 DESC, 4, 3 LIMIT 100;
-- 19: the revenue from three kinds of parts that were sent fast and handed over
SELECT sum(l_extendedprice * (1 - l_discount))
FROM lineitem, part
WHERE p_partkey = l_partkey AND l_shipmode IN ('AIR', 'COURIER') AND l_shipinstruct = 'HAND OVER' AND p_brand = 'Brand 13'
        AND p_container IN ('SMALL BAG', 'SMALL BOX', 'SMALL CAN', 'SMALL TUBE') AND p_size <= 5 AND l_quantity BETWEEN 2 AND 12
    OR p_partkey = l_partkey AND l_shipmode IN ('AIR', 'COURIER') AND l_shipinstruct = 'HAND OVER' AND p_brand = 'Brand 25'
        AND p_container IN ('MEDIUM BAG', 'MEDIUM BOX', 'MEDIUM CASE', 'MEDIUM PACK') AND p_size <= 10 AND l_quantity BETWEEN 12 AND 22
    OR p_partkey = l_partkey AND l_shipmode IN ('AIR', 'COURIER') AND l_shipinstruct = 'HAND OVER' AND p_brand = 'Brand 41'
        AND p_container IN ('LARGE BARREL', 'LARGE BOX', 'LARGE CASE', 'LARGE CRATE') AND p_size <= 15 AND l_quantity BETWEEN 22 AND 32;
-- 20: the suppliers of a nation that stock more of some part than half of what they shipped in a year
SELECT s_name, s_address
FROM supplier
JOIN nation ON n_nationkey = s_nationkey
WHERE n_name = 'MEXICO' AND s_suppkey IN (
    SELECT ps_suppkey
    FROM partsupp
    WHERE ps_partkey IN (SELECT p_partkey FROM part WHERE p_name LIKE 'dark green%') AND ps_availqty > (
        SELECT sum(l_quantity) / 2
        FROM lineitem
        WHERE l_partkey = ps_partkey AND l_suppkey = ps_suppkey AND l_shipdate >= date '1995-01-01' AND l_shipdate < date '1996-01-01'))
ORDER BY 1;
-- 21: the suppliers of a nation that were the only late one in a finished order with several suppliers
SELECT s_name, count(*)
FROM supplier
JOIN lineitem own ON own.l_suppkey = s_suppkey
JOIN orders ON o_orderkey = own.l_orderkey
JOIN nation ON n_nationkey = s_nationkey
WHERE n_name = 'KENYA' AND o_orderstatus = 'F' AND own.l_receiptdate > own.l_commitdate
    AND EXISTS (SELECT 1 FROM lineitem other WHERE other.l_orderkey = own.l_orderkey AND other.l_suppkey <> own.l_suppkey)
    AND NOT EXISTS (
        SELECT 1 FROM lineitem late
        WHERE late.l_orderkey = own.l_orderkey AND late.l_suppkey <> own.l_suppkey AND late.l_receiptdate > late.l_commitdate)
GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 100;
-- 22: the customers of some countries who have a high balance and no order
SELECT substr(c_phone, 1, 2), count(*), sum(c_acctbal)
FROM customer
WHERE substr(c_phone, 1, 2) IN ('12', '15', '19', '22', '26', '28', '33')
    AND c_acctbal > (
        SELECT avg(c_acctbal) FROM customer WHERE c_acctbal > 0 AND substr(c_phone, 1, 2) IN ('12', '15', '19', '22', '26', '28', '33'))
    AND NOT EXISTS (SELECT 1 FROM orders WHERE o_custkey = c_custkey)
GROUP BY 1 ORDER BY 1;
