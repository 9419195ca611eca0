-- The default of a parameter keeps the meaning that it had at CREATE FUNCTION.
CREATE SCHEMA shop;
> CREATE SCHEMA
CREATE FUNCTION shop.keep_days() RETURNS int LANGUAGE sql AS 'SELECT 365';
> CREATE FUNCTION
CREATE FUNCTION keep_days() RETURNS int LANGUAGE sql AS 'SELECT 7';
> CREATE FUNCTION
SET search_path = shop;
> SET
SET TIME ZONE 'America/New_York';
> SET
CREATE TYPE state AS ENUM ('open', 'paid');
> CREATE TYPE
CREATE FUNCTION days(n int DEFAULT keep_days()) RETURNS int LANGUAGE sql AS 'SELECT n';
> CREATE FUNCTION
CREATE FUNCTION label(s state DEFAULT 'open'::state) RETURNS text LANGUAGE sql AS 'SELECT s::text';
> CREATE FUNCTION
CREATE FUNCTION cutoff(t timestamptz DEFAULT '2024-01-01') RETURNS timestamptz LANGUAGE sql AS 'SELECT t';
> CREATE FUNCTION
RESET ALL;
> RESET
SELECT shop.days(), shop.label(), shop.cutoff();
> days: integer | label: text | cutoff: timestamp with time zone
> 365 | open | 2024-01-01 05:00:00+00
DROP FUNCTION shop.keep_days();
> ERROR 2BP01
ALTER FUNCTION shop.keep_days() RENAME TO year;
> ALTER FUNCTION
ALTER FUNCTION shop.days RENAME TO age;
> ALTER FUNCTION
ALTER TYPE shop.state ADD VALUE 'new' BEFORE 'open';
> ALTER TYPE
ALTER TYPE shop.state RENAME TO stage;
> ALTER TYPE
SELECT shop.age(), shop.label();
> age: integer | label: text
> 365 | open
SELECT proname, pg_get_function_arguments(oid) FROM pg_proc WHERE pronamespace = 'shop'::regnamespace ORDER BY 1;
> proname: name | pg_get_function_arguments: text
> age | n integer DEFAULT shop.year()
> cutoff | t timestamp with time zone DEFAULT '2024-01-01 05:00:00+00'::timestamp with time zone
> label | s shop.stage DEFAULT 'open'::shop.stage
> year | ''
DROP FUNCTION shop.year CASCADE;
> DROP FUNCTION
SELECT shop.age();
> ERROR 42883
-- Tables and types in signatures can be renamed.
CREATE TABLE orders (id int PRIMARY KEY, total int);
> CREATE TABLE
INSERT INTO orders VALUES (1, 5), (2, 6);
> INSERT 0 2
CREATE FUNCTION total_of(orders) RETURNS int LANGUAGE sql AS 'SELECT $1.total';
> CREATE FUNCTION
CREATE FUNCTION stages(shop.stage[]) RETURNS SETOF shop.stage LANGUAGE sql AS 'SELECT unnest($1)';
> CREATE FUNCTION
ALTER TABLE orders RENAME TO "Sales";
> ALTER TABLE
ALTER TABLE "Sales" SET SCHEMA shop;
> ALTER TABLE
ALTER TYPE shop.stage SET SCHEMA public;
> ALTER TYPE
SELECT total_of(s), stages('{paid}') FROM shop."Sales" s ORDER BY id;
> total_of: integer | stages: stage
> 5 | paid
> 6 | paid
SELECT pg_get_function_arguments(oid), pg_get_function_result(oid) FROM pg_proc WHERE proname IN ('total_of', 'stages') ORDER BY 1;
> pg_get_function_arguments: text | pg_get_function_result: text
> shop."Sales" | integer
> stage[] | SETOF stage
DROP TABLE shop."Sales";
> ERROR 2BP01
-- So can the functions that other objects call.
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 2 * $1';
> CREATE FUNCTION
CREATE FUNCTION twice(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1 || $1';
> CREATE FUNCTION
CREATE FUNCTION plus(int, int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT $1 + $2';
> CREATE FUNCTION
CREATE FUNCTION raise_n() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := NEW.n + 1; RETURN NEW; END';
> CREATE FUNCTION
CREATE AGGREGATE double_sum(int) (SFUNC = plus, STYPE = int, FINALFUNC = twice, INITCOND = '0');
> CREATE AGGREGATE
CREATE TABLE items (n int DEFAULT twice(2) CHECK (twice(n) < 20), t text DEFAULT twice('a'), g int GENERATED ALWAYS AS (twice(n)) STORED);
> CREATE TABLE
CREATE INDEX items_twice ON items (twice(n));
> CREATE INDEX
CREATE TRIGGER raise_n BEFORE INSERT ON items FOR EACH ROW EXECUTE FUNCTION raise_n();
> CREATE TRIGGER
CREATE VIEW sums AS SELECT plus(n, g) FROM items;
> CREATE VIEW
ALTER FUNCTION twice(int) RENAME TO doubled;
> ALTER FUNCTION
ALTER FUNCTION raise_n RENAME TO next_n;
> ALTER FUNCTION
ALTER FUNCTION plus SET SCHEMA shop;
> ALTER FUNCTION
CREATE FUNCTION twice(int) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT 0';
> CREATE FUNCTION
INSERT INTO items DEFAULT VALUES RETURNING n, t, g;
> n: integer | t: text | g: integer
> 5 | aa | 10
> INSERT 0 1
INSERT INTO items (n) VALUES (9);
> ERROR 23514
SELECT double_sum(n), (SELECT plus FROM sums) FROM items;
> double_sum: integer | plus: integer
> 10 | 15
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'items'::regclass AND adnum > 0 ORDER BY adnum;
> pg_get_expr: text
> doubled(2)
> twice('a'::text)
> doubled(n)
DROP FUNCTION twice(int);
> DROP FUNCTION
DROP FUNCTION doubled;
> ERROR 2BP01
DROP FUNCTION next_n;
> ERROR 2BP01
DROP FUNCTION shop.plus;
> ERROR 2BP01
DROP FUNCTION doubled, next_n, shop.plus CASCADE;
> DROP FUNCTION
INSERT INTO items (n) VALUES (50) RETURNING *;
> n: integer | t: text
> 50 | aa
> INSERT 0 1
SELECT count(*) FROM pg_class WHERE relname IN ('items_twice', 'sums');
> count: bigint
> 0
START TRANSACTION; CREATE VIEW texts AS SELECT twice(t) FROM items; ALTER FUNCTION twice RENAME TO repeated; ROLLBACK;
> START TRANSACTION
> CREATE VIEW
> ALTER FUNCTION
> ROLLBACK
