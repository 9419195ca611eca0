-- The name of a type as a function.
CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE DOMAIN code AS varchar(3);
> CREATE TYPE
> CREATE DOMAIN
> CREATE DOMAIN
CREATE TABLE t (id serial PRIMARY KEY, word text CHECK (mood(word) >= 'sad'), m mood DEFAULT mood('ok'));
> CREATE TABLE
INSERT INTO t (word) VALUES ('sad'), ('ok');
> INSERT 0 2
SELECT mood('ok'), public.mood(word), mood(m), positive(id), positive('7'), code(id), code('abcd'), mood(NULL) FROM t ORDER BY id;
> mood: mood | mood: mood | mood: mood | positive: integer | positive: integer | code: character varying | code: character varying | mood: mood
> ok | sad | ok | 1 | 7 | 1 | abc | NULL
> ok | ok | ok | 2 | 7 | 2 | abc | NULL
SELECT * FROM mood('sad');
> mood: mood
> sad
SELECT mood('wild');
> ERROR 22P02
SELECT positive(0);
> ERROR 23514
SELECT positive(1.5);
> ERROR 42883
SELECT mood(1);
> ERROR 42883
SELECT mood('ok', 'sad');
> ERROR 42883
SELECT mood(DISTINCT 'ok');
> ERROR 42809
INSERT INTO t (word) VALUES ('wild');
> ERROR 22P02
CREATE VIEW v AS SELECT id, mood('ok'), mood(word) = m AS same FROM t;
> CREATE VIEW
UPDATE t SET word = 'ok'; ALTER TYPE mood RENAME VALUE 'sad' TO 'low'; UPDATE t SET word = 'low' WHERE id = 1;
> UPDATE 2
> ALTER TYPE
> UPDATE 1
ALTER TYPE mood RENAME TO feeling;
> ALTER TYPE
SELECT * FROM v ORDER BY id;
> id: integer | mood: feeling | same: boolean
> 1 | ok | f
> 2 | ok | t
CREATE FUNCTION feeling(text) RETURNS int LANGUAGE sql AS 'SELECT 1';
> CREATE FUNCTION
SELECT v.*, feeling(word) FROM v JOIN t USING (id) ORDER BY id;
> id: integer | mood: feeling | same: boolean | feeling: integer
> 1 | ok | f | 1
> 2 | ok | t | 1
DROP TYPE feeling;
> ERROR 2BP01
DROP VIEW v; DROP FUNCTION feeling;
> DROP VIEW
> DROP FUNCTION

-- A type with the name of an index, in both orders.
CREATE INDEX by_word ON t (word); CREATE TYPE by_word AS ENUM ('a'); CREATE DOMAIN t_pkey AS int;
> CREATE INDEX
> CREATE TYPE
> CREATE DOMAIN
CREATE INDEX feeling ON t (m); ALTER TABLE t ADD CONSTRAINT positive UNIQUE (word);
> CREATE INDEX
> ALTER TABLE
SELECT 'a'::by_word, 'by_word'::regclass, 1::t_pkey, 'ok'::feeling, 'feeling'::regclass;
> by_word: by_word | regclass: regclass | t_pkey: integer | feeling: feeling | regclass: regclass
> a | by_word | 1 | ok | feeling
COMMENT ON INDEX by_word IS 'index'; COMMENT ON TYPE by_word IS 'type';
> COMMENT
> COMMENT
SELECT obj_description('by_word'::regclass, 'pg_class'), obj_description('by_word'::regtype, 'pg_type');
> obj_description: text | obj_description: text
> index | type
DROP TABLE by_word;
> ERROR 42809
DROP INDEX feeling; ALTER INDEX by_word RENAME TO code; DROP DOMAIN t_pkey;
> DROP INDEX
> ALTER INDEX
> DROP DOMAIN
SELECT 'a'::by_word, 'ok'::feeling, indexname FROM pg_indexes WHERE tablename = 't' ORDER BY 3;
> by_word: by_word | feeling: feeling | indexname: name
> a | ok | code
> a | ok | positive
> a | ok | t_pkey

-- A type with the name of a sequence.
CREATE SEQUENCE size; CREATE TYPE size AS ENUM ('small', 'big'); CREATE DOMAIN t_id_seq AS size DEFAULT 'big';
> CREATE SEQUENCE
> CREATE TYPE
> CREATE DOMAIN
CREATE TYPE size AS ENUM ('again');
> ERROR 42710
CREATE TABLE boxes (n bigint DEFAULT nextval('size'), s size, d t_id_seq);
> CREATE TABLE
CREATE FUNCTION first(size) RETURNS size LANGUAGE sql AS 'SELECT enum_first($1)';
> CREATE FUNCTION
CREATE VIEW small AS SELECT n, last_value FROM boxes, size WHERE s = 'small'::size;
> CREATE VIEW
INSERT INTO boxes (s) VALUES ('small') RETURNING *, first(s), pg_typeof(d);
> n: bigint | s: size | d: size | first: size | pg_typeof: regtype
> 1 | small | big | small | t_id_seq
> INSERT 0 1
ALTER TYPE size ADD VALUE 'tiny' BEFORE 'small'; COMMENT ON TYPE size IS 'a type'; ALTER SEQUENCE t_id_seq INCREMENT 10;
> ALTER TYPE
> COMMENT
> ALTER SEQUENCE
SELECT *, first('big'), nextval('t_id_seq'), obj_description('size'::regtype, 'pg_type') FROM small;
> n: bigint | last_value: bigint | first: size | nextval: bigint | obj_description: text
> 1 | 1 | tiny | 13 | a type
SELECT typname, typtype FROM pg_type WHERE typname LIKE '%size%' OR typname LIKE 't\_id%' ORDER BY 1;
> typname: name | typtype: "char"
> _size | b
> size | e
> t_id_seq | d
DROP TYPE size;
> ERROR 2BP01
ALTER TYPE size RENAME TO volume; ALTER TYPE volume RENAME VALUE 'small' TO 'little'; ALTER TYPE volume RENAME TO size;
> ALTER TYPE
> ALTER TYPE
> ALTER TYPE
SELECT *, first('little'), pg_get_function_result('first'::regproc) FROM small;
> n: bigint | last_value: bigint | first: size | pg_get_function_result: text
> 1 | 1 | tiny | size
DROP VIEW small; DROP SEQUENCE size CASCADE;
> DROP VIEW
> DROP SEQUENCE
CREATE TABLE size (n int);
> ERROR 42710
CREATE SCHEMA other; ALTER TYPE size SET SCHEMA other;
> CREATE SCHEMA
> ALTER TYPE
SELECT s, pg_typeof(s), first(s) FROM boxes;
> s: other.size | pg_typeof: regtype | first: other.size
> little | other.size | tiny
DROP TYPE other.size CASCADE;
> DROP TYPE
SELECT * FROM boxes;
> n: bigint
> 1

-- No table can take the name of a type, also if a sequence had that name first.
CREATE SEQUENCE shared; CREATE TYPE shared AS ENUM ('a'); DROP SEQUENCE shared; CREATE TYPE single AS ENUM ('a');
> CREATE SEQUENCE
> CREATE TYPE
> DROP SEQUENCE
> CREATE TYPE
CREATE TABLE renamed (n int); CREATE SCHEMA apart; CREATE TABLE apart.shared (n int);
> CREATE TABLE
> CREATE SCHEMA
> CREATE TABLE
ALTER TABLE renamed RENAME TO shared;
> ERROR 42710
ALTER TABLE renamed RENAME TO single;
> ERROR 42710
ALTER TABLE apart.shared SET SCHEMA public;
> ERROR 42710
