-- DO in the transactions of a session.
CREATE TABLE t (id serial PRIMARY KEY, n bigint);
> CREATE TABLE
BEGIN;
INSERT INTO t (n) VALUES (0);
SAVEPOINT before;
DO $$ BEGIN UPDATE t SET n = 7; CREATE TABLE u (); END $$;
ROLLBACK TO before;
DO $$ BEGIN UPDATE t SET n = lastval(); INSERT INTO t (n) VALUES (0); UPDATE t SET n = n + currval('t_id_seq') * 10; END $$;
SELECT lastval(), to_regclass('u');
COMMIT;
> BEGIN
> INSERT 0 1
> SAVEPOINT
> DO
> ROLLBACK
> DO
> lastval: bigint | to_regclass: regclass
> 2 | NULL
> COMMIT
SELECT id, n FROM t ORDER BY id;
> id: integer | n: bigint
> 1 | 21
> 2 | 20
BEGIN READ ONLY;
DO $$ BEGIN DELETE FROM t; END $$;
ROLLBACK;
> ERROR 25006
CREATE SCHEMA s;
> CREATE SCHEMA
SET search_path = s, public;
> SET
DO $$ BEGIN CREATE TABLE u AS SELECT count(*) FROM t; END $$;
> DO
TABLE s.u;
> count: bigint
> 2
