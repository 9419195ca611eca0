-- A literal beside json is a string.
CREATE TABLE notes (id int PRIMARY KEY, body json);
> CREATE TABLE
INSERT INTO notes VALUES (1, '{"b": 2,  "a": [1]}');
> INSERT 0 1
SELECT '7' || (body -> 'b') AS a, 'body: ' || body AS b, body || '{"c": 3}' AS c, body || NULL AS d, to_json(id) || '!' AS e FROM notes;
> a: text | b: text | c: text | d: text | e: text
> 72 | body: {"b": 2,  "a": [1]} | {"b": 2,  "a": [1]}{"c": 3} | NULL | 1!
CREATE FUNCTION extended(j json) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT j || '2' $$;
> CREATE FUNCTION
SELECT extended(body) AS line FROM notes;
> line: text
> {"b": 2,  "a": [1]}2
PREPARE joined AS SELECT $1 || body AS line FROM notes;
> PREPARE
EXECUTE joined('[]');
> line: text
> []{"b": 2,  "a": [1]}
CREATE VIEW lines AS SELECT body || ';' AS line FROM notes;
> CREATE VIEW
SELECT * FROM lines;
> line: text
> {"b": 2,  "a": [1]};
ALTER TABLE notes ADD COLUMN line text;
> ALTER TABLE
ALTER TABLE notes ALTER line TYPE varchar USING '1' || (body -> 'b');
> ALTER TABLE
SELECT line FROM notes;
> line: character varying
> 12

-- A view of whole rows needs none of their columns.
CREATE TABLE staff (id int PRIMARY KEY, name text, pager text, room int);
> CREATE TABLE
INSERT INTO staff VALUES (1, 'Ada', '555', 4);
> INSERT 0 1
CREATE VIEW cards AS SELECT to_jsonb(staff) AS card, row_to_json(staff.*)::text AS plain FROM staff WHERE id > 0;
> CREATE VIEW
CREATE VIEW all_cards AS SELECT json_agg(s)::text AS list FROM staff s;
> CREATE VIEW
ALTER TABLE staff DROP COLUMN pager;
> ALTER TABLE
ALTER TABLE staff ALTER room TYPE text;
> ALTER TABLE
ALTER TABLE staff RENAME name TO title;
> ALTER TABLE
ALTER TABLE staff ADD COLUMN card int;
> ALTER TABLE
SELECT * FROM cards, all_cards;
> card: jsonb | plain: text | list: text
> {"id": 1, "card": null, "room": "4", "title": "Ada"} | {"id":1,"title":"Ada","room":"4","card":null} | [{"id":1,"title":"Ada","room":"4","card":null}]
ALTER TABLE staff DROP COLUMN id;
> ERROR 2BP01
DROP TABLE staff;
> ERROR 2BP01

-- The tables of pg_catalog come first, unless the search path names that schema.
CREATE TABLE pg_namespace (nspname text);
> CREATE TABLE
INSERT INTO public.pg_namespace VALUES ('mine');
> INSERT 0 1
SELECT count(*) FROM pg_namespace WHERE nspname = 'mine';
> count: bigint
> 0
SELECT 'pg_namespace'::regclass::oid::int AS found, 'public.pg_namespace'::regclass::text AS mine,
    pg_table_is_visible('public.pg_namespace'::regclass);
> found: integer | mine: text | pg_table_is_visible: boolean
> 2615 | public.pg_namespace | f
SET search_path = public, pg_catalog;
> SET
SELECT nspname FROM pg_namespace;
> nspname: text
> mine
RESET search_path;
> RESET
DROP TABLE public.pg_namespace;
> DROP TABLE

-- Checks and indexes keep their casts when a column gets another type.
CREATE TABLE prices (id int PRIMARY KEY, price numeric CHECK (price / 2 > 0), weight float8, parts int,
    sold timestamp CHECK (sold >= '2024-01-01 10:00'));
> CREATE TABLE
CREATE UNIQUE INDEX ON prices ((weight / parts));
> CREATE INDEX
ALTER TABLE prices ALTER price TYPE int, ALTER weight TYPE bigint, ALTER sold TYPE date;
> ALTER TABLE
INSERT INTO prices VALUES (1, 1, 4, 2), (2, 1, 5, 2);
> INSERT 0 2
INSERT INTO prices VALUES (3, 1, 10, 4);
> ERROR 23505
INSERT INTO prices (id, sold) VALUES (4, '2024-01-01');
> ERROR 23514

-- A long number keeps the zeros of its former scale.
CREATE TABLE amounts (id int PRIMARY KEY, amount numeric(60, 30));
> CREATE TABLE
INSERT INTO amounts VALUES (1, 1.5), (2, 12345678901234567890123456789.5), (3, 0);
> INSERT 0 3
ALTER TABLE amounts ALTER amount TYPE numeric;
> ALTER TABLE
SELECT amount::text FROM amounts ORDER BY id;
> amount: text
> 1.500000000000000000000000000000
> 12345678901234567890123456789.500000000000000000000000000000
> 0.000000000000000000000000000000

-- Foreign keys act in the order of their own age, also after a rewrite of their tables.
CREATE TABLE owners (id int PRIMARY KEY);
> CREATE TABLE
CREATE TABLE cars (id int PRIMARY KEY, owner int, seats int);
> CREATE TABLE
CREATE TABLE trips (id int PRIMARY KEY, owner int, length int);
> CREATE TABLE
CREATE TABLE receipts (car int REFERENCES cars, trip int REFERENCES trips ON DELETE CASCADE);
> CREATE TABLE
ALTER TABLE trips ADD FOREIGN KEY (owner) REFERENCES owners ON DELETE CASCADE;
> ALTER TABLE
ALTER TABLE cars ADD CONSTRAINT owned FOREIGN KEY (owner) REFERENCES owners ON DELETE CASCADE;
> ALTER TABLE
INSERT INTO owners VALUES (1), (2), (3);
> INSERT 0 3
INSERT INTO cars SELECT id, id FROM owners;
> INSERT 0 3
INSERT INTO trips SELECT id, id FROM owners;
> INSERT 0 3
INSERT INTO receipts SELECT id, id FROM owners;
> INSERT 0 3
DELETE FROM owners WHERE id = 1;
> DELETE 1
ALTER TABLE trips ALTER length TYPE text;
> ALTER TABLE
DELETE FROM owners WHERE id = 2;
> DELETE 1
ALTER TABLE trips DROP CONSTRAINT trips_owner_fkey, ADD FOREIGN KEY (owner) REFERENCES owners ON DELETE CASCADE;
> ALTER TABLE
DELETE FROM owners WHERE id = 3;
> ERROR 23503
