-- How expressions get their collation, and what depends on it.
CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
> CREATE COLLATION
CREATE TABLE t (id int PRIMARY KEY, plain text, ci text COLLATE ci, de varchar(9) COLLATE "de-x-icu", c text COLLATE "C");
> CREATE TABLE
INSERT INTO t VALUES (1, 'a', 'A', 'B', 'é'), (2, 'B', 'a', 'a', 'B'), (3, 'b', 'B', 'Ä', 'a'), (4, 'ß', 'ä', 'b', 'É'), (5, NULL, NULL, NULL, NULL);
> INSERT 0 5
SELECT id, plain = ci, ci = plain, plain < de, de > plain, plain < c FROM t ORDER BY id;
> id: integer | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean
> 1 | t | t | t | t | t
> 2 | f | f | f | f | f
> 3 | t | t | f | f | f
> 4 | f | f | f | f | f
> 5 | NULL | NULL | NULL | NULL | NULL
SELECT id, ci = de COLLATE ci, ci COLLATE "C" < de, ci IS DISTINCT FROM plain, (id, ci) = (id, plain), (ci, id) > ('a', 1) FROM t ORDER BY id;
> id: integer | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean
> 1 | f | t | f | t | f
> 2 | t | f | t | f | t
> 3 | f | t | f | t | t
> 4 | f | f | t | f | t
> 5 | NULL | NULL | f | NULL | NULL
SELECT ci < de FROM t;
> ERROR 42P22
SELECT c = de FROM t;
> ERROR 42P22
SELECT plain COLLATE "C" < plain COLLATE "de-x-icu" FROM t;
> ERROR 42P21
SELECT (plain COLLATE "C" || 'x') = (plain COLLATE "default" || 'y') FROM t;
> ERROR 42P21
SELECT id, (ci || de) COLLATE ci = 'AA', (ci || de) = 'aa' COLLATE "C" FROM t ORDER BY id;
> id: integer | ?column?: boolean | ?column?: boolean
> 1 | f | f
> 2 | t | t
> 3 | f | f
> 4 | f | f
> 5 | NULL | NULL
SELECT lower(ci || de) FROM t;
> ERROR 42P22
SELECT DISTINCT ci || de FROM t;
> ERROR 42P21
SELECT count(*) FROM t GROUP BY ci || de;
> ERROR 42P21
SELECT id, ci || 'x' = 'aX', substr(ci, 1, 1) = 'a', ci::varchar(3) = 'a', ci::char(3) = 'a', concat(ci, 1) = 'a1', length(ci)::text = '1'
FROM t ORDER BY id;
> id: integer | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean
> 1 | t | t | t | t | t | t
> 2 | t | t | t | t | t | t
> 3 | f | f | f | f | f | t
> 4 | f | f | f | f | f | t
> 5 | NULL | NULL | NULL | NULL | f | NULL
SELECT id, coalesce(ci, 'B') = 'b', CASE WHEN id > 1 THEN ci ELSE 'b' END = 'B', nullif(ci, 'a'), greatest(de, 'aa'), least(plain, de),
    CASE ci WHEN 'a' THEN 1 WHEN 'b' THEN 2 END, CASE plain WHEN ci THEN 1 END, CASE WHEN ci = 'a' THEN plain END = 'A'
FROM t ORDER BY id;
> id: integer | ?column?: boolean | ?column?: boolean | nullif: text | greatest: character varying | least: text | case: integer | case: integer | ?column?: boolean
> 1 | f | t | NULL | B | a | 1 | 1 | f
> 2 | f | f | NULL | aa | a | 1 | NULL | f
> 3 | t | t | B | aa | Ä | 2 | 1 | NULL
> 4 | f | f | ä | b | b | NULL | NULL | NULL
> 5 | t | NULL | NULL | aa | NULL | NULL | NULL | NULL
SELECT id, ci IN ('a', 'x'), plain IN ('A' COLLATE ci, 'x'), plain NOT IN (ci, 'x'), ci COLLATE "C" IN ('a', 'x'), 'a' IN (ci, plain),
    ci IN ('1', '2', '3', '4', '5', '6', '7', '8', 'b', 'Ä'), plain = ANY (ARRAY[ci]), de < ALL ('{b,C}'), plain = ANY ('{A}'::text[] COLLATE ci)
FROM t ORDER BY id;
> id: integer | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean
> 1 | t | t | f | f | t | f | t | f | t
> 2 | t | f | t | t | t | f | f | t | f
> 3 | f | f | f | f | f | t | t | t | f
> 4 | f | f | t | f | f | t | f | f | f
> 5 | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT id FROM t WHERE plain IN (SELECT ci FROM t WHERE id = 3) ORDER BY id;
> id: integer
> 2
> 3
SELECT id FROM t WHERE ci NOT IN (SELECT plain FROM t WHERE id = 1) ORDER BY id;
> id: integer
> 3
> 4
SELECT id FROM t WHERE plain = (SELECT ci FROM t WHERE id = 1);
> id: integer
> 1
SELECT id, (SELECT count(*) FROM t u WHERE u.plain = t.ci), (SELECT t.ci || '') FROM t ORDER BY id;
> id: integer | count: bigint | ?column?: text
> 1 | 1 | A
> 2 | 1 | a
> 3 | 2 | B
> 4 | 0 | ä
> 5 | 0 | NULL
SELECT a.id, b.id FROM t a JOIN t b ON a.plain = b.ci ORDER BY 1, 2;
> id: integer | id: integer
> 1 | 1
> 1 | 2
> 2 | 3
> 3 | 3
SELECT a.id, b.id FROM t a JOIN t b ON a.ci = b.plain WHERE a.ci COLLATE "C" = 'A' ORDER BY 1, 2;
> id: integer | id: integer
> 1 | 1
SELECT a.id, b.id FROM t a JOIN t b ON a.plain = b.de WHERE a.plain = 'b' ORDER BY 1, 2;
> id: integer | id: integer
> 3 | 4
SELECT count(*) FROM (SELECT plain AS k FROM t) a FULL JOIN (SELECT ci AS k FROM t) b USING (k) WHERE k = 'b';
> count: bigint
> 2
SELECT k FROM (SELECT plain AS k FROM t) a JOIN (SELECT ci AS k FROM t) b USING (k) WHERE k = 'b';
> k: text
> b
SELECT count(*) FROM (SELECT plain AS k FROM t) a LEFT JOIN (SELECT ci AS k FROM t) b USING (k) WHERE k = 'b';
> count: bigint
> 1
SELECT count(*) FROM (SELECT ci AS k FROM t) a RIGHT JOIN (SELECT plain AS k FROM t) b USING (k) WHERE k = 'b';
> count: bigint
> 1
SELECT count(*) FROM (SELECT de AS k FROM t) a JOIN (SELECT plain AS k FROM t) b USING (k) WHERE k < 'a';
> count: bigint
> 0
SELECT id FROM t WHERE de LIKE 'B%' AND de COLLATE "C" < 'a';
> id: integer
> 1
SELECT has_schema_privilege('nowhere' COLLATE "C", 'usage');
> ERROR 3F000
SELECT getdatabaseencoding(), pg_char_to_encoding(getdatabaseencoding()), pg_char_to_encoding('utf-8');
> getdatabaseencoding: name | pg_char_to_encoding: integer | pg_char_to_encoding: integer
> UTF8 | 6 | 6
SELECT x FROM (SELECT plain COLLATE "de-x-icu" AS x FROM t) s ORDER BY x;
> x: text
> a
> b
> B
> ß
> NULL
SELECT x < y FROM (SELECT plain COLLATE "de-x-icu" AS x, c AS y FROM t) s;
> ERROR 42P22
SELECT x FROM (SELECT plain COLLATE "de-x-icu" AS x FROM t) s ORDER BY x COLLATE "C";
> x: text
> B
> a
> b
> ß
> NULL
WITH w AS (SELECT plain COLLATE ci AS x FROM t) SELECT count(DISTINCT x), count(*) FILTER (WHERE x = 'B') FROM w;
> count: bigint | count: bigint
> 3 | 2
SELECT upper(plain COLLATE ci), count(*) FROM t GROUP BY plain COLLATE ci ORDER BY plain COLLATE ci;
> upper: text | count: bigint
> A | 1
> B | 2
> SS | 1
> NULL | 1
SELECT DISTINCT plain COLLATE "C" FROM t ORDER BY plain COLLATE "C";
> plain: text
> B
> a
> b
> ß
> NULL
SELECT DISTINCT ON (ci) id FROM t ORDER BY ci, id DESC;
> id: integer
> 2
> 4
> 3
> 5
SELECT id, rank() OVER (ORDER BY ci), min(de) OVER (ORDER BY id), lag(ci) OVER (ORDER BY id) = 'a', lag(plain, 1, de) OVER (ORDER BY id) < 'b'
FROM t ORDER BY id;
> id: integer | rank: bigint | min: text | ?column?: boolean | ?column?: boolean
> 1 | 1 | B | NULL | f
> 2 | 1 | a | t | t
> 3 | 4 | a | t | f
> 4 | 3 | a | f | f
> 5 | 5 | a | f | f
SELECT string_agg(plain, '' ORDER BY plain COLLATE "und-x-icu"), array_agg(DISTINCT de ORDER BY de), max(plain COLLATE "und-x-icu"),
    string_agg(DISTINCT plain COLLATE "C", '' ORDER BY plain COLLATE "C"), max(plain COLLATE "C") < min(de), array_agg(ci) @> '{b}'
FROM t;
> string_agg: text | array_agg: character varying[] | max: text | string_agg: text | ?column?: boolean | ?column?: boolean
> abBß | {a,Ä,b,B,NULL} | ß | Babß | f | t
SELECT count(*) FROM (SELECT plain FROM t UNION SELECT ci FROM t) s;
> count: bigint
> 5
SELECT count(*) FROM (SELECT plain FROM t INTERSECT SELECT ci FROM t) s;
> count: bigint
> 3
SELECT plain FROM t EXCEPT SELECT ci FROM t;
> plain: text
> ß
SELECT de FROM t UNION SELECT plain FROM t UNION SELECT 'Z' ORDER BY 1;
> de: character varying
> a
> Ä
> b
> B
> ß
> Z
> NULL
SELECT ci FROM t UNION SELECT de FROM t;
> ERROR 42P21
SELECT count(*) FROM (SELECT ci FROM t UNION ALL SELECT de FROM t) s;
> count: bigint
> 10
SELECT ci FROM t UNION ALL SELECT de FROM t ORDER BY 1;
> ERROR 42P22
SELECT ci COLLATE "default" FROM t UNION SELECT ci FROM t ORDER BY 1;
> ci: text
> A
> B
> a
> ä
> NULL
SELECT 'b' COLLATE "de-x-icu" UNION SELECT c FROM t ORDER BY 1;
> ?column?: text
> a
> b
> B
> é
> É
> NULL
VALUES ('B'), ('a' COLLATE "de-x-icu"), ('Ä') ORDER BY 1;
> column1: text
> a
> Ä
> B
WITH RECURSIVE r (x) AS (SELECT ci FROM t WHERE id = 2 UNION SELECT upper(x) FROM r) SELECT * FROM r;
> x: text
> a
WITH RECURSIVE r (x) AS (SELECT 'a'::text UNION SELECT ci FROM t, r) SELECT * FROM r;
> ERROR 42P21
SELECT array_position(ARRAY[ci], 'a'), array_remove('{a,b}', ci), ARRAY[ci] = '{a}', (ARRAY[ci])[1] = 'a', (ARRAY[ci])[1:1] && '{a}'
FROM t WHERE id = 1;
> array_position: integer | array_remove: text[] | ?column?: boolean | ?column?: boolean | ?column?: boolean
> 1 | {b} | t | t | t
SELECT u FROM t, unnest(ARRAY[de, 'b', 'C']) u WHERE id = 3 ORDER BY u;
> u: character varying
> Ä
> b
> C
SELECT count(DISTINCT ROW(ci, 1)) FROM t;
> count: bigint
> 4
SELECT lower(x), upper(x), initcap(x), x ILIKE 'STRAßE ς%' FROM (SELECT 'straße ΣΟΦΟΣ İ o''neil é_b 1a' COLLATE "und-x-icu" AS x) s;
> lower: text | upper: text | initcap: text | ?column?: boolean
> straße σοφος i̇ o'neil é_b 1a | STRASSE ΣΟΦΟΣ İ O'NEIL É_B 1A | Straße Σοφος İ O'neil É_b 1a | f
SELECT lower(x), upper(x), initcap(x), x ILIKE 'STRAßE ς%' FROM (SELECT 'straße ΣΟΦΟΣ İ o''neil éa_b 1a' COLLATE "C" AS x) s;
> lower: text | upper: text | initcap: text | ?column?: boolean
> straße ΣΟΦΟΣ İ o'neil éa_b 1a | STRAßE ΣΟΦΟΣ İ O'NEIL éA_B 1A | StraßE ΣΟΦΟΣ İ O'Neil éA_B 1a | f
SELECT id FROM t WHERE upper(c) = 'É' OR c ILIKE ANY ('{b,x}') ORDER BY id;
> id: integer
> 2
> 4
SELECT id FROM t WHERE ci ILIKE 'a';
> ERROR 0A000
SELECT id FROM t WHERE ci ~ 'a';
> ERROR 0A000
SELECT id FROM t WHERE plain LIKE ANY (ARRAY[ci]);
> ERROR 0A000
SELECT position('a' IN ci) FROM t;
> ERROR 0A000
SELECT replace(plain, ci, 'x') FROM t;
> ERROR 0A000
SELECT split_part(ci, 'a', 1) FROM t;
> ERROR 0A000
SELECT starts_with(ci, 'a') FROM t;
> ERROR 0A000
SELECT translate(ci, 'a', 'x'), btrim(ci, 'a'), replace(de, 'B', 'x') FROM t WHERE id = 1;
> translate: text | btrim: text | replace: text
> A | A | x
SELECT id COLLATE ci FROM t;
> ERROR 42804
SELECT 'a' COLLATE nowhere.ci;
> ERROR 3F000
SELECT 'a ' COLLATE "C" = 'a'::char(3), NULL COLLATE ci IS NULL, 'a' COLLATE "C" COLLATE public.ci = 'A', 'a' COLLATE pg_catalog."und-x-icu" < 'B';
> ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean
> t | t | t | t
SELECT relname FROM pg_class WHERE relname COLLATE ci = 'T';
> relname: name
> t
-- The settings of a locale.
CREATE TABLE samples (s text);
> CREATE TABLE
INSERT INTO samples VALUES ('a'), ('A'), ('ä'), ('Ä'), ('a2'), ('a10'), ('a 3'), ('a-2'), ('cote'), ('coté'), ('côte'), ('côté'), ('ß'), ('ss'),
    ('_'), ('Я'), ('я'), ('中'), ('😀'), ('ǆ'), ('dž'), (''), ('a' || chr(776)), ('a' || chr(769) || chr(803)), ('a' || chr(803) || chr(769));
> INSERT 0 25
CREATE COLLATION numbers (provider = icu, locale = 'en-u-kn');
> CREATE COLLATION
CREATE COLLATION upper_first (provider = icu, locale = 'de_DE@colCaseFirst=upper;colNumeric=yes');
> CREATE COLLATION
CREATE COLLATION no_accents (provider = icu, locale = 'und-u-ks-level1-kc-true', deterministic = false);
> CREATE COLLATION
CREATE COLLATION no_marks (provider = icu, locale = 'und-u-ka-shifted-kk-true', deterministic = false);
> CREATE COLLATION
CREATE COLLATION fourth (provider = icu, locale = 'pt-BR-u-ka-shifted-ks-level4-kf-lower', deterministic = false);
> CREATE COLLATION
CREATE COLLATION identical (provider = icu, locale = 'und-u-ks-identic', deterministic = false);
> CREATE COLLATION
CREATE COLLATION letters (provider = icu, locale = 'en-u-ks-primary', deterministic = false);
> CREATE COLLATION
SELECT s, rank() OVER (ORDER BY s COLLATE "und-x-icu"), rank() OVER (ORDER BY s COLLATE "fr-CA-x-icu"), rank() OVER (ORDER BY s COLLATE numbers),
    rank() OVER (ORDER BY s COLLATE upper_first), rank() OVER (ORDER BY s COLLATE no_accents), rank() OVER (ORDER BY s COLLATE no_marks),
    rank() OVER (ORDER BY s COLLATE fourth), rank() OVER (ORDER BY s COLLATE identical), rank() OVER (ORDER BY s COLLATE letters),
    rank() OVER (ORDER BY s COLLATE ci)
FROM samples ORDER BY s;
> s: text | rank: bigint | rank: bigint | rank: bigint | rank: bigint | rank: bigint | rank: bigint | rank: bigint | rank: bigint | rank: bigint | rank: bigint
> '' | 1 | 1 | 1 | 1 | 1 | 1 | 1 | 1 | 1 | 1
> A | 5 | 5 | 5 | 4 | 9 | 5 | 5 | 5 | 4 | 4
> _ | 2 | 2 | 2 | 2 | 2 | 1 | 2 | 2 | 2 | 2
> a | 4 | 4 | 4 | 5 | 4 | 4 | 4 | 4 | 4 | 4
> a 3 | 11 | 11 | 11 | 11 | 11 | 14 | 14 | 11 | 11 | 11
> a-2 | 12 | 12 | 12 | 12 | 12 | 12 | 12 | 12 | 12 | 12
> a10 | 13 | 13 | 14 | 14 | 13 | 11 | 11 | 13 | 13 | 13
> a2 | 14 | 14 | 13 | 13 | 14 | 12 | 13 | 14 | 14 | 14
> ạ́ | 6 | 10 | 6 | 6 | 4 | 9 | 6 | 6 | 4 | 6
> ä | 7 | 7 | 7 | 8 | 4 | 6 | 7 | 7 | 4 | 7
> ạ́ | 10 | 6 | 10 | 10 | 4 | 9 | 10 | 10 | 4 | 10
> cote | 15 | 15 | 15 | 15 | 15 | 15 | 15 | 15 | 15 | 15
> coté | 16 | 17 | 16 | 16 | 15 | 16 | 16 | 16 | 15 | 16
> côte | 17 | 16 | 17 | 17 | 15 | 17 | 17 | 17 | 15 | 17
> côté | 18 | 18 | 18 | 18 | 15 | 18 | 18 | 18 | 15 | 18
> dž | 19 | 19 | 19 | 19 | 19 | 19 | 19 | 19 | 19 | 19
> ss | 21 | 21 | 21 | 21 | 21 | 21 | 21 | 21 | 21 | 21
> Ä | 9 | 9 | 9 | 7 | 9 | 8 | 9 | 9 | 4 | 7
> ß | 22 | 22 | 22 | 22 | 21 | 22 | 22 | 22 | 21 | 22
> ä | 8 | 8 | 8 | 9 | 4 | 6 | 7 | 7 | 4 | 7
> ǆ | 20 | 20 | 20 | 20 | 19 | 20 | 20 | 20 | 19 | 19
> Я | 24 | 24 | 24 | 23 | 24 | 24 | 24 | 24 | 23 | 23
> я | 23 | 23 | 23 | 24 | 23 | 23 | 23 | 23 | 23 | 23
> 中 | 25 | 25 | 25 | 25 | 25 | 25 | 25 | 25 | 25 | 25
> 😀 | 3 | 3 | 3 | 3 | 3 | 3 | 3 | 3 | 3 | 3
