-- Advisory locks of one session. An unlock shows whether, and how often, the session has a lock.
SELECT pg_advisory_unlock(1), pg_advisory_unlock_all();
> pg_advisory_unlock: boolean | pg_advisory_unlock_all: void
> f | ''
SELECT pg_advisory_lock(1), pg_advisory_lock(1), pg_try_advisory_lock(1), pg_advisory_lock_shared(1), pg_try_advisory_lock_shared(1);
> pg_advisory_lock: void | pg_advisory_lock: void | pg_try_advisory_lock: boolean | pg_advisory_lock_shared: void | pg_try_advisory_lock_shared: boolean
> '' | '' | t | '' | t
SELECT pg_advisory_unlock(1), pg_advisory_unlock_shared(1) FROM generate_series(1, 4);
> pg_advisory_unlock: boolean | pg_advisory_unlock_shared: boolean
> f | f
> t | f
> t | t
> t | t
-- Two integers never name the lock of a bigint.
SELECT pg_advisory_lock(0, 1), pg_try_advisory_lock(-1, -1), pg_advisory_lock_shared(2147483647, -2147483648);
> pg_advisory_lock: void | pg_try_advisory_lock: boolean | pg_advisory_lock_shared: void
> '' | t | ''
SELECT pg_advisory_unlock(1), pg_advisory_unlock(-1), pg_advisory_unlock(1, 0), pg_advisory_unlock(0, 1), pg_advisory_unlock(-1, -1);
> pg_advisory_unlock: boolean | pg_advisory_unlock: boolean | pg_advisory_unlock: boolean | pg_advisory_unlock: boolean | pg_advisory_unlock: boolean
> f | f | f | t | t
SELECT pg_advisory_unlock(2147483647, -2147483648), pg_advisory_unlock_shared(2147483647, -2147483648);
> pg_advisory_unlock: boolean | pg_advisory_unlock_shared: boolean
> f | t
SELECT pg_advisory_lock(NULL), pg_try_advisory_lock(1, NULL), pg_advisory_unlock(NULL::bigint), pg_advisory_lock('7') IS NULL;
> pg_advisory_lock: void | pg_try_advisory_lock: boolean | pg_advisory_unlock: boolean | ?column?: boolean
> NULL | NULL | NULL | f
SELECT pg_advisory_unlock(7::smallint), pg_typeof(pg_advisory_xact_lock(1)), pg_advisory_xact_lock_shared(1, 2)::text = '';
> pg_advisory_unlock: boolean | pg_typeof: regtype | ?column?: boolean
> t | void | t
SELECT * FROM pg_try_advisory_lock(-9223372036854775807);
> pg_try_advisory_lock: boolean
> t
SELECT pg_advisory_unlock_all();
> pg_advisory_unlock_all: void
> ''
SELECT pg_advisory_unlock(-9223372036854775807);
> pg_advisory_unlock: boolean
> f
SELECT pg_advisory_lock(1.5);
> ERROR 42883
SELECT pg_advisory_lock(1::bigint, 2);
> ERROR 42883
SELECT pg_advisory_lock('x');
> ERROR 22P02
-- Locks of the session ignore rollbacks, and no unlock releases a lock of the transaction.
SELECT pg_advisory_lock(2);
> pg_advisory_lock: void
> ''
BEGIN;
SELECT pg_advisory_lock(1), pg_advisory_unlock(2), pg_try_advisory_xact_lock(3), pg_advisory_unlock(3);
ROLLBACK;
> BEGIN
> pg_advisory_lock: void | pg_advisory_unlock: boolean | pg_try_advisory_xact_lock: boolean | pg_advisory_unlock: boolean
> '' | t | t | f
> ROLLBACK
SELECT pg_advisory_unlock(1), pg_advisory_unlock(2), pg_advisory_unlock(3);
> pg_advisory_unlock: boolean | pg_advisory_unlock: boolean | pg_advisory_unlock: boolean
> t | f | f
SELECT pg_advisory_lock(n), 1 / (2 - n) FROM generate_series(1, 3) n;
> ERROR 22012
SELECT pg_advisory_unlock(n) FROM generate_series(1, 3) n;
> pg_advisory_unlock: boolean
> f
> t
> t
BEGIN READ ONLY;
SELECT pg_try_advisory_lock(1), pg_try_advisory_xact_lock_shared(1);
COMMIT;
> BEGIN
> pg_try_advisory_lock: boolean | pg_try_advisory_xact_lock_shared: boolean
> t | t
> COMMIT
RESET ALL;
> RESET
SELECT pg_advisory_lock(1), pg_advisory_unlock(1);
> pg_advisory_lock: void | pg_advisory_unlock: boolean
> '' | t
DISCARD ALL;
> DISCARD ALL
SELECT pg_advisory_unlock(1);
> pg_advisory_unlock: boolean
> f
-- Only the rows that a statement needs are locked.
CREATE TABLE jobs (id int PRIMARY KEY, state text);
> CREATE TABLE
INSERT INTO jobs SELECT n, 'new' FROM generate_series(1, 6) n;
> INSERT 0 6
SELECT pg_try_advisory_lock(id) FROM jobs LIMIT 1;
> pg_try_advisory_lock: boolean
> t
SELECT id FROM jobs WHERE pg_advisory_unlock(id);
> id: integer
> 1
SELECT id, pg_advisory_lock(id) FROM jobs ORDER BY -id LIMIT 2 OFFSET 1;
> id: integer | pg_advisory_lock: void
> 5 | ''
> 4 | ''
SELECT id FROM jobs WHERE pg_advisory_unlock(id);
> id: integer
> 4
> 5
> 6
SELECT id FROM jobs WHERE CASE WHEN id % 2 = 0 THEN pg_try_advisory_lock(id) END LIMIT 2;
> id: integer
> 2
> 4
SELECT id FROM jobs WHERE pg_advisory_unlock(id);
> id: integer
> 2
> 4
WITH free AS MATERIALIZED (SELECT id FROM jobs ORDER BY id DESC) SELECT id FROM free WHERE pg_try_advisory_lock(id) LIMIT 1;
> id: integer
> 6
SELECT id FROM jobs WHERE pg_advisory_unlock(id);
> id: integer
> 6
WITH RECURSIVE walk AS (SELECT 0 AS id, false AS locked UNION ALL SELECT j.id, j.id > 2 AND pg_try_advisory_lock(j.id) FROM walk, LATERAL (SELECT id FROM jobs WHERE id > walk.id ORDER BY id LIMIT 1) j) SELECT id FROM walk WHERE locked LIMIT 1;
> id: integer
> 3
SELECT id FROM jobs WHERE pg_advisory_unlock(id);
> id: integer
> 3
UPDATE jobs SET state = 'taken' WHERE id IN (SELECT id FROM jobs WHERE pg_try_advisory_lock(id) ORDER BY id LIMIT 6) RETURNING id;
> id: integer
> 1
> 2
> 3
> 4
> 5
> 6
> UPDATE 6
DELETE FROM jobs WHERE id > 4 RETURNING id, pg_advisory_unlock(id);
> id: integer | pg_advisory_unlock: boolean
> 5 | t
> 6 | t
> DELETE 2
SELECT count(*) FILTER (WHERE pg_advisory_unlock(n)) FROM generate_series(1, 6) n;
> count: bigint
> 4
-- The transaction is on another node than the connection.
BEGIN;
UPDATE jobs SET state = 'done' WHERE id = 1;
SELECT pg_advisory_lock(id), pg_try_advisory_xact_lock(id) FROM jobs WHERE id < 3;
COMMIT;
> BEGIN
> UPDATE 1
> pg_advisory_lock: void | pg_try_advisory_xact_lock: boolean
> '' | t
> '' | t
> COMMIT
SELECT id FROM jobs WHERE pg_advisory_unlock(id) ORDER BY id;
> id: integer
> 1
> 2
DO $$ BEGIN PERFORM pg_advisory_xact_lock(1); IF pg_try_advisory_lock(2) THEN CREATE TABLE made (); END IF; END $$;
> DO
SELECT pg_advisory_unlock(1), pg_advisory_unlock(2), count(*) FROM made;
> pg_advisory_unlock: boolean | pg_advisory_unlock: boolean | count: bigint
> f | t | 0
SELECT tablename FROM pg_tables WHERE schemaname = 'public' AND tablename LIKE '%lock%';
> tablename: name
-- Applications make their keys from texts.
SELECT hashtext(left('migrations of äpplication 42', n)), hashtextextended(left('migrations of äpplication 42', n), n - 3) FROM generate_series(0, 28) n;
> hashtext: integer | hashtextextended: bigint
> -106632355 | -7404413639850751737
> -1477818771 | -243987137913634625
> -1537331349 | -5931484313451931719
> -1542429637 | -8763647226297984937
> -1733464470 | -6722835966985354915
> -1736813312 | 4621277914436513579
> -1887107268 | -8332801346495472028
> -2020417166 | -7044504397074733443
> -831144490 | 7224117553473633750
> 1091518322 | 7297815281756451001
> 1174695301 | -4210876573543654892
> 1457026494 | -6456402553507595222
> 1669577727 | 4796849263865882032
> 1820701467 | -8877928242865814252
> 1922143469 | -3490580791707982386
> 1941916531 | 3205721467316328211
> 2101340378 | -6924129554616109693
> 2106906716 | -3702811131085961677
> 2113478090 | 4190523493507113519
> 331260518 | -6132126226279743133
> 433558363 | 3479386127004695565
> 468754018 | 3632494459781507601
> 491204800 | 7562906043313147917
> 654933815 | -7515549282713250517
> 768893285 | -4527158586220690604
> 898731674 | -6190760084028011498
> 930192210 | 1986134963538196733
> 95033455 | 7071289893512649221
> 964907434 | 686512859670975950
SELECT hashtext('a'::varchar), hashtext(NULL), pg_try_advisory_xact_lock(hashtext('a'), hashtext('b'));
> hashtext: integer | hashtext: integer | pg_try_advisory_xact_lock: boolean
> 1075015857 | NULL | t

-- The condition of a join takes locks only for the pairs that the query needs.
SELECT pg_advisory_unlock_all();
> pg_advisory_unlock_all: void
> ''
CREATE TABLE keys (id int PRIMARY KEY); INSERT INTO keys SELECT generate_series(1, 9);
> CREATE TABLE
> INSERT 0 9
CREATE VIEW held_keys AS SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid();
> CREATE VIEW
SELECT count(*) FROM (SELECT FROM keys a JOIN keys b ON b.id = a.id + 1 AND pg_try_advisory_lock(a.id + b.id) LIMIT 2) s;
> count: bigint
> 2
SELECT count(*) FROM held_keys; SELECT pg_advisory_unlock_all();
> count: bigint
> 2
> pg_advisory_unlock_all: void
> ''
SELECT count(id) FROM (SELECT b.id FROM keys a LEFT JOIN keys b ON b.id = a.id AND pg_try_advisory_lock(a.id + b.id) LIMIT 3) s;
> count: bigint
> 3
SELECT count(*) FROM held_keys; SELECT pg_advisory_unlock_all();
> count: bigint
> 3
> pg_advisory_unlock_all: void
> ''
SELECT count(*) FROM (SELECT FROM keys a FULL JOIN keys b ON b.id = a.id AND pg_try_advisory_lock(a.id + b.id) LIMIT 4) s;
> count: bigint
> 4
SELECT count(*) FROM held_keys; SELECT pg_advisory_unlock_all();
> count: bigint
> 4
> pg_advisory_unlock_all: void
> ''
SELECT n, id FROM (VALUES (2), (30), (4)) v (n) LEFT JOIN keys ON id = n AND pg_try_advisory_lock(id + n);
> n: integer | id: integer
> 2 | 2
> 30 | NULL
> 4 | 4
TABLE held_keys; SELECT pg_advisory_unlock_all();
> objid: oid
> 4
> 8
> pg_advisory_unlock_all: void
> ''
MERGE INTO keys USING (VALUES (3), (30)) v (n) ON id = n AND pg_try_advisory_lock(id + n) WHEN MATCHED THEN DELETE;
> MERGE 1
TABLE held_keys; SELECT pg_advisory_unlock_all();
> objid: oid
> 6
> pg_advisory_unlock_all: void
> ''
