-- RENAME VALUE changes every object that has the label.
CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy');
> CREATE TYPE

-- Foreign keys: to another table, to the same table, and in a circle.
CREATE TABLE moods (m mood PRIMARY KEY, next mood REFERENCES moods, best int);
> CREATE TABLE
CREATE TABLE days (id int PRIMARY KEY, m mood REFERENCES moods ON UPDATE RESTRICT ON DELETE CASCADE);
> CREATE TABLE
ALTER TABLE moods ADD FOREIGN KEY (best) REFERENCES days ON DELETE SET NULL;
> ALTER TABLE
INSERT INTO moods VALUES ('ok', NULL), ('sad', 'ok'), ('happy', 'happy'); INSERT INTO days VALUES (1, 'ok'), (2, 'sad'), (3, NULL);
> INSERT 0 3
> INSERT 0 3
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
> ALTER TYPE
SELECT * FROM moods LEFT JOIN days USING (m) ORDER BY m;
> m: mood | next: mood | best: integer | id: integer
> sad | fine | NULL | 2
> fine | NULL | NULL | 1
> happy | happy | NULL | NULL
SELECT conname, convalidated FROM pg_constraint WHERE contype = 'f' ORDER BY 1;
> conname: name | convalidated: boolean
> days_m_fkey | t
> moods_best_fkey | t
> moods_next_fkey | t
INSERT INTO days VALUES (4, 'ok');
> ERROR 22P02
DELETE FROM moods WHERE m = 'fine';
> ERROR 23503
BEGIN;
INSERT INTO days VALUES (4, 'fine'); ALTER TYPE mood RENAME VALUE 'fine' TO 'ok'; INSERT INTO days VALUES (5, 'ok');
COMMIT;
> BEGIN
> INSERT 0 1
> ALTER TYPE
> INSERT 0 1
> COMMIT
START TRANSACTION; ALTER TYPE mood RENAME VALUE 'ok' TO 'undone'; ROLLBACK;
> START TRANSACTION
> ALTER TYPE
> ROLLBACK
SELECT * FROM days ORDER BY id;
> id: integer | m: mood
> 1 | ok
> 2 | sad
> 3 | NULL
> 4 | ok
> 5 | ok
DELETE FROM moods WHERE m <> 'happy'; SELECT * FROM days;
> DELETE 2
> id: integer | m: mood
> 3 | NULL
INSERT INTO days VALUES (6, 'ok');
> ERROR 23503
DROP TABLE days, moods;
> DROP TABLE

-- Domains, with their checks, their defaults and their columns.
CREATE DOMAIN good AS mood DEFAULT 'ok' CHECK (VALUE IN ('ok', 'happy')) CHECK (VALUE::text <> 'unknown');
> CREATE DOMAIN
CREATE DOMAIN calm AS good NOT NULL CONSTRAINT not_wild CHECK (VALUE::mood <= 'ok');
> CREATE DOMAIN
CREATE DOMAIN week AS mood[] DEFAULT '{ok,sad}' CHECK ('ok' = ANY (VALUE));
> CREATE DOMAIN
CREATE TABLE people (id int PRIMARY KEY, g good UNIQUE, c calm, w week, own good DEFAULT 'ok');
> CREATE TABLE
CREATE VIEW contented AS SELECT id, 'ok'::good AS g, 'ok' AS plain FROM people WHERE c::mood = 'ok';
> CREATE VIEW
INSERT INTO people (id) VALUES (1);
> INSERT 0 1
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
> ALTER TYPE
INSERT INTO people (id, g) VALUES (2, 'happy');
> INSERT 0 1
SELECT *, pg_typeof(c) FROM people ORDER BY id;
> id: integer | g: mood | c: mood | w: mood[] | own: mood | pg_typeof: regtype
> 1 | fine | fine | {fine,sad} | fine | calm
> 2 | happy | fine | {fine,sad} | fine | calm
SELECT * FROM contented ORDER BY id;
> id: integer | g: mood | plain: text
> 1 | fine | ok
> 2 | fine | ok
SELECT 'fine'::good, 'fine'::calm, '{fine}'::week;
> good: mood | calm: mood | week: mood[]
> fine | fine | {fine}
SELECT 'sad'::good;
> ERROR 23514
SELECT 'happy'::calm;
> ERROR 23514
SELECT '{sad}'::week;
> ERROR 23514
UPDATE people SET c = 'happy';
> ERROR 23514
SELECT typname, typdefaultbin IS NULL, pg_get_expr(typdefaultbin, 0) FROM pg_type WHERE typname IN ('good', 'week') ORDER BY 1;
> typname: name | ?column?: boolean | pg_get_expr: text
> good | f | ''fine'::mood'
> week | f | ''{fine,sad}'::mood[]'
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'good_check1';
> pg_get_constraintdef: text
> CHECK (((VALUE)::text <> 'unknown'::text))
ALTER TYPE mood RENAME VALUE 'fine' TO 'ok'; ALTER TYPE mood RENAME TO feeling; ALTER TYPE feeling RENAME TO mood;
> ALTER TYPE
> ALTER TYPE
> ALTER TYPE
INSERT INTO people (id, g) VALUES (3, NULL) RETURNING *;
> id: integer | g: mood | c: mood | w: mood[] | own: mood
> 3 | NULL | ok | {ok,sad} | ok
> INSERT 0 1
DROP VIEW contented; DROP TABLE people; DROP DOMAIN calm, good, week;
> DROP VIEW
> DROP TABLE
> DROP DOMAIN

-- Expressions of a table that has no column of the enum.
CREATE TABLE notes (id int PRIMARY KEY, state text CHECK (state::mood >= 'ok'), first text DEFAULT 'ok'::mood::text, n int);
> CREATE TABLE
CREATE UNIQUE INDEX by_mood ON notes ((CASE WHEN n > 0 THEN 'ok'::mood ELSE 'sad'::mood END));
> CREATE INDEX
INSERT INTO notes (id, state, n) VALUES (1, 'happy', 1);
> INSERT 0 1
CREATE TABLE marks (state text CHECK (state::mood <> 'ok')); INSERT INTO marks VALUES ('sad');
> CREATE TABLE
> INSERT 0 1
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
> ALTER TYPE
INSERT INTO notes (id, state, n) VALUES (2, 'fine', 2);
> ERROR 23505
INSERT INTO notes (id, state, n) VALUES (2, 'fine', 0) RETURNING *;
> id: integer | state: text | first: text | n: integer
> 2 | fine | fine | 0
> INSERT 0 1
UPDATE notes SET state = 'sad';
> ERROR 23514
INSERT INTO marks VALUES ('fine');
> ERROR 23514
INSERT INTO marks VALUES ('ok');
> ERROR 22P02
SELECT id FROM notes WHERE CASE WHEN n > 0 THEN 'fine'::mood ELSE 'sad'::mood END = 'fine';
> id: integer
> 1
DROP TABLE notes, marks;
> DROP TABLE

-- Defaults of parameters.
CREATE FUNCTION show(m mood DEFAULT 'fine', ms mood[] DEFAULT '{sad,fine}', t text DEFAULT 'fine') RETURNS text
  LANGUAGE sql AS $$SELECT m::text || ' ' || ms::text || ' ' || t$$;
> CREATE FUNCTION
CREATE FUNCTION untyped(t text DEFAULT 'fine'::mood::text) RETURNS text LANGUAGE sql AS 'SELECT t';
> CREATE FUNCTION
CREATE TABLE shown (id int, t text DEFAULT show());
> CREATE TABLE
ALTER TYPE mood RENAME VALUE 'fine' TO 'ok';
> ALTER TYPE
SELECT show(), untyped(), pg_get_function_arguments('show'::regproc);
> show: text | untyped: text | pg_get_function_arguments: text
> ok {sad,ok} fine | ok | m mood DEFAULT 'ok'::mood, ms mood[] DEFAULT '{sad,ok}'::mood[], t text DEFAULT 'fine'::text
INSERT INTO shown (id) VALUES (1) RETURNING t;
> t: text
> ok {sad,ok} fine
> INSERT 0 1
DROP TABLE shown; DROP FUNCTION show, untyped;
> DROP TABLE
> DROP FUNCTION

-- Conditions of triggers, also of a table without a column of the enum.
CREATE DOMAIN known AS mood; CREATE TABLE log (entry text); CREATE TABLE felt (id int PRIMARY KEY, m mood, k known);
> CREATE DOMAIN
> CREATE TABLE
> CREATE TABLE
CREATE TABLE said (word text);
> CREATE TABLE
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO log VALUES (TG_NAME); RETURN NULL; END';
> CREATE FUNCTION
CREATE TRIGGER of_enum AFTER INSERT OR UPDATE ON felt FOR EACH ROW WHEN (NEW.m = 'ok') EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER of_domain AFTER INSERT ON felt FOR EACH ROW WHEN (NEW.k::mood = 'ok'::known::mood) EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER of_cast AFTER INSERT ON said FOR EACH ROW WHEN (NEW.word::mood = 'ok') EXECUTE FUNCTION note();
> CREATE TRIGGER
CREATE TRIGGER of_text AFTER INSERT ON said FOR EACH ROW WHEN (NEW.word = 'ok') EXECUTE FUNCTION note();
> CREATE TRIGGER
INSERT INTO felt VALUES (1, 'ok', 'sad'); DELETE FROM log;
> INSERT 0 1
> DELETE 1
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'; ALTER TYPE mood RENAME VALUE 'sad' TO 'ok';
> ALTER TYPE
> ALTER TYPE
TABLE log;
> entry: text
INSERT INTO felt VALUES (2, 'fine', 'fine'), (3, 'ok', 'ok'); INSERT INTO said VALUES ('fine'), ('fine'), ('ok');
> INSERT 0 2
> INSERT 0 3
SELECT entry, count(*) FROM log GROUP BY 1 ORDER BY 1;
> entry: text | count: bigint
> of_cast | 2
> of_domain | 1
> of_enum | 1
> of_text | 1
SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE tgname = 'of_enum';
> pg_get_triggerdef: text
> CREATE TRIGGER of_enum AFTER INSERT OR UPDATE ON public.felt FOR EACH ROW WHEN ((new.m = 'fine'::mood)) EXECUTE FUNCTION note()

-- Rows that have a field of the enum or of a domain on it.
CREATE TYPE size AS ENUM ('small', 'large'); CREATE DOMAIN fit AS size;
> CREATE TYPE
> CREATE DOMAIN
CREATE TABLE boxes (word text CHECK (ROW(word::fit, 1)::text <> ''), made text DEFAULT ARRAY[ROW(ROW('small'::size), 1)]::text);
> CREATE TABLE
START TRANSACTION; ALTER TYPE size RENAME VALUE 'small' TO 'tiny'; ALTER TYPE size ADD VALUE 'huge'; COMMIT;
> START TRANSACTION
> ALTER TYPE
> ALTER TYPE
> COMMIT
INSERT INTO boxes (word) VALUES ('tiny'), ('huge') RETURNING *;
> word: text | made: text
> huge | {"(\"(tiny)\",1)"}
> tiny | {"(\"(tiny)\",1)"}
> INSERT 0 2
