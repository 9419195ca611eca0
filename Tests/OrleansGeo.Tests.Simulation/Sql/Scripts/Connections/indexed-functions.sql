-- Indexes that call functions of the database.
CREATE TABLE parcels (id int PRIMARY KEY, label jsonb, stage varchar(10), grams int);
> CREATE TABLE
INSERT INTO parcels VALUES (1, '{"to": {"zip": "101"}}', 'packed', 5), (2, '{}', 'gone', NULL), (3, '{"to": {"zip": "303"}}', 'gone', 8);
> INSERT 0 3
CREATE FUNCTION zip_of(label jsonb) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT label -> 'to' ->> 'zip'; $$;
> CREATE FUNCTION
CREATE FUNCTION waits(text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$ SELECT $1 = 'packed' OR $1 = 'sorted' $$;
> CREATE FUNCTION
CREATE FUNCTION share(a numeric, b int) RETURNS int LANGUAGE sql IMMUTABLE STRICT AS 'SELECT coalesce(share.a, 0) / $2';
> CREATE FUNCTION
CREATE FUNCTION share(a text, b int) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT left(a, b)';
> CREATE FUNCTION
CREATE FUNCTION moving(a int) RETURNS int LANGUAGE sql STABLE AS 'SELECT a + extract(day FROM now())';
> CREATE FUNCTION
CREATE FUNCTION steady(a int) RETURNS int LANGUAGE sql STABLE AS 'SELECT -a';
> CREATE FUNCTION
CREATE UNIQUE INDEX ON parcels (zip_of(label)) WHERE zip_of(label) IS NOT NULL;
> CREATE INDEX
CREATE INDEX waiting ON parcels ((1)) WHERE waits(stage);
> CREATE INDEX
CREATE UNIQUE INDEX halves ON parcels ((2 * share(share(grams + 1, 1), 2)), public.share(stage, 1));
> CREATE INDEX
CREATE INDEX ON parcels (steady(grams));
> CREATE INDEX
CREATE INDEX ON parcels (moving(grams));
> ERROR 42P17
CREATE INDEX ON parcels (zip_of(grams));
> ERROR 42883
CREATE INDEX ON parcels (zip_of(absent));
> ERROR 42703
SELECT indexname FROM pg_indexes WHERE tablename = 'parcels' ORDER BY 1;
> indexname: name
> halves
> parcels_pkey
> parcels_steady_idx
> parcels_zip_of_idx
> waiting
SELECT DISTINCT objid::regclass::text AS user_of, refobjid::regprocedure::text AS used FROM pg_depend
WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_proc'::regclass ORDER BY 1, 2;
> user_of: text | used: text
> halves | share(numeric,integer)
> halves | share(text,integer)
> parcels_steady_idx | steady(integer)
> parcels_zip_of_idx | zip_of(jsonb)
> waiting | waits(text)
SELECT id, zip_of(label), waits(stage), share(grams, 2), share(stage, 3) FROM parcels ORDER BY id;
> id: integer | zip_of: text | waits: boolean | share: integer | share: text
> 1 | 101 | t | 3 | pac
> 2 | NULL | f | NULL | gon
> 3 | 303 | f | 4 | gon
SELECT id FROM parcels WHERE zip_of(label) = '303';
> id: integer
> 3
SELECT id FROM parcels WHERE waits(stage);
> id: integer
> 1
SELECT waits(stage), count(*) FROM parcels GROUP BY waits(stage) ORDER BY 1;
> waits: boolean | count: bigint
> f | 2
> t | 1
SELECT share(grams, id - 1) FROM parcels WHERE id = 1;
> ERROR 22012
INSERT INTO parcels VALUES (4, '{"to": {"zip": "101"}}', 'lost', 1);
> ERROR 23505
INSERT INTO parcels VALUES (4, '{}', 'picked', 4);
> ERROR 23505
INSERT INTO parcels VALUES (4, '{}', 'gone', NULL);
> INSERT 0 1
INSERT INTO parcels VALUES (5, '{"to": {"zip": "101"}}', 'lost', 1)
ON CONFLICT (zip_of(label)) WHERE zip_of(label) IS NOT NULL DO UPDATE SET stage = 'sorted' RETURNING id, waits(stage);
> id: integer | waits: boolean
> 1 | t
> INSERT 0 1
-- The index needs its functions, also after changes of its table, and in a copy.
CREATE OR REPLACE FUNCTION waits(text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$ SELECT $1 = 'packed' OR $1 = 'sorted' $$;
> CREATE FUNCTION
ALTER TABLE parcels RENAME stage TO step;
> ALTER TABLE
ALTER TABLE parcels ALTER id TYPE text;
> ALTER TABLE
SELECT id FROM parcels WHERE waits(step);
> id: text
> 1
DROP FUNCTION waits;
> ERROR 2BP01
CREATE TABLE returns (LIKE parcels INCLUDING INDEXES);
> CREATE TABLE
DROP INDEX waiting;
> DROP INDEX
DROP FUNCTION waits;
> ERROR 2BP01
DROP TABLE returns;
> DROP TABLE
DROP FUNCTION waits;
> DROP FUNCTION
ALTER TABLE parcels DROP label;
> ALTER TABLE
DROP FUNCTION zip_of;
> DROP FUNCTION
BEGIN;
DROP INDEX halves;
DROP FUNCTION share(text, int);
COMMIT;
> BEGIN
> DROP INDEX
> DROP FUNCTION
> COMMIT
CREATE SCHEMA depot;
> CREATE SCHEMA
BEGIN;
CREATE FUNCTION depot.low(t text) RETURNS text IMMUTABLE RETURN lower(t);
CREATE TABLE depot.bins (name text);
CREATE INDEX ON depot.bins (depot.low(name));
COMMIT;
> BEGIN
> CREATE FUNCTION
> CREATE TABLE
> CREATE INDEX
> COMMIT
DROP FUNCTION depot.low;
> ERROR 2BP01
DROP SCHEMA depot CASCADE;
> DROP SCHEMA
