-- A call that leaves out an argument gets the default that the parameter has now.
CREATE FUNCTION base() RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 100';
> CREATE FUNCTION
CREATE FUNCTION add(a int DEFAULT 1, b int DEFAULT 2) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN a + b; END';
> CREATE FUNCTION
CREATE FUNCTION outer_add(n int DEFAULT add()) RETURNS int LANGUAGE sql AS 'SELECT n';
> CREATE FUNCTION
CREATE TABLE t (
    n int CHECK (add(n) < 200), d int DEFAULT add(b => 10), e int DEFAULT outer_add(), g int GENERATED ALWAYS AS (add(n)) STORED,
    given int DEFAULT add(1, 2));
> CREATE TABLE
INSERT INTO t (n) VALUES (150) RETURNING *;
> n: integer | d: integer | e: integer | g: integer | given: integer
> 150 | 11 | 3 | 152 | 3
> INSERT 0 1
CREATE OR REPLACE FUNCTION add(a int DEFAULT 5, b int DEFAULT base()) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN a + b; END';
> CREATE FUNCTION
INSERT INTO t (n) VALUES (1) RETURNING *; SELECT outer_add();
> n: integer | d: integer | e: integer | g: integer | given: integer
> 1 | 15 | 105 | 101 | 3
> INSERT 0 1
> outer_add: integer
> 105
INSERT INTO t (n) VALUES (150);
> ERROR 23514
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass;
> pg_get_constraintdef: text
> CHECK ((add(n) < 200))
DROP FUNCTION base;
> ERROR 2BP01
CREATE OR REPLACE FUNCTION add(a int DEFAULT 5, b int DEFAULT 0) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN a + b; END';
> CREATE FUNCTION
DROP FUNCTION base; INSERT INTO t (n) VALUES (150) RETURNING *; DROP TABLE t;
> DROP FUNCTION
> n: integer | d: integer | e: integer | g: integer | given: integer
> 150 | 15 | 5 | 150 | 3
> INSERT 0 1
> DROP TABLE
-- Collations.
CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
> CREATE COLLATION
CREATE TABLE words (
    id int, s text CONSTRAINT allowed CHECK (s <> 'no' COLLATE loose), d boolean DEFAULT ('a' = 'A' COLLATE loose),
    g boolean GENERATED ALWAYS AS (s COLLATE loose = 'yes') STORED, own text COLLATE loose, answer text);
> CREATE TABLE
INSERT INTO words (s, answer) VALUES ('YES', 'Yes') RETURNING d, g;
> d: boolean | g: boolean
> t | t
> INSERT 0 1
INSERT INTO words (s) VALUES ('NO');
> ERROR 23514
ALTER TABLE words ALTER answer TYPE boolean USING answer = 'yES' COLLATE loose; ALTER TABLE words RENAME s TO word; SELECT answer FROM words;
> ALTER TABLE
> ALTER TABLE
> answer: boolean
> t
DROP COLLATION loose;
> ERROR 2BP01
DROP COLLATION loose CASCADE; INSERT INTO words (word) VALUES ('NO') RETURNING *;
> DROP COLLATION
> id: integer | word: text | d: boolean | answer: boolean
> NULL | NO | NULL | NULL
> INSERT 0 1
-- Rows of tables.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
> CREATE DOMAIN
CREATE TABLE limits (gone int, id int, most int); INSERT INTO limits VALUES (0, 1, 10);
> CREATE TABLE
> INSERT 0 1
CREATE FUNCTION the_limit() RETURNS limits LANGUAGE sql AS 'SELECT * FROM limits';
> CREATE FUNCTION
CREATE TABLE orders (gone int, n positive PRIMARY KEY CHECK (n <= (the_limit()).most), most int DEFAULT (the_limit()).most, note text);
> CREATE TABLE
CREATE FUNCTION is_fine(o orders) RETURNS boolean LANGUAGE sql AS $$ SELECT o.n <> 7 $$; INSERT INTO orders (n) VALUES (1);
> CREATE FUNCTION
> INSERT 0 1
ALTER TABLE orders ADD CONSTRAINT fine CHECK (is_fine(orders)), ADD CONSTRAINT short CHECK (length(orders::text) < 20);
> ALTER TABLE
ALTER TABLE limits DROP gone; ALTER TABLE limits RENAME most TO highest; ALTER TABLE orders DROP gone; ALTER TABLE orders ADD later text;
> ALTER TABLE
> ALTER TABLE
> ALTER TABLE
> ALTER TABLE
INSERT INTO orders (n) VALUES (10) RETURNING *;
> n: integer | most: integer | note: text | later: text
> 10 | 10 | NULL | NULL
> INSERT 0 1
INSERT INTO orders (n) VALUES (11);
> ERROR 23514
INSERT INTO orders (n) VALUES (7);
> ERROR 23514
UPDATE orders SET later = 'a string that is too long';
> ERROR 23514
ALTER TABLE orders ALTER note TYPE text USING length(orders::text); ALTER TABLE orders ALTER later TYPE int USING (the_limit()).highest;
> ALTER TABLE
> ALTER TABLE
ALTER TABLE orders RENAME TO sales; SELECT * FROM sales ORDER BY n;
> ALTER TABLE
> n: integer | most: integer | note: text | later: integer
> 1 | 10 | 8 | 10
> 10 | 10 | 9 | 10
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'fine';
> pg_get_constraintdef: text
> CHECK (is_fine(sales.*))
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'sales'::regclass;
> pg_get_expr: text
> (the_limit()).highest
ALTER TABLE sales ADD g text GENERATED ALWAYS AS (sales::text) STORED;
> ERROR 42P17
ALTER TABLE limits DROP highest;
> ERROR 2BP01
ALTER TABLE limits DROP highest CASCADE; INSERT INTO sales (n) VALUES (11) RETURNING *;
> ALTER TABLE
> n: integer | most: integer | note: text | later: integer
> 11 | NULL | NULL | NULL
> INSERT 0 1
CREATE TABLE parts (list text[], CHECK (parts IS NOT NULL), CHECK (concat_ws('-', VARIADIC list) <> 'a-b'));
> CREATE TABLE
ALTER TABLE parts ALTER list TYPE varchar[]; INSERT INTO parts VALUES ('{a}'); SELECT conname FROM pg_constraint
    WHERE conrelid = 'parts'::regclass AND pg_get_constraintdef(oid) LIKE '%VARIADIC list%';
> ALTER TABLE
> INSERT 0 1
> conname: name
> parts_list_check
INSERT INTO parts VALUES ('{a,b}');
> ERROR 23514
-- The functions of sequences.
CREATE SEQUENCE batches; CREATE SEQUENCE marks; CREATE TABLE heads (id serial);
> CREATE SEQUENCE
> CREATE SEQUENCE
> CREATE TABLE
CREATE TABLE lines (
    n int PRIMARY KEY CHECK (n <= currval('batches') + 10), batch int DEFAULT currval('batches'), last int DEFAULT lastval(),
    head int DEFAULT currval('heads_id_seq'));
> CREATE TABLE
CREATE TABLE marked (n int CHECK (setval('marks', n) > 0), m int);
> CREATE TABLE
SELECT nextval('batches'); SELECT nextval('batches'); INSERT INTO heads DEFAULT VALUES; ALTER SEQUENCE batches RENAME TO runs;
> nextval: bigint
> 1
> nextval: bigint
> 2
> INSERT 0 1
> ALTER SEQUENCE
INSERT INTO lines (n) VALUES (1) RETURNING *;
> n: integer | batch: integer | last: integer | head: integer
> 1 | 2 | 1 | 1
> INSERT 0 1
INSERT INTO marked VALUES (40); SELECT nextval('marks');
> INSERT 0 1
> nextval: bigint
> 41
ALTER TABLE lines ADD later int DEFAULT currval('runs'); ALTER TABLE lines ALTER last TYPE text USING lastval(); SELECT * FROM lines;
> ALTER TABLE
> ALTER TABLE
> n: integer | batch: integer | last: text | head: integer | later: integer
> 1 | 2 | 41 | 1 | 2
ALTER TABLE marked ALTER m TYPE bigint USING setval('runs', n * 2, false); SELECT nextval('runs');
> ALTER TABLE
> nextval: bigint
> 80
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'lines'::regclass ORDER BY adnum;
> pg_get_expr: text
> currval('runs'::regclass)
> lastval()
> currval('heads_id_seq'::regclass)
> currval('runs'::regclass)
ALTER TABLE lines ADD g bigint GENERATED ALWAYS AS (currval('runs')) STORED;
> ERROR 42P17
START TRANSACTION; ALTER TABLE lines ADD a int DEFAULT nextval('marks'), ADD b int DEFAULT currval('marks'); ROLLBACK;
> START TRANSACTION
> ALTER TABLE
> ROLLBACK
DROP SEQUENCE runs;
> ERROR 2BP01
DROP SEQUENCE runs CASCADE; DROP TABLE heads CASCADE; INSERT INTO lines (n, last) VALUES (999, '') RETURNING *;
> DROP SEQUENCE
> DROP TABLE
> n: integer | batch: integer | last: text | head: integer | later: integer
> 999 | NULL | '' | NULL | NULL
> INSERT 0 1

-- A whole row has the type of its own table, so LIKE cannot copy its check.
CREATE TABLE full_rows (a int, CHECK (full_rows IS NOT NULL));
> CREATE TABLE
CREATE TABLE like_full_rows (LIKE full_rows INCLUDING CONSTRAINTS);
> ERROR 0A000
CREATE TABLE like_full_rows (LIKE full_rows);
> CREATE TABLE
