-- A table without a key keeps the order in which its rows were inserted.
CREATE TABLE steps (n int, note text DEFAULT 'x');
> CREATE TABLE
INSERT INTO steps VALUES (9);
> INSERT 0 1
INSERT INTO steps VALUES (3), (7), (1), (8);
> INSERT 0 4
INSERT INTO steps SELECT generate_series(30, 21, -1);
> INSERT 0 10
BEGIN; INSERT INTO steps VALUES (5); INSERT INTO steps VALUES (2); SELECT string_agg(n::text, ' ') FROM steps;
COMMIT;
> BEGIN
> INSERT 0 1
> INSERT 0 1
> string_agg: text
> 9 3 7 1 8 30 29 28 27 26 25 24 23 22 21 5 2
> COMMIT
DO $$ BEGIN FOR i IN REVERSE 45..41 LOOP INSERT INTO steps VALUES (i); END LOOP; END $$;
> DO
MERGE INTO steps USING (VALUES (52), (51), (53)) AS given (n) ON false WHEN NOT MATCHED THEN INSERT VALUES (given.n);
> MERGE 3
SELECT string_agg(n::text, ' ') FROM steps;
> string_agg: text
> 9 3 7 1 8 30 29 28 27 26 25 24 23 22 21 5 2 45 44 43 42 41 52 51 53
CREATE TABLE sorted AS SELECT n FROM steps ORDER BY n DESC;
> SELECT 25
SELECT string_agg(n::text, ' ') FROM sorted;
> string_agg: text
> 53 52 51 45 44 43 42 41 30 29 28 27 26 25 24 23 22 21 9 8 7 5 3 2 1
ALTER TABLE steps ALTER n TYPE text;
> ALTER TABLE
INSERT INTO steps VALUES ('last');
> INSERT 0 1
ALTER TABLE steps ADD COLUMN id serial PRIMARY KEY;
> ALTER TABLE
SELECT string_agg(id || ':' || n, ' ' ORDER BY id) FROM steps;
> string_agg: text
> 1:9 2:3 3:7 4:1 5:8 6:30 7:29 8:28 9:27 10:26 11:25 12:24 13:23 14:22 15:21 16:5 17:2 18:45 19:44 20:43 21:42 22:41 23:52 24:51 25:53 26:last

-- So does one that loses its key.
ALTER TABLE steps DROP COLUMN id;
> ALTER TABLE
INSERT INTO steps VALUES ('later');
> INSERT 0 1
ALTER TABLE steps ADD COLUMN place int GENERATED ALWAYS AS IDENTITY;
> ALTER TABLE
SELECT string_agg(place || ':' || n, ' ' ORDER BY place) FROM steps;
> string_agg: text
> 1:9 2:3 3:7 4:1 5:8 6:30 7:29 8:28 9:27 10:26 11:25 12:24 13:23 14:22 15:21 16:5 17:2 18:45 19:44 20:43 21:42 22:41 23:52 24:51 25:53 26:last 27:later
