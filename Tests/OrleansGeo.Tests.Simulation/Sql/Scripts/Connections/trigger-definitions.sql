-- The definitions of triggers, their dependencies, and the system tables.
CREATE TYPE mood AS ENUM ('sad', 'ok');
> CREATE TYPE
CREATE TABLE t (id int PRIMARY KEY, x int, a int, b text, m mood, n int DEFAULT 0, g int GENERATED ALWAYS AS (id * 2) STORED);
> CREATE TABLE
CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := NEW.n + 1; RETURN NEW; END';
> CREATE FUNCTION
CREATE FUNCTION plain() RETURNS int LANGUAGE sql AS 'SELECT 1';
> CREATE FUNCTION
CREATE TRIGGER e BEFORE INSERT ON nowhere EXECUTE FUNCTION f();
> ERROR 42P01
CREATE TRIGGER e BEFORE INSERT ON t EXECUTE FUNCTION missing();
> ERROR 42883
CREATE TRIGGER e BEFORE INSERT ON t EXECUTE FUNCTION plain();
> ERROR 42P17
CREATE TRIGGER e BEFORE INSERT OR INSERT ON t EXECUTE FUNCTION f();
> ERROR 42601
CREATE TRIGGER e BEFORE UPDATE OF z ON t EXECUTE FUNCTION f();
> ERROR 42703
CREATE TRIGGER e BEFORE UPDATE OF a, a ON t EXECUTE FUNCTION f();
> ERROR 42701
CREATE TRIGGER e BEFORE TRUNCATE ON t FOR EACH ROW EXECUTE FUNCTION f();
> ERROR 0A000
CREATE TRIGGER e BEFORE INSERT ON t WHEN (NEW.a > 0) EXECUTE FUNCTION f();
> ERROR 42P17
CREATE TRIGGER e BEFORE INSERT ON t FOR EACH ROW WHEN (OLD.a > 0) EXECUTE FUNCTION f();
> ERROR 42P17
CREATE TRIGGER e BEFORE DELETE ON t FOR EACH ROW WHEN (NEW.a > 0) EXECUTE FUNCTION f();
> ERROR 42P17
CREATE TRIGGER e BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.g > 0) EXECUTE FUNCTION f();
> ERROR 42P17
CREATE TRIGGER e BEFORE INSERT ON t FOR EACH ROW WHEN (a > 0) EXECUTE FUNCTION f();
> ERROR 42702
CREATE TRIGGER e BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.a) EXECUTE FUNCTION f();
> ERROR 42804
CREATE TRIGGER e BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.a > (SELECT 1)) EXECUTE FUNCTION f();
> ERROR 0A000
CREATE TRIGGER "One" BEFORE UPDATE OF b, a OR INSERT ON t FOR EACH ROW WHEN (NEW.a > 0 AND NEW.m = 'ok'::mood) EXECUTE FUNCTION f('it''s', 2.50);
> CREATE TRIGGER
CREATE TRIGGER two BEFORE UPDATE ON t FOR EACH ROW WHEN (OLD.b IS DISTINCT FROM NEW.b) EXECUTE FUNCTION f();
> CREATE TRIGGER
CREATE TRIGGER three AFTER TRUNCATE OR DELETE ON t EXECUTE FUNCTION f();
> CREATE TRIGGER
CREATE TRIGGER two AFTER DELETE ON t EXECUTE FUNCTION f();
> ERROR 42710
ALTER TRIGGER two ON t RENAME TO three;
> ERROR 42710
ALTER TRIGGER three ON t RENAME TO last;
> ALTER TRIGGER
DROP TRIGGER three ON t;
> ERROR 42704
DROP TRIGGER IF EXISTS three ON t; DROP TRIGGER IF EXISTS three ON nowhere;
> DROP TRIGGER
> DROP TRIGGER
ALTER TABLE t RENAME a TO "A b"; ALTER TABLE t DROP x; ALTER TABLE t RENAME TO u; ALTER TYPE mood RENAME TO state;
> ALTER TABLE
> ALTER TABLE
> ALTER TABLE
> ALTER TYPE
INSERT INTO u VALUES (1, 1, 'b', 'ok'), (2, 0, 'b', 'ok') RETURNING n;
> n: integer
> 0
> 1
> INSERT 0 2
ALTER TABLE u ALTER n TYPE int USING n * 10, DISABLE TRIGGER last;
> ALTER TABLE
SELECT tgname, tgtype, tgenabled, tgnargs, tgattr, tgargs, tgrelid::regclass, relhastriggers FROM pg_trigger JOIN pg_class c ON c.oid = tgrelid;
> tgname: name | tgtype: smallint | tgenabled: "char" | tgnargs: smallint | tgattr: int2vector | tgargs: bytea | tgrelid: regclass | relhastriggers: boolean
> One | 23 | O | 2 | 4 3 | \x6974277300322e353000 | u | t
> last | 40 | D | 0 | '' | \x | u | t
> two | 19 | O | 0 | '' | \x | u | t
SELECT tgname, proname FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid;
> tgname: name | proname: name
> One | f
> last | f
> two | f
SELECT pg_get_triggerdef(oid, pretty) FROM pg_trigger, (VALUES (true), (false)) v (pretty);
> pg_get_triggerdef: text
> CREATE TRIGGER "One" BEFORE INSERT OR UPDATE OF b, "A b" ON public.u FOR EACH ROW WHEN (((new."A b" > 0) AND (new.m = 'ok'::state))) EXECUTE FUNCTION f('it''s', '2.50')
> CREATE TRIGGER "One" BEFORE INSERT OR UPDATE OF b, "A b" ON u FOR EACH ROW WHEN (new."A b" > 0 AND new.m = 'ok'::state) EXECUTE FUNCTION f('it''s', '2.50')
> CREATE TRIGGER last AFTER DELETE OR TRUNCATE ON public.u FOR EACH STATEMENT EXECUTE FUNCTION f()
> CREATE TRIGGER last AFTER DELETE OR TRUNCATE ON u FOR EACH STATEMENT EXECUTE FUNCTION f()
> CREATE TRIGGER two BEFORE UPDATE ON public.u FOR EACH ROW WHEN ((old.b IS DISTINCT FROM new.b)) EXECUTE FUNCTION f()
> CREATE TRIGGER two BEFORE UPDATE ON u FOR EACH ROW WHEN (old.b IS DISTINCT FROM new.b) EXECUTE FUNCTION f()
SELECT trigger_name, event_manipulation, event_object_table, action_order, action_condition, action_statement, action_orientation, action_timing
    FROM information_schema.triggers;
> trigger_name: name | event_manipulation: character varying | event_object_table: name | action_order: integer | action_condition: character varying | action_statement: character varying | action_orientation: character varying | action_timing: character varying
> One | INSERT | u | 1 | ((new."A b" > 0) AND (new.m = 'ok'::state)) | EXECUTE FUNCTION f('it''s', '2.50') | ROW | BEFORE
> One | UPDATE | u | 1 | ((new."A b" > 0) AND (new.m = 'ok'::state)) | EXECUTE FUNCTION f('it''s', '2.50') | ROW | BEFORE
> last | DELETE | u | 1 | NULL | EXECUTE FUNCTION f() | STATEMENT | AFTER
> two | UPDATE | u | 2 | (old.b IS DISTINCT FROM new.b) | EXECUTE FUNCTION f() | ROW | BEFORE
UPDATE u SET b = 'c' RETURNING n;
> n: integer
> 1
> 12
> UPDATE 2
ALTER TABLE u DISABLE TRIGGER USER, ADD z int, ENABLE TRIGGER two; UPDATE u SET b = 'd' RETURNING n;
> ALTER TABLE
> n: integer
> 13
> 2
> UPDATE 2
ALTER TABLE u DISABLE TRIGGER ALL;
> ALTER TABLE
UPDATE u SET b = 'e' RETURNING n;
> n: integer
> 13
> 2
> UPDATE 2
ALTER TABLE u ENABLE TRIGGER ALL;
> ALTER TABLE
ALTER TABLE u ENABLE TRIGGER three;
> ERROR 42704
START TRANSACTION; DROP TRIGGER two ON u; UPDATE u SET b = 'f' RETURNING n; ROLLBACK;
> START TRANSACTION
> DROP TRIGGER
> n: integer
> 14
> 2
> UPDATE 2
> ROLLBACK
UPDATE u SET b = 'g' RETURNING n;
> n: integer
> 15
> 3
> UPDATE 2
CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := -1; RETURN NEW; END';
> CREATE FUNCTION
UPDATE u SET b = 'h' RETURNING n;
> n: integer
> -1
> -1
> UPDATE 2
-- refused: 0A000
START TRANSACTION; ALTER TYPE state RENAME VALUE 'ok' TO 'fine'; ROLLBACK;
> START TRANSACTION
> ALTER TYPE
> ROLLBACK
-- refused: 0A000
START TRANSACTION; ALTER FUNCTION f RENAME TO g; ROLLBACK;
> START TRANSACTION
> ALTER FUNCTION
> ROLLBACK
ALTER TABLE u ALTER b TYPE varchar(9);
> ERROR 0A000
ALTER TABLE u DROP "A b";
> ERROR 2BP01
ALTER TABLE u DROP "A b" CASCADE; SELECT tgname FROM pg_trigger;
> ALTER TABLE
> tgname: name
> last
> two
CREATE TEMP TABLE brief (n int);
> CREATE TABLE
CREATE TRIGGER one BEFORE INSERT ON brief FOR EACH ROW WHEN (NEW.n > 0) EXECUTE FUNCTION f();
> CREATE TRIGGER
INSERT INTO brief VALUES (1) RETURNING n; DROP TABLE brief;
> n: integer
> -1
> INSERT 0 1
> DROP TABLE
DROP FUNCTION f;
> ERROR 2BP01
DROP FUNCTION f CASCADE; SELECT tgname FROM pg_trigger; UPDATE u SET n = 0, b = 'i' RETURNING n;
> DROP FUNCTION
> tgname: name
> n: integer
> 0
> 0
> UPDATE 2
