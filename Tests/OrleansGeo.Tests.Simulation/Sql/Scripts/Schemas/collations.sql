-- Collations as objects, and columns that have them.
CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
> CREATE COLLATION
CREATE COLLATION ci (provider = icu, locale = 'und');
> ERROR 42710
CREATE COLLATION IF NOT EXISTS ci (provider = icu, locale = 'und');
> CREATE COLLATION
CREATE COLLATION "postgresIndetermanisticCollation" (LOCALE = 'en-u-ks-primary', PROVIDER = icu, DETERMINISTIC = False);
> CREATE COLLATION
CREATE COLLATION IF NOT EXISTS "loose" (locale="und-u-ks-level1", provider="icu", deterministic=false);
> CREATE COLLATION
CREATE COLLATION german FROM "de-x-icu";
> CREATE COLLATION
CREATE COLLATION wrong FROM "default";
> ERROR 42P17
CREATE COLLATION wrong FROM missing;
> ERROR 42704
CREATE COLLATION wrong (provider = icu);
> ERROR 42P17
CREATE COLLATION wrong (provider = icu, lc_collate = 'de', lc_ctype = 'de');
> ERROR 42P17
CREATE COLLATION wrong (provider = other, locale = 'de');
> ERROR 42P17
CREATE COLLATION wrong (provider = icu, locale = 'de', locale = 'en');
> ERROR 42601
CREATE COLLATION wrong (provider = icu, locale = 'de', color = 'red');
> ERROR 42601
CREATE COLLATION nowhere.wrong (provider = icu, locale = 'de');
> ERROR 3F000
CREATE TABLE wrong (n int COLLATE ci);
> ERROR 42804
CREATE TABLE wrong (t text COLLATE missing);
> ERROR 42704
CREATE TABLE users (
    id int PRIMARY KEY, mail varchar(40) COLLATE ci UNIQUE, name text COLLATE "de-x-icu", code char(4) COLLATE loose,
    tag text COLLATE "C" DEFAULT 'new', visits int DEFAULT 0, CHECK (mail <> 'root@x'), CHECK (name < 'zz' OR name COLLATE "C" > 'zz')
);
> CREATE TABLE
CREATE INDEX by_name ON users (name);
> CREATE INDEX
CREATE INDEX by_code ON users (code COLLATE loose, name);
> CREATE INDEX
CREATE INDEX by_tag ON users (tag);
> CREATE INDEX
INSERT INTO users (id, mail, name, code) VALUES
    (1, 'Ann@x', 'Ärger', 'AB'), (2, 'bob@x', 'apfel', 'äb'), (3, 'Éva@x', 'Zebra', 'c'), (4, 'eva@x', 'Apfel', NULL), (5, NULL, 'éclair', 'C');
> INSERT 0 5
INSERT INTO users (id, mail) VALUES (6, 'ANN@X');
> ERROR 23505
INSERT INTO users (id, mail) VALUES (6, 'new@x'), (7, 'NEW@x');
> ERROR 23505
INSERT INTO users (id, mail) VALUES (6, 'ROOT@x');
> ERROR 23514
UPDATE users SET mail = 'BOB@X' WHERE id = 1;
> ERROR 23505
UPDATE users SET mail = 'BOB@X' WHERE mail = 'Bob@x' RETURNING id, mail;
> id: integer | mail: character varying
> 2 | BOB@X
> UPDATE 1
SELECT id, mail FROM users WHERE mail = 'ann@X';
> id: integer | mail: character varying
> 1 | Ann@x
SELECT mail FROM users WHERE mail IN ('bob@x', 'Bob@X', 'EVA@X', 'none') ORDER BY id;
> mail: character varying
> BOB@X
> eva@x
SELECT id FROM users WHERE mail = ANY (ARRAY['éva@X', 'ÉVA@x']) OR mail IS NULL ORDER BY id;
> id: integer
> 3
> 5
SELECT id FROM users WHERE mail IS NULL;
> id: integer
> 5
SELECT id FROM users WHERE mail COLLATE "C" = 'ann@x';
> id: integer
SELECT id FROM users WHERE mail = 'Ann@x' COLLATE "default";
> id: integer
> 1
SELECT id FROM users WHERE mail = 'Ann@x' || repeat(chr(1), 20000);
> id: integer
> 1
SELECT id FROM users WHERE mail = repeat('ǆ', 20000);
> id: integer
SELECT id FROM users WHERE mail > 'b' AND mail <= 'EVA@X' ORDER BY mail DESC;
> id: integer
> 4
> 2
SELECT id, code FROM users WHERE code = 'ab' ORDER BY name;
> id: integer | code: character
> 2 | 'äb  '
> 1 | 'AB  '
SELECT id FROM users WHERE code = 'áb  ' AND name = 'apfel';
> id: integer
> 2
SELECT name FROM users ORDER BY name LIMIT 3;
> name: text
> apfel
> Apfel
> Ärger
SELECT name FROM users ORDER BY name DESC LIMIT 2;
> name: text
> Zebra
> éclair
SELECT name FROM users ORDER BY name COLLATE "C";
> name: text
> Apfel
> Zebra
> apfel
> Ärger
> éclair
SELECT name FROM users WHERE name BETWEEN 'Apfel' AND 'f' ORDER BY id;
> name: text
> Ärger
> Apfel
> éclair
SELECT name FROM users WHERE name COLLATE "C" BETWEEN 'Z' AND 'b' ORDER BY id;
> name: text
> apfel
> Zebra
SELECT name FROM users WHERE name IN ('apfel', 'Zebra', 'Apfel', 'Ärger') ORDER BY id;
> name: text
> Ärger
> apfel
> Zebra
> Apfel
SELECT name FROM users WHERE name LIKE 'Z%' OR name ~ '^é' OR name ILIKE 'ä%' ORDER BY id;
> name: text
> Ärger
> Zebra
> éclair
SELECT name FROM users WHERE name LIKE 'Z%';
> name: text
> Zebra
SELECT min(name), max(name), min(mail), count(DISTINCT code), max(name COLLATE "C") FROM users;
> min: text | max: text | min: text | count: bigint | max: text
> apfel | Zebra | Ann@x | 2 | éclair
SELECT count(*) FROM users GROUP BY code ORDER BY code;
> count: bigint
> 2
> 2
> 1
SELECT id FROM users WHERE mail LIKE 'a%';
> ERROR 0A000
SELECT id FROM users WHERE mail COLLATE "und-x-icu" ILIKE 'a%';
> id: integer
> 1
SELECT id FROM users WHERE upper(mail::text) = upper('ann@x');
> id: integer
> 1
SELECT w, id FROM unnest(ARRAY['ANN@x', 'ann@x', 'eva@X', 'none']) w LEFT JOIN users ON mail = w ORDER BY w;
> w: text | id: integer
> ANN@x | 1
> ann@x | 1
> eva@X | 4
> none | NULL
SELECT a.id, b.id FROM users a JOIN users b ON a.code = b.code AND a.id < b.id ORDER BY 1;
> id: integer | id: integer
> 1 | 2
> 3 | 5
SELECT id FROM users WHERE mail = name;
> ERROR 42P22
SELECT id FROM users ORDER BY mail || name;
> ERROR 42P21
SELECT mail || name FROM users WHERE id = 1;
> ?column?: text
> Ann@xÄrger
INSERT INTO users (id, mail) VALUES (8, 'ann@x'), (9, 'Kim@x'), (10, 'KIM@x') ON CONFLICT DO NOTHING RETURNING id;
> id: integer
> 9
> INSERT 0 1
INSERT INTO users (id, mail) VALUES (11, 'kim@X') ON CONFLICT (mail) DO UPDATE SET visits = users.visits + 1, mail = excluded.mail
RETURNING id, mail, visits;
> id: integer | mail: character varying | visits: integer
> 9 | kim@X | 1
> INSERT 0 1
INSERT INTO users (id, mail) VALUES (12, 'lee@x'), (13, 'LEE@x') ON CONFLICT (mail) DO UPDATE SET visits = 1;
> ERROR 21000
INSERT INTO users (id, mail) VALUES (12, 'lee@x'); DELETE FROM users WHERE mail = 'LEE@X' RETURNING id;
> INSERT 0 1
> id: integer
> 12
> DELETE 1
SELECT column_name, collation_schema, collation_name FROM information_schema.columns WHERE table_name = 'users' ORDER BY ordinal_position;
> column_name: name | collation_schema: name | collation_name: name
> id | NULL | NULL
> mail | public | ci
> name | pg_catalog | de-x-icu
> code | public | loose
> tag | pg_catalog | C
> visits | NULL | NULL
SELECT attname, format_type(atttypid, atttypmod), collname FROM pg_attribute JOIN pg_collation c ON c.oid = attcollation
WHERE attrelid = 'users'::regclass ORDER BY attnum;
> attname: name | format_type: text | collname: name
> mail | character varying(40) | ci
> name | text | de-x-icu
> code | character(4) | loose
> tag | text | C
SELECT collname, collnamespace::regnamespace, collprovider, collisdeterministic, collencoding, collcollate, colliculocale,
    pg_collation_is_visible(oid)
FROM pg_collation WHERE collnamespace <> 11 OR collname IN ('default', 'C', 'POSIX', 'en-US-x-icu') ORDER BY collname;
> collname: name | collnamespace: regnamespace | collprovider: "char" | collisdeterministic: boolean | collencoding: integer | collcollate: text | colliculocale: text | pg_collation_is_visible: boolean
> C | pg_catalog | c | t | -1 | C | NULL | t
> POSIX | pg_catalog | c | t | -1 | POSIX | NULL | t
> ci | public | i | f | -1 | NULL | und-u-ks-level2 | t
> default | pg_catalog | d | t | -1 | NULL | NULL | t
> en-US-x-icu | pg_catalog | i | t | -1 | NULL | en-US | t
> german | public | i | t | -1 | NULL | de | t
> loose | public | i | f | -1 | NULL | und-u-ks-level1 | t
> postgresIndetermanisticCollation | public | i | f | -1 | NULL | en-u-ks-primary | t
SELECT pg_get_indexdef('by_code'::regclass), pg_get_indexdef('by_name'::regclass);
> pg_get_indexdef: text | pg_get_indexdef: text
> CREATE INDEX by_code ON public.users USING btree (code, name) | CREATE INDEX by_name ON public.users USING btree (name)
-- A deterministic collation can be in every key.
CREATE TABLE towns (name text COLLATE "en-US-x-icu" PRIMARY KEY, n int);
> CREATE TABLE
CREATE TABLE homes (id int PRIMARY KEY, town text COLLATE german REFERENCES towns ON DELETE CASCADE);
> CREATE TABLE
INSERT INTO towns VALUES ('b', 1), ('B', 2), ('a', 3), ('Ä', 4);
> INSERT 0 4
INSERT INTO homes VALUES (1, 'B'), (2, 'b');
> INSERT 0 2
INSERT INTO homes VALUES (3, 'A');
> ERROR 23503
DELETE FROM towns WHERE name = 'b';
> DELETE 1
SELECT * FROM homes;
> id: integer | town: text
> 1 | B
SELECT * FROM towns WHERE name > 'a' ORDER BY name LIMIT 1;
> name: text | n: integer
> Ä | 4
-- A new collation changes what is equal, and what a check allows.
CREATE TABLE words (id int PRIMARY KEY, word text UNIQUE, other text CHECK (other < 'a'));
> CREATE TABLE
INSERT INTO words VALUES (1, 'one', 'B'), (2, 'ONE', NULL), (3, 'Two', NULL);
> INSERT 0 3
ALTER TABLE words ALTER word TYPE text COLLATE ci;
> ERROR 23505
ALTER TABLE words ALTER other TYPE text COLLATE german;
> ERROR 23514
DELETE FROM words WHERE id = 2;
> DELETE 1
ALTER TABLE words ALTER word TYPE varchar(9) COLLATE ci, ADD more text COLLATE ci DEFAULT 'Same';
> ALTER TABLE
SELECT id FROM words WHERE word = 'two' AND more = 'SAME';
> id: integer
> 3
INSERT INTO words (id, word) VALUES (4, 'TWO');
> ERROR 23505
CREATE UNIQUE INDEX ON words (more);
> ERROR 23505
CREATE INDEX ON words (more);
> CREATE INDEX
SELECT count(*) FROM words WHERE more = 'same';
> count: bigint
> 2
CREATE TABLE copied AS SELECT word, upper(word) AS loud, word COLLATE "C" AS bytes, ARRAY[word] AS list FROM words;
> SELECT 2
SELECT word FROM copied WHERE loud = 'two' AND bytes <> 'two' AND list = '{TWO}';
> word: character varying
> Two
CREATE TABLE alike (LIKE words INCLUDING ALL);
> CREATE TABLE
INSERT INTO alike (id, word) VALUES (1, 'x'), (2, 'X');
> ERROR 23505
ALTER TABLE words ALTER word TYPE text;
> ALTER TABLE
INSERT INTO words (id, word) VALUES (4, 'TWO');
> INSERT 0 1
SELECT id FROM words WHERE word = 'Two';
> id: integer
> 3
-- Names, schemas and dependencies.
DROP COLLATION ci;
> ERROR 2BP01
DROP COLLATION missing;
> ERROR 42704
DROP COLLATION IF EXISTS missing, nowhere.missing, "postgresIndetermanisticCollation";
> DROP COLLATION
DROP COLLATION "C";
> ERROR 2BP01
DROP COLLATION ci CASCADE;
> DROP COLLATION
SELECT table_name, count(*) FROM information_schema.columns WHERE table_name ~ '^(copied|users|words)$' GROUP BY 1 ORDER BY 1;
> table_name: name | count: bigint
> copied | 1
> users | 5
> words | 3
CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
> CREATE COLLATION
SELECT 'a' = 'A' COLLATE ci;
> ?column?: boolean
> t
DROP COLLATION ci;
> DROP COLLATION
SELECT 'a' = 'A' COLLATE ci;
> ERROR 42704
CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2');
> CREATE COLLATION
SELECT 'a' = 'A' COLLATE ci;
> ?column?: boolean
> f
CREATE COLLATION undone (provider = icu, locale = 'und'); CREATE TABLE undone (t text COLLATE undone); SELECT 1 / 0;
> ERROR 22012
SELECT 'a' COLLATE undone;
> ERROR 42704
CREATE SCHEMA app;
> CREATE SCHEMA
CREATE COLLATION app.ci (provider = icu, locale = '@colStrength=primary', deterministic = false);
> CREATE COLLATION
CREATE TABLE app.inside (t text COLLATE app.ci);
> CREATE TABLE
ALTER TABLE homes ADD outside text COLLATE app.ci;
> ALTER TABLE
SELECT 'a' = 'Ä' COLLATE app.ci, 'a' = 'Ä' COLLATE ci, (SELECT count(*) FROM pg_collation WHERE collname = 'ci' AND pg_collation_is_visible(oid));
> ?column?: boolean | ?column?: boolean | count: bigint
> t | f | 1
DROP SCHEMA app;
> ERROR 2BP01
DROP SCHEMA app CASCADE;
> DROP SCHEMA
SELECT * FROM homes;
> id: integer | town: text
> 1 | B
SELECT count(*) FROM pg_collation WHERE collname = 'ci';
> count: bigint
> 1
-- Regular expressions take their classes and cases from the collation of a column, in checks and indexes too.
CREATE DOMAIN ascii_word AS text CHECK (VALUE COLLATE "C" ~ '^\w*$');
> CREATE DOMAIN
CREATE TABLE public.codes (
  code text COLLATE "und-x-icu" PRIMARY KEY CHECK (code ~ '^\d'), plain text COLLATE "C" CHECK (plain !~* 'é'), word ascii_word,
  masked text GENERATED ALWAYS AS (regexp_replace(plain, '\w', '*', 'g')) STORED);
> CREATE TABLE
CREATE UNIQUE INDEX ON public.codes (regexp_replace(plain, '\W', '', 'g'));
> CREATE INDEX
INSERT INTO public.codes VALUES ('0', 'Éa', 'a'), ('٣', 'b', 'b') RETURNING masked;
> masked: text
> *
> É*
> INSERT 0 2
INSERT INTO public.codes VALUES ('x', 'c');
> ERROR 23514
INSERT INTO public.codes VALUES ('1', 'éc');
> ERROR 23514
INSERT INTO public.codes VALUES ('1', 'äb');
> ERROR 23505
INSERT INTO public.codes VALUES ('1', 'c', 'é');
> ERROR 23514
SELECT code FROM public.codes WHERE code ~ '^[^\D1-9]' ORDER BY code;
> code: text
> 0
> ٣
SELECT code, plain ~* 'éA', plain COLLATE "default" ~* 'éA' FROM public.codes WHERE plain ~ '\ya' OR code ~ '^\w$' ORDER BY code;
> code: text | ?column?: boolean | ?column?: boolean
> 0 | f | t
> ٣ | f | f
