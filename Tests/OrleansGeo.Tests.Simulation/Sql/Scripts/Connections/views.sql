-- Views: their columns, their names, and what they keep from being changed.
CREATE TABLE a (id int PRIMARY KEY, name varchar(10), n numeric(5,1), spare int);
> CREATE TABLE
CREATE TABLE b (id int PRIMARY KEY, a int, price int);
> CREATE TABLE
INSERT INTO a VALUES (1, 'one', 1.5, 0), (2, 'two', 2.5, 0), (3, NULL, NULL, 0);
> INSERT 0 3
INSERT INTO b VALUES (1, 1, 10), (2, 1, 20), (4, 2, 40);
> INSERT 0 3
CREATE VIEW plain (key) AS SELECT id, name, n * 2 AS twice, 'x' AS letter FROM a WHERE id > 0;
> CREATE VIEW
CREATE VIEW stars AS SELECT*FROM"b"WHERE price > 10;
> CREATE VIEW
CREATE VIEW whole AS TABLE b;
> CREATE VIEW
CREATE VIEW merged AS SELECT * FROM (SELECT id, name FROM a) s FULL JOIN ONLY (b) USING (id);
> CREATE VIEW
CREATE VIEW matched AS SELECT id, name, price FROM a NATURAL JOIN b;
> CREATE VIEW
CREATE VIEW outer_name AS SELECT public.a.id, (SELECT max(price + n) FROM b) FROM public.a ORDER BY (SELECT max(price + n) FROM b);
> CREATE VIEW
CREATE VIEW totals AS SELECT a.id, name, sum(cost) FROM a LEFT JOIN b AS x (i, owner, cost) ON owner = a.id GROUP BY a.id;
> CREATE VIEW
CREATE VIEW nested AS WITH a AS (SELECT key, twice FROM plain) SELECT a.*, t.sum FROM a JOIN totals t ON t.id = key;
> CREATE VIEW
CREATE VIEW documents AS SELECT a.id, to_jsonb(b) FROM a LEFT JOIN b ON b.id = a.id;
> CREATE VIEW
CREATE RECURSIVE VIEW numbers (n) AS VALUES (1) UNION ALL SELECT n + 1 FROM numbers WHERE n < 3;
> CREATE VIEW
CREATE VIEW listed AS SELECT relname::text FROM pg_class WHERE relkind = 'v' AND relnamespace = 'public'::regnamespace;
> CREATE VIEW
SELECT * FROM plain ORDER BY 1;
> key: integer | name: character varying | twice: numeric | letter: text
> 1 | one | 3.0 | x
> 2 | two | 5.0 | x
> 3 | NULL | NULL | x
SELECT * FROM numbers ORDER BY 1;
> n: integer
> 1
> 2
> 3
SELECT * FROM listed ORDER BY 1;
> relname: text
> documents
> listed
> matched
> merged
> nested
> numbers
> outer_name
> plain
> stars
> totals
> whole
WITH a AS (SELECT 9 AS id), stars AS (SELECT 8 AS id) SELECT public.plain.key, stars.id FROM plain, stars ORDER BY 1;
> key: integer | id: integer
> 1 | 8
> 2 | 8
> 3 | 8
SELECT id, to_json(p) FROM b LEFT JOIN plain p ON key = id ORDER BY 1;
> id: integer | to_json: json
> 1 | {"key":1,"name":"one","twice":3.0,"letter":"x"}
> 2 | {"key":2,"name":"two","twice":5.0,"letter":"x"}
> 4 | NULL
SELECT key FROM plain p WHERE key = 1 FOR UPDATE OF p;
> key: integer
> 1
SELECT * FROM totals FOR UPDATE;
> ERROR 0A000
-- Later names and columns change nothing.
ALTER TABLE b ADD n int DEFAULT 1000, ADD name text, ADD extra int DEFAULT 1;
> ALTER TABLE
ALTER TABLE a ADD extra int DEFAULT 2, DROP spare;
> ALTER TABLE
ALTER TABLE b RENAME price TO amount;
> ALTER TABLE
ALTER TABLE b ADD price serial;
> ALTER TABLE
ALTER TABLE a RENAME name TO "Title";
> ALTER TABLE
CREATE SCHEMA s;
> CREATE SCHEMA
ALTER TABLE a SET SCHEMA s;
> ALTER TABLE
ALTER SCHEMA s RENAME TO "S 2";
> ALTER SCHEMA
ALTER TABLE b RENAME TO a;
> ALTER TABLE
ALTER VIEW plain RENAME key TO k;
> ALTER VIEW
ALTER TABLE plain RENAME TO simple;
> ALTER TABLE
ALTER VIEW simple SET SCHEMA "S 2";
> ALTER VIEW
SET search_path = "S 2", public;
> SET
SELECT * FROM simple ORDER BY 1;
> k: integer | name: character varying | twice: numeric | letter: text
> 1 | one | 3.0 | x
> 2 | two | 5.0 | x
> 3 | NULL | NULL | x
SELECT * FROM stars ORDER BY 1;
> id: integer | a: integer | price: integer
> 2 | 1 | 20
> 4 | 2 | 40
SELECT * FROM whole ORDER BY 1;
> id: integer | a: integer | price: integer
> 1 | 1 | 10
> 2 | 1 | 20
> 4 | 2 | 40
SELECT * FROM merged ORDER BY 1;
> id: integer | name: character varying | a: integer | price: integer
> 1 | one | 1 | 10
> 2 | two | 1 | 20
> 3 | NULL | NULL | NULL
> 4 | NULL | 2 | 40
SELECT * FROM matched ORDER BY 1;
> id: integer | name: character varying | price: integer
> 1 | one | 10
> 2 | two | 20
SELECT * FROM outer_name ORDER BY 1;
> id: integer | max: numeric
> 1 | 41.5
> 2 | 42.5
> 3 | NULL
SELECT * FROM nested ORDER BY 1;
> key: integer | twice: numeric | sum: bigint
> 1 | 3.0 | 30
> 2 | 5.0 | 40
> 3 | NULL | NULL
SELECT * FROM documents ORDER BY 1;
> id: integer | to_jsonb: jsonb
> 1 | {"a": 1, "n": 1000, "id": 1, "name": null, "extra": 1, "price": 1, "amount": 10}
> 2 | {"a": 1, "n": 1000, "id": 2, "name": null, "extra": 1, "price": 2, "amount": 20}
> 3 | NULL
-- The system tables.
COMMENT ON VIEW simple IS 'a view';
> COMMENT
COMMENT ON COLUMN simple.k IS 'its key';
> COMMENT
COMMENT ON TABLE simple IS 'x';
> ERROR 42809
COMMENT ON VIEW a IS 'x';
> ERROR 42809
SELECT relkind, relhasrules, relnatts, obj_description(oid), col_description(oid, 1) FROM pg_class WHERE relname = 'simple';
> relkind: "char" | relhasrules: boolean | relnatts: smallint | obj_description: text | col_description: text
> v | t | 4 | a view | its key
SELECT attnum, attname, format_type(atttypid, atttypmod), attnotnull FROM pg_attribute WHERE attrelid = 'simple'::regclass ORDER BY 1;
> attnum: smallint | attname: name | format_type: text | attnotnull: boolean
> 1 | k | integer | f
> 2 | name | character varying(10) | f
> 3 | twice | numeric | f
> 4 | letter | text | f
SELECT table_name::text, is_updatable::text FROM information_schema.views
WHERE table_schema = 'public' AND table_name <> 'listed' ORDER BY 1;
> table_name: text | is_updatable: text
> documents | NO
> matched | NO
> merged | NO
> nested | NO
> numbers | NO
> outer_name | YES
> stars | YES
> totals | NO
> whole | YES
SELECT column_name::text, is_updatable::text FROM information_schema.columns WHERE table_name = 'simple' ORDER BY 1;
> column_name: text | is_updatable: text
> k | YES
> letter | NO
> name | YES
> twice | NO
SELECT rulename, refobjid::regclass::text, refobjsubid FROM pg_rewrite r JOIN pg_depend ON objid = r.oid
WHERE ev_class = 'nested'::regclass AND refobjid <> ev_class ORDER BY 2, 3;
> rulename: name | refobjid: text | refobjsubid: integer
> _RETURN | simple | 1
> _RETURN | simple | 3
> _RETURN | totals | 1
> _RETURN | totals | 3
-- Replacing.
CREATE VIEW simple AS SELECT 1;
> ERROR 42P07
CREATE OR REPLACE VIEW a AS SELECT 1;
> ERROR 42809
CREATE OR REPLACE VIEW simple AS SELECT 1 AS k;
> ERROR 42P16
CREATE OR REPLACE VIEW simple (k, name, twice, other) AS SELECT id, "Title", n * 3, 'y' FROM a;
> ERROR 42P16
CREATE OR REPLACE VIEW simple (k, name, twice, letter) AS SELECT id, "Title"::text, n * 3, 'y' FROM a;
> ERROR 42P16
BEGIN;
CREATE OR REPLACE VIEW simple (k, name, twice, letter) AS SELECT id, "Title", n * 3, 'y', extra FROM a;
SELECT *, col_description('simple'::regclass, 1) FROM nested ORDER BY 1;
ROLLBACK;
> BEGIN
> CREATE VIEW
> key: integer | twice: numeric | sum: bigint | col_description: text
> 1 | 4.5 | 30 | its key
> 2 | 7.5 | 40 | its key
> 3 | NULL | NULL | its key
> ROLLBACK
SELECT * FROM nested ORDER BY 1;
> key: integer | twice: numeric | sum: bigint
> 1 | 3.0 | 30
> 2 | 5.0 | 40
> 3 | NULL | NULL
-- Mistakes.
CREATE VIEW wrong (x, y) AS SELECT 1;
> ERROR 42601
CREATE VIEW wrong AS SELECT 1, 2;
> ERROR 42701
CREATE VIEW wrong AS SELECT missing FROM a;
> ERROR 42703
CREATE VIEW wrong AS SELECT $1;
> ERROR 42P02
CREATE VIEW wrong AS WITH d AS (DELETE FROM a RETURNING id) SELECT * FROM d;
> ERROR 0A000
CREATE TABLE simple (x int);
> ERROR 42P07
CREATE INDEX ON simple (k);
> ERROR 42809
ALTER TABLE simple ADD x int;
> ERROR 42809
ALTER VIEW a RENAME TO c;
> ERROR 42809
ALTER VIEW IF EXISTS missing RENAME TO c;
> ALTER VIEW
ALTER VIEW simple RENAME k TO name;
> ERROR 42701
TRUNCATE simple;
> ERROR 42809
DROP TABLE simple;
> ERROR 42809
DROP VIEW a;
> ERROR 42809
DROP VIEW missing;
> ERROR 42P01
DROP VIEW IF EXISTS missing;
> DROP VIEW
GRANT SELECT (k) ON simple TO PUBLIC;
> GRANT
ALTER VIEW simple OWNER TO CURRENT_USER;
> ALTER VIEW
-- Dependencies.
DROP TABLE a;
> ERROR 2BP01
DROP VIEW simple;
> ERROR 2BP01
ALTER TABLE a DROP n;
> ERROR 2BP01
ALTER TABLE a ALTER n TYPE numeric;
> ERROR 0A000
ALTER TABLE a DROP CONSTRAINT a_pkey;
> ERROR 2BP01
ALTER TABLE a ALTER extra TYPE text;
> ALTER TABLE
BEGIN;
DROP VIEW simple, nested;
ALTER TABLE a DROP CONSTRAINT a_pkey CASCADE;
SELECT * FROM listed ORDER BY 1;
ROLLBACK;
> BEGIN
> DROP VIEW
> ALTER TABLE
> relname: text
> documents
> listed
> matched
> merged
> numbers
> outer_name
> stars
> whole
> ROLLBACK
ALTER TABLE a DROP n CASCADE;
> ALTER TABLE
SELECT * FROM listed ORDER BY 1;
> relname: text
> documents
> listed
> matched
> merged
> numbers
> stars
> totals
> whole
RESET search_path;
> RESET
DROP SCHEMA "S 2" CASCADE;
> DROP SCHEMA
SELECT * FROM listed ORDER BY 1;
> relname: text
> listed
> numbers
> stars
> whole
TRUNCATE a;
> TRUNCATE TABLE
SELECT count(*) FROM whole;
> count: bigint
> 0
DROP TABLE a CASCADE;
> DROP TABLE
SELECT * FROM listed ORDER BY 1;
> relname: text
> listed
> numbers
-- A table that its own transaction rewrites.
BEGIN;
CREATE TABLE c (x int, y int);
CREATE VIEW of_c AS SELECT x FROM c;
INSERT INTO of_c VALUES (1);
ALTER TABLE c ALTER y TYPE text;
COMMIT;
> BEGIN
> CREATE TABLE
> CREATE VIEW
> INSERT 0 1
> ALTER TABLE
> COMMIT
SELECT * FROM of_c;
> x: integer
> 1
DROP TABLE c;
> ERROR 2BP01
-- Times keep the meaning that they had.
SET TimeZone = 'Asia/Tokyo';
> SET
CREATE VIEW moment AS SELECT '2020-01-01 12:00'::timestamptz AS at, '2020-01-01 12:00+00'::timestamptz::text AS shown;
> CREATE VIEW
SET TimeZone = 'America/Lima';
> SET
SELECT * FROM moment;
> at: timestamp with time zone | shown: text
> 2019-12-31 22:00:00-05 | 2020-01-01 07:00:00-05
-- Temporary views.
CREATE TEMP VIEW of_c AS SELECT x + 1 AS x FROM of_c;
> CREATE VIEW
SELECT * FROM of_c;
> x: integer
> 2
CREATE VIEW follows AS SELECT * FROM of_c;
> CREATE VIEW
CREATE VIEW public.lasting AS SELECT * FROM of_c;
> ERROR 42P16
SELECT relpersistence, x FROM pg_class, follows WHERE relname = 'follows';
> relpersistence: "char" | x: integer
> t | 2
DISCARD TEMP;
> DISCARD TEMP
SELECT * FROM of_c;
> x: integer
> 1
DROP VIEW of_c CASCADE;
> DROP VIEW
CREATE TABLE locked (n int); CREATE VIEW of_locked AS TABLE locked;
> CREATE TABLE
> CREATE VIEW
BEGIN; LOCK of_locked; LOCK of_locked IN ACCESS SHARE MODE; INSERT INTO of_locked VALUES (1);
COMMIT;
> BEGIN
> LOCK TABLE
> LOCK TABLE
> INSERT 0 1
> COMMIT
CREATE TEMP VIEW passing AS TABLE locked;
> CREATE VIEW
DROP TABLE locked CASCADE;
> DROP TABLE
SELECT count(*) FROM pg_views WHERE viewname = 'passing';
> count: bigint
> 0
