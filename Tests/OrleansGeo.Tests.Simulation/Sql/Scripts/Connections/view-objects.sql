-- A function that a view calls can get another name and schema. The results of the view keep their names.
CREATE SCHEMA other; CREATE TABLE t (id serial PRIMARY KEY, gone int, n int, s text); INSERT INTO t (n, s) VALUES (1, 'a'), (2, 'B');
> CREATE SCHEMA
> CREATE TABLE
> INSERT 0 2
CREATE FUNCTION f(int) RETURNS int LANGUAGE sql AS 'SELECT $1 * 2'; CREATE FUNCTION f(text) RETURNS text LANGUAGE sql AS 'SELECT $1 || $1';
> CREATE FUNCTION
> CREATE FUNCTION
CREATE FUNCTION g(bigint) RETURNS bigint LANGUAGE sql AS 'SELECT -$1';
> CREATE FUNCTION
CREATE FUNCTION pair(OUT a int, OUT b int) LANGUAGE sql AS 'SELECT 1, 2'; CREATE FUNCTION any_row() RETURNS record LANGUAGE sql AS 'SELECT 3';
> CREATE FUNCTION
> CREATE FUNCTION
CREATE VIEW calls AS SELECT f(n)::bigint, f(s) AS twice, g(n), (SELECT f FROM (SELECT f(7)) q) AS inner_f FROM t ORDER BY f DESC;
> CREATE VIEW
CREATE VIEW froms AS SELECT f.f, pair.b, z, r.*
    FROM f(4), pair(), any_row() AS (z int), ROWS FROM (g(1), generate_series(5, 5)) WITH ORDINALITY r;
> CREATE VIEW
ALTER FUNCTION f(int) RENAME TO g; ALTER FUNCTION pair RENAME TO couple; ALTER FUNCTION any_row RENAME TO length;
> ALTER FUNCTION
> ALTER FUNCTION
> ALTER FUNCTION
SELECT * FROM calls; SELECT * FROM froms;
> f: bigint | twice: text | g: bigint | inner_f: integer
> 2 | aa | -1 | 14
> 4 | BB | -2 | 14
> f: integer | b: integer | z: integer | g: bigint | generate_series: integer | ordinality: bigint
> 8 | 2 | 3 | -1 | 5 | 1
ALTER FUNCTION g(bigint) SET SCHEMA other; ALTER FUNCTION other.g RENAME TO h; ALTER FUNCTION f RENAME TO "Twice";
> ALTER FUNCTION
> ALTER FUNCTION
> ALTER FUNCTION
SELECT * FROM calls; SELECT * FROM froms;
> f: bigint | twice: text | g: bigint | inner_f: integer
> 2 | aa | -1 | 14
> 4 | BB | -2 | 14
> f: integer | b: integer | z: integer | g: bigint | generate_series: integer | ordinality: bigint
> 8 | 2 | 3 | -1 | 5 | 1
DO $$ BEGIN EXECUTE 'CREATE VIEW copy AS ' || pg_get_viewdef('froms'); END $$; SELECT * FROM copy;
> DO
> f: integer | b: integer | z: integer | g: bigint | generate_series: integer | ordinality: bigint
> 8 | 2 | 3 | -1 | 5 | 1
DROP FUNCTION other.h;
> ERROR 2BP01
DROP FUNCTION other.h CASCADE; SELECT viewname FROM pg_views WHERE schemaname = 'public';
> DROP FUNCTION
> viewname: name
-- Sequences and literals of regclass follow new names.
CREATE SEQUENCE s; CREATE INDEX by_n ON t (n);
> CREATE SEQUENCE
> CREATE INDEX
CREATE VIEW numbers AS SELECT nextval('s'), nextval('t_id_seq'::regclass) AS next_id;
> CREATE VIEW
CREATE VIEW states AS SELECT s.last_value, i.is_called FROM s, public.t_id_seq i;
> CREATE VIEW
CREATE VIEW current AS SELECT currval('s'); CREATE VIEW reset AS SELECT setval('s', 50);
> CREATE VIEW
> CREATE VIEW
CREATE VIEW names AS SELECT 't'::regclass::text AS t, regclass 'by_n'::text AS i, 't_pkey'::regclass::text AS k,
    '{s,NULL,t_id_seq}'::regclass[]::text AS list, 'pg_class'::regclass::text AS own;
> CREATE VIEW
SELECT * FROM numbers; SELECT * FROM current; SELECT * FROM states; SELECT * FROM names;
> nextval: bigint | next_id: bigint
> 1 | 3
> currval: bigint
> 1
> last_value: bigint | is_called: boolean
> 1 | t
> t: text | i: text | k: text | list: text | own: text
> t | by_n | t_pkey | {s,NULL,t_id_seq} | pg_class
ALTER SEQUENCE s RENAME TO "it's"; ALTER SEQUENCE "it's" SET SCHEMA other; ALTER INDEX by_n RENAME TO of_n;
> ALTER SEQUENCE
> ALTER SEQUENCE
> ALTER INDEX
ALTER SEQUENCE t_id_seq RENAME TO ids; ALTER INDEX t_pkey RENAME TO t_key; ALTER TABLE t RENAME TO items; CREATE SEQUENCE s START 900;
> ALTER SEQUENCE
> ALTER INDEX
> ALTER TABLE
> CREATE SEQUENCE
SELECT * FROM reset; SELECT * FROM numbers; SELECT * FROM current; SELECT * FROM states; SELECT * FROM names;
> setval: bigint
> 50
> nextval: bigint | next_id: bigint
> 51 | 4
> currval: bigint
> 51
> last_value: bigint | is_called: boolean
> 51 | t
> t: text | i: text | k: text | list: text | own: text
> items | of_n | t_key | {"other.\"it's\"",NULL,ids} | pg_class
ALTER SEQUENCE ids INCREMENT 10; SELECT * FROM numbers; SELECT * FROM names;
> ALTER SEQUENCE
> nextval: bigint | next_id: bigint
> 52 | 14
> t: text | i: text | k: text | list: text | own: text
> items | of_n | t_key | {"other.\"it's\"",NULL,ids} | pg_class
DO $$ BEGIN EXECUTE 'CREATE VIEW copy AS ' || pg_get_viewdef('names'); END $$; SELECT * FROM copy; DROP VIEW copy;
> DO
> t: text | i: text | k: text | list: text | own: text
> items | of_n | t_key | {"other.\"it's\"",NULL,ids} | pg_class
> DROP VIEW
SELECT attname, atttypid::regtype FROM pg_attribute WHERE attrelid = 'names'::regclass AND attnum = 1;
> attname: name | atttypid: regtype
> t | text
SELECT 1 / (nextval - nextval) FROM numbers;
> ERROR 22012
SELECT * FROM current;
> currval: bigint
> 53
START TRANSACTION READ ONLY; SELECT * FROM numbers;
> ERROR 25006
CREATE VIEW wrong AS SELECT 'missing'::regclass;
> ERROR 42P01
DROP SEQUENCE other."it's";
> ERROR 2BP01
SELECT count(*) FROM pg_depend WHERE refobjid = 'of_n'::regclass;
> count: bigint
> 1
START TRANSACTION; ALTER TABLE items DROP n CASCADE; SELECT count(*) FROM pg_views WHERE viewname = 'names'; ROLLBACK;
> START TRANSACTION
> ALTER TABLE
> count: bigint
> 0
> ROLLBACK
DROP INDEX of_n;
> ERROR 2BP01
DROP INDEX of_n CASCADE; SELECT viewname FROM pg_views WHERE schemaname = 'public' ORDER BY 1;
> DROP INDEX
> viewname: name
> current
> numbers
> reset
> states
DROP SEQUENCE other."it's" CASCADE; SELECT viewname FROM pg_views WHERE schemaname = 'public';
> DROP SEQUENCE
> viewname: name
-- A view can lock rows.
CREATE VIEW free AS SELECT id, n FROM items ORDER BY id FOR UPDATE SKIP LOCKED; SELECT * FROM free FOR SHARE;
> CREATE VIEW
> id: integer | n: integer
> 1 | 1
> 2 | 2
UPDATE free SET n = 3 WHERE id = 2 RETURNING *;
> id: integer | n: integer
> 2 | 3
> UPDATE 1
START TRANSACTION READ ONLY; SELECT * FROM free;
> ERROR 25006
-- refused: 0A000
START TRANSACTION; DECLARE c CURSOR FOR SELECT * FROM free; ROLLBACK;
> START TRANSACTION
> DECLARE CURSOR
> ROLLBACK
DROP VIEW free;
> DROP VIEW
-- A collation stays while a view names it.
CREATE COLLATION other.loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false); SET search_path = public, other;
> CREATE COLLATION
> SET
CREATE VIEW found AS SELECT id, s COLLATE loose FROM items WHERE s = 'b' COLLATE loose; RESET search_path; SELECT * FROM found;
> CREATE VIEW
> RESET
> id: integer | s: text
> 2 | B
SELECT count(*) FROM found WHERE s = 'b'; SELECT collation_name FROM information_schema.columns WHERE table_name = 'found' ORDER BY 1;
> count: bigint
> 1
> collation_name: name
> loose
> NULL
DROP COLLATION other.loose;
> ERROR 2BP01
DROP COLLATION other.loose CASCADE; SELECT viewname FROM pg_views WHERE schemaname = 'public';
> DROP COLLATION
> viewname: name
-- A row of a table can be a column, and its fields follow the columns.
CREATE FUNCTION all_items() RETURNS SETOF items LANGUAGE sql AS 'SELECT * FROM items ORDER BY id';
> CREATE FUNCTION
CREATE FUNCTION item(int) RETURNS items LANGUAGE sql AS 'SELECT * FROM items WHERE id = $1';
> CREATE FUNCTION
CREATE VIEW whole AS SELECT items, ARRAY[items] AS list FROM items; CREATE VIEW fields AS SELECT (items).n, (list[1]).s FROM whole;
> CREATE VIEW
> CREATE VIEW
CREATE VIEW called AS SELECT n, s, to_jsonb(a) - 'gone' AS doc FROM all_items() a;
> CREATE VIEW
CREATE VIEW counted AS SELECT n, ordinality FROM all_items() WITH ORDINALITY;
> CREATE VIEW
SELECT items::text FROM whole ORDER BY 1; SELECT * FROM fields ORDER BY 1; SELECT * FROM called; SELECT * FROM counted;
> items: text
> (1,,1,a)
> (2,,3,B)
> n: integer | s: text
> 1 | a
> 3 | B
> n: integer | s: text | doc: jsonb
> 1 | a | {"n": 1, "s": "a", "id": 1}
> 3 | B | {"n": 3, "s": "B", "id": 2}
> n: integer | ordinality: bigint
> 1 | 1
> 3 | 2
ALTER TABLE items DROP gone;
> ALTER TABLE
CREATE VIEW stars AS SELECT (item(1)).*; CREATE VIEW starred AS SELECT (items).* FROM items; CREATE VIEW plain AS SELECT * FROM item(2);
> CREATE VIEW
> CREATE VIEW
> CREATE VIEW
ALTER TABLE items RENAME n TO amount; ALTER TABLE items ADD n text DEFAULT 'new', ADD ordinality int;
> ALTER TABLE
> ALTER TABLE
SELECT items::text FROM whole ORDER BY 1; SELECT * FROM fields ORDER BY 1; SELECT * FROM called; SELECT * FROM counted;
> items: text
> (1,1,a,new,)
> (2,3,B,new,)
> n: integer | s: text
> 1 | a
> 3 | B
> n: integer | s: text | doc: jsonb
> 1 | a | {"n": "new", "s": "a", "id": 1, "amount": 1, "ordinality": null}
> 3 | B | {"n": "new", "s": "B", "id": 2, "amount": 3, "ordinality": null}
> n: integer | ordinality: bigint
> 1 | 1
> 3 | 2
SELECT * FROM stars; SELECT * FROM starred ORDER BY 1; SELECT * FROM plain;
> id: integer | n: integer | s: text
> 1 | 1 | a
> id: integer | n: integer | s: text
> 1 | 1 | a
> 2 | 3 | B
> id: integer | n: integer | s: text
> 2 | 3 | B
DO $$ BEGIN EXECUTE 'CREATE VIEW copy AS ' || pg_get_viewdef('fields'); END $$; SELECT * FROM copy ORDER BY 1; DROP VIEW copy, starred;
> DO
> n: integer | s: text
> 1 | a
> 3 | B
> DROP VIEW
ALTER TABLE items DROP amount;
> ERROR 2BP01
ALTER TABLE items DROP s CASCADE; SELECT viewname FROM pg_views WHERE schemaname = 'public' ORDER BY 1;
> ALTER TABLE
> viewname: name
> counted
> whole
CREATE VIEW twice AS SELECT (items.*).* FROM items; SELECT id FROM twice ORDER BY 1;
> CREATE VIEW
> id: integer
> 1
> 2
CREATE VIEW wrong AS SELECT ROW(1, 2);
> ERROR 42P16
-- Two tables can have one name.
CREATE TABLE other.items (id int, label text); INSERT INTO other.items VALUES (2, 'two');
> CREATE TABLE
> INSERT 0 1
CREATE VIEW joined AS SELECT public.items.amount, other.items.* FROM public.items JOIN other.items ON public.items.id = other.items.id;
> CREATE VIEW
CREATE VIEW unnamed AS SELECT amount, label FROM public.items, other.items;
> CREATE VIEW
CREATE VIEW nested AS SELECT items.id, items FROM items WHERE EXISTS (SELECT FROM other.items WHERE items.id = public.items.id)
    FOR UPDATE OF items;
> CREATE VIEW
ALTER TABLE other.items RENAME TO labels; SELECT * FROM joined; SELECT * FROM unnamed ORDER BY 1; SELECT id, (items).amount FROM nested;
> ALTER TABLE
> amount: integer | id: integer | label: text
> 3 | 2 | two
> amount: integer | label: text
> 1 | two
> 3 | two
> id: integer | amount: integer
> 2 | 3

-- A view follows an index that a statement renames by itself.
CREATE TABLE shelves (id int, code int CONSTRAINT one_code UNIQUE); CREATE INDEX by_id ON shelves (id);
> CREATE TABLE
> CREATE INDEX
CREATE VIEW shelf_indexes AS SELECT 'by_id'::regclass::text AS a, 'one_code'::regclass::text AS b;
> CREATE VIEW
ALTER INDEX by_id RENAME TO by_number;
> ALTER INDEX
ALTER TABLE shelves RENAME CONSTRAINT one_code TO unique_code;
> ALTER TABLE
TABLE shelf_indexes;
> a: text | b: text
> by_number | unique_code
