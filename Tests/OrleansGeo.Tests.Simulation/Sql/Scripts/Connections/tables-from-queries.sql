-- CREATE TABLE … AS.
CREATE TABLE src (id serial PRIMARY KEY, name varchar(10) NOT NULL, price numeric(6,2) DEFAULT 1, tags text[],
    at timestamp(3), code char(3));
> CREATE TABLE
INSERT INTO src (name, tags, at, code) VALUES ('a', '{x,y}', '2020-01-02 03:04:05.678', 'q'), ('b', NULL, NULL, NULL);
> INSERT 0 2
CREATE TABLE whole AS SELECT * FROM src;
> SELECT 2
SELECT * FROM whole ORDER BY id;
> id: integer | name: character varying | price: numeric | tags: text[] | at: timestamp without time zone | code: character
> 1 | a | 1.00 | {x,y} | 2020-01-02 03:04:05.678 | 'q  '
> 2 | b | 1.00 | NULL | NULL | NULL
INSERT INTO whole (id) VALUES (1);
> INSERT 0 1
SELECT attname, format_type(atttypid, atttypmod), attnotnull, atthasdef FROM pg_attribute
WHERE attrelid = 'whole'::regclass AND attnum > 0 ORDER BY attnum;
> attname: name | format_type: text | attnotnull: boolean | atthasdef: boolean
> id | integer | f | f
> name | character varying(10) | f | f
> price | numeric(6,2) | f | f
> tags | text[] | f | f
> at | timestamp(3) without time zone | f | f
> code | character(3) | f | f
CREATE TABLE computed (n, total) AS SELECT count(*), sum(price), 'text' AS word, NULL AS nothing,
    max(name), 1.50 AS exact FROM src;
> SELECT 1
TABLE computed;
> n: bigint | total: numeric | word: text | nothing: text | max: text | exact: numeric
> 2 | 2.00 | text | NULL | b | 1.50
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'computed'::regclass AND attnum > 0 ORDER BY attnum;
> attname: name | format_type: text
> n | bigint
> total | numeric
> word | text
> nothing | text
> max | text
> exact | numeric
CREATE TABLE listed WITH (fillfactor = 70) AS VALUES (1, 'a'), (2.5, 'b') WITH DATA;
> SELECT 2
SELECT * FROM listed ORDER BY 1;
> column1: numeric | column2: text
> 1 | a
> 2.5 | b
CREATE TABLE shape AS TABLE src WITH NO DATA;
> CREATE TABLE AS
SELECT count(*) FROM shape;
> count: bigint
> 0
CREATE TABLE IF NOT EXISTS shape AS SELECT 1 AS id;
> CREATE TABLE AS
SELECT count(*) FROM shape;
> count: bigint
> 0
CREATE TABLE newest AS (WITH w AS (SELECT id FROM src) SELECT id FROM w UNION SELECT 7 ORDER BY 1 DESC LIMIT 2);
> SELECT 2
SELECT * FROM newest ORDER BY 1;
> id: integer
> 2
> 7
CREATE TABLE bare AS SELECT id FROM src WITH NO DATA;
> CREATE TABLE AS
CREATE TABLE named AS SELECT id AS rowid, name AS region FROM src WHERE id = 1;
> SELECT 1
TABLE named;
> rowid: integer | region: character varying
> 1 | a
CREATE SCHEMA old;
> CREATE SCHEMA
CREATE TABLE old.src AS SELECT id FROM src;
> SELECT 2
SELECT * FROM old.src ORDER BY 1;
> id: integer
> 1
> 2
CREATE TABLE alone AS SELECT i FROM generate_series(1, 3000) i;
> SELECT 3000
SELECT count(*), sum(i) FROM alone;
> count: bigint | sum: bigint
> 3000 | 4501500
CREATE TABLE failed AS SELECT 1 / (2 - id) AS n FROM src;
> ERROR 22012
TABLE failed;
> ERROR 42P01
BEGIN;
INSERT INTO src (name) VALUES ('own');
SAVEPOINT p;
CREATE TABLE undone AS SELECT name FROM src;
ROLLBACK TO p;
CREATE TABLE undone AS SELECT id, name FROM src WHERE id > 2;
ALTER TABLE undone ADD PRIMARY KEY (id);
DROP TABLE src;
ALTER TABLE undone RENAME TO src;
COMMIT;
> BEGIN
> INSERT 0 1
> SAVEPOINT
> SELECT 3
> ROLLBACK
> SELECT 1
> ALTER TABLE
> DROP TABLE
> ALTER TABLE
> COMMIT
TABLE src;
> id: integer | name: character varying
> 3 | own
CREATE TABLE shape AS SELECT 1 AS id;
> ERROR 42P07
CREATE TABLE wrong AS SELECT id, id FROM src;
> ERROR 42701
CREATE TABLE wrong (a, b) AS SELECT 1;
> ERROR 42601
CREATE TABLE wrong AS SELECT * FROM wrong;
> ERROR 42P01
BEGIN READ ONLY;
CREATE TABLE wrong AS SELECT 1 AS n;
ROLLBACK;
> ERROR 25006
CREATE SEQUENCE numbers;
> CREATE SEQUENCE
SELECT nextval('numbers');
> nextval: bigint
> 1
CREATE TABLE numbered AS SELECT nextval('numbers') FROM generate_series(1, 3);
> SELECT 3
SELECT currval('numbers'), lastval();
> currval: bigint | lastval: bigint
> 4 | 4
CREATE TABLE latest AS SELECT currval('numbers');
> SELECT 1
TABLE latest;
> currval: bigint
> 4
WITH w AS (SELECT 1 AS n) SELECT n, 'a' AS label INTO TABLE chosen FROM w UNION SELECT 2, 'b' ORDER BY 1;
> SELECT 2
SELECT * FROM chosen ORDER BY n;
> n: integer | label: text
> 1 | a
> 2 | b
SELECT 1 INTO chosen;
> ERROR 42P07
SELECT * FROM (SELECT 1 INTO nested) s;
> ERROR 42601

-- The query runs as if the table did not exist yet, and it may write.
CREATE SCHEMA early; CREATE TABLE stock (id serial, n int); INSERT INTO stock (n) VALUES (1), (2), (3);
> CREATE SCHEMA
> CREATE TABLE
> INSERT 0 3
CREATE TABLE early.listed AS SELECT tablename::text FROM pg_tables
    WHERE schemaname = 'early' OR tablename = 'stock';
> SELECT 1
TABLE early.listed;
> tablename: text
> stock
CREATE TABLE sold AS WITH gone AS (DELETE FROM stock WHERE n < 3 RETURNING *), added AS (INSERT INTO stock (n) VALUES (9)) TABLE gone;
> SELECT 2
TABLE sold; TABLE stock; SELECT lastval();
> id: integer | n: integer
> 1 | 1
> 2 | 2
> id: integer | n: integer
> 3 | 3
> 4 | 9
> lastval: bigint
> 4
CREATE TABLE IF NOT EXISTS sold AS WITH gone AS (DELETE FROM stock RETURNING *) TABLE gone;
> CREATE TABLE AS
CREATE TABLE empty_sold AS WITH gone AS (DELETE FROM stock RETURNING *) TABLE gone WITH NO DATA;
> CREATE TABLE AS
CREATE TABLE twice AS WITH gone AS (DELETE FROM stock RETURNING *) SELECT id, id FROM gone;
> ERROR 42701
WITH raised AS (UPDATE stock SET n = n + 1 RETURNING n) SELECT sum(n) INTO total FROM raised;
> SELECT 1
DO $$ DECLARE k int := 4; BEGIN CREATE TABLE in_code AS WITH gone AS (DELETE FROM stock WHERE n = k RETURNING id) TABLE gone; END $$;
> DO
TABLE total; TABLE in_code; TABLE stock;
> sum: bigint
> 14
> id: integer
> 3
> id: integer | n: integer
> 4 | 10
SET search_path = early, public; CREATE TABLE stock AS SELECT n + 1 AS n FROM stock; TABLE stock; RESET search_path;
> SET
> SELECT 1
> n: integer
> 11
> RESET
