-- ROLLUP, CUBE, GROUPING SETS and GROUPING.
CREATE TABLE sales (id int PRIMARY KEY, city text, drink text NOT NULL, cups int);
> CREATE TABLE
SELECT city, count(*), count(1), array_agg(cups) FROM sales GROUP BY ROLLUP (city);
> city: text | count: bigint | count: bigint | array_agg: integer[]
> NULL | 0 | 0 | NULL
SELECT city, drink FROM sales GROUP BY GROUPING SETS (city, drink);
> city: text | drink: text
SELECT count(*) FROM sales GROUP BY GROUPING SETS ((), ());
> count: bigint
> 0
> 0
SELECT sum(1 / coalesce(cups, 0)) FROM sales GROUP BY ROLLUP (city);
> sum: bigint
> NULL
SELECT count(*) FROM sales GROUP BY ROLLUP (1 / coalesce(cups, 0));
> count: bigint
> 0
INSERT INTO sales VALUES (1, 'Oslo', 'tea', 2), (2, 'Oslo', 'mocha', 3), (3, 'Lima', 'tea', 5), (4, NULL, 'tea', 7);
> INSERT 0 4
SELECT grouping(city, drink), city, drink, sum(cups) FROM sales GROUP BY ROLLUP (city, drink) ORDER BY 1, 2, 3;
> grouping: integer | city: text | drink: text | sum: bigint
> 0 | Lima | tea | 5
> 0 | Oslo | mocha | 3
> 0 | Oslo | tea | 2
> 0 | NULL | tea | 7
> 1 | Lima | NULL | 5
> 1 | Oslo | NULL | 5
> 1 | NULL | NULL | 7
> 3 | NULL | NULL | 17
SELECT grouping(drink, city), city, drink, count(DISTINCT drink) FROM sales GROUP BY CUBE (2, 3) ORDER BY 1, 2, 3;
> grouping: integer | city: text | drink: text | count: bigint
> 0 | Lima | tea | 1
> 0 | Oslo | mocha | 1
> 0 | Oslo | tea | 1
> 0 | NULL | tea | 1
> 1 | NULL | mocha | 1
> 1 | NULL | tea | 1
> 2 | Lima | NULL | 1
> 2 | Oslo | NULL | 2
> 2 | NULL | NULL | 1
> 3 | NULL | NULL | 2
SELECT drink, cups % 2, count(*) FILTER (WHERE id > 1) FROM sales GROUP BY drink, ROLLUP (cups % 2) ORDER BY 1, 2;
> drink: text | ?column?: integer | count: bigint
> mocha | 1 | 1
> mocha | NULL | 1
> tea | 0 | 0
> tea | 1 | 2
> tea | NULL | 2
SELECT drink, max(drink) FROM sales GROUP BY ROLLUP (drink) HAVING drink IS NULL;
> drink: text | max: text
> NULL | tea
SELECT drink, count(*) FROM sales WHERE drink = 'tea' GROUP BY ROLLUP (drink) ORDER BY grouping(drink);
> drink: text | count: bigint
> tea | 3
> NULL | 3
SELECT count(*) FROM sales WHERE false GROUP BY ROLLUP (drink);
> count: bigint
> 0
SELECT * FROM (SELECT drink, city, count(*) FROM sales GROUP BY drink, CUBE (city)) s WHERE drink = 'mocha' ORDER BY 2;
> drink: text | city: text | count: bigint
> mocha | Oslo | 1
> mocha | NULL | 1
SELECT count(*) FROM (SELECT 1 FROM sales GROUP BY ROLLUP (drink), ROLLUP (drink)) s;
> count: bigint
> 7
SELECT count(*) FROM (SELECT 1 FROM sales GROUP BY DISTINCT ROLLUP (drink), ROLLUP (drink)) s;
> count: bigint
> 3
SELECT drink, rank() OVER (ORDER BY sum(cups)) FROM sales GROUP BY GROUPING SETS (GROUPING SETS (drink), ()) ORDER BY 2;
> drink: text | rank: bigint
> mocha | 1
> tea | 2
> NULL | 3
SELECT id, (SELECT count(*) FROM (SELECT 1 FROM sales b WHERE b.id < a.id GROUP BY ROLLUP (b.drink)) s) FROM sales a ORDER BY 1;
> id: integer | count: bigint
> 1 | 1
> 2 | 2
> 3 | 3
> 4 | 3
SELECT drink, grouping(drink) FROM sales GROUP BY drink ORDER BY 1;
> drink: text | grouping: integer
> mocha | 0
> tea | 0
SELECT id, cups, city FROM sales WHERE id = 1 GROUP BY id, ROLLUP (city) ORDER BY 3;
> id: integer | cups: integer | city: text
> 1 | 2 | Oslo
> 1 | 2 | NULL
SELECT cups FROM sales GROUP BY ROLLUP (id);
> ERROR 42803
SELECT grouping(city) FROM sales GROUP BY ROLLUP (drink);
> ERROR 42803
SELECT 1 FROM sales WHERE grouping(city) = 0 GROUP BY city;
> ERROR 42803
SELECT 1 FROM sales GROUP BY CUBE (id, id, id, id, id, id, id), CUBE (id, id, id, id, id, id);
> ERROR 54001
CREATE VIEW totals AS SELECT drink, sum(cups) FROM sales GROUP BY ROLLUP (drink);
> CREATE VIEW
SELECT * FROM totals ORDER BY 1;
> drink: text | sum: bigint
> mocha | 3
> tea | 14
> NULL | 17
-- A limit with ties.
SELECT drink FROM sales ORDER BY drink FETCH FIRST 2 ROWS WITH TIES;
> drink: text
> mocha
> tea
> tea
> tea
SELECT drink FROM sales ORDER BY drink DESC OFFSET 1 FETCH NEXT ROW WITH TIES;
> drink: text
> tea
> tea
SELECT drink FROM sales ORDER BY drink DESC OFFSET 1 FETCH NEXT 0 ROWS WITH TIES;
> drink: text
SELECT sum(cups) FROM (SELECT cups FROM sales ORDER BY city FETCH FIRST 2 ROWS WITH TIES) s WHERE cups > 2;
> sum: bigint
> 8
SELECT drink FROM sales FETCH FIRST 2 ROWS WITH TIES;
> ERROR 42601
SELECT drink FROM sales ORDER BY drink FETCH FIRST 2 ROWS WITH TIES FOR UPDATE;
> drink: text
> mocha
> tea
> tea
> tea
SELECT a.drink FROM sales a JOIN sales b USING (id) ORDER BY a.drink DESC OFFSET 1 FETCH FIRST ROW WITH TIES FOR SHARE NOWAIT;
> drink: text
> tea
> tea
SELECT drink FROM sales ORDER BY drink FETCH FIRST 2 ROWS WITH TIES FOR UPDATE SKIP LOCKED;
> ERROR 42601

-- A primary key with JSON determines the other columns too.
CREATE TABLE documents (body jsonb PRIMARY KEY, title text);
> CREATE TABLE
INSERT INTO documents VALUES ('{"a": 1}', 'one'), ('[2]', 'two');
> INSERT 0 2
SELECT body, title, (SELECT upper(title)), count(*) FROM documents, sales GROUP BY body HAVING title <> '';
> body: jsonb | title: text | upper: text | count: bigint
> [2] | two | TWO | 4
> {"a": 1} | one | ONE | 4
SELECT title, drink FROM documents, sales WHERE id = 1 GROUP BY body, ROLLUP (drink);
> title: text | drink: text
> one | NULL
> one | tea
> two | NULL
> two | tea
SELECT title FROM documents GROUP BY ROLLUP (body);
> ERROR 42803
