-- Comments on the checks of a domain, and on a database.
CREATE DOMAIN code AS text CONSTRAINT short CHECK (length(VALUE) < 4) CONSTRAINT upper CHECK (VALUE = upper(VALUE));
> CREATE DOMAIN
CREATE TABLE domain (c code CONSTRAINT filled CHECK (c <> ''));
> CREATE TABLE
COMMENT ON CONSTRAINT short ON DOMAIN code IS 'three letters';
> COMMENT
COMMENT ON CONSTRAINT upper ON DOMAIN public.code IS 'capitals';
> COMMENT
COMMENT ON CONSTRAINT filled ON domain IS 'of a table';
> COMMENT
COMMENT ON CONSTRAINT missing ON DOMAIN code IS 'x';
> ERROR 42704
COMMENT ON CONSTRAINT short ON DOMAIN missing IS 'x';
> ERROR 42704
START TRANSACTION; COMMENT ON CONSTRAINT short ON DOMAIN code IS 'undone'; ROLLBACK;
> START TRANSACTION
> COMMENT
> ROLLBACK
ALTER DOMAIN code RENAME CONSTRAINT short TO brief; ALTER DOMAIN code SET DEFAULT 'A'; ALTER DOMAIN code RENAME TO tag;
> ALTER DOMAIN
> ALTER DOMAIN
> ALTER DOMAIN
SELECT conname, obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE conname IN ('brief', 'upper', 'filled') ORDER BY 1;
> conname: name | obj_description: text
> brief | three letters
> filled | of a table
> upper | capitals
COMMENT ON CONSTRAINT upper ON DOMAIN tag IS NULL;
> COMMENT
ALTER DOMAIN tag DROP CONSTRAINT brief; ALTER DOMAIN tag ADD CONSTRAINT brief CHECK (length(VALUE) < 5);
> ALTER DOMAIN
> ALTER DOMAIN
SELECT conname, description FROM pg_constraint c JOIN pg_description d ON d.objoid = c.oid ORDER BY 1;
> conname: name | description: text
> filled | of a table

CREATE DATABASE commented;
> CREATE DATABASE
COMMENT ON DATABASE commented IS 'first';
> COMMENT
START TRANSACTION; COMMENT ON DATABASE commented IS 'undone'; ROLLBACK;
> START TRANSACTION
> COMMENT
> ROLLBACK
SELECT shobj_description(oid, 'pg_database'), shobj_description(oid, 'pg_authid'), obj_description(oid, 'pg_database')
FROM pg_database WHERE datname = 'commented';
> shobj_description: text | shobj_description: text | obj_description: text
> first | NULL | NULL
START TRANSACTION; COMMENT ON DATABASE commented IS 'second'; ALTER DATABASE commented RESET ALL; COMMIT;
> START TRANSACTION
> COMMENT
> ALTER DATABASE
> COMMIT
SELECT classoid::regclass, description FROM pg_shdescription JOIN pg_database d ON d.oid = objoid WHERE datname = 'commented';
> classoid: regclass | description: text
> pg_database | second
SELECT count(*) FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE datname = 'commented';
> count: bigint
> 0
COMMENT ON DATABASE commented IS '';
> COMMENT
SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'commented';
> shobj_description: text
> NULL
COMMENT ON DATABASE missing IS 'x';
> COMMENT
DROP DATABASE commented;
> DROP DATABASE
