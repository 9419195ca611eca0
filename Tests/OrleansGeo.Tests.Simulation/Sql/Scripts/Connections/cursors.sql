-- Cursors over rows of another region.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE TABLE t (id int PRIMARY KEY, v text);
> CREATE TABLE
INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, NULL);
> INSERT 0 3
DECLARE held NO SCROLL CURSOR WITH HOLD FOR SELECT id, ROW(id, v) FROM t ORDER BY id;
> DECLARE CURSOR
BEGIN;
UPDATE t SET v = 'c' WHERE id = 1;
DECLARE c SCROLL CURSOR FOR SELECT * FROM t ORDER BY id;
DELETE FROM t WHERE id > 1;
FETCH c;
FETCH ALL c;
FETCH ABSOLUTE 2 c;
SELECT name, statement, is_holdable, is_scrollable FROM pg_cursors ORDER BY name;
COMMIT;
> BEGIN
> UPDATE 1
> DECLARE CURSOR
> DELETE 2
> id: integer | v: text
> 1 | c
> FETCH 1
> id: integer | v: text
> 2 | b
> 3 | NULL
> FETCH 2
> id: integer | v: text
> 2 | b
> FETCH 1
> name: text | statement: text | is_holdable: boolean | is_scrollable: boolean
> c | 'BEGIN;\x0aUPDATE t SET v = 'c' WHERE id = 1;\x0aDECLARE c SCROLL CURSOR FOR SELECT * FROM t ORDER BY id;\x0aDELETE FROM t WHERE id > 1;\x0aFETCH c;\x0aFETCH ALL c;\x0aFETCH ABSOLUTE 2 c;\x0aSELECT name, statement, is_holdable, is_scrollable FROM pg_cursors ORDER BY name;\x0aCOMMIT;' | f | t
> held | DECLARE held NO SCROLL CURSOR WITH HOLD FOR SELECT id, ROW(id, v) FROM t ORDER BY id; | t | f
> COMMIT
SELECT name, statement, is_holdable, is_scrollable FROM pg_cursors ORDER BY name;
> name: text | statement: text | is_holdable: boolean | is_scrollable: boolean
> held | DECLARE held NO SCROLL CURSOR WITH HOLD FOR SELECT id, ROW(id, v) FROM t ORDER BY id; | t | f
FETCH c;
> ERROR 34000
FETCH 2 held;
> id: integer | row: record
> 1 | (1,a)
> 2 | (2,b)
> FETCH 2
DISCARD ALL;
> DISCARD ALL
FETCH held;
> ERROR 34000

-- AND CHAIN ends a transaction with its cursors and local settings, and keeps its modes.
CREATE TABLE chained (n int PRIMARY KEY);
> CREATE TABLE
START TRANSACTION ISOLATION LEVEL REPEATABLE READ; INSERT INTO chained VALUES (1); SET LOCAL application_name = 'first'; COMMIT AND CHAIN;
> START TRANSACTION
> INSERT 0 1
> SET
> COMMIT
INSERT INTO chained VALUES (2); ROLLBACK AND CHAIN; SELECT n, current_setting('application_name') = 'first' AS is_kept FROM chained;
> INSERT 0 1
> ROLLBACK
> n: integer | is_kept: boolean
> 1 | f
SHOW transaction_isolation; DECLARE linked CURSOR FOR TABLE chained; END AND CHAIN;
> transaction_isolation: text
> repeatable read
> SHOW
> DECLARE CURSOR
> COMMIT
FETCH linked;
> ERROR 34000
START TRANSACTION READ ONLY; COMMIT AND CHAIN; INSERT INTO chained VALUES (3);
> ERROR 25006
INSERT INTO chained VALUES (4); COMMIT AND CHAIN;
> ERROR 25P01
TABLE chained;
> n: integer
> 1
