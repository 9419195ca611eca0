-- The search path, and schemas in transactions.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE SCHEMA a;
> CREATE SCHEMA
CREATE SCHEMA "B";
> CREATE SCHEMA
CREATE TABLE t (id serial PRIMARY KEY, v text);
> CREATE TABLE
INSERT INTO t (v) VALUES ('public');
> INSERT 0 1
SET search_path = missing, 'B', A, "$user", 'x, y', public;
> SET
SHOW search_path;
> search_path: text
> missing, "B", a, "$user", "x, y", public
> SHOW
SELECT current_schema, current_schemas(false)::text, current_schemas(true)::text;
> current_schema: name | current_schemas: text | current_schemas: text
> B | {B,a,public} | {pg_catalog,B,a,public}
SELECT v FROM t WHERE id = 1;
> v: text
> public
CREATE TABLE a.t (id serial PRIMARY KEY, v text);
> CREATE TABLE
INSERT INTO t (v) VALUES ('a');
> INSERT 0 1
SELECT v FROM t WHERE id = 1;
> v: text
> a
CREATE TABLE t (id serial PRIMARY KEY, v text, parent int REFERENCES t, other int REFERENCES a.t);
> CREATE TABLE
INSERT INTO t (v) VALUES ('B');
> INSERT 0 1
SELECT v FROM t WHERE id = 1;
> v: text
> B
SELECT nextval('t_id_seq'), pg_get_serial_sequence('t', 'id'), 't'::regclass, 'a.t'::regclass, 'public.t'::regclass;
> nextval: bigint | pg_get_serial_sequence: text | regclass: regclass | regclass: regclass | regclass: regclass
> 2 | "B".t_id_seq | t | a.t | public.t
SELECT nextval(quote_ident(current_schema()) || '.t_id_seq');
> nextval: bigint
> 3
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f';
> pg_get_constraintdef: text
> FOREIGN KEY (other) REFERENCES a.t(id)
> FOREIGN KEY (parent) REFERENCES t(id)
SELECT adrelid::regclass, pg_get_expr(adbin, adrelid) FROM pg_attrdef;
> adrelid: regclass | pg_get_expr: text
> a.t | nextval('a.t_id_seq'::regclass)
> public.t | nextval('public.t_id_seq'::regclass)
> t | nextval('t_id_seq'::regclass)
SET SCHEMA 'a';
> SET
SELECT v FROM t WHERE id = 1;
> v: text
> a
SELECT nextval(quote_ident(current_schema()) || '.t_id_seq');
> nextval: bigint
> 2
CREATE INDEX named ON t (v);
> CREATE INDEX
ALTER INDEX named RENAME TO renamed;
> ALTER INDEX
ALTER TABLE t ADD extra int;
> ALTER TABLE
SELECT schemaname, indexname FROM pg_indexes WHERE indexname ~ 'named';
> schemaname: name | indexname: name
> a | renamed
DROP INDEX renamed;
> DROP INDEX
RESET search_path;
> RESET
SELECT v FROM t WHERE id = 1;
> v: text
> public
BEGIN;
SET LOCAL search_path = "B";
LOCK TABLE t;
UPDATE t SET v = 'changed' RETURNING parent;
SAVEPOINT s;
TRUNCATE t;
ROLLBACK TO s;
COMMIT;
> BEGIN
> SET
> LOCK TABLE
> parent: integer
> NULL
> UPDATE 1
> SAVEPOINT
> TRUNCATE TABLE
> ROLLBACK
> COMMIT
SELECT t.v, b.v FROM t, "B".t b;
> v: text | v: text
> public | changed
BEGIN;
LOCK TABLE missing.t;
COMMIT;
> ERROR 3F000
SET search_path = '';
> SET
SHOW search_path;
> search_path: text
> ""
> SHOW
SELECT current_schema(), current_schemas(false)::text;
> current_schema: name | current_schemas: text
> NULL | {}
SELECT v FROM t WHERE id = 1;
> ERROR 42P01
CREATE TABLE u ();
> ERROR 3F000
SELECT count(*) FROM pg_class WHERE relname = 't';
> count: bigint
> 3
SET search_path = information_schema, pg_catalog;
> SET
SELECT table_schema, current_schemas(true)::text FROM tables WHERE table_name = 't';
> table_schema: name | current_schemas: text
> B | {information_schema,pg_catalog}
> a | {information_schema,pg_catalog}
> public | {information_schema,pg_catalog}
SET search_path = fresh, public;
> SET
BEGIN;
CREATE SCHEMA fresh;
CREATE TABLE t (v text);
INSERT INTO t VALUES ('fresh');
SELECT current_schema(), v FROM t;
ROLLBACK;
> BEGIN
> CREATE SCHEMA
> CREATE TABLE
> INSERT 0 1
> current_schema: name | v: text
> fresh | fresh
> ROLLBACK
SELECT current_schema(), v FROM t;
> current_schema: name | v: text
> public | public
BEGIN;
CREATE SCHEMA fresh;
SAVEPOINT s;
CREATE SCHEMA undone;
DROP SCHEMA a CASCADE;
ALTER SCHEMA "B" RENAME TO c;
SELECT v FROM c.t;
SELECT nspname FROM pg_namespace WHERE nspname !~ '_';
ROLLBACK TO s;
INSERT INTO t (v) VALUES ('with a schema');
COMMIT;
> BEGIN
> CREATE SCHEMA
> SAVEPOINT
> CREATE SCHEMA
> DROP SCHEMA
> ALTER SCHEMA
> v: text
> changed
> nspname: name
> c
> fresh
> public
> undone
> ROLLBACK
> INSERT 0 1
> COMMIT
SELECT nspname FROM pg_namespace WHERE nspname !~ '_';
> nspname: name
> B
> a
> fresh
> public
SELECT current_schema(), v FROM t;
> current_schema: name | v: text
> fresh | public
> fresh | with a schema
BEGIN;
CREATE SCHEMA failed;
INSERT INTO t (id) VALUES (1);
COMMIT;
> ERROR 23505
BEGIN;
ALTER SCHEMA a RENAME TO passing;
ALTER SCHEMA "B" RENAME TO a;
ALTER SCHEMA passing RENAME TO "B";
DROP SCHEMA fresh;
CREATE SCHEMA fresh;
CREATE TABLE fresh.gone (n int);
INSERT INTO gone VALUES (1);
DROP TABLE gone;
COMMIT;
> BEGIN
> ALTER SCHEMA
> ALTER SCHEMA
> ALTER SCHEMA
> DROP SCHEMA
> CREATE SCHEMA
> CREATE TABLE
> INSERT 0 1
> DROP TABLE
> COMMIT
BEGIN;
CREATE SCHEMA last;
CREATE TABLE last.gone (n int);
INSERT INTO last.gone VALUES (1);
DROP TABLE last.gone;
COMMIT;
> BEGIN
> CREATE SCHEMA
> CREATE TABLE
> INSERT 0 1
> DROP TABLE
> COMMIT
SELECT x.v, y.v FROM a.t x, "B".t y;
> v: text | v: text
> changed | a
SELECT nspname FROM pg_namespace WHERE nspname !~ '_';
> nspname: name
> B
> a
> fresh
> last
> public
-- Each statement is a request of its own, and the transaction is on the node of its first rows.
SET search_path = far, public;
> SET
begin;
> BEGIN
UPDATE t SET v = 'far' WHERE id = 1;
> UPDATE 1
CREATE SCHEMA far;
> CREATE SCHEMA
SELECT current_schema();
> current_schema: name
> far
SELECT 'far'::regnamespace, count(*) FROM pg_namespace WHERE nspname = 'far';
> regnamespace: regnamespace | count: bigint
> far | 1
commit;
> COMMIT
SELECT current_schema();
> current_schema: name
> far
