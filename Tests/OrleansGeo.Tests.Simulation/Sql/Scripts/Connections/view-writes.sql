-- Writes through views.
CREATE TABLE t (id int PRIMARY KEY, name text DEFAULT 'none', n int DEFAULT 5 CHECK (n < 1000), u int UNIQUE) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
CREATE VIEW v (key, amount, label) AS SELECT x.i, n, name, n * 2 AS twice, (SELECT count(*) FROM t WHERE id < i) FROM t x (i) WHERE n > 0;
> CREATE VIEW
CREATE VIEW w AS SELECT label, key, twice, amount FROM v WHERE twice < 100 ORDER BY label;
> CREATE VIEW
INSERT INTO v VALUES (1, 1, 'one'), (2, -2, 'hidden') RETURNING *;
> key: integer | amount: integer | label: text | twice: integer | count: bigint
> 1 | 1 | one | 2 | 0
> 2 | -2 | hidden | -4 | 0
> INSERT 0 2
INSERT INTO v VALUES (3, DEFAULT);
> INSERT 0 1
INSERT INTO w (key, amount) SELECT 4, 60 RETURNING public.w.*;
> label: text | key: integer | twice: integer | amount: integer
> none | 4 | 120 | 60
> INSERT 0 1
INSERT INTO v VALUES (5, 1, 'x', 2);
> ERROR 0A000
INSERT INTO v (id) VALUES (5);
> ERROR 42703
UPDATE w SET twice = 1;
> ERROR 0A000
UPDATE w SET amount = twice + 1 RETURNING key > 0;
> ?column?: boolean
> t
> t
> UPDATE 2
UPDATE v SET label = 'changed' WHERE key = 2;
> UPDATE 0
UPDATE v AS x SET (label, amount) = (DEFAULT, -t.n) FROM t WHERE t.id = 2 AND x.count = 0 RETURNING x.*, t.id;
> key: integer | amount: integer | label: text | twice: integer | count: bigint | id: integer
> 1 | 2 | NULL | 4 | 0 | 2
> UPDATE 1
INSERT INTO v VALUES (2, 7) ON CONFLICT (key) DO UPDATE SET amount = v.amount + excluded.twice RETURNING key, twice;
> key: integer | twice: integer
> 2 | 24
> INSERT 0 1
INSERT INTO w VALUES ('again', 1) ON CONFLICT DO NOTHING;
> INSERT 0 0
WITH gone AS (DELETE FROM w WHERE key > 2 RETURNING *) INSERT INTO v SELECT key + 10, twice FROM gone;
> INSERT 0 1
ALTER TABLE t RENAME n TO m;
> ALTER TABLE
ALTER TABLE t ADD n int;
> ALTER TABLE
UPDATE v SET amount = amount + 1 WHERE key = 1;
> UPDATE 1
SELECT * FROM t ORDER BY 1;
> id: integer | name: text | m: integer | u: integer | n: integer
> 1 | NULL | 3 | NULL | NULL
> 2 | hidden | 12 | NULL | NULL
> 4 | none | 60 | NULL | NULL
> 13 | none | 22 | NULL | NULL
MERGE INTO v USING t ON id = key WHEN MATCHED THEN DELETE;
> ERROR 0A000
-- Check options.
CREATE VIEW own AS SELECT * FROM v WHERE amount < 50 WITH LOCAL CHECK OPTION;
> CREATE VIEW
CREATE VIEW every AS SELECT * FROM v WHERE amount < 50 WITH CHECK OPTION;
> CREATE VIEW
CREATE VIEW above AS SELECT * FROM own WHERE amount <> 7;
> CREATE VIEW
INSERT INTO own VALUES (20, -1);
> INSERT 0 1
INSERT INTO own VALUES (21, 50);
> ERROR 44000
INSERT INTO own VALUES (21, NULL);
> ERROR 44000
INSERT INTO every VALUES (21, 1), (22, -1);
> ERROR 44000
INSERT INTO above VALUES (23, 7);
> INSERT 0 1
INSERT INTO above VALUES (24, 70);
> ERROR 44000
UPDATE every SET amount = 0 WHERE key = 1;
> ERROR 44000
UPDATE every SET amount = 0 WHERE key = 99;
> UPDATE 0
UPDATE every SET amount = 2 WHERE key = 1;
> UPDATE 1
INSERT INTO every VALUES (1, 99) ON CONFLICT DO NOTHING;
> INSERT 0 0
INSERT INTO every VALUES (1, 1) ON CONFLICT (key) DO UPDATE SET amount = 99;
> ERROR 44000
WITH unread AS (INSERT INTO every VALUES (25, 99)) SELECT 1;
> ERROR 44000
SELECT id, m FROM t ORDER BY 1;
> id: integer | m: integer
> 1 | 2
> 2 | 12
> 4 | 60
> 13 | 22
> 20 | -1
> 23 | 7
SELECT relname, reloptions, check_option::text FROM pg_class JOIN information_schema.views ON table_name = relname
WHERE table_schema = 'public' ORDER BY 1;
> relname: name | reloptions: text[] | check_option: text
> above | NULL | NONE
> every | {check_option=cascaded} | CASCADED
> own | {check_option=local} | LOCAL
> v | NULL | NONE
> w | NULL | NONE
-- Other views.
CREATE VIEW counted AS SELECT count(*) FROM t;
> CREATE VIEW
CREATE VIEW some_rows AS SELECT id FROM t LIMIT 1;
> CREATE VIEW
CREATE VIEW computed AS SELECT id + 1 AS next FROM t;
> CREATE VIEW
CREATE VIEW doubled AS SELECT id, id AS again FROM t;
> CREATE VIEW
CREATE VIEW wrong AS SELECT DISTINCT id FROM t WITH CHECK OPTION;
> ERROR 0A000
DELETE FROM counted;
> ERROR 55000
UPDATE some_rows SET id = 1;
> ERROR 55000
INSERT INTO computed DEFAULT VALUES;
> ERROR 55000
INSERT INTO doubled VALUES (30, 31);
> ERROR 42601
DELETE FROM computed WHERE next = 2 RETURNING *;
> next: integer
> 2
> DELETE 1
SELECT pg_relation_is_updatable('computed', false), pg_relation_is_updatable('w', false), pg_relation_is_updatable('counted', false);
> pg_relation_is_updatable: integer | pg_relation_is_updatable: integer | pg_relation_is_updatable: integer
> 16 | 28 | 0
