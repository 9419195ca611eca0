-- Temporary tables and sequences.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE TABLE users (id int PRIMARY KEY, name text NOT NULL DEFAULT 'none' CHECK (name <> ''));
> CREATE TABLE
INSERT INTO users VALUES (1, 'ann'), (2, 'bob'), (3, 'cy');
> INSERT 0 3
SELECT pg_my_temp_schema(), to_regclass('pg_temp.users');
> pg_my_temp_schema: oid | to_regclass: regclass
> 0 | NULL
SELECT * FROM pg_temp.users;
> ERROR 42P01
DROP TABLE pg_temp.users;
> ERROR 3F000
DROP TABLE IF EXISTS pg_temp.users;
> DROP TABLE
DISCARD TEMP;
> DISCARD TEMP
START TRANSACTION; CREATE TEMP TABLE gone (a int); ROLLBACK;
> START TRANSACTION
> CREATE TABLE
> ROLLBACK
SELECT pg_my_temp_schema();
> pg_my_temp_schema: oid
> 0
SELECT * FROM gone;
> ERROR 42P01
SELECT name FROM users WHERE id = 1;
> name: text
> ann
CREATE TEMP TABLE users AS SELECT id, upper(name) AS name FROM users WHERE id < 3;
> SELECT 2
SELECT name FROM users WHERE id = 1;
> name: text
> ANN
SELECT (SELECT count(*) FROM users), (SELECT count(*) FROM pg_temp.users), (SELECT count(*) FROM public.users);
> count: bigint | count: bigint | count: bigint
> 2 | 2 | 3
SELECT 'users'::regclass, 'public.users'::regclass, 'pg_temp.users'::regclass, pg_table_is_visible('public.users'::regclass);
> regclass: regclass | regclass: regclass | regclass: regclass | pg_table_is_visible: boolean
> users | public.users | users | f
SELECT current_schema, current_schemas(false)::text, (current_schemas(true))[1] = pg_my_temp_schema()::regnamespace::text;
> current_schema: name | current_schemas: text | ?column?: boolean
> public | {public} | t
SELECT relpersistence, relnamespace = pg_my_temp_schema(), pg_is_other_temp_schema(relnamespace) FROM pg_class WHERE relname = 'users' ORDER BY 1;
> relpersistence: "char" | ?column?: boolean | pg_is_other_temp_schema: boolean
> p | f | f
> t | t | f
SELECT table_type, table_schema LIKE 'pg\_temp\_%' FROM information_schema.tables WHERE table_name = 'users' ORDER BY 1;
> table_type: character varying | ?column?: boolean
> BASE TABLE | f
> LOCAL TEMPORARY | t
CREATE TEMPORARY TABLE users (a int);
> ERROR 42P07
CREATE TEMP TABLE IF NOT EXISTS users AS SELECT * FROM public.users;
> CREATE TABLE AS
UPDATE public.users p SET name = t.name FROM users t WHERE t.id = p.id;
> UPDATE 2
SET search_path = public, pg_temp;
> SET
SELECT count(*) FROM users;
> count: bigint
> 3
SET search_path = pg_temp, public;
> SET
CREATE TABLE by_path (a int);
> CREATE TABLE
SELECT relpersistence FROM pg_class WHERE relname = 'by_path';
> relpersistence: "char"
> t
RESET ALL;
> RESET
SELECT count(*) FROM users;
> count: bigint
> 2
ALTER TABLE users ADD PRIMARY KEY (id);
> ALTER TABLE
SELECT relname FROM pg_class WHERE relnamespace = pg_my_temp_schema() ORDER BY 1;
> relname: name
> by_path
> users
> users_pkey
CREATE TABLE by_path AS SELECT 7 AS a;
> SELECT 1
SELECT (SELECT count(*) FROM by_path), (SELECT count(*) FROM public.by_path);
> count: bigint | count: bigint
> 0 | 1
DROP TABLE users, by_path;
> DROP TABLE
SELECT name FROM users WHERE id = 1;
> name: text
> ANN
CREATE LOCAL TEMPORARY TABLE copy (LIKE users INCLUDING ALL);
> CREATE TABLE
CREATE GLOBAL TEMP TABLE counted (id serial PRIMARY KEY, n bigint GENERATED ALWAYS AS IDENTITY, v text UNIQUE);
> CREATE TABLE
CREATE TABLE pg_temp.child (id int REFERENCES counted ON DELETE CASCADE);
> CREATE TABLE
INSERT INTO copy (id) VALUES (1) RETURNING *;
> id: integer | name: text
> 1 | none
> INSERT 0 1
INSERT INTO copy VALUES (1, 'again');
> ERROR 23505
INSERT INTO copy VALUES (2, '');
> ERROR 23514
INSERT INTO counted (v) VALUES ('a'), ('b') RETURNING *;
> id: integer | n: bigint | v: text
> 1 | 1 | a
> 2 | 2 | b
> INSERT 0 2
INSERT INTO counted (v) VALUES ('a') ON CONFLICT (v) DO UPDATE SET v = 'c' RETURNING id, v;
> id: integer | v: text
> 1 | c
> INSERT 0 1
SELECT currval('counted_id_seq');
> currval: bigint
> 3
SELECT nextval(pg_get_serial_sequence('counted', 'id'));
> nextval: bigint
> 4
INSERT INTO child VALUES (1), (2);
> INSERT 0 2
INSERT INTO child VALUES (9);
> ERROR 23503
DELETE FROM counted WHERE id = 1;
> DELETE 1
SELECT * FROM child;
> id: integer
> 2
CREATE INDEX by_name ON copy (name);
> CREATE INDEX
SELECT pg_get_indexdef('by_name'::regclass), relpersistence FROM pg_class WHERE relname = 'by_name';
> pg_get_indexdef: text | relpersistence: "char"
> CREATE INDEX by_name ON pg_temp.copy USING btree (name) | t
ALTER INDEX by_name RENAME TO by_text;
> ALTER INDEX
DROP INDEX pg_temp.by_text;
> DROP INDEX
ALTER TABLE copy ADD COLUMN n int DEFAULT 4;
> ALTER TABLE
ALTER TABLE copy ALTER COLUMN n TYPE text USING n || '!';
> ALTER TABLE
ALTER TABLE copy RENAME TO renamed;
> ALTER TABLE
COMMENT ON TABLE renamed IS 'short-lived';
> COMMENT
ANALYZE renamed;
> ANALYZE
SELECT *, obj_description('renamed'::regclass) FROM renamed;
> id: integer | name: text | n: text | obj_description: text
> 1 | none | 4! | short-lived
TRUNCATE renamed;
> TRUNCATE TABLE
SELECT id, name INTO TEMP selected FROM users WHERE id = 3;
> SELECT 1
SELECT id INTO LOCAL TEMPORARY TABLE selected_too FROM selected;
> SELECT 1
CREATE TEMP TABLE shaped AS TABLE users WITH NO DATA;
> CREATE TABLE AS
SELECT *, (SELECT count(*) FROM shaped) FROM selected_too;
> id: integer | count: bigint
> 3 | 0
CREATE TEMP SEQUENCE numbers START 5;
> CREATE SEQUENCE
CREATE TEMP TABLE numbered (id int DEFAULT nextval('numbers'));
> CREATE TABLE
INSERT INTO numbered DEFAULT VALUES RETURNING id, nextval('pg_temp.numbers');
> id: integer | nextval: bigint
> 5 | 6
> INSERT 0 1
ALTER SEQUENCE numbers RESTART 20;
> ALTER SEQUENCE
SELECT nextval('numbers'), relpersistence FROM pg_class WHERE relname = 'numbers';
> nextval: bigint | relpersistence: "char"
> 20 | t
DROP SEQUENCE numbers;
> ERROR 2BP01
DROP SEQUENCE numbers CASCADE;
> DROP SEQUENCE
CREATE TEMP TABLE public.wrong (a int);
> ERROR 42P16
CREATE UNLOGGED TABLE pg_temp.wrong (a int);
> ERROR 42P16
CREATE TABLE wrong (a int) ON COMMIT PRESERVE ROWS;
> ERROR 42P16
CREATE TABLE wrong ON COMMIT DROP AS SELECT 1;
> ERROR 42P16
CREATE TEMP TABLE wrong (a int REFERENCES users);
> ERROR 42P16
CREATE TABLE wrong (a int REFERENCES counted);
> ERROR 42P16
ALTER TABLE users ADD FOREIGN KEY (id) REFERENCES counted;
> ERROR 42P16
ALTER TABLE renamed SET SCHEMA public;
> ERROR 0A000
ALTER TABLE users SET SCHEMA pg_temp;
> ERROR 0A000
DROP SCHEMA pg_temp;
> ERROR 3F000
CREATE TABLE pg_temp_99.wrong (a int);
> ERROR 3F000
START TRANSACTION READ ONLY; CREATE TEMP TABLE wrong (a int);
> ERROR 25006
CREATE TEMP TABLE once (a int) ON COMMIT DROP;
> CREATE TABLE
SELECT * FROM once;
> ERROR 42P01
START TRANSACTION; CREATE TEMP TABLE once (id serial PRIMARY KEY, name text) ON COMMIT DROP; INSERT INTO once (name) VALUES ('x'), ('y');
> START TRANSACTION
> CREATE TABLE
> INSERT 0 2
INSERT INTO users SELECT id + 10, name FROM once; COMMIT;
> INSERT 0 2
> COMMIT
SELECT to_regclass('once'), count(*) FROM users;
> to_regclass: regclass | count: bigint
> NULL | 5
START TRANSACTION; CREATE TEMP TABLE users ON COMMIT DROP AS SELECT * FROM users WHERE id > 10; SELECT count(*) FROM users; COMMIT; SELECT count(*) FROM users;
> START TRANSACTION
> SELECT 2
> count: bigint
> 2
> COMMIT
> count: bigint
> 5
CREATE TEMP TABLE batch (id int PRIMARY KEY, n serial, m int) ON COMMIT DELETE ROWS;
> CREATE TABLE
CREATE TEMP TABLE wrong (id int REFERENCES batch);
> ERROR 0A000
CREATE TEMP TABLE line (id int REFERENCES batch DEFERRABLE INITIALLY DEFERRED) ON COMMIT DELETE ROWS;
> CREATE TABLE
INSERT INTO batch VALUES (1) RETURNING n;
> n: integer
> 1
> INSERT 0 1
SELECT count(*) FROM batch;
> count: bigint
> 0
START TRANSACTION; INSERT INTO line VALUES (1); INSERT INTO batch VALUES (1) RETURNING n;
> START TRANSACTION
> INSERT 0 1
> n: integer
> 2
> INSERT 0 1
SELECT count(*) FROM batch JOIN line USING (id);
> count: bigint
> 1
COMMIT;
> COMMIT
SELECT (SELECT count(*) FROM batch), (SELECT count(*) FROM line);
> count: bigint | count: bigint
> 0 | 0
START TRANSACTION; INSERT INTO line VALUES (5);
> START TRANSACTION
> INSERT 0 1
COMMIT;
> ERROR 23503
START TRANSACTION ISOLATION LEVEL READ COMMITTED; INSERT INTO users VALUES (20); INSERT INTO batch SELECT id FROM users; COMMIT;
> START TRANSACTION
> INSERT 0 1
> INSERT 0 6
> COMMIT
START TRANSACTION; INSERT INTO batch VALUES (1); ALTER TABLE batch ALTER COLUMN m TYPE text USING m || '!'; COMMIT;
> START TRANSACTION
> INSERT 0 1
> ALTER TABLE
> COMMIT
SELECT count(*) FROM batch;
> count: bigint
> 0
CREATE TEMP TABLE emptied ON COMMIT DELETE ROWS AS SELECT * FROM users;
> SELECT 6
SELECT count(*) FROM emptied;
> count: bigint
> 0
START TRANSACTION; CREATE TEMP TABLE kept (a int) ON COMMIT PRESERVE ROWS; INSERT INTO kept VALUES (1); SAVEPOINT s; DROP TABLE kept; CREATE TEMP TABLE undone (a int);
> START TRANSACTION
> CREATE TABLE
> INSERT 0 1
> SAVEPOINT
> DROP TABLE
> CREATE TABLE
ROLLBACK TO s; COMMIT;
> ROLLBACK
> COMMIT
SELECT a, to_regclass('undone') FROM kept;
> a: integer | to_regclass: regclass
> 1 | NULL
START TRANSACTION; INSERT INTO kept VALUES (2); DISCARD TEMP; SELECT to_regclass('kept'); CREATE TEMP TABLE kept (b text); ROLLBACK;
> START TRANSACTION
> INSERT 0 1
> DISCARD TEMP
> to_regclass: regclass
> NULL
> CREATE TABLE
> ROLLBACK
SELECT * FROM kept;
> a: integer
> 1
START TRANSACTION; SAVEPOINT s; DISCARD TEMP; ROLLBACK TO s; COMMIT;
> START TRANSACTION
> SAVEPOINT
> DISCARD TEMP
> ROLLBACK
> COMMIT
DISCARD TEMP; SELECT 1 / 0;
> ERROR 22012
PREPARE reading AS SELECT count(*) FROM kept;
> PREPARE
EXECUTE reading;
> count: bigint
> 1
START TRANSACTION; DISCARD TEMPORARY; CREATE TEMP TABLE kept AS SELECT * FROM users; COMMIT;
> START TRANSACTION
> DISCARD TEMP
> SELECT 6
> COMMIT
EXECUTE reading;
> count: bigint
> 6
SELECT relname FROM pg_class WHERE relnamespace = pg_my_temp_schema() AND relkind = 'r';
> relname: name
> kept
DISCARD ALL;
> DISCARD ALL
SELECT pg_my_temp_schema() <> 0, to_regclass('kept');
> ?column?: boolean | to_regclass: regclass
> t | NULL
DROP TABLE pg_temp.kept;
> ERROR 42P01
DO $$ BEGIN CREATE TEMP TABLE coded AS SELECT 1 AS a; INSERT INTO coded VALUES (2); END $$;
> DO
SELECT sum(a) FROM coded;
> sum: bigint
> 3
START TRANSACTION; CREATE TEMP TABLE shown ON COMMIT DROP AS SELECT 3 AS a; DECLARE held CURSOR WITH HOLD FOR SELECT * FROM shown; COMMIT;
> START TRANSACTION
> SELECT 1
> DECLARE CURSOR
> COMMIT
FETCH ALL FROM held;
> a: integer
> 3
> FETCH 1

-- The row type of a table on the search path is refused, and not unknown.
CREATE TEMP TABLE pair (a int, b int);
> CREATE TABLE
-- refused: 0A000
SELECT (ROW(1, 2)::pair).b;
> b: integer
> 2
-- refused: 0A000
CREATE TEMP TABLE pairs (list pair[]);
> CREATE TABLE

-- ON COMMIT DELETE ROWS fires no trigger.
CREATE TABLE truncations (at text);
> CREATE TABLE
CREATE FUNCTION pg_temp.note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO truncations VALUES (TG_WHEN); RETURN NULL; END $$;
> CREATE FUNCTION
CREATE TEMP TABLE watched (a int) ON COMMIT DELETE ROWS;
> CREATE TABLE
CREATE TRIGGER early BEFORE TRUNCATE ON watched EXECUTE FUNCTION pg_temp.note();
> CREATE TRIGGER
CREATE TRIGGER late AFTER TRUNCATE OR DELETE ON watched EXECUTE FUNCTION pg_temp.note();
> CREATE TRIGGER
INSERT INTO watched VALUES (1);
> INSERT 0 1
SELECT (SELECT count(*) FROM watched) AS kept, (SELECT count(*) FROM truncations) AS fired;
> kept: bigint | fired: bigint
> 0 | 0
TRUNCATE watched;
> TRUNCATE TABLE
SELECT at FROM truncations ORDER BY at;
> at: text
> AFTER
> BEFORE

-- A temporary function stays temporary.
CREATE FUNCTION pg_temp.stays() RETURNS int LANGUAGE sql AS $$ SELECT 1 $$;
> CREATE FUNCTION
ALTER FUNCTION pg_temp.stays SET SCHEMA public;
> ERROR 0A000
