-- The options, names and dependencies of sequences.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE SEQUENCE s;
> CREATE SEQUENCE
SELECT last_value, is_called FROM s;
> last_value: bigint | is_called: boolean
> 1 | f
SELECT nextval('s'), nextval('s'::regclass), nextval('public.s');
> nextval: bigint | nextval: bigint | nextval: bigint
> 1 | 2 | 3
SELECT q.last_value, q.is_called FROM public.s q;
> last_value: bigint | is_called: boolean
> 3 | t
SELECT setval('s', 20, false);
> setval: bigint
> 20
SELECT last_value, is_called FROM s;
> last_value: bigint | is_called: boolean
> 20 | f
ALTER SEQUENCE s INCREMENT BY 10;
> ALTER SEQUENCE
SELECT nextval('s') FROM generate_series(1, 2);
> nextval: bigint
> 20
> 30
ALTER SEQUENCE s INCREMENT 3 START 7;
> ALTER SEQUENCE
SELECT nextval('s');
> nextval: bigint
> 33
ALTER SEQUENCE s RESTART;
> ALTER SEQUENCE
SELECT last_value, is_called FROM s;
> last_value: bigint | is_called: boolean
> 7 | f
SELECT nextval('s');
> nextval: bigint
> 7
ALTER SEQUENCE s RESTART WITH 100 MAXVALUE 104;
> ALTER SEQUENCE
SELECT nextval('s') FROM generate_series(1, 3);
> ERROR 2200H
SELECT last_value, is_called FROM s;
> last_value: bigint | is_called: boolean
> 103 | t
SELECT nextval('s');
> ERROR 2200H
SELECT setval('s', 105);
> ERROR 22003
ALTER SEQUENCE s MAXVALUE 50;
> ERROR 22023
ALTER SEQUENCE s NO MAXVALUE;
> ALTER SEQUENCE
SELECT nextval('s');
> nextval: bigint
> 106
ALTER SEQUENCE s INCREMENT -4;
> ALTER SEQUENCE
SELECT nextval('s');
> nextval: bigint
> 102
CREATE SEQUENCE up AS smallint INCREMENT 4 MINVALUE 2 MAXVALUE 12 START 7 CYCLE;
> CREATE SEQUENCE
SELECT nextval('up') FROM generate_series(1, 9);
> nextval: bigint
> 10
> 10
> 11
> 2
> 2
> 2
> 6
> 6
> 7
SELECT last_value FROM up;
> last_value: bigint
> 2
ALTER SEQUENCE up NO CYCLE;
> ALTER SEQUENCE
SELECT nextval('up');
> nextval: bigint
> 6
CREATE SEQUENCE down AS integer INCREMENT -3 MINVALUE -7 CYCLE CACHE 5;
> CREATE SEQUENCE
SELECT nextval('down') FROM generate_series(1, 8);
> nextval: bigint
> -1
> -1
> -1
> -4
> -4
> -4
> -7
> -7
CREATE SEQUENCE wide INCREMENT 9223372036854775807 MINVALUE -9223372036854775808 CYCLE;
> CREATE SEQUENCE
SELECT nextval('wide') FROM generate_series(1, 7);
> nextval: bigint
> -1
> -1
> -9223372036854775808
> -9223372036854775808
> -9223372036854775808
> 9223372036854775806
> 9223372036854775806
CREATE SEQUENCE small AS smallint RESTART 32767;
> CREATE SEQUENCE
SELECT nextval('small');
> nextval: bigint
> 32767
SELECT nextval('small');
> ERROR 2200H
ALTER SEQUENCE small AS integer;
> ALTER SEQUENCE
SELECT nextval('small');
> nextval: bigint
> 32768
ALTER SEQUENCE small AS smallint;
> ERROR 22023
CREATE SEQUENCE "EntityFrameworkHiLoSequence" START WITH 1 INCREMENT BY 10 NO MINVALUE NO MAXVALUE NO CYCLE;
> CREATE SEQUENCE
SELECT nextval('"EntityFrameworkHiLoSequence"');
> nextval: bigint
> 1
SELECT nextval('"EntityFrameworkHiLoSequence"');
> nextval: bigint
> 11
SELECT sequencename, data_type, start_value, min_value, max_value, increment_by, cycle, cache_size FROM pg_sequences ORDER BY 1;
> sequencename: name | data_type: regtype | start_value: bigint | min_value: bigint | max_value: bigint | increment_by: bigint | cycle: boolean | cache_size: bigint
> EntityFrameworkHiLoSequence | bigint | 1 | 1 | 9223372036854775807 | 10 | f | 1
> down | integer | -1 | -7 | -1 | -3 | t | 5
> s | bigint | 7 | 1 | 9223372036854775807 | -4 | f | 1
> small | integer | 1 | 1 | 2147483647 | 1 | f | 1
> up | smallint | 7 | 2 | 12 | 4 | f | 1
> wide | bigint | -9223372036854775808 | -9223372036854775808 | 9223372036854775807 | 9223372036854775807 | t | 1
SELECT sequence_name::text, data_type::text, numeric_precision::int, minimum_value::text, increment::text, cycle_option::text
FROM information_schema.sequences ORDER BY sequence_name;
> sequence_name: text | data_type: text | numeric_precision: integer | minimum_value: text | increment: text | cycle_option: text
> EntityFrameworkHiLoSequence | bigint | 64 | 1 | 10 | NO
> down | integer | 32 | -7 | -3 | YES
> s | bigint | 64 | 1 | -4 | NO
> small | integer | 32 | 1 | 1 | NO
> up | smallint | 16 | 2 | 4 | NO
> wide | bigint | 64 | -9223372036854775808 | 9223372036854775807 | YES
SELECT relname, relkind, seqmin, seqcycle FROM pg_class JOIN pg_sequence ON seqrelid = oid ORDER BY 1;
> relname: name | relkind: "char" | seqmin: bigint | seqcycle: boolean
> EntityFrameworkHiLoSequence | S | 1 | f
> down | S | -7 | t
> s | S | 1 | f
> small | S | 1 | f
> up | S | 2 | f
> wide | S | -9223372036854775808 | t
SELECT count(*) FROM pg_tables WHERE schemaname = 'public';
> count: bigint
> 0
DROP SEQUENCE up, down, wide, small, "EntityFrameworkHiLoSequence", up;
> DROP SEQUENCE
-- Mistakes.
CREATE SEQUENCE s;
> ERROR 42P07
CREATE SEQUENCE IF NOT EXISTS s;
> CREATE SEQUENCE
CREATE TABLE s (a int);
> ERROR 42P07
CREATE SEQUENCE bad INCREMENT 0;
> ERROR 22023
CREATE SEQUENCE bad AS text;
> ERROR 22023
CREATE SEQUENCE bad MINVALUE 5 MAXVALUE 5;
> ERROR 22023
CREATE SEQUENCE bad AS smallint MAXVALUE 40000;
> ERROR 22023
CREATE SEQUENCE bad START 0;
> ERROR 22023
CREATE SEQUENCE bad CACHE 0;
> ERROR 22023
CREATE SEQUENCE bad CYCLE NO CYCLE;
> ERROR 42601
CREATE SEQUENCE bad OWNED BY nothing.id;
> ERROR 42P01
CREATE SEQUENCE nowhere.bad;
> ERROR 3F000
ALTER SEQUENCE bad RESTART;
> ERROR 42P01
ALTER SEQUENCE IF EXISTS bad RESTART;
> ALTER SEQUENCE
ALTER SEQUENCE s RESTART 0;
> ERROR 22023
DROP SEQUENCE bad;
> ERROR 42P01
DROP SEQUENCE IF EXISTS bad;
> DROP SEQUENCE
DROP TABLE s;
> ERROR 42809
INSERT INTO s VALUES (1);
> ERROR 42809
DELETE FROM s;
> ERROR 42809
TRUNCATE s;
> ERROR 42809
CREATE TABLE t (a int DEFAULT nextval('bad'));
> ERROR 42P01
-- Defaults.
ALTER SEQUENCE s INCREMENT 1 RESTART 1;
> ALTER SEQUENCE
CREATE TABLE a (id int PRIMARY KEY DEFAULT nextval('s'), n bigint DEFAULT nextval('s'::regclass), note text);
> CREATE TABLE
CREATE TABLE b (LIKE a INCLUDING DEFAULTS);
> CREATE TABLE
DROP SEQUENCE a;
> ERROR 42809
SELECT nextval('a');
> ERROR 42809
INSERT INTO a (note) VALUES ('x'), ('y') RETURNING id, n;
> id: integer | n: bigint
> 1 | 2
> 3 | 4
> INSERT 0 2
INSERT INTO b VALUES (DEFAULT, 0), (0, DEFAULT) RETURNING id, n;
> id: integer | n: bigint
> 0 | 6
> 5 | 0
> INSERT 0 2
UPDATE a SET n = DEFAULT WHERE id = 1 RETURNING n;
> n: bigint
> 7
> UPDATE 1
CREATE TABLE c (note text);
> CREATE TABLE
ALTER TABLE c ADD COLUMN n int DEFAULT nextval('s');
> ALTER TABLE
INSERT INTO c DEFAULT VALUES RETURNING n;
> n: integer
> 8
> INSERT 0 1
DROP SEQUENCE s;
> ERROR 2BP01
ALTER SEQUENCE s RENAME TO a;
> ERROR 42P07
ALTER SEQUENCE s RENAME TO "Next";
> ALTER SEQUENCE
CREATE SCHEMA other;
> CREATE SCHEMA
ALTER SEQUENCE "Next" SET SCHEMA other;
> ALTER SEQUENCE
ALTER SCHEMA other RENAME TO far;
> ALTER SCHEMA
SELECT table_name::text, column_name::text, column_default::text FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 1, 2;
> table_name: text | column_name: text | column_default: text
> a | id | nextval('far."Next"'::regclass)
> a | n | nextval('far."Next"'::regclass)
> a | note | NULL
> b | id | nextval('far."Next"'::regclass)
> b | n | nextval('far."Next"'::regclass)
> b | note | NULL
> c | n | nextval('far."Next"'::regclass)
> c | note | NULL
INSERT INTO c DEFAULT VALUES RETURNING n;
> n: integer
> 9
> INSERT 0 1
ALTER SEQUENCE far."Next" OWNED BY c.n;
> ERROR 55000
DROP SCHEMA far;
> ERROR 2BP01
DROP SCHEMA far CASCADE;
> DROP SCHEMA
INSERT INTO c DEFAULT VALUES RETURNING n;
> n: integer
> NULL
> INSERT 0 1
DROP TABLE a, b, c;
> DROP TABLE
-- The order of a dump.
CREATE TABLE public.items (id integer NOT NULL, name text);
> CREATE TABLE
CREATE SEQUENCE public.items_id_seq AS integer START WITH 1 INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1;
> CREATE SEQUENCE
ALTER SEQUENCE public.items_id_seq OWNED BY public.items.id;
> ALTER SEQUENCE
ALTER TABLE ONLY public.items ALTER COLUMN id SET DEFAULT nextval('public.items_id_seq'::regclass);
> ALTER TABLE
INSERT INTO public.items VALUES (1, 'a'), (7, 'b');
> INSERT 0 2
SELECT pg_catalog.setval('public.items_id_seq', 7, true);
> setval: bigint
> 7
ALTER TABLE ONLY public.items ADD CONSTRAINT items_pkey PRIMARY KEY (id);
> ALTER TABLE
INSERT INTO items (name) VALUES ('c') RETURNING id;
> id: integer
> 8
> INSERT 0 1
SELECT pg_get_serial_sequence('items', 'id'), nextval(pg_get_serial_sequence('items', 'id'));
> pg_get_serial_sequence: text | nextval: bigint
> public.items_id_seq | 9
SELECT objid::regclass::text, refobjsubid, deptype FROM pg_depend WHERE refobjid = 'items'::regclass AND objid = 'items_id_seq'::regclass;
> objid: text | refobjsubid: integer | deptype: "char"
> items_id_seq | 1 | a
-- Owners.
ALTER TABLE items RENAME COLUMN id TO k;
> ALTER TABLE
ALTER TABLE items ALTER k TYPE bigint;
> ALTER TABLE
ALTER TABLE items RENAME TO things;
> ALTER TABLE
CREATE SCHEMA other;
> CREATE SCHEMA
ALTER SEQUENCE items_id_seq SET SCHEMA other;
> ERROR 0A000
ALTER TABLE things SET SCHEMA other;
> ALTER TABLE
INSERT INTO other.things (name) VALUES ('d') RETURNING k, pg_get_serial_sequence('other.things', 'k');
> k: bigint | pg_get_serial_sequence: text
> 10 | other.items_id_seq
> INSERT 0 1
CREATE TABLE c (n int DEFAULT nextval('other.items_id_seq'), m int, o int, p int);
> CREATE TABLE
DROP TABLE other.things;
> ERROR 2BP01
DROP TABLE other.things CASCADE;
> DROP TABLE
INSERT INTO c DEFAULT VALUES RETURNING n;
> n: integer
> NULL
> INSERT 0 1
CREATE SEQUENCE m OWNED BY c.m;
> CREATE SEQUENCE
CREATE SEQUENCE o OWNED BY c.o;
> CREATE SEQUENCE
CREATE SEQUENCE p OWNED BY c.n;
> CREATE SEQUENCE
ALTER SEQUENCE p OWNED BY c.p;
> ALTER SEQUENCE
ALTER TABLE c ALTER m SET DEFAULT nextval('m'), ALTER n SET DEFAULT nextval('p');
> ALTER TABLE
ALTER SEQUENCE o OWNED BY NONE;
> ALTER SEQUENCE
ALTER TABLE c DROP m, DROP o;
> ALTER TABLE
ALTER TABLE c DROP p;
> ERROR 2BP01
ALTER TABLE c DROP p CASCADE;
> ALTER TABLE
SELECT sequencename FROM pg_sequences ORDER BY 1;
> sequencename: name
> o
CREATE TABLE other.t (id int);
> CREATE TABLE
CREATE SEQUENCE other.q OWNED BY other.t.id;
> CREATE SEQUENCE
DROP SCHEMA other CASCADE;
> DROP SCHEMA
-- The sequence of a serial column.
CREATE TABLE d (id serial);
> CREATE TABLE
CREATE SEQUENCE d_id_seq;
> ERROR 42P07
DROP SEQUENCE d_id_seq;
> ERROR 2BP01
ALTER SEQUENCE d_id_seq RESTART WITH 40;
> ALTER SEQUENCE
INSERT INTO d DEFAULT VALUES RETURNING id;
> id: integer
> 40
> INSERT 0 1
