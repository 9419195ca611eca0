-- Functions, triggers, DO and prepared statements have the session of their caller.
CREATE TABLE jobs (id int PRIMARY KEY, n int); INSERT INTO jobs VALUES (1, 0), (2, 0), (3, 0);
> CREATE TABLE
> INSERT 0 3
CREATE FUNCTION run(command text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN EXECUTE command; RETURN 1; END $$;
> CREATE FUNCTION
CREATE FUNCTION ask(query text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE r text; BEGIN EXECUTE query INTO r; RETURN r; END $$;
> CREATE FUNCTION

-- Settings.
CREATE FUNCTION use_tenant(name text) RETURNS text LANGUAGE sql AS $$ SELECT set_config('app.tenant', name, false) $$;
> CREATE FUNCTION
SELECT use_tenant('acme');
> use_tenant: text
> acme
SHOW app.tenant;
> app.tenant: text
> acme
> SHOW
SELECT use_tenant(current_setting('app.tenant') || '2');
> use_tenant: text
> acme2
BEGIN; SELECT use_tenant('lost');
ROLLBACK;
> BEGIN
> use_tenant: text
> lost
> ROLLBACK
SHOW app.tenant;
> app.tenant: text
> acme2
> SHOW
BEGIN; UPDATE jobs SET n = 1 WHERE id = 1; SELECT run('SET LOCAL app.tenant = brief'); SELECT current_setting('app.tenant');
COMMIT;
> BEGIN
> UPDATE 1
> run: integer
> 1
> current_setting: text
> brief
> COMMIT
SHOW app.tenant;
> app.tenant: text
> acme2
> SHOW
SELECT use_tenant('failed'), 1 / (SELECT n FROM jobs WHERE id = 2);
> ERROR 22012
SHOW app.tenant;
> app.tenant: text
> acme2
> SHOW
CREATE FUNCTION undone() RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    SET app.step = 'before';
    BEGIN
        PERFORM set_config('app.step', 'inside', false);
        ASSERT current_setting('app.step') = 'inside';
        RAISE 'undo';
    EXCEPTION WHEN raise_exception THEN NULL;
    END;
    RETURN current_setting('app.step') || ' ' || (SELECT current_setting('app.step') FROM jobs LIMIT 1);
END $$;
> CREATE FUNCTION
SELECT undone();
> undone: text
> before before
SHOW app.step;
> app.step: text
> before
> SHOW
SELECT set_config('app.tenant', 'first', true), ask('SELECT current_setting(''app.tenant'')');
> set_config: text | ask: text
> first | first
CREATE FUNCTION in_zone(at timestamptz, zone text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('TimeZone', zone, true);
    RETURN at::text || ' ' || (SELECT at::text FROM jobs LIMIT 1);
END $$;
> CREATE FUNCTION
SET TimeZone = 'UTC';
> SET
SELECT in_zone('2030-01-01 00:00+00', 'Asia/Tokyo');
> in_zone: text
> 2030-01-01 09:00:00+09 2030-01-01 09:00:00+09
SHOW TimeZone;
> TimeZone: text
> UTC
> SHOW
CREATE FUNCTION steady() RETURNS int LANGUAGE plpgsql STABLE AS $$ BEGIN SET app.step = 'x'; RETURN 1; END $$;
> CREATE FUNCTION
SELECT steady();
> ERROR 0A000
SELECT run('SET lock_timeout = ''soon''');
> ERROR 22023
DO $$ BEGIN SET lock_timeout = '7s'; UPDATE jobs SET n = 0; END $$;
> DO
SHOW lock_timeout;
> lock_timeout: text
> 7s
> SHOW
CREATE VIEW marking AS SELECT set_config('app.viewed', 'yes', false) AS mark;
> CREATE VIEW
SELECT mark FROM marking; SELECT current_setting('app.viewed');
> mark: text
> yes
> current_setting: text
> yes

-- The search path of a function ends with it, unless its code sets a lasting one.
CREATE SCHEMA other; CREATE TABLE other.jobs (id int); INSERT INTO other.jobs VALUES (7);
> CREATE SCHEMA
> CREATE TABLE
> INSERT 0 1
CREATE FUNCTION within(command text) RETURNS text LANGUAGE plpgsql SET search_path = other AS $$
BEGIN
    EXECUTE command;
    RETURN current_setting('search_path') || ' ' || public.ask('SELECT max(id) FROM jobs');
END $$;
> CREATE FUNCTION
SELECT within('SELECT'); SHOW search_path;
> within: text
> other 7
> search_path: text
> "$user", public
> SHOW
SELECT within('SET LOCAL search_path = public'); SHOW search_path;
> within: text
> public 3
> search_path: text
> "$user", public
> SHOW
SELECT within('SET search_path = other, public'); SELECT max(id) FROM jobs;
> within: text
> other, public 7
> max: integer
> 7
RESET search_path;
> RESET

-- Other options of a function end with it too.
CREATE FUNCTION in_tokyo(command text) RETURNS text LANGUAGE plpgsql SET TimeZone = 'Asia/Tokyo' SET app.step = 'it''s' AS $$
BEGIN
    EXECUTE command;
    RETURN to_timestamp(0)::text || ' ' || current_setting('app.step') || ' ' || public.ask('SELECT to_timestamp(0)::text');
END $$;
> CREATE FUNCTION
SELECT in_tokyo('SELECT'), to_timestamp(0); SHOW app.step;
> in_tokyo: text | to_timestamp: timestamp with time zone
> 1970-01-01 09:00:00+09 it's 1970-01-01 09:00:00+09 | 1970-01-01 00:00:00+00
> app.step: text
> before
> SHOW
SELECT in_tokyo('SET LOCAL app.step = brief'); SHOW app.step;
> in_tokyo: text
> 1970-01-01 09:00:00+09 brief 1970-01-01 09:00:00+09
> app.step: text
> before
> SHOW
SELECT in_tokyo('SET app.step = lasting'); SHOW app.step;
> in_tokyo: text
> 1970-01-01 09:00:00+09 lasting 1970-01-01 09:00:00+09
> app.step: text
> lasting
> SHOW
SELECT in_tokyo('SELECT 1 / 0');
> ERROR 22012
SHOW TimeZone;
> TimeZone: text
> UTC
> SHOW
CREATE FUNCTION hour_in_tokyo(timestamptz) RETURNS numeric LANGUAGE sql STABLE SET TimeZone = 'Asia/Tokyo'
    AS 'SELECT extract(hour FROM $1)';
> CREATE FUNCTION
SELECT hour_in_tokyo(to_timestamp(0));
> hour_in_tokyo: numeric
> 9
ALTER FUNCTION in_tokyo RESET TimeZone SET lock_timeout = '2s'; SELECT in_tokyo('SELECT');
> ALTER FUNCTION
> in_tokyo: text
> 1970-01-01 00:00:00+00 it's 1970-01-01 00:00:00+00
SELECT proconfig FROM pg_proc WHERE proname LIKE '%in_tokyo' ORDER BY proname;
> proconfig: text[]
> {TimeZone=Asia/Tokyo}
> {app.step=it's,lock_timeout=2s}
ALTER FUNCTION in_tokyo RESET ALL; SELECT proconfig FROM pg_proc WHERE proname = 'in_tokyo';
> ALTER FUNCTION
> proconfig: text[]
> NULL
ALTER FUNCTION in_tokyo SET lock_timeout = 'soon';
> ERROR 22023
ALTER FUNCTION in_tokyo SET nothing = 1;
> ERROR 42704

-- A trigger that guards against itself with a setting.
CREATE FUNCTION echo() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM set_config('app.busy', 'yes', true);
    INSERT INTO jobs VALUES (NEW.id + 100, 0);
    PERFORM set_config('app.busy', 'no', true);
    RETURN NULL;
END $$;
> CREATE FUNCTION
CREATE TRIGGER echo AFTER INSERT ON jobs FOR EACH ROW WHEN (current_setting('app.busy', true) IS DISTINCT FROM 'yes')
    EXECUTE FUNCTION echo();
> CREATE TRIGGER
INSERT INTO jobs VALUES (4, 0), (5, 0);
> INSERT 0 2
SELECT array_agg(id ORDER BY id) FROM jobs;
> array_agg: integer[]
> {1,2,3,4,5,104,105}
DROP TRIGGER echo ON jobs; DELETE FROM jobs WHERE id > 3;
> DROP TRIGGER
> DELETE 4

-- Needs that only the execution shows. The restart repeats no write.
CREATE SEQUENCE tickets; SELECT nextval('tickets');
> CREATE SEQUENCE
> nextval: bigint
> 1
SELECT ask('SELECT currval(''tickets'')');
> ask: text
> 1
CREATE FUNCTION count_and_run(command text) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    UPDATE jobs SET n = n + 1 WHERE id = 1;
    EXECUTE command;
    RETURN (SELECT n FROM jobs WHERE id = 1);
END $$;
> CREATE FUNCTION
SELECT count_and_run('SELECT pg_advisory_lock(5)');
> count_and_run: integer
> 1
SELECT pg_advisory_unlock(5), pg_advisory_unlock(5);
> pg_advisory_unlock: boolean | pg_advisory_unlock: boolean
> t | f
SELECT count_and_run('SELECT pg_advisory_lock(6); CREATE TEMP TABLE scratch AS SELECT lastval() AS id');
> count_and_run: integer
> 2
SELECT id, pg_advisory_unlock(6), pg_advisory_unlock(6) FROM scratch;
> id: bigint | pg_advisory_unlock: boolean | pg_advisory_unlock: boolean
> 1 | t | f
BEGIN; UPDATE jobs SET n = n + 10 WHERE id = 1; SAVEPOINT a; UPDATE jobs SET n = n + 10 WHERE id = 1;
    SELECT count_and_run('SELECT pg_advisory_xact_lock(7)'); SELECT n FROM jobs WHERE id = 1;
COMMIT;
> BEGIN
> UPDATE 1
> SAVEPOINT
> UPDATE 1
> count_and_run: integer
> 23
> n: integer
> 23
> COMMIT
DISCARD TEMP;
> DISCARD TEMP
DO $$ BEGIN UPDATE jobs SET n = 100 + n WHERE id = 1; CREATE TABLE made (id int); EXECUTE 'CREATE TE' || 'MP TABLE late (id int)'; END $$;
> DO
SELECT n, (SELECT count(*) FROM made), (SELECT count(*) FROM late) FROM jobs WHERE id = 1;
> n: integer | count: bigint | count: bigint
> 123 | 0 | 0

-- Prepared statements.
PREPARE define(text) AS SELECT run($1);
> PREPARE
EXECUTE define('CREATE TABLE prepared (id int)'); TABLE prepared;
> run: integer
> 1
> id: integer
CREATE FUNCTION twice(int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN 2 * $1; END $$;
> CREATE FUNCTION
PREPARE three(int, date, bigint) AS SELECT $1 AS a, $2 AS b, $3 AS c;
> PREPARE
EXECUTE three(twice(2) + 0.6, '2030-01-02', nextval('tickets'));
> a: integer | b: date | c: bigint
> 5 | 2030-01-02 | 2
EXECUTE three(twice(NULL), NULL, currval('tickets'));
> a: integer | b: date | c: bigint
> NULL | NULL | 2
EXECUTE three(missing(1), NULL, 1);
> ERROR 42883

-- DDL in triggers.
CREATE TABLE pipelines (id int PRIMARY KEY, job int REFERENCES jobs);
> CREATE TABLE
CREATE FUNCTION make_log() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE TABLE log_%s (line text)', NEW.id);
    EXECUTE format('INSERT INTO log_%s VALUES (''created'')', NEW.id);
    RETURN NULL;
END $$;
> CREATE FUNCTION
CREATE TRIGGER make_log AFTER INSERT ON pipelines FOR EACH ROW EXECUTE FUNCTION make_log();
> CREATE TRIGGER
INSERT INTO pipelines VALUES (1, 1), (2, 1);
> INSERT 0 2
TABLE log_1 UNION ALL TABLE log_2;
> line: text
> created
> created
BEGIN; INSERT INTO pipelines VALUES (3, 1); TABLE log_3;
ROLLBACK;
> BEGIN
> INSERT 0 1
> line: text
> created
> ROLLBACK
TABLE log_3;
> ERROR 42P01
INSERT INTO pipelines VALUES (4, 1), (5, 99);
> ERROR 23503
TABLE log_4;
> ERROR 42P01
CREATE FUNCTION obey() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE NEW.command; RETURN NEW; END $$;
> CREATE FUNCTION
CREATE TABLE orders (command text); CREATE TRIGGER obey AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION obey();
> CREATE TABLE
> CREATE TRIGGER
INSERT INTO orders VALUES ('TRUNCATE log_1'), ('ALTER TABLE log_2 ADD extra int DEFAULT 4');
> INSERT 0 2
TABLE log_1; TABLE log_2;
> line: text
> line: text | extra: integer
> created | 4
INSERT INTO orders VALUES ('TRUNCATE orders');
> ERROR 55006
INSERT INTO orders VALUES ('DROP TABLE orders');
> ERROR 55006
SELECT count(*) FROM orders;
> count: bigint
> 2

-- RESET and SHOW in code.
SET app.tenant = kept; SET lock_timeout = '3s'; SET statement_timeout = '1min';
> SET
> SET
> SET
SELECT run('RESET lock_timeout');
> run: integer
> 1
SHOW lock_timeout;
> lock_timeout: text
> 0
> SHOW
SELECT ask('SHOW statement_timeout'), ask('SHOW TIME ZONE') = current_setting('TimeZone');
> ask: text | ?column?: boolean
> 1min | t
SELECT ask('SHOW app.missing');
> ERROR 42704
START TRANSACTION; SELECT run('SET LOCAL statement_timeout TO DEFAULT'); SHOW statement_timeout; COMMIT;
> START TRANSACTION
> run: integer
> 1
> statement_timeout: text
> 0
> SHOW
> COMMIT
SHOW statement_timeout;
> statement_timeout: text
> 1min
> SHOW
SELECT set_config('statement_timeout', NULL, false);
> set_config: text
> 0
SELECT set_config(NULL, 'a', false);
> ERROR 22004
SELECT run('RESET missing');
> ERROR 42704
SET lock_timeout = '3s';
> SET
DO $$ BEGIN RESET ALL; RAISE 'undo'; EXCEPTION WHEN others THEN NULL; END $$;
> DO
SHOW lock_timeout;
> lock_timeout: text
> 3s
> SHOW
DO $$ DECLARE v text; BEGIN RESET ALL; SHOW lock_timeout INTO v; ASSERT v = '0'; END $$;
> DO
SELECT current_setting('lock_timeout'), current_setting('app.tenant') = '';
> current_setting: text | ?column?: boolean
> 0 | t

-- Code and views see the cursors of the session.
CREATE FUNCTION open_cursors() RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT count(*) FROM pg_cursors); END $$;
> CREATE FUNCTION
DECLARE held CURSOR WITH HOLD FOR SELECT 1;
> DECLARE CURSOR
SELECT open_cursors();
> open_cursors: bigint
> 1
CLOSE held;
> CLOSE CURSOR
SELECT open_cursors();
> open_cursors: bigint
> 0

-- A function writes although the text of the statement does not show it.
CREATE TABLE journal (id serial PRIMARY KEY, line text);
> CREATE TABLE
CREATE FUNCTION log(line text) RETURNS int LANGUAGE sql AS $$ INSERT INTO journal (line) VALUES (line) RETURNING id $$;
> CREATE FUNCTION
CREATE VIEW logging AS SELECT log('by a view'::text) AS id;
> CREATE VIEW
CREATE FUNCTION through_view() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT id FROM logging); END $$;
> CREATE FUNCTION
SELECT log('alone'::text);
> log: integer
> 1
TABLE logging;
> id: integer
> 2
SELECT through_view();
> through_view: integer
> 3
START TRANSACTION; SELECT count(*) FROM journal; TABLE logging; ROLLBACK;
> START TRANSACTION
> count: bigint
> 3
> id: integer
> 4
> ROLLBACK
START TRANSACTION; TABLE logging; SELECT through_view(); COMMIT;
> START TRANSACTION
> id: integer
> 5
> through_view: integer
> 6
> COMMIT
START TRANSACTION READ ONLY; TABLE logging;
> ERROR 25006
ROLLBACK;
> ROLLBACK
TABLE journal;
> id: integer | line: text
> 1 | alone
> 2 | by a view
> 3 | by a view
> 5 | by a view
> 6 | by a view

-- Prepared statements use the types that their transaction has created or changed.
START TRANSACTION; CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE DOMAIN small AS int NOT NULL CHECK (VALUE < 10);
> START TRANSACTION
> CREATE TYPE
> CREATE DOMAIN
PREPARE feel(mood, small, unknown) AS SELECT $1 > 'sad' AS better, $2 + 1 AS next, $3::text AS note;
> PREPARE
EXECUTE feel('ok', 2.6, NULL);
> better: boolean | next: integer | note: text
> t | 4 | NULL
EXECUTE feel('sad'::mood, '4', 5);
> better: boolean | next: integer | note: text
> f | 5 | 5
COMMIT;
> COMMIT
EXECUTE feel('ok', 1, 'later');
> better: boolean | next: integer | note: text
> t | 2 | later
START TRANSACTION; ALTER DOMAIN small DROP CONSTRAINT small_check; EXECUTE feel('ok', 10, ''); ROLLBACK;
> START TRANSACTION
> ALTER DOMAIN
> better: boolean | next: integer | note: text
> t | 11 | ''
> ROLLBACK
START TRANSACTION; CREATE TABLE other (); EXECUTE feel('ok', 10, '');
> ERROR 23514
START TRANSACTION; CREATE TABLE other (); EXECUTE feel('ok', NULL, '');
> ERROR 23502
START TRANSACTION; CREATE TABLE other (); EXECUTE feel('ok'::text, 1, '');
> ERROR 42804
START TRANSACTION; CREATE TABLE other (); EXECUTE feel('glad', 1, '');
> ERROR 22P02
