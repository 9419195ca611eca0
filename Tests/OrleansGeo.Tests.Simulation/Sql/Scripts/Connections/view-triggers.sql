-- INSTEAD OF triggers.
CREATE TABLE log (n serial PRIMARY KEY, line text);
> CREATE TABLE
CREATE FUNCTION lines() RETURNS TABLE (i bigint, line text) LANGUAGE sql AS
    'WITH gone AS (DELETE FROM log RETURNING *) SELECT rank() OVER (ORDER BY n), line FROM gone';
> CREATE FUNCTION
CREATE DOMAIN grade AS int DEFAULT 3 CHECK (VALUE > 0); CREATE TABLE teams (id int PRIMARY KEY, name varchar(5));
> CREATE DOMAIN
> CREATE TABLE
CREATE TABLE people (id serial PRIMARY KEY, team int REFERENCES teams, grade grade); INSERT INTO teams VALUES (1, 'red'), (2, 'blue');
> CREATE TABLE
> INSERT 0 2
CREATE VIEW staff AS SELECT p.id, t.name AS team, grade, p.id * 10 AS code FROM people p JOIN teams t ON t.id = p.team;
> CREATE VIEW
CREATE FUNCTION store() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    INSERT INTO log (line) VALUES (concat_ws(' ', TG_TABLE_NAME, TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, OLD, NEW, (SELECT count(*) FROM staff))); IF NEW.team = 'none' THEN
    RETURN NULL; END IF; IF TG_OP = 'DELETE' THEN
    DELETE FROM people WHERE id = OLD.id; RETURN OLD; END IF; IF TG_OP = 'UPDATE' THEN
    UPDATE people SET grade = NEW.grade WHERE id = OLD.id; RETURN NEW; END IF; INSERT INTO people (team, grade)
    SELECT id, NEW.grade FROM teams WHERE name = NEW.team RETURNING id INTO NEW.id; RETURN NEW; END $$;
> CREATE FUNCTION
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.code := -1; RETURN NEW; END';
> CREATE FUNCTION
CREATE TRIGGER e INSTEAD OF INSERT ON people FOR EACH ROW EXECUTE FUNCTION store();
> ERROR 42809
CREATE TRIGGER e BEFORE INSERT ON staff FOR EACH ROW EXECUTE FUNCTION store();
> ERROR 42809
CREATE TRIGGER e INSTEAD OF TRUNCATE ON staff FOR EACH ROW EXECUTE FUNCTION store();
> ERROR 42809
CREATE TRIGGER e INSTEAD OF INSERT ON staff EXECUTE FUNCTION store();
> ERROR 0A000
CREATE TRIGGER e INSTEAD OF UPDATE OF team ON staff FOR EACH ROW EXECUTE FUNCTION store();
> ERROR 0A000
CREATE TRIGGER e INSTEAD OF INSERT ON staff FOR EACH ROW WHEN (NEW.id > 0) EXECUTE FUNCTION store();
> ERROR 0A000
START TRANSACTION; CREATE TRIGGER e BEFORE INSERT ON staff EXECUTE FUNCTION store(); ROLLBACK;
> START TRANSACTION
> CREATE TRIGGER
> ROLLBACK
CREATE TRIGGER store INSTEAD OF INSERT ON staff FOR EACH ROW EXECUTE FUNCTION store();
> CREATE TRIGGER
INSERT INTO staff (team) VALUES ('red'), ('none'), ('blue') RETURNING *; SELECT line FROM lines() ORDER BY i;
> id: integer | team: character varying | grade: integer | code: integer
> 1 | red | 3 | NULL
> 2 | blue | 3 | NULL
> INSERT 0 2
> line: text
> staff store INSTEAD OF ROW INSERT (,red,3,) 0
> staff store INSTEAD OF ROW INSERT (,none,3,) 1
> staff store INSTEAD OF ROW INSERT (,blue,3,) 1
INSERT INTO staff (team) VALUES ('yellow');
> ERROR 22001
INSERT INTO staff (team, grade) VALUES ('red', 0);
> ERROR 23514
UPDATE staff SET grade = 1;
> ERROR 55000
START TRANSACTION; INSERT INTO staff (team) VALUES ('none') ON CONFLICT DO NOTHING; ROLLBACK;
> START TRANSACTION
> INSERT 0 0
> ROLLBACK
SELECT is_updatable::text, is_trigger_updatable::text, is_trigger_insertable_into::text, pg_relation_is_updatable('staff'::regclass, true),
    pg_relation_is_updatable('staff'::regclass, false) FROM information_schema.views WHERE table_name = 'staff';
> is_updatable: text | is_trigger_updatable: text | is_trigger_insertable_into: text | pg_relation_is_updatable: integer | pg_relation_is_updatable: integer
> NO | NO | YES | 8 | 0
CREATE OR REPLACE TRIGGER store INSTEAD OF INSERT OR UPDATE OR DELETE ON staff FOR EACH ROW EXECUTE FUNCTION store();
> CREATE TRIGGER
CREATE TRIGGER first INSTEAD OF UPDATE ON staff FOR EACH ROW EXECUTE FUNCTION pass();
> CREATE TRIGGER
SELECT tgname, tgtype, relhastriggers, pg_get_triggerdef(g.oid), pg_column_is_updatable(c.oid, 4::int2, true)
    FROM pg_trigger g JOIN pg_class c ON c.oid = tgrelid WHERE relname = 'staff' ORDER BY 1;
> tgname: name | tgtype: smallint | relhastriggers: boolean | pg_get_triggerdef: text | pg_column_is_updatable: boolean
> first | 81 | t | CREATE TRIGGER first INSTEAD OF UPDATE ON public.staff FOR EACH ROW EXECUTE FUNCTION pass() | t
> store | 93 | t | CREATE TRIGGER store INSTEAD OF INSERT OR DELETE OR UPDATE ON public.staff FOR EACH ROW EXECUTE FUNCTION store() | t
SELECT trigger_name::text, action_timing::text, action_order::int FROM information_schema.triggers WHERE event_manipulation = 'UPDATE' ORDER BY 1;
> trigger_name: text | action_timing: text | action_order: integer
> first | INSTEAD OF | 1
> store | INSTEAD OF | 2
-- The statement does not see the rows that its trigger writes.
INSERT INTO staff (team, grade) SELECT team, grade + 1 FROM staff ORDER BY id; DELETE FROM log;
> INSERT 0 2
> DELETE 2
UPDATE staff s SET grade = grade + v.n FROM (VALUES (1, 5)) v (id, n) WHERE s.id = v.id RETURNING s.*, v.n; SELECT line FROM lines() ORDER BY i;
> id: integer | team: character varying | grade: integer | code: integer | n: integer
> 1 | red | 8 | -1 | 5
> UPDATE 1
> line: text
> staff store INSTEAD OF ROW UPDATE (1,red,3,10) (1,red,8,-1) 4
UPDATE staff SET team = 'none' WHERE id = 2; DELETE FROM staff WHERE code = 20 RETURNING staff::text; SELECT line FROM lines() ORDER BY i;
> UPDATE 0
> staff: text
> (2,blue,3,20)
> DELETE 1
> line: text
> staff store INSTEAD OF ROW UPDATE (2,blue,3,20) (2,none,3,-1) 4
> staff store INSTEAD OF ROW DELETE (2,blue,3,20) 4
WITH gone AS (DELETE FROM staff WHERE id > 2 RETURNING id), unread AS (INSERT INTO staff (team) VALUES ('blue')) SELECT count(*) FROM (TABLE gone LIMIT 1) g;
> count: bigint
> 1
TABLE staff ORDER BY id;
> id: integer | team: character varying | grade: integer | code: integer
> 1 | red | 8 | 10
> 5 | blue | 3 | 50
-- A simple view writes through the triggers of its source, and through its own for the kinds that it has.
CREATE VIEW seniors AS SELECT id AS number, team, grade FROM staff WHERE grade > 5 WITH CHECK OPTION; DELETE FROM log;
> CREATE VIEW
> DELETE 3
INSERT INTO seniors (team, grade) VALUES ('red', 2);
> ERROR 44000
UPDATE seniors SET grade = 9 RETURNING *; SELECT line FROM lines() ORDER BY i; SELECT pg_relation_is_updatable('seniors'::regclass, true);
> number: integer | team: character varying | grade: integer
> 1 | red | 9
> UPDATE 1
> line: text
> staff store INSTEAD OF ROW UPDATE (1,red,8,10) (1,red,9,-1) 2
> pg_relation_is_updatable: integer
> 28
CREATE VIEW coded AS SELECT id AS code, name FROM teams; CREATE TRIGGER pass INSTEAD OF INSERT ON coded FOR EACH ROW EXECUTE FUNCTION pass();
> CREATE VIEW
> CREATE TRIGGER
INSERT INTO coded VALUES (3, 'green') RETURNING *; UPDATE coded SET name = 'pink' WHERE code = 1; TABLE teams ORDER BY id;
> code: integer | name: character varying
> -1 | green
> INSERT 0 1
> UPDATE 1
> id: integer | name: character varying
> 1 | pink
> 2 | blue
CREATE VIEW nowhere AS SELECT 1 AS code; CREATE TRIGGER pass INSTEAD OF INSERT OR UPDATE ON nowhere FOR EACH ROW EXECUTE FUNCTION pass();
> CREATE VIEW
> CREATE TRIGGER
INSERT INTO nowhere DEFAULT VALUES RETURNING *;
> code: integer
> -1
> INSERT 0 1
UPDATE nowhere SET code = 2 RETURNING *;
> code: integer
> -1
> UPDATE 1
-- The triggers follow their view and their function.
CREATE OR REPLACE VIEW coded AS SELECT id AS code, name, 0 AS more FROM teams; ALTER VIEW coded RENAME TO named;
> CREATE VIEW
> ALTER VIEW
ALTER TRIGGER pass ON named RENAME TO minus; INSERT INTO named VALUES (3, 'green', 1) RETURNING *;
> ALTER TRIGGER
> code: integer | name: character varying | more: integer
> -1 | green | 1
> INSERT 0 1
CREATE OR REPLACE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.code := -2; RETURN NEW; END';
> CREATE FUNCTION
INSERT INTO named VALUES (3) RETURNING code;
> code: integer
> -2
> INSERT 0 1
ALTER TABLE named DISABLE TRIGGER minus;
> ERROR 42809
DROP FUNCTION pass;
> ERROR 2BP01
DROP FUNCTION pass CASCADE; INSERT INTO named VALUES (3) RETURNING code;
> DROP FUNCTION
> code: integer
> 3
> INSERT 0 1
DROP TRIGGER store ON staff; DELETE FROM staff;
> ERROR 55000
DROP VIEW staff CASCADE; DROP FUNCTION store; SELECT count(*) FROM pg_trigger WHERE NOT tgisinternal;
> DROP VIEW
> DROP FUNCTION
> count: bigint
> 0
