-- Comments in transactions.
BEGIN;
CREATE SCHEMA s;
COMMENT ON SCHEMA s IS 'new';
CREATE TABLE s.t (n int);
COMMENT ON COLUMN s.t.n IS 'kept';
INSERT INTO s.t VALUES (1);
SAVEPOINT p;
COMMENT ON COLUMN s.t.n IS 'undone';
COMMENT ON SCHEMA s IS 'undone';
SELECT col_description('s.t'::regclass, 1), obj_description('s'::regnamespace);
ROLLBACK TO p;
COMMIT;
> BEGIN
> CREATE SCHEMA
> COMMENT
> CREATE TABLE
> COMMENT
> INSERT 0 1
> SAVEPOINT
> COMMENT
> COMMENT
> col_description: text | obj_description: text
> undone | undone
> ROLLBACK
> COMMIT
BEGIN;
COMMENT ON TABLE s.t IS 'undone';
ROLLBACK;
> BEGIN
> COMMENT
> ROLLBACK
SELECT description FROM pg_description WHERE objoid >= 16384;
> description: text
> kept
> new
BEGIN;
COMMENT ON SCHEMA s IS 'with rows';
COMMENT ON SCHEMA public IS 'first';
INSERT INTO s.t VALUES (2);
COMMIT;
> BEGIN
> COMMENT
> COMMENT
> INSERT 0 1
> COMMIT
SELECT obj_description('s'::regnamespace), obj_description('public'::regnamespace, 'pg_namespace'), count(*) FROM s.t;
> obj_description: text | obj_description: text | count: bigint
> with rows | first | 2
