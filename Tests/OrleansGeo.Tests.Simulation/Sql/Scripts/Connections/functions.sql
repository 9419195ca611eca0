-- Functions in SQL, procedures, and the choice among overloads.
CREATE TABLE items (id int PRIMARY KEY, name text NOT NULL, price numeric(6,2));
> CREATE TABLE
INSERT INTO items VALUES (1, 'tea', 4.5), (2, 'rice', 2), (3, 'salt', NULL);
> INSERT 0 3
CREATE FUNCTION add(a int, b int DEFAULT 10) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT a + $2';
> CREATE FUNCTION
SELECT add(1), add(1, 2), add(b => 5, a => 1), add(2, b := 3), public.add('4'), add(NULL);
> add: integer | add: integer | add: integer | add: integer | add: integer | add: integer
> 11 | 3 | 6 | 5 | 14 | NULL
SELECT add();
> ERROR 42883
SELECT add(b => 1);
> ERROR 42883
SELECT add(a => 1, 2);
> ERROR 42601
SELECT add(1, a => 2);
> ERROR 42883
SELECT add(1.5);
> ERROR 42883
SELECT add(*);
> ERROR 42883
SELECT add(1) OVER ();
> ERROR 42809
SELECT nowhere.add(1);
> ERROR 3F000
SELECT name FROM items WHERE id = add(1, 1);
> name: text
> rice
SELECT add(id % 2), add(0), count(*) FROM items GROUP BY add(id % 2), add(0) ORDER BY 1;
> add: integer | add: integer | count: bigint
> 10 | 10 | 1
> 11 | 10 | 2
SELECT sum(add(id)), add(count(*)::int), max(add(1)) FROM items;
> sum: bigint | add: integer | max: integer
> 36 | 13 | 11
SELECT a.id, b.id FROM items a JOIN items b ON b.id = add(a.id, 1) ORDER BY add(a.id) DESC LIMIT add(0, 1);
> id: integer | id: integer
> 2 | 3
SELECT id, (SELECT name FROM items b WHERE b.id = add(a.id, 1)), rank() OVER (ORDER BY add(-id)) FROM items a ORDER BY 1;
> id: integer | name: text | rank: bigint
> 1 | rice | 3
> 2 | salt | 2
> 3 | NULL | 1
CREATE FUNCTION add(a int, b int) RETURNS int LANGUAGE sql AS 'SELECT 1';
> ERROR 42723
CREATE OR REPLACE FUNCTION add(a int, b int DEFAULT 1) RETURNS text LANGUAGE sql AS 'SELECT 1';
> ERROR 42P13
CREATE OR REPLACE FUNCTION add(x int, b int DEFAULT 1) RETURNS int LANGUAGE sql AS 'SELECT 1';
> ERROR 42P13
CREATE OR REPLACE FUNCTION add(a int, b int) RETURNS int LANGUAGE sql AS 'SELECT 1';
> ERROR 42P13
CREATE OR REPLACE FUNCTION add(a int4, b integer = 20) RETURNS int STRICT RETURN coalesce(a, 0) + b;
> CREATE FUNCTION
SELECT add(1), add(NULL);
> add: integer | add: integer
> 21 | NULL
CREATE FUNCTION add(text, character varying(2)) RETURNS text LANGUAGE sql AS 'SELECT $1 || $2';
> CREATE FUNCTION
SELECT add('1', '234'), add(1, '2');
> add: text | add: integer
> 1234 | 3
CREATE FUNCTION add(int) RETURNS int LANGUAGE sql AS 'SELECT 0';
> CREATE FUNCTION
SELECT add(1);
> ERROR 42725
DROP FUNCTION add;
> ERROR 42725
DROP FUNCTION add(int), add(text, varchar);
> DROP FUNCTION
DROP FUNCTION add(int);
> ERROR 42883
DROP FUNCTION IF EXISTS add(int), nothing, nowhere.f();
> DROP FUNCTION
DROP PROCEDURE add(int, int);
> ERROR 42809
ALTER FUNCTION add RENAME TO plus;
> ALTER FUNCTION
ALTER FUNCTION plus(int, int) CALLED ON NULL INPUT;
> ALTER FUNCTION
SELECT plus(NULL);
> plus: integer
> 20
SELECT add(1);
> ERROR 42883
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'SELECT ''a''::text';
> ERROR 42P13
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'SELECT 1, 2';
> ERROR 42P13
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'DELETE FROM items';
> ERROR 42P13
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'SELECT id FROM missing';
> ERROR 42P01
CREATE FUNCTION wrong(int) RETURNS int LANGUAGE sql AS 'SELECT $2';
> ERROR 42P02
CREATE FUNCTION wrong() RETURNS int LANGUAGE sql AS 'SELEC 1';
> ERROR 42601
CREATE FUNCTION wrong() RETURNS int AS 'SELECT 1';
> ERROR 42P13
CREATE FUNCTION wrong() LANGUAGE sql AS 'SELECT 1';
> ERROR 42P13
CREATE FUNCTION wrong(a int DEFAULT 1, b int) RETURNS int LANGUAGE sql AS 'SELECT 1';
> ERROR 42P13
CREATE FUNCTION wrong(a int, a int) RETURNS int LANGUAGE sql AS 'SELECT 1';
> ERROR 42P13
CREATE FUNCTION wrong(int) RETURNS anyelement LANGUAGE sql AS 'SELECT 1';
> ERROR 42P13
CREATE FUNCTION wrong(nothing) RETURNS int LANGUAGE sql AS 'SELECT 1';
> ERROR 42704
CREATE FUNCTION wrong() RETURNS int STABLE VOLATILE LANGUAGE sql AS 'SELECT 1';
> ERROR 42601

-- Rows and sets.
CREATE FUNCTION items(below items.price%TYPE) RETURNS SETOF items STABLE LANGUAGE sql AS 'SELECT * FROM items WHERE price < below ORDER BY id';
> CREATE FUNCTION
SELECT * FROM items(5) WITH ORDINALITY;
> id: integer | name: text | price: numeric | ordinality: bigint
> 1 | tea | 4.50 | 1
> 2 | rice | 2.00 | 2
SELECT (items(3)).name, items(3)::text;
> name: text | items: text
> rice | (2,rice,2.00)
CREATE FUNCTION label(i items) RETURNS text LANGUAGE sql AS $$SELECT i.id || ':' || ($1).name$$;
> CREATE FUNCTION
SELECT label(i), label(ROW(9, 'x', 1)) FROM items i ORDER BY 1;
> label: text | label: text
> 1:tea | 9:x
> 2:rice | 9:x
> 3:salt | 9:x
CREATE FUNCTION by_id(id int) RETURNS items LANGUAGE sql AS 'SELECT i FROM items i WHERE id = by_id.id';
> CREATE FUNCTION
SELECT * FROM by_id(2) UNION ALL SELECT * FROM by_id(9);
> id: integer | name: text | price: numeric
> 2 | rice | 2.00
> NULL | NULL | NULL
CREATE FUNCTION divide(a int, b int, OUT whole int, OUT int) LANGUAGE sql AS 'SELECT a / b, a % b';
> CREATE FUNCTION
SELECT *, divide(9, 4) FROM divide(7, 2);
> whole: integer | column2: integer | divide: record
> 3 | 1 | (2,1)
SELECT divide(1, 0);
> ERROR 22012
CREATE FUNCTION upto(n int) RETURNS TABLE (k bigint) LANGUAGE sql AS 'SELECT generate_series(1, n)';
> CREATE FUNCTION
SELECT id, u.* FROM items, upto(id - 1) u ORDER BY 1, 2;
> id: integer | k: bigint
> 2 | 1
> 3 | 1
> 3 | 2
SELECT upto(2);
> upto: bigint
> 1
> 2
CREATE FUNCTION pairs() RETURNS SETOF record LANGUAGE sql AS $$VALUES (1, 'a'), (2, 'b')$$;
> CREATE FUNCTION
SELECT * FROM pairs() AS p(n int, t text);
> n: integer | t: text
> 1 | a
> 2 | b
SELECT * FROM pairs();
> ERROR 42601
CREATE FUNCTION first_of(anyarray) RETURNS anyelement LANGUAGE sql AS 'SELECT $1[1]';
> CREATE FUNCTION
SELECT first_of(ARRAY[3, 4]), first_of(ARRAY['a']);
> first_of: integer | first_of: text
> 3 | a
CREATE FUNCTION total(VARIADIC numeric[]) RETURNS numeric LANGUAGE sql AS 'SELECT sum(x) FROM unnest($1) x';
> CREATE FUNCTION
SELECT total(1, 2.5), total(VARIADIC ARRAY[1.0, 2]);
> total: numeric | total: numeric
> 3.5 | 3.0
SELECT total();
> ERROR 42883
CREATE FUNCTION round(double precision, int) RETURNS numeric IMMUTABLE LANGUAGE sql AS 'SELECT round($1::numeric, $2)';
> CREATE FUNCTION
SELECT round(1.256::float8, 2), round(1.256, 1), round(1.5::float8);
> round: numeric | round: numeric | round: double precision
> 1.26 | 1.3 | 2
CREATE FUNCTION "A name of sixty-three bytes. With signs / @ and further letters"() RETURNS char LANGUAGE sql AS $$SELECT '$function$'$$;
> CREATE FUNCTION
SELECT "A name of sixty-three bytes. With signs / @ and further letters"();
> A name of sixty-three bytes. With signs / @ and further letters: character
> $function$

-- A statement does not see the writes of its calls, and neither does a stable function.
CREATE FUNCTION copy_of(n int) RETURNS bigint LANGUAGE sql AS $$INSERT INTO items VALUES (n + 10, 'copy'); SELECT count(*) FROM items$$;
> CREATE FUNCTION
CREATE FUNCTION counted(int) RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM items';
> CREATE FUNCTION
SELECT copy_of(id), counted(id), (SELECT count(*) FROM items b WHERE b.id > a.id) FROM items a WHERE id < 3;
> copy_of: bigint | counted: bigint | count: bigint
> 4 | 3 | 2
> 5 | 3 | 1
SELECT copy_of(3), copy_of(3);
> ERROR 23505
SELECT count(*) FROM items;
> count: bigint
> 5
CREATE TABLE log (id serial PRIMARY KEY, n bigint);
> CREATE TABLE
INSERT INTO log (n) SELECT copy_of(g) FROM generate_series(20, 21) g RETURNING *;
> id: integer | n: bigint
> 1 | 6
> 2 | 7
> INSERT 0 2
SELECT copy_of(g) FROM generate_series(30, 39) g LIMIT 1;
> copy_of: bigint
> 8
SELECT count(*) FROM (SELECT copy_of(g) FROM generate_series(40, 41) g) x;
> count: bigint
> 2
SELECT CASE WHEN false THEN copy_of(50) END, count(*) FROM items;
> case: bigint | count: bigint
> NULL | 10
CREATE FUNCTION not_volatile() RETURNS void STABLE LANGUAGE sql AS 'DELETE FROM items';
> CREATE FUNCTION
SELECT not_volatile();
> ERROR 0A000
BEGIN READ ONLY; SELECT counted(1); SELECT copy_of(60);
ROLLBACK;
> ERROR 25006
BEGIN; SELECT copy_of(60); SAVEPOINT s; SELECT copy_of(61); ROLLBACK TO s;
COMMIT;
> BEGIN
> copy_of: bigint
> 11
> SAVEPOINT
> copy_of: bigint
> 12
> ROLLBACK
> COMMIT
SELECT counted(1);
> counted: bigint
> 11

-- Procedures.
CREATE PROCEDURE note(n int) LANGUAGE sql AS 'INSERT INTO log (n) VALUES (n)';
> CREATE PROCEDURE
CALL note(7); SELECT lastval(), max(id) FROM log;
> CALL
> lastval: bigint | max: integer
> 3 | 3
SELECT note(7);
> ERROR 42809
CALL plus(1);
> ERROR 42809
CALL nothing();
> ERROR 42883
CREATE PROCEDURE twice(INOUT n int, OUT was int) LANGUAGE sql AS 'SELECT 2 * n, n';
> CREATE PROCEDURE
CALL twice(4, NULL);
> n: integer | was: integer
> 8 | 4
> CALL
DROP PROCEDURE twice(int, int);
> DROP PROCEDURE

-- Schemas and transactions.
CREATE SCHEMA other; CREATE TABLE other.items (id int); CREATE FUNCTION other.plus(int, int) RETURNS int RETURN -1;
> CREATE SCHEMA
> CREATE TABLE
> CREATE FUNCTION
CREATE FUNCTION counted_there() RETURNS bigint SET search_path = other, public LANGUAGE sql AS 'SELECT counted(1)';
> CREATE FUNCTION
SELECT plus(1, 1), other.plus(1, 1), counted_there(), counted(1) > 0;
> plus: integer | plus: integer | counted_there: bigint | ?column?: boolean
> 2 | -1 | 0 | t
SET search_path = other, public; SELECT plus(1, 1), plus(1); RESET search_path;
> SET
> plus: integer | plus: integer
> -1 | 21
> RESET
ALTER SCHEMA other RENAME TO another; SELECT another.plus(1, 1);
> ALTER SCHEMA
> plus: integer
> -1
DROP SCHEMA another CASCADE;
> DROP SCHEMA
BEGIN; CREATE FUNCTION brief() RETURNS int RETURN 1; SELECT brief(); DROP FUNCTION plus;
ROLLBACK;
> BEGIN
> CREATE FUNCTION
> brief: integer
> 1
> DROP FUNCTION
> ROLLBACK
SELECT plus(1);
> plus: integer
> 21
SELECT brief();
> ERROR 42883
CREATE FUNCTION pg_temp.own() RETURNS int RETURN 5;
> CREATE FUNCTION
SELECT pg_temp.own();
> own: integer
> 5
SELECT own();
> ERROR 42883
DROP FUNCTION pg_temp.own();
> DROP FUNCTION
PREPARE calling(int) AS SELECT copy_of($1); EXECUTE calling(70);
> PREPARE
> copy_of: bigint
> 12
CREATE TYPE mood AS ENUM ('low', 'high'); CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
> CREATE TYPE
> CREATE DOMAIN
CREATE FUNCTION mood_of(n positive) RETURNS mood LANGUAGE sql AS $$SELECT CASE WHEN n > 1 THEN 'high' ELSE 'low' END::mood$$;
> CREATE FUNCTION
SELECT mood_of(2)::text, mood_of(1) < mood_of(2);
> mood_of: text | ?column?: boolean
> high | t
SELECT mood_of(0);
> ERROR 23514

-- Views.
CREATE FUNCTION halves(n int) RETURNS SETOF int LANGUAGE sql AS 'VALUES (n / 2), (n - n / 2)';
> CREATE FUNCTION
CREATE VIEW parts AS SELECT plus(id, 1), halves, public.plus(0) AS qualified FROM items, halves(id) WHERE id = 3;
> CREATE VIEW
CREATE FUNCTION part_count() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM parts';
> CREATE FUNCTION
SELECT *, part_count() FROM parts;
> plus: integer | halves: integer | qualified: integer | part_count: bigint
> 4 | 1 | 20 | 2
> 4 | 2 | 20 | 2
DROP FUNCTION halves;
> ERROR 2BP01
CREATE OR REPLACE FUNCTION halves(n int) RETURNS SETOF int LANGUAGE sql AS 'SELECT n';
> CREATE FUNCTION
SET search_path = ''; SELECT * FROM public.parts; RESET search_path;
> SET
> plus: integer | halves: integer | qualified: integer
> 4 | 3 | 20
> RESET
CREATE VIEW entries AS SELECT n FROM log; CREATE PROCEDURE enter() LANGUAGE sql AS 'INSERT INTO entries VALUES (-1)';
> CREATE VIEW
> CREATE PROCEDURE
CALL enter(); SELECT min(n) FROM log;
> CALL
> min: bigint
> -1
