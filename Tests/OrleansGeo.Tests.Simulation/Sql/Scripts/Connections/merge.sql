-- MERGE with foreign keys, localities, parameters and transactions.
CREATE TABLE lists (id int PRIMARY KEY, name text UNIQUE) LOCALITY GLOBAL;
> CREATE TABLE
CREATE TABLE items (id int PRIMARY KEY, list int REFERENCES lists ON DELETE CASCADE ON UPDATE CASCADE, n numeric(5,1) DEFAULT 0, code text UNIQUE) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
CREATE TABLE pins (id serial PRIMARY KEY, item int REFERENCES items DEFERRABLE, up int REFERENCES pins);
> CREATE TABLE
MERGE INTO lists USING generate_series(1, 4) n ON id = n WHEN NOT MATCHED THEN INSERT VALUES (n, 'list ' || n);
> MERGE 4
MERGE INTO items i USING lists l ON i.list = l.id WHEN NOT MATCHED THEN INSERT (id, list, code) VALUES (10 * id, id, name);
> MERGE 4
MERGE INTO items USING (SELECT 50 AS k) s ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, 9);
> ERROR 23503
MERGE INTO items USING (SELECT 10 AS k) s ON id = k WHEN MATCHED THEN UPDATE SET list = 9;
> ERROR 23503
MERGE INTO items USING (SELECT 50 AS k) s ON id = k WHEN NOT MATCHED THEN INSERT (id, code) VALUES (k, 'list 1');
> ERROR 23505
MERGE INTO pins USING (VALUES (30, 2), (30, 1)) s (item, up) ON false WHEN NOT MATCHED THEN INSERT (item, up) VALUES (item, up);
> MERGE 2
MERGE INTO lists USING (VALUES (1), (2), (5)) s (k) ON id = k WHEN MATCHED AND k = 1 THEN DELETE WHEN MATCHED THEN UPDATE SET id = 6 WHEN NOT MATCHED THEN INSERT VALUES (k);
> MERGE 3
MERGE INTO lists USING (VALUES (3)) s (k) ON id = k WHEN MATCHED THEN DELETE;
> ERROR 23503
BEGIN; SET CONSTRAINTS ALL DEFERRED; MERGE INTO items USING (VALUES (30)) s (k) ON id = k WHEN MATCHED THEN DELETE; MERGE INTO items USING (VALUES (30)) s (k) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k, 5);
COMMIT;
> BEGIN
> SET CONSTRAINTS
> MERGE 1
> MERGE 1
> COMMIT
SELECT id, list, n, code FROM items ORDER BY id;
> id: integer | list: integer | n: numeric | code: text
> 20 | 6 | 0.0 | list 2
> 30 | 5 | 0.0 | NULL
> 40 | 4 | 0.0 | list 4
PREPARE put AS MERGE INTO items USING (SELECT $1::int AS k) s ON id = k WHEN MATCHED AND $2 THEN DELETE WHEN MATCHED THEN UPDATE SET n = $3 WHEN NOT MATCHED AND $3 > 0 THEN INSERT (id, n, code) VALUES (k, $3, $4);
> PREPARE
EXECUTE put (7, false, 0.25, 'a'); EXECUTE put (20, false, 1.26, NULL); EXECUTE put (8, false, -1, NULL); EXECUTE put (9, true, 1, 'b'); EXECUTE put (9, true, 1, 'b');
> MERGE 1
> MERGE 1
> MERGE 0
> MERGE 1
> MERGE 1
-- These statements share a plan.
MERGE INTO items USING (VALUES (7, '1')) s (k, t) ON id = k WHEN MATCHED AND n < 5 THEN UPDATE SET n = n + 5, code = t WHEN NOT MATCHED THEN INSERT VALUES (k, NULL, '2.55', '2.55');
> MERGE 1
MERGE INTO items USING (VALUES (7, '2')) s (k, t) ON id = k WHEN MATCHED AND n < 5 THEN UPDATE SET n = n + 5, code = t WHEN NOT MATCHED THEN INSERT VALUES (k, NULL, '2.55', '2.55');
> MERGE 0
MERGE INTO items USING (VALUES (8, '3')) s (k, t) ON id = k WHEN MATCHED AND n < 6 THEN UPDATE SET n = n + 6, code = t WHEN NOT MATCHED THEN INSERT VALUES (k, NULL, '3.55', '3.55');
> MERGE 1
MERGE INTO items USING (VALUES (8, '4')) s (k, t) ON id = k WHEN MATCHED AND n < 7 THEN UPDATE SET n = n + 7, code = t WHEN NOT MATCHED THEN INSERT VALUES (k, NULL, 'x', 'x');
> ERROR 22P02
BEGIN; SAVEPOINT s; EXECUTE put (7, true, 0, NULL); ROLLBACK TO s; EXECUTE put (11, false, 1, NULL); EXECUTE put (11, false, 2, NULL);
COMMIT;
> BEGIN
> SAVEPOINT
> MERGE 1
> ROLLBACK
> MERGE 1
> MERGE 1
> COMMIT
DO $$ BEGIN MERGE INTO items USING lists ON list = lists.id WHEN MATCHED THEN UPDATE SET code = name; END $$;
> DO
SELECT id, list, n, code FROM items ORDER BY id;
> id: integer | list: integer | n: numeric | code: text
> 7 | NULL | 5.3 | 1
> 8 | NULL | 3.6 | 3.55
> 11 | NULL | 2.0 | NULL
> 20 | 6 | 1.3 | list 2
> 30 | 5 | 0.0 | NULL
> 40 | 4 | 0.0 | list 4
-- A parent that is deleted loses its children, although its key is inserted again.
MERGE INTO lists USING (VALUES (4), (9)) s (k) ON id = k WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (4, 'again');
> MERGE 2
SELECT id, list FROM items WHERE list IS NOT NULL ORDER BY id;
> id: integer | list: integer
> 20 | 6
> 30 | 5
BEGIN READ ONLY;
MERGE INTO items USING lists ON false WHEN MATCHED THEN DELETE;
ROLLBACK;
> ERROR 25006
-- More rows than one step of the store has.
MERGE INTO pins USING generate_series(101, 700) k ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k);
> MERGE 600
MERGE INTO pins p USING (SELECT id + 300 AS k FROM pins WHERE id > 100) s ON id = k WHEN MATCHED AND k % 2 = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET up = k - 300 WHEN NOT MATCHED THEN INSERT VALUES (k, 7);
> MERGE 600
SELECT count(*), sum(id), sum(item), sum(up) FROM pins;
> count: bigint | sum: bigint | sum: bigint | sum: bigint
> 752 | 412803 | 2160 | 37503
