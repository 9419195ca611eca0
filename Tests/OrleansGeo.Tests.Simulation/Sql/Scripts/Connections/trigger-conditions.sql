-- The condition of a trigger can call functions, also with whole rows.
CREATE DOMAIN amount AS int CHECK (VALUE > -100); CREATE TYPE mood AS ENUM ('sad', 'ok');
> CREATE DOMAIN
> CREATE TYPE
CREATE TABLE t (id int PRIMARY KEY, gone int, n amount, s text, j json); CREATE TABLE log (at serial, line text);
> CREATE TABLE
> CREATE TABLE
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN INSERT INTO log (line) VALUES (concat_ws(' ', TG_NAME, NEW.id)); RETURN NEW; END $$;
> CREATE FUNCTION
CREATE FUNCTION taken() RETURNS text LANGUAGE sql AS
    $$ WITH gone AS (DELETE FROM log RETURNING *) SELECT string_agg(line, ', ' ORDER BY at) FROM gone $$;
> CREATE FUNCTION
CREATE FUNCTION big(n int, least_n int DEFAULT 10) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN n >= least_n; END';
> CREATE FUNCTION
CREATE FUNCTION odd(r t) RETURNS boolean LANGUAGE sql AS 'SELECT r.id % 2 = 1';
> CREATE FUNCTION
CREATE FUNCTION same(r anyelement) RETURNS anyelement LANGUAGE plpgsql AS 'BEGIN RETURN r; END';
> CREATE FUNCTION
CREATE FUNCTION seen(what text) RETURNS boolean LANGUAGE sql AS
    $$ INSERT INTO log (line) SELECT what || ' sees ' || count(*) FROM t RETURNING true $$;
> CREATE FUNCTION
CREATE TRIGGER a BEFORE INSERT ON t FOR EACH ROW WHEN (big(NEW.n)) EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER b AFTER INSERT ON t FOR EACH ROW WHEN (odd(NEW) AND seen('b')) EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER c AFTER INSERT ON t FOR EACH ROW WHEN ((same(NEW)).s = 'x') EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER d BEFORE INSERT ON t WHEN (seen('d')) EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER e AFTER INSERT ON t WHEN (seen('e')) EXECUTE FUNCTION note();
> CREATE TRIGGER
INSERT INTO t (id, n, s) VALUES (1, 5, 'x'), (2, 20, 'y'), (3, NULL, NULL); SELECT taken();
> INSERT 0 3
> taken: text
> d sees 0, d, b sees 1, a 2, b sees 3, e sees 3, b 1, c 1, b 3, e
SELECT tgfoid::regproc, pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname IN ('b', 'c') ORDER BY tgname;
> tgfoid: regproc | pg_get_triggerdef: text
> note | CREATE TRIGGER b AFTER INSERT ON public.t FOR EACH ROW WHEN ((odd(new.*) AND seen('b'::text))) EXECUTE FUNCTION note()
> note | CREATE TRIGGER c AFTER INSERT ON public.t FOR EACH ROW WHEN (((same(new.*)).s = 'x'::text)) EXECUTE FUNCTION note()
-- It follows new names, bodies and defaults, and columns that come and go.
ALTER TABLE t DROP gone; ALTER TABLE t RENAME s TO label; ALTER TABLE t ADD extra int; ALTER FUNCTION odd RENAME TO uneven;
> ALTER TABLE
> ALTER TABLE
> ALTER TABLE
> ALTER FUNCTION
DROP TRIGGER d ON t; DROP TRIGGER e ON t;
> DROP TRIGGER
> DROP TRIGGER
CREATE OR REPLACE FUNCTION big(n int, least_n int DEFAULT 3) RETURNS boolean LANGUAGE plpgsql AS 'BEGIN RETURN n > least_n; END';
> CREATE FUNCTION
INSERT INTO t (id, n, label) VALUES (4, 3, 'x'), (5, 4, 'y'); SELECT taken();
> INSERT 0 2
> taken: text
> a 5, b sees 5, c 4, b 5
SELECT pg_get_triggerdef(oid, true) FROM pg_trigger WHERE tgname IN ('b', 'c') ORDER BY tgname;
> pg_get_triggerdef: text
> CREATE TRIGGER b AFTER INSERT ON t FOR EACH ROW WHEN (uneven(new.*) AND seen('b'::text)) EXECUTE FUNCTION note()
> CREATE TRIGGER c AFTER INSERT ON t FOR EACH ROW WHEN ((same(new.*)).label = 'x'::text) EXECUTE FUNCTION note()
DROP FUNCTION big;
> ERROR 2BP01
ALTER TABLE t DROP label;
> ERROR 2BP01
ALTER TABLE t ALTER n TYPE bigint;
> ERROR 0A000
DROP FUNCTION big, seen CASCADE; ALTER TABLE t DROP label CASCADE; SELECT tgname FROM pg_trigger;
> DROP FUNCTION
> ALTER TABLE
> tgname: name
-- A whole row has the columns of today. ROW(…) has those of its creation.
CREATE TRIGGER whole AFTER UPDATE ON t FOR EACH ROW WHEN (to_jsonb(OLD) - 'n' <> to_jsonb(NEW) - 'n') EXECUTE FUNCTION note();
> CREATE TRIGGER
ALTER TABLE t DROP j; CREATE TRIGGER rows AFTER UPDATE ON t FOR EACH ROW WHEN (OLD IS DISTINCT FROM NEW) EXECUTE FUNCTION note();
> ALTER TABLE
> CREATE TRIGGER
CREATE TRIGGER listed AFTER UPDATE ON t FOR EACH ROW WHEN (ROW(OLD.*) IS DISTINCT FROM ROW(NEW.*)) EXECUTE FUNCTION note();
> CREATE TRIGGER
ALTER TABLE t ADD later int; UPDATE t SET later = 1 WHERE id = 1; UPDATE t SET n = 0 WHERE id = 2; UPDATE t SET n = n; SELECT taken();
> ALTER TABLE
> UPDATE 1
> UPDATE 1
> UPDATE 5
> taken: text
> rows 1, whole 1, listed 2, rows 2
DROP TRIGGER listed ON t; ALTER TABLE t ALTER later TYPE text; UPDATE t SET later = 'x' WHERE id = 3; SELECT taken();
> DROP TRIGGER
> ALTER TABLE
> UPDATE 1
> taken: text
> rows 3, whole 3
SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'rows';
> pg_get_triggerdef: text
> CREATE TRIGGER rows AFTER UPDATE ON public.t FOR EACH ROW WHEN ((old.* IS DISTINCT FROM new.*)) EXECUTE FUNCTION note()
CREATE TRIGGER wrong BEFORE INSERT ON t FOR EACH ROW WHEN (uneven(OLD)) EXECUTE FUNCTION note();
> ERROR 42P17
-- Its printed form creates it again.
CREATE TRIGGER again AFTER UPDATE ON t FOR EACH ROW WHEN (uneven(NEW) AND (same(OLD)).id > 1 AND OLD IS NOT NULL
    OR uneven(NULL) OR uneven(ROW(0, 1, 2, 'x'))) EXECUTE FUNCTION note();
> CREATE TRIGGER
DO $$ DECLARE made text := (SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'again'); BEGIN
    DROP TRIGGER again ON t; EXECUTE made; END $$;
> DO
UPDATE t SET extra = 1 WHERE id = 3; UPDATE t SET n = n WHERE id < 5; SELECT taken();
> UPDATE 1
> UPDATE 4
> taken: text
> rows 3, whole 3
-- It can name a type that no column has, and join json with a literal.
CREATE TABLE u (id int, s text, j json, parent int REFERENCES t ON DELETE SET NULL);
> CREATE TABLE
CREATE TRIGGER typed AFTER INSERT ON u FOR EACH ROW WHEN (NEW.s::mood > 'sad' AND NEW.id::amount > 0) EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER joined AFTER INSERT ON u FOR EACH ROW WHEN (NEW.j || 'a' = '1a') EXECUTE FUNCTION note();
> CREATE TRIGGER
ALTER TYPE mood RENAME TO state; ALTER TYPE state ADD VALUE 'glad';
> ALTER TYPE
> ALTER TYPE
INSERT INTO u VALUES (1, 'sad', '1', 1), (2, 'glad', '2', 2), (3, 'ok', '3', 2); SELECT taken();
> INSERT 0 3
> taken: text
> joined 1, typed 2, typed 3
DROP TYPE state;
> ERROR 2BP01
DROP TYPE state CASCADE; SELECT tgname FROM pg_trigger WHERE tgrelid = 'u'::regclass AND NOT tgisinternal;
> DROP TYPE
> tgname: name
> joined
-- The action of a foreign key tests it too.
CREATE FUNCTION third(u) RETURNS boolean LANGUAGE sql AS 'SELECT $1.id = 3';
> CREATE FUNCTION
CREATE TRIGGER lost AFTER UPDATE ON u FOR EACH ROW WHEN (third(NEW)) EXECUTE FUNCTION note(); DELETE FROM t WHERE id = 2; SELECT taken();
> CREATE TRIGGER
> DELETE 1
> taken: text
> lost 3
-- TG_ARGV begins at 0, and so do its copies. A slice begins at 1.
CREATE FUNCTION second(list text[]) RETURNS text LANGUAGE sql AS 'SELECT list[1]';
> CREATE FUNCTION
CREATE TABLE kept (id int, list text[]); INSERT INTO kept VALUES (0, '{7,8,9}'), (2, NULL);
> CREATE TABLE
> INSERT 0 2
CREATE FUNCTION arguments() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE copy text[] := TG_ARGV; numbers int[] := TG_ARGV; short
    varchar(1)[] := TG_ARGV; rest text[] := TG_ARGV[1:]; BEGIN INSERT INTO log (line) VALUES
    (concat_ws(' ', copy, numbers, short, rest, copy[0], rest[1], TG_ARGV[:1], second(TG_ARGV), array_dims(copy), copy::int[])),
    (concat_ws(' ', copy || 'a'::text, 'a'::text || copy, rest || copy, copy || rest, '{}' || copy, array_remove(copy, '7'))),
    (concat_ws(' ', array_replace(copy, '7', 'x'), trim_array(copy, 1), array_position(copy, '8'), copy = '{7,8,9}', to_json(copy))
    ); copy[0] := 'first'; copy[3] := 'last'; UPDATE kept SET list = TG_ARGV[0:] WHERE list IS NULL; INSERT INTO log (line)
    SELECT concat_ws(' ', copy, count(*) FILTER (WHERE list = TG_ARGV), string_agg(list::text, ' ')) FROM kept; INSERT INTO log (line)
    SELECT id::text FROM kept WHERE TG_ARGV[id] = '9' OR list = TG_ARGV; INSERT INTO log (line)
    SELECT string_agg(i::text, ' ') FROM generate_subscripts(TG_ARGV, 1) i; RETURN NULL; END $$;
> CREATE FUNCTION
CREATE TRIGGER arguments AFTER DELETE ON u EXECUTE FUNCTION arguments(7, 8, 9); DELETE FROM u; SELECT line FROM log ORDER BY at;
> CREATE TRIGGER
> DELETE 3
> line: text
> [0:2]={7,8,9} [0:2]={7,8,9} [0:2]={7,8,9} {8,9} 7 8 {7,8} 8 [0:2] [0:2]={7,8,9}
> [0:3]={7,8,9,a} [0:3]={a,7,8,9} {8,9,7,8,9} [0:4]={7,8,9,8,9} [0:2]={7,8,9} [0:1]={8,9}
> [0:2]={x,8,9} {7,8} 1 f ["7","8","9"]
> [0:3]={first,8,9,last} 0 {7,8,9} {7,8,9}
> 2
> 0 1 2
CREATE FUNCTION store() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO kept VALUES (3, TG_ARGV); RETURN NULL; END';
> CREATE FUNCTION
-- refused: 0A000
START TRANSACTION; CREATE OR REPLACE TRIGGER arguments AFTER DELETE ON u EXECUTE FUNCTION store(1); DELETE FROM u; ROLLBACK;
> START TRANSACTION
> CREATE TRIGGER
> DELETE 0
> ROLLBACK
-- A view fires its triggers for statements only if an INSTEAD OF trigger makes the change.
DELETE FROM log; CREATE VIEW v AS SELECT id, list FROM kept; CREATE VIEW above AS SELECT * FROM v;
> DELETE 6
> CREATE VIEW
> CREATE VIEW
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN INSERT INTO log (line) VALUES (concat_ws(' ', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP)); RETURN coalesce(NEW, OLD); END $$;
> CREATE FUNCTION
CREATE TRIGGER first BEFORE INSERT OR UPDATE OR DELETE ON v EXECUTE FUNCTION tell();
> CREATE TRIGGER
CREATE TRIGGER last AFTER INSERT OR UPDATE OF list OR DELETE ON v WHEN (second('{a}') = 'a') EXECUTE FUNCTION tell();
> CREATE TRIGGER
INSERT INTO v VALUES (5); UPDATE v SET id = 6 WHERE id = 5; SELECT taken();
> INSERT 0 1
> UPDATE 1
> taken: text
> NULL
SELECT is_trigger_updatable FROM information_schema.views WHERE table_name = 'v';
> is_trigger_updatable: character varying
> NO
CREATE TRIGGER instead INSTEAD OF INSERT OR UPDATE OR DELETE ON v FOR EACH ROW EXECUTE FUNCTION tell();
> CREATE TRIGGER
INSERT INTO v VALUES (7), (8) RETURNING id; SELECT taken();
> id: integer
> 7
> 8
> INSERT 0 2
> taken: text
> first BEFORE STATEMENT INSERT, instead INSTEAD OF ROW INSERT, instead INSTEAD OF ROW INSERT, last AFTER STATEMENT INSERT
UPDATE v SET id = 1 WHERE id = 6; UPDATE above SET list = NULL WHERE false; DELETE FROM v WHERE false; SELECT taken();
> UPDATE 1
> UPDATE 0
> DELETE 0
> taken: text
> first BEFORE STATEMENT UPDATE, instead INSTEAD OF ROW UPDATE, first BEFORE STATEMENT UPDATE, last AFTER STATEMENT UPDATE, first BEFORE STATEMENT DELETE, last AFTER STATEMENT DELETE
WITH gone AS (DELETE FROM v WHERE id = 6 RETURNING id) INSERT INTO above SELECT id FROM gone; SELECT taken();
> INSERT 0 1
> taken: text
> first BEFORE STATEMENT INSERT, first BEFORE STATEMENT DELETE, instead INSTEAD OF ROW DELETE, instead INSTEAD OF ROW INSERT, last AFTER STATEMENT DELETE, last AFTER STATEMENT INSERT
WITH unread AS (DELETE FROM v WHERE id = 6) SELECT 1; SELECT taken();
> ?column?: integer
> 1
> taken: text
> first BEFORE STATEMENT DELETE, instead INSTEAD OF ROW DELETE, last AFTER STATEMENT DELETE
SELECT tgtype, pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname IN ('first', 'instead') ORDER BY tgname;
> tgtype: smallint | pg_get_triggerdef: text
> 30 | CREATE TRIGGER first BEFORE INSERT OR DELETE OR UPDATE ON public.v FOR EACH STATEMENT EXECUTE FUNCTION tell()
> 93 | CREATE TRIGGER instead INSTEAD OF INSERT OR DELETE OR UPDATE ON public.v FOR EACH ROW EXECUTE FUNCTION tell()
SELECT tgattr FROM pg_trigger WHERE tgname = 'last';
> tgattr: int2vector
> 2
CREATE TRIGGER wrong INSTEAD OF INSERT ON v EXECUTE FUNCTION tell();
> ERROR 0A000
CREATE TRIGGER wrong AFTER UPDATE OF missing ON v EXECUTE FUNCTION tell();
> ERROR 42703
CREATE TRIGGER wrong AFTER TRUNCATE ON v EXECUTE FUNCTION tell();
> ERROR 42809
-- Such a view has no keys, so no row conflicts.
INSERT INTO v VALUES (6) ON CONFLICT DO NOTHING RETURNING id; INSERT INTO above VALUES (6) ON CONFLICT DO NOTHING; SELECT taken();
> id: integer
> 6
> INSERT 0 1
> INSERT 0 1
> taken: text
> first BEFORE STATEMENT INSERT, instead INSTEAD OF ROW INSERT, last AFTER STATEMENT INSERT, first BEFORE STATEMENT INSERT, instead INSTEAD OF ROW INSERT, last AFTER STATEMENT INSERT
INSERT INTO v VALUES (6) ON CONFLICT (id) DO NOTHING;
> ERROR 42P10
INSERT INTO v VALUES (6) ON CONFLICT (id) DO UPDATE SET list = NULL;
> ERROR 42P10
INSERT INTO v VALUES (6) ON CONFLICT ON CONSTRAINT t_pkey DO NOTHING;
> ERROR 42704
INSERT INTO v VALUES (6) ON CONFLICT DO UPDATE SET list = NULL;
> ERROR 42601
