-- Checks, defaults and generated columns call user-defined functions.
CREATE FUNCTION is_valid(mail text, shortest int DEFAULT 3) RETURNS boolean LANGUAGE plpgsql IMMUTABLE
    AS 'BEGIN RETURN length(mail) >= $2; END';
> CREATE FUNCTION
CREATE FUNCTION shout(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT upper($1)';
> CREATE FUNCTION
CREATE SEQUENCE numbers;
> CREATE SEQUENCE
CREATE FUNCTION new_code() RETURNS text LANGUAGE sql AS $$ SELECT 'c' || nextval('public.numbers') $$;
> CREATE FUNCTION
CREATE TABLE people (id int PRIMARY KEY, mail text CHECK (is_valid(mail, 3)), code text DEFAULT new_code(),
    loud text GENERATED ALWAYS AS (shout(mail)) STORED CHECK (loud <> 'ROOT'), author text DEFAULT current_user);
> CREATE TABLE
INSERT INTO people (id, mail) VALUES (1, 'ann'), (2, 'bob') RETURNING id, code, loud, author = current_user AS own;
> id: integer | code: text | loud: text | own: boolean
> 1 | c1 | ANN | t
> 2 | c2 | BOB | t
> INSERT 0 2
INSERT INTO people (id, mail, code) VALUES (3, 'x', '');
> ERROR 23514
INSERT INTO people (id, mail, code) VALUES (3, 'root', '');
> ERROR 23514
UPDATE people SET mail = 'y' WHERE id = 1;
> ERROR 23514
UPDATE people SET mail = 'anna', code = DEFAULT WHERE id = 1 RETURNING code, loud;
> code: text | loud: text
> c3 | ANNA
> UPDATE 1
INSERT INTO people (id, mail, code) VALUES (2, 'robert', '') ON CONFLICT (id) DO UPDATE SET mail = excluded.mail RETURNING code, loud;
> code: text | loud: text
> c2 | ROBERT
> INSERT 0 1
INSERT INTO people (id, mail, code) VALUES (2, 'robert', '') ON CONFLICT (id) DO UPDATE SET mail = 'z';
> ERROR 23514
MERGE INTO people USING (VALUES (2)) v (n) ON id = n WHEN MATCHED THEN UPDATE SET mail = 'z';
> ERROR 23514
MERGE INTO people USING (VALUES (4)) v (n) ON id = n WHEN NOT MATCHED THEN INSERT (id, mail) VALUES (n, 'dora');
> MERGE 1
SELECT id, mail, code, loud FROM people ORDER BY id;
> id: integer | mail: text | code: text | loud: text
> 1 | anna | c3 | ANNA
> 2 | robert | c2 | ROBERT
> 4 | dora | c4 | DORA
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'people'::regclass ORDER BY conname;
> pg_get_constraintdef: text
> CHECK ((loud <> 'ROOT'::text))
> CHECK (is_valid(mail, 3))
> PRIMARY KEY (id)
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'people'::regclass ORDER BY adnum;
> pg_get_expr: text
> new_code()
> shout(mail)
> CURRENT_USER
-- Existing rows are tested and filled.
ALTER TABLE people ADD CONSTRAINT long_mail CHECK (is_valid(mail, 5));
> ERROR 23514
ALTER TABLE people ADD CONSTRAINT long_mail CHECK (is_valid(mail, 4));
> ALTER TABLE
ALTER TABLE people ADD CHECK (is_valid(mail));
> ALTER TABLE
ALTER TABLE people ADD COLUMN invoice text DEFAULT 'INV-' || nextval('numbers');
> ALTER TABLE
ALTER TABLE people ADD COLUMN twice text GENERATED ALWAYS AS (shout(mail || mail)) STORED;
> ALTER TABLE
ALTER TABLE people ALTER code TYPE varchar(9) USING shout(code);
> ALTER TABLE
SELECT id, code, invoice, twice FROM people ORDER BY id;
> id: integer | code: character varying | invoice: text | twice: text
> 1 | C3 | INV-5 | ANNAANNA
> 2 | C2 | INV-6 | ROBERTROBERT
> 4 | C4 | INV-7 | DORADORA
-- Neither another search path nor a new overload changes the meaning.
CREATE SCHEMA other;
> CREATE SCHEMA
CREATE FUNCTION other.is_valid(text, int) RETURNS boolean LANGUAGE sql IMMUTABLE AS 'SELECT true';
> CREATE FUNCTION
SET search_path = other;
> SET
INSERT INTO public.people (id, mail, code, invoice) VALUES (5, 'x', '', '');
> ERROR 23514
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'long_mail';
> pg_get_constraintdef: text
> CHECK (public.is_valid(mail, 4))
RESET search_path;
> RESET
-- A new body counts at once.
CREATE OR REPLACE FUNCTION is_valid(mail text, shortest int DEFAULT 3) RETURNS boolean LANGUAGE sql IMMUTABLE
    AS $$ SELECT mail <> 'eve' $$;
> CREATE FUNCTION
INSERT INTO people (id, mail, code, invoice) VALUES (5, 'x', '', '');
> INSERT 0 1
INSERT INTO people (id, mail, code, invoice) VALUES (6, 'eve', '', '');
> ERROR 23514
-- Renames change only what is shown.
ALTER TABLE people RENAME mail TO "Address";
> ALTER TABLE
ALTER SEQUENCE numbers RENAME TO counter;
> ALTER SEQUENCE
INSERT INTO people (id, "Address", code) VALUES (7, 'fay', '') RETURNING loud, invoice;
> loud: text | invoice: text
> FAY | INV-8
> INSERT 0 1
SELECT pg_get_expr(adbin, adrelid, true) FROM pg_attrdef WHERE adrelid = 'people'::regclass AND adnum < 7 ORDER BY adnum;
> pg_get_expr: text
> new_code()
> shout("Address")
> CURRENT_USER
> ''INV-'::text || nextval('counter'::regclass)'
-- What a definition uses cannot be dropped, except with CASCADE.
DROP FUNCTION is_valid;
> ERROR 2BP01
DROP FUNCTION new_code;
> ERROR 2BP01
DROP FUNCTION shout;
> ERROR 2BP01
DROP SEQUENCE counter;
> ERROR 2BP01
BEGIN;
DROP FUNCTION is_valid CASCADE;
ROLLBACK;
> BEGIN
> DROP FUNCTION
> ROLLBACK
INSERT INTO people (id, "Address", code) VALUES (6, 'eve', '');
> ERROR 23514
DROP FUNCTION is_valid, new_code, shout CASCADE;
> DROP FUNCTION
DROP SEQUENCE counter CASCADE;
> DROP SEQUENCE
INSERT INTO people (id, "Address") VALUES (6, 'eve') RETURNING code, invoice;
> code: character varying | invoice: text
> NULL | NULL
> INSERT 0 1
SELECT attname FROM pg_attribute WHERE attrelid = 'people'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum;
> attname: name
> id
> Address
> code
> author
> invoice
-- Only results that never change are stored.
CREATE FUNCTION today() RETURNS date LANGUAGE plpgsql STABLE AS 'BEGIN RETURN current_date; END';
> CREATE FUNCTION
CREATE INDEX ON people ((today()));
> ERROR 42P17
ALTER TABLE people ADD COLUMN day date GENERATED ALWAYS AS (today()) STORED;
> ERROR 42P17
-- A check may read the clock, and other tables through a function.
CREATE TABLE limits (most int);
> CREATE TABLE
INSERT INTO limits VALUES (10);
> INSERT 0 1
CREATE FUNCTION most() RETURNS int LANGUAGE sql STABLE AS 'SELECT most FROM limits';
> CREATE FUNCTION
CREATE TABLE visits (id int PRIMARY KEY CHECK (id <= most()), day date CHECK (day <= current_date));
> CREATE TABLE
CREATE TABLE notes (visit int REFERENCES visits ON UPDATE CASCADE CHECK (visit < most()));
> CREATE TABLE
INSERT INTO visits VALUES (1, '2001-01-01');
> INSERT 0 1
INSERT INTO visits VALUES (2, '9001-01-01');
> ERROR 23514
INSERT INTO visits VALUES (11, NULL);
> ERROR 23514
INSERT INTO notes VALUES (1);
> INSERT 0 1
UPDATE visits SET id = 10;
> ERROR 23514
UPDATE visits SET id = 9;
> UPDATE 1
SELECT visit FROM notes;
> visit: integer
> 9
-- A constant default keeps its expression.
CREATE TABLE taxes (id int PRIMARY KEY, rate numeric(4, 2) DEFAULT 0.075, n int DEFAULT 1 + 1);
> CREATE TABLE
INSERT INTO taxes (id) VALUES (1) RETURNING rate;
> rate: numeric
> 0.08
> INSERT 0 1
ALTER TABLE taxes ALTER rate TYPE numeric(6, 4);
> ALTER TABLE
INSERT INTO taxes (id) VALUES (2) RETURNING rate;
> rate: numeric
> 0.0750
> INSERT 0 1
SELECT pg_get_expr(adbin, adrelid, true) FROM pg_attrdef WHERE adrelid = 'taxes'::regclass ORDER BY adnum;
> pg_get_expr: text
> 0.075
> 1 + 1
-- A check keeps its arithmetic when its column gets another type.
CREATE TABLE prices (b numeric CHECK (CASE WHEN b > 0 THEN b / 2 > 0 END), body json CHECK (body || '!' <> '1!'));
> CREATE TABLE
ALTER TABLE prices ALTER b TYPE int;
> ALTER TABLE
INSERT INTO prices VALUES (1, '2');
> INSERT 0 1
INSERT INTO prices VALUES (1, '1');
> ERROR 23514
-- Any enum or domain can be the type of a cast.
CREATE TYPE mood AS ENUM ('sad', 'ok');
> CREATE TYPE
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
> CREATE DOMAIN
CREATE TABLE days (mood text CHECK (mood::mood > 'sad'), n int CHECK (n::positive < 9), m mood);
> CREATE TABLE
ALTER TABLE days DROP m;
> ALTER TABLE
ALTER TYPE mood ADD VALUE 'glad';
> ALTER TYPE
ALTER TYPE mood RENAME TO feeling;
> ALTER TYPE
INSERT INTO days VALUES ('glad', 1);
> INSERT 0 1
INSERT INTO days VALUES ('sad', 1);
> ERROR 23514
INSERT INTO days VALUES ('other', 1);
> ERROR 22P02
INSERT INTO days VALUES ('ok', 0);
> ERROR 23514
DROP TYPE feeling;
> ERROR 2BP01
DROP TYPE feeling CASCADE;
> DROP TYPE
INSERT INTO days VALUES ('other', 1);
> INSERT 0 1
-- The literals of a view have the time zone of its creation.
SET TIME ZONE 'Asia/Tokyo';
> SET
CREATE VIEW quarters (begins) AS VALUES (timestamptz '2024-01-01');
> CREATE VIEW
SET TIME ZONE 'UTC';
> SET
SELECT begins FROM quarters;
> begins: timestamp with time zone
> 2023-12-31 15:00:00+00
