-- Enums and domains in the temporary schema.
CREATE TYPE mood AS ENUM ('permanent');
> CREATE TYPE
CREATE TYPE pg_temp.mood AS ENUM ('sad', 'ok');
> CREATE TYPE
CREATE TYPE pg_temp.mood AS ENUM ('again');
> ERROR 42710
CREATE DOMAIN pg_temp.good AS mood DEFAULT 'ok' CHECK (VALUE > 'sad');
> CREATE DOMAIN
SELECT 'ok'::mood, 'ok'::pg_temp.mood, 'permanent'::public.mood::text, pg_typeof('ok'::good), enum_range(NULL::mood), '{sad}'::mood[];
> mood: mood | mood: mood | text: text | pg_typeof: regtype | enum_range: mood[] | mood: mood[]
> ok | ok | permanent | good | {sad,ok} | {sad}
SELECT 'sad'::good;
> ERROR 23514
CREATE TEMP TABLE days (m mood PRIMARY KEY, g good, word text CHECK (word::mood IS NOT NULL OR word IS NULL));
> CREATE TABLE
CREATE FUNCTION pg_temp.worst(mood) RETURNS mood LANGUAGE sql AS 'SELECT enum_first($1)';
> CREATE FUNCTION
INSERT INTO days (m) VALUES ('ok'), ('sad');
> INSERT 0 2
INSERT INTO days VALUES ('ok', 'sad');
> ERROR 23514
ALTER TYPE mood ADD VALUE 'happy';
> ALTER TYPE
ALTER TYPE mood RENAME VALUE 'ok' TO 'fine';
> ALTER TYPE
ALTER DOMAIN good ADD CHECK (VALUE > 'fine');
> ERROR 23514
START TRANSACTION; ALTER TYPE mood RENAME TO undone; ROLLBACK;
> START TRANSACTION
> ALTER TYPE
> ROLLBACK
INSERT INTO days VALUES ('happy', 'happy', 'fine');
> INSERT 0 1
SELECT *, pg_temp.worst(m) FROM days ORDER BY m;
> m: mood | g: mood | word: text | worst: mood
> sad | fine | NULL | sad
> fine | fine | NULL | sad
> happy | happy | fine | sad
PREPARE above (mood) AS SELECT m FROM days WHERE m > $1 ORDER BY m; EXECUTE above ('sad'); DEALLOCATE above;
> PREPARE
> m: mood
> fine
> happy
> DEALLOCATE
COMMENT ON TYPE mood IS 'temporary';
> COMMENT
SELECT typname, typtype, obj_description(oid, 'pg_type'), pg_type_is_visible(oid) FROM pg_type
WHERE typnamespace = pg_my_temp_schema() AND typname IN ('mood', 'good') ORDER BY 1;
> typname: name | typtype: "char" | obj_description: text | pg_type_is_visible: boolean
> good | d | NULL | t
> mood | e | temporary | t
SELECT attname, format_type(atttypid, NULL) FROM pg_attribute WHERE attrelid = 'days'::regclass AND attnum > 0 ORDER BY attnum;
> attname: name | format_type: text
> m | mood
> g | good
> word | text
DROP TYPE mood;
> ERROR 2BP01
DROP DOMAIN good CASCADE;
> DROP DOMAIN
SELECT * FROM days ORDER BY m;
> m: mood | word: text
> sad | NULL
> fine | NULL
> happy | fine

-- As for a temporary function, nothing permanent can use it.
-- refused: 0A000
START TRANSACTION; CREATE TABLE kept (m mood); ROLLBACK;
> START TRANSACTION
> CREATE TABLE
> ROLLBACK
DISCARD TEMP;
> DISCARD TEMP
SELECT 'permanent'::mood::text;
> text: text
> permanent
SELECT 'sad'::mood;
> ERROR 22P02
