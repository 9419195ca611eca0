-- The type citext.
CREATE EXTENSION citext;
> CREATE EXTENSION
CREATE TABLE users (
    id int PRIMARY KEY, mail public.citext UNIQUE CHECK (mail OPERATOR(public.~) '^[a-zä]'::public.citext), team citext DEFAULT 'Red',
    tags citext[]);
> CREATE TABLE
CREATE INDEX ON users (team, id);
> CREATE INDEX
INSERT INTO users VALUES (1, 'ann@X.org', 'red', '{One,TWO}'), (2, 'Bob@x.org', 'RED', NULL), (3, 'ÄX', 'Blue', '{}');
> INSERT 0 3
INSERT INTO users VALUES (4, 'ANN@x.ORG');
> ERROR 23505
INSERT INTO users VALUES (4, 'Cy'), (5, 'cY');
> ERROR 23505
INSERT INTO users VALUES (4, 'Cy'), (5, 'cY'), (6, 'äx') ON CONFLICT DO NOTHING RETURNING *;
> id: integer | mail: citext | team: citext | tags: citext[]
> 4 | Cy | Red | NULL
> INSERT 0 1
INSERT INTO users VALUES (7, 'CY') ON CONFLICT (mail) DO UPDATE SET mail = excluded.mail RETURNING id, mail;
> id: integer | mail: citext
> 4 | CY
> INSERT 0 1
SELECT mail FROM users ORDER BY mail;
> mail: citext
> ann@X.org
> Bob@x.org
> CY
> ÄX
SELECT mail FROM users WHERE mail = 'cy';
> mail: citext
> CY
SELECT mail FROM users WHERE mail = 'cy'::text OR mail = 'äx'::varchar;
> mail: citext
-- parameters: ["BOB@X.ORG"]
SELECT * FROM users WHERE mail = $1;
> id: integer | mail: citext | team: citext | tags: citext[]
> 2 | Bob@x.org | RED | NULL
SELECT id FROM users WHERE mail IN ('cy', 'CY', 'äx');
> id: integer
> 3
> 4
SELECT id FROM users WHERE mail BETWEEN 'AZ' AND 'c';
> id: integer
> 2
SELECT id, team FROM users WHERE team = 'rED' AND id > 1 ORDER BY id;
> id: integer | team: citext
> 2 | RED
> 4 | Red
SELECT min(mail), max(mail), count(DISTINCT team) FROM users;
> min: citext | max: citext | count: bigint
> ann@X.org | ÄX | 2
SELECT lower(team), count(*) FROM users GROUP BY team;
> lower: text | count: bigint
> blue | 1
> red | 3
SELECT count(*) FROM users a JOIN users b USING (team);
> count: bigint
> 10
SELECT a.id, b.id FROM users a JOIN users b ON a.team = b.team WHERE a.team::text = 'RED';
> id: integer | id: integer
> 2 | 1
> 2 | 2
> 2 | 4
SELECT id, 'two' = ANY (tags), tags @> '{one}', array_position(tags, 'Two'), to_jsonb(mail) FROM users WHERE tags = '{ONE,two}';
> id: integer | ?column?: boolean | ?column?: boolean | array_position: integer | to_jsonb: jsonb
> 1 | t | t | 2 | "ann@X.org"

-- Patterns and functions ignore case where the extension has an overload.
SELECT id FROM users WHERE mail LIKE 'b%' OR mail LIKE 'ANN!@%' ESCAPE '!';
> id: integer
> 1
> 2
SELECT id, mail NOT LIKE '%x%', mail ILIKE 'c_', mail ~ 'x\.', mail !~ 'X'::text, mail LIKE ANY ('{c%,b%}') FROM users;
> id: integer | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean
> 1 | f | f | t | f | f
> 2 | f | f | t | f | t
> 3 | f | f | f | f | f
> 4 | t | t | f | t | t
SELECT strpos(mail, 'x'), position('x' IN mail), replace(mail, 'x.', '_'), split_part(mail, 'x', 2), translate(mail, 'b', '8') FROM users;
> strpos: integer | position: integer | replace: text | split_part: text | translate: text
> 0 | 0 | CY | NULL | CY
> 2 | 0 | ÄX | '' | ÄX
> 5 | 0 | ann@_org | .org | ann@X.org
> 5 | 5 | Bob@_org | .org | 8o8@x.org
SELECT regexp_match(mail, 'x'), regexp_match(mail, 'x', 'c'), regexp_replace(mail, 'b', ''), regexp_replace(mail, 'b', '', 'g') FROM users;
> regexp_match: text[] | regexp_match: text[] | regexp_replace: text | regexp_replace: text
> NULL | NULL | CY | CY
> {X} | NULL | ann@X.org | ann@X.org
> {X} | NULL | ÄX | ÄX
> {x} | {x} | ob@x.org | o@x.org
SELECT mail || '!', length(mail), coalesce(mail, ''), nullif(mail, 'cy'), CASE mail WHEN 'cy' THEN 1 END, mail::char(2) FROM users;
> ?column?: text | length: integer | coalesce: citext | nullif: citext | case: integer | mail: character
> Bob@x.org! | 9 | Bob@x.org | Bob@x.org | NULL | Bo
> CY! | 2 | CY | NULL | 1 | CY
> ann@X.org! | 9 | ann@X.org | ann@X.org | NULL | an
> ÄX! | 2 | ÄX | ÄX | NULL | ÄX
SELECT true::citext, 5::citext, 'a '::char(3)::citext, '12'::citext::int, greatest('a'::citext, 'B');
> citext: citext | citext: citext | citext: citext | int4: integer | greatest: citext
> true | 5 | a | 12 | B

-- Indexes and changes of types.
CREATE INDEX ON users (lower(mail));
> CREATE INDEX
CREATE UNIQUE INDEX one_blue ON users (team) WHERE team = 'blue';
> CREATE INDEX
UPDATE users SET team = 'BLUE' WHERE lower(mail) = 'cy';
> ERROR 23505
CREATE TABLE words (id int PRIMARY KEY, w text UNIQUE, other text);
> CREATE TABLE
INSERT INTO words VALUES (1, 'a', 'NO'), (2, 'A', '');
> INSERT 0 2
ALTER TABLE words ALTER w TYPE citext;
> ERROR 23505
DELETE FROM words WHERE id = 1;
> DELETE 1
ALTER TABLE words ALTER w TYPE citext;
> ALTER TABLE
SELECT w FROM words WHERE w = 'a';
> w: citext
> A
ALTER TABLE words ALTER w TYPE text;
> ALTER TABLE
SELECT w FROM words WHERE w = 'A';
> w: text
> A
SELECT data_type::text, udt_name::text, column_default::text FROM information_schema.columns WHERE table_name = 'users';
> data_type: text | udt_name: text | column_default: text
> ARRAY | _citext | NULL
> USER-DEFINED | citext | ''Red'::citext'
> USER-DEFINED | citext | NULL
> integer | int4 | NULL
CREATE TABLE checked (t text CHECK (t NOT IN ('NO', 'X')) CHECK (t !~ '^Z'), v varchar(9) CHECK (v LIKE 'A%'), n int);
> CREATE TABLE
CREATE UNIQUE INDEX ON checked (n) WHERE t = 'A';
> CREATE INDEX
ALTER TABLE checked ALTER t TYPE citext, ALTER v TYPE citext;
> ALTER TABLE
INSERT INTO checked VALUES ('no', 'Ab', 1), ('a', NULL, 1), ('A', NULL, 1);
> INSERT 0 3
INSERT INTO checked (t) VALUES ('z');
> ERROR 23514
INSERT INTO checked (v) VALUES ('a');
> ERROR 23514
CREATE TABLE keyed (k citext PRIMARY KEY, n int); CREATE TABLE late (k citext, n int); ALTER TABLE late ADD PRIMARY KEY (n, k);
> CREATE TABLE
> CREATE TABLE
> ALTER TABLE
INSERT INTO keyed VALUES ('a', 1); INSERT INTO late VALUES ('a', 1);
> INSERT 0 1
> INSERT 0 1
INSERT INTO late VALUES ('A', 1);
> ERROR 23505
INSERT INTO keyed VALUES (NULL, 1);
> ERROR 23502
INSERT INTO keyed VALUES ('A', 2) ON CONFLICT ON CONSTRAINT keyed_pkey DO UPDATE SET n = excluded.n RETURNING *;
> k: citext | n: integer
> a | 2
> INSERT 0 1
SELECT * FROM keyed WHERE k = 'A' GROUP BY k;
> k: citext | n: integer
> a | 2
-- refused: 0A000
CREATE TABLE child (k citext REFERENCES users (mail));
> CREATE TABLE
-- refused: 0A000
CREATE TABLE collated (k citext COLLATE "C");
> CREATE TABLE
-- refused: 0A000
CREATE UNIQUE INDEX ON words ((other::citext));
> CREATE INDEX

-- Domains and views.
CREATE DOMAIN email AS citext CHECK (VALUE ~ '^[a-z]+@');
> CREATE DOMAIN
CREATE TABLE logins (mail email UNIQUE);
> CREATE TABLE
INSERT INTO logins VALUES ('Ann@x');
> INSERT 0 1
INSERT INTO logins VALUES ('aNN@X');
> ERROR 23505
CREATE VIEW anns AS SELECT mail FROM logins WHERE mail = 'ANN@x'::public.citext;
> CREATE VIEW
SELECT mail::text FROM anns WHERE mail LIKE 'a%';
> mail: text
> Ann@x
CREATE TABLE by_mail (mail email PRIMARY KEY);
> CREATE TABLE
