-- MERGE from and into temporary tables, as libraries for bulk writes use it.
CREATE TABLE stock (id serial PRIMARY KEY, code text NOT NULL UNIQUE, cups int NOT NULL DEFAULT 0 CHECK (cups >= 0));
> CREATE TABLE
INSERT INTO stock (code, cups) VALUES ('tea', 1), ('mate', 2), ('chai', 3);
> INSERT 0 3
START TRANSACTION; CREATE TEMP TABLE incoming ON COMMIT DROP AS SELECT code, cups FROM stock LIMIT 0;
> START TRANSACTION
INSERT INTO incoming VALUES ('tea', 5), ('mate', -2), ('mocha', 7);
> INSERT 0 3
MERGE INTO stock s USING incoming i ON s.code = i.code WHEN MATCHED AND s.cups + i.cups = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET cups = s.cups + i.cups WHEN NOT MATCHED THEN INSERT (code, cups) VALUES (i.code, i.cups);
> MERGE 3
COMMIT;
> COMMIT
SELECT *, to_regclass('incoming') FROM stock ORDER BY id;
> id: integer | code: text | cups: integer | to_regclass: regclass
> 1 | tea | 6 | NULL
> 3 | chai | 3 | NULL
> 4 | mocha | 7 | NULL
CREATE TEMP TABLE incoming (LIKE stock) ON COMMIT DELETE ROWS;
> CREATE TABLE
START TRANSACTION; INSERT INTO incoming (id, code, cups) SELECT n, 'blend ' || n, n FROM generate_series(1, 1500) n;
> START TRANSACTION
> INSERT 0 1500
MERGE INTO stock s USING incoming i ON s.code = i.code WHEN NOT MATCHED THEN INSERT (code, cups) VALUES (i.code, i.cups);
> MERGE 1500
COMMIT;
> COMMIT
START TRANSACTION; INSERT INTO incoming VALUES (1, 'tea', 0), (2, 'tea', 0);
> START TRANSACTION
> INSERT 0 2
MERGE INTO stock s USING incoming i ON s.code = i.code WHEN MATCHED THEN UPDATE SET cups = i.id;
> ERROR 21000
SELECT count(*), sum(cups), max(id), (SELECT count(*) FROM incoming) FROM stock;
> count: bigint | sum: bigint | max: integer | count: bigint
> 1503 | 1125766 | 1504 | 0
MERGE INTO incoming i USING stock s ON s.id = i.id WHEN NOT MATCHED AND s.id < 5 THEN INSERT VALUES (s.*);
> MERGE 3
SELECT count(*) FROM incoming;
> count: bigint
> 0
MERGE INTO stock s USING (VALUES ('tea')) d (code) ON s.code = d.code WHEN MATCHED THEN UPDATE SET cups = cups + 1;
> MERGE 1
CREATE TEMP TABLE stock AS SELECT * FROM stock WHERE id < 5;
> SELECT 3
MERGE INTO stock s USING (VALUES ('tea')) d (code) ON s.code = d.code WHEN MATCHED THEN UPDATE SET cups = cups + 1;
> MERGE 1
MERGE INTO public.stock p USING pg_temp.stock t ON p.id = t.id WHEN MATCHED AND p.cups <> t.cups THEN UPDATE SET cups = 100 * p.cups + t.cups;
> MERGE 1
DISCARD TEMP;
> DISCARD TEMP
MERGE INTO stock s USING (VALUES ('tea')) d (code) ON s.code = d.code WHEN MATCHED THEN UPDATE SET cups = cups + 1;
> MERGE 1
SELECT * FROM stock WHERE id < 5 ORDER BY id;
> id: integer | code: text | cups: integer
> 1 | tea | 709
> 3 | chai | 3
> 4 | mocha | 7
