-- PREPARE, and set_config.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE TABLE t (id int PRIMARY KEY, v text);
> CREATE TABLE
PREPARE put (int) AS INSERT INTO t VALUES ($1, $2) RETURNING v;
> PREPARE
PREPARE put AS SELECT 1;
> ERROR 42P05
PREPARE wrong AS SELECT missing FROM t;
> ERROR 42703
EXECUTE put (1, 'a'); EXECUTE put (1.6, upper('b')); EXECUTE put (3, NULL);
> v: text
> a
> INSERT 0 1
> v: text
> B
> INSERT 0 1
> v: text
> NULL
> INSERT 0 1
EXECUTE put (1, 'again');
> ERROR 23505
EXECUTE put (4);
> ERROR 42601
EXECUTE put (true, 'a');
> ERROR 42804
EXECUTE missing;
> ERROR 26000
BEGIN;
PREPARE get AS SELECT * FROM t WHERE id = ANY ($1) ORDER BY id;
ROLLBACK;
> BEGIN
> PREPARE
> ROLLBACK
EXECUTE get ('{1,2}');
> id: integer | v: text
> 1 | a
> 2 | B
BEGIN READ ONLY;
EXECUTE put (5, 'e');
ROLLBACK;
> ERROR 25006
ALTER TABLE t ADD n int;
> ALTER TABLE
EXECUTE get (ARRAY[1]);
> ERROR 0A000
DEALLOCATE get; PREPARE get AS SELECT count(*) FROM t; EXECUTE get;
> DEALLOCATE
> PREPARE
> count: bigint
> 3
DEALLOCATE ALL;
> DEALLOCATE ALL
EXECUTE get;
> ERROR 26000
SELECT set_config('app.tenant', 'a', false), set_config('lock_timeout', '2000', false);
> set_config: text | set_config: text
> a | 2s
SELECT set_config('app.tenant', current_setting('app.tenant') || 'b', false); SELECT current_setting('app.tenant');
> set_config: text
> ab
> current_setting: text
> ab
BEGIN;
SELECT set_config('app.tenant', 'local', true);
SHOW app.tenant;
COMMIT;
> BEGIN
> set_config: text
> local
> app.tenant: text
> local
> SHOW
> COMMIT
SHOW app.tenant;
> app.tenant: text
> ab
> SHOW
SELECT set_config('app.tenant', 'gone', true);
> set_config: text
> gone
SHOW app.tenant;
> app.tenant: text
> ab
> SHOW
BEGIN;
SELECT set_config('app.tenant', 'undone', false);
ROLLBACK;
> BEGIN
> set_config: text
> undone
> ROLLBACK
SHOW app.tenant;
> app.tenant: text
> ab
> SHOW
SELECT set_config('app.tenant', 'failed', false); SELECT 1 / 0;
> ERROR 22012
SHOW app.tenant;
> app.tenant: text
> ab
> SHOW
SELECT set_config('app.tenant', v, false) FROM t WHERE id = 2;
> set_config: text
> B
SHOW app.tenant;
> app.tenant: text
> B
> SHOW
SELECT set_config('app.tenant', 'never', false) FROM t WHERE id = 99;
> set_config: text
SHOW app.tenant;
> app.tenant: text
> B
> SHOW
SELECT set_config('unknown', 'a', false);
> ERROR 42704
SELECT set_config('lock_timeout', 'soon', false);
> ERROR 22023
-- refused: 0A000
SELECT set_config('app.tenant', 'c', true), current_setting('app.tenant');
> set_config: text | current_setting: text
> c | c
DO $$ BEGIN PERFORM set_config('app.tenant', v, true) FROM t; END $$;
> DO
SELECT pg_catalog.set_config('search_path', '', false); SELECT count(*) FROM public.t;
> set_config: text
> ''
> count: bigint
> 3
SELECT count(*) FROM t;
> ERROR 42P01
