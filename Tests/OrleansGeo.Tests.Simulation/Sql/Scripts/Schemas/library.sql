-- A lending library: keys, sequences, conflicts, text and arrays.
CREATE TABLE authors (id serial PRIMARY KEY, name varchar(80) NOT NULL, born smallint, country character(3), UNIQUE (name, born));
> CREATE TABLE
CREATE TABLE IF NOT EXISTS public.books (
    isbn char(13) CONSTRAINT books_key PRIMARY KEY CHECK (isbn ~ '^[0-9]{13}$'),
    title text NOT NULL CHECK (btrim(title) <> ''),
    author_id int4,
    pages int CHECK (pages BETWEEN 1 AND 5000),
    price decimal(6, 2) DEFAULT 0,
    subjects varchar(20)[] DEFAULT ARRAY[]::varchar[],
    published date,
    rating real
) WITH (fillfactor = 90);
> CREATE TABLE
CREATE TABLE members (
    id bigint GENERATED ALWAYS AS IDENTITY (START WITH 100 INCREMENT BY 10),
    email text NOT NULL,
    "FullName" text,
    joined date NOT NULL DEFAULT CURRENT_DATE,
    active bool DEFAULT 't',
    PRIMARY KEY (id)
);
> CREATE TABLE
CREATE UNIQUE INDEX members_email_key ON members USING btree (lower(email));
> CREATE INDEX
CREATE TABLE loans (
    id bigserial PRIMARY KEY,
    isbn char(13) NOT NULL,
    member_id bigint NOT NULL,
    lent_on date NOT NULL,
    due_on date NOT NULL,
    returned_on date,
    CHECK (due_on > lent_on),
    CONSTRAINT once_a_day UNIQUE (isbn, lent_on)
);
> CREATE TABLE
CREATE INDEX CONCURRENTLY IF NOT EXISTS loans_member ON loans (member_id, lent_on DESC NULLS LAST) INCLUDE (due_on);
> CREATE INDEX

INSERT INTO authors (name, born, country) VALUES
    ('Mira Holt', 1948, 'GB'), ('José Ñúñez', 1961, 'ESP'), ('Anonymous', NULL, NULL), ('Anonymous', NULL, NULL), ('Li Wen', 1975, 'CN')
RETURNING *;
> id: integer | name: character varying | born: smallint | country: character
> 1 | Mira Holt | 1948 | 'GB '
> 2 | José Ñúñez | 1961 | ESP
> 3 | Anonymous | NULL | NULL
> 4 | Anonymous | NULL | NULL
> 5 | Li Wen | 1975 | 'CN '
> INSERT 0 5
INSERT INTO authors (name, born) VALUES ('Mira Holt', 1948);
> ERROR 23505
INSERT INTO authors (name, born) VALUES ('Tove Berg', 1914) RETURNING id;
> id: integer
> 7
> INSERT 0 1
INSERT INTO authors (name, born) VALUES (NULL, 1900);
> ERROR 23502
INSERT INTO authors (name, born) VALUES ('Old', 40000);
> ERROR 22003
INSERT INTO authors (name, born) VALUES ('A', 1), ('B', 2), ('Li Wen', 1975);
> ERROR 23505
INSERT INTO authors (name, born) VALUES ('Li Wen', 1975), ('Omar Said', 1980) ON CONFLICT (name, born) DO NOTHING RETURNING id, name;
> id: integer | name: character varying
> 13 | Omar Said
> INSERT 0 1
SELECT setval(pg_get_serial_sequence('authors', 'id'), (SELECT max(id) + 10 FROM authors));
> setval: bigint
> 23
SELECT nextval('authors_id_seq'), nextval('public.authors_id_seq'::regclass);
> nextval: bigint | nextval: bigint
> 24 | 25
SELECT setval('authors_id_seq', 50, false);
> setval: bigint
> 50
INSERT INTO authors (id, name) VALUES (DEFAULT, 'Fifty'), (nextval('authors_id_seq'), 'Next') RETURNING id;
> id: integer
> 50
> 51
> INSERT 0 2
INSERT INTO authors DEFAULT VALUES;
> ERROR 23502
INSERT INTO books VALUES
    ('9780000000011', 'The Salt Road', 1, 320, 12.5, '{travel,history}', '1999-04-01', 4.5),
    ('9780000000028', 'salt & pepper: 100% taste', 2, 96, 30, ARRAY['food'], '2010-10-10', 3.1),
    ('9780000000035', E'Rivers\tof the North', 1, 512, 19.999, '{travel,"natural history",NULL}', '2004-02-29', NULL),
    ('9780000000042', $$A Beginner's Atlas$$, 5, NULL, DEFAULT, DEFAULT, NULL, 2),
    ('9780000000059', '  Untitled_1 ', NULL, 12, NULL, NULL, 'January 8, 1987', 0.1);
> INSERT 0 5
SELECT * FROM books ORDER BY isbn;
> isbn: character | title: text | author_id: integer | pages: integer | price: numeric | subjects: character varying[] | published: date | rating: real
> 9780000000011 | The Salt Road | 1 | 320 | 12.50 | {travel,history} | 1999-04-01 | 4.5
> 9780000000028 | salt & pepper: 100% taste | 2 | 96 | 30.00 | {food} | 2010-10-10 | 3.1
> 9780000000035 | 'Rivers\x09of the North' | 1 | 512 | 20.00 | {travel,"natural history",NULL} | 2004-02-29 | NULL
> 9780000000042 | A Beginner's Atlas | 5 | NULL | 0.00 | {} | NULL | 2
> 9780000000059 | '  Untitled_1 ' | NULL | 12 | NULL | NULL | 1987-01-08 | 0.1
INSERT INTO books (isbn, title) VALUES ('978', 'Short');
> ERROR 23514
INSERT INTO books (isbn, title) VALUES ('9780000000066', '   ');
> ERROR 23514
INSERT INTO books (isbn, title, subjects) VALUES ('9780000000066', 'Long', '{"a subject of more than twenty letters"}');
> ERROR 22001
INSERT INTO books (isbn, title) VALUES ('9780000000066');
> ERROR 42601
INSERT INTO books (isbn, titel) VALUES ('9780000000066', 'x');
> ERROR 42703
INSERT INTO members (email, "FullName", joined) VALUES
    ('Eve@Lib.org', 'Eve Adams', '2021-03-04'), ('raj@lib.org', 'Raj Patel', '2022-12-31'), ('zoe@mail.net', NULL, '2023-06-15')
RETURNING id, active;
> id: bigint | active: boolean
> 100 | t
> 110 | t
> 120 | t
> INSERT 0 3
INSERT INTO members (id, email) VALUES (1, 'one@lib.org');
> ERROR 428C9
INSERT INTO members (id, email, joined) OVERRIDING SYSTEM VALUE VALUES (1, 'one@lib.org', '2020-01-01') RETURNING *;
> id: bigint | email: text | FullName: text | joined: date | active: boolean
> 1 | one@lib.org | NULL | 2020-01-01 | t
> INSERT 0 1
UPDATE members SET id = 2 WHERE id = 1;
> ERROR 428C9
INSERT INTO members AS m (email, "FullName") VALUES ('EVE@lib.org', 'Eve Brown')
ON CONFLICT (lower(email)) DO UPDATE SET "FullName" = excluded."FullName" || ' (was ' || m."FullName" || ')' RETURNING *;
> id: bigint | email: text | FullName: text | joined: date | active: boolean
> 100 | Eve@Lib.org | Eve Brown (was Eve Adams) | 2021-03-04 | t
> INSERT 0 1
INSERT INTO members (email) VALUES ('new@lib.org') ON CONFLICT ((lower(email))) DO NOTHING RETURNING id, joined = current_date AS today;
> id: bigint | today: boolean
> 140 | t
> INSERT 0 1
INSERT INTO members (email) VALUES ('x@lib.org') ON CONFLICT (email) DO NOTHING;
> ERROR 42P10
INSERT INTO loans (isbn, member_id, lent_on, due_on, returned_on)
SELECT b.isbn, m.id, date '2024-01-01' + (m.id + b.pages / 10)::int, date '2024-01-22' + (m.id + b.pages / 10)::int,
    CASE WHEN b.pages > 100 THEN date '2024-07-20' END
FROM books b CROSS JOIN members m WHERE b.pages > 50 AND m.id BETWEEN 100 AND 120 ORDER BY b.isbn, m.id;
> INSERT 0 9
SELECT * FROM loans ORDER BY id;
> id: bigint | isbn: character | member_id: bigint | lent_on: date | due_on: date | returned_on: date
> 1 | 9780000000011 | 100 | 2024-05-12 | 2024-06-02 | 2024-07-20
> 2 | 9780000000011 | 110 | 2024-05-22 | 2024-06-12 | 2024-07-20
> 3 | 9780000000011 | 120 | 2024-06-01 | 2024-06-22 | 2024-07-20
> 4 | 9780000000028 | 100 | 2024-04-19 | 2024-05-10 | NULL
> 5 | 9780000000028 | 110 | 2024-04-29 | 2024-05-20 | NULL
> 6 | 9780000000028 | 120 | 2024-05-09 | 2024-05-30 | NULL
> 7 | 9780000000035 | 100 | 2024-05-31 | 2024-06-21 | 2024-07-20
> 8 | 9780000000035 | 110 | 2024-06-10 | 2024-07-01 | 2024-07-20
> 9 | 9780000000035 | 120 | 2024-06-20 | 2024-07-11 | 2024-07-20
INSERT INTO loans (isbn, member_id, lent_on, due_on) VALUES ('9780000000011', 1, '2024-05-12', '2024-07-01')
ON CONFLICT ON CONSTRAINT once_a_day DO UPDATE SET due_on = greatest(loans.due_on, excluded.due_on) WHERE loans.returned_on IS NULL;
> INSERT 0 0
INSERT INTO loans (isbn, member_id, lent_on, due_on) VALUES ('9780000000011', 1, '2024-05-12', '2024-07-01')
ON CONFLICT (lent_on, isbn) DO UPDATE SET (member_id, due_on) = (excluded.member_id, excluded.due_on) RETURNING *;
> id: bigint | isbn: character | member_id: bigint | lent_on: date | due_on: date | returned_on: date
> 1 | 9780000000011 | 1 | 2024-05-12 | 2024-07-01 | 2024-07-20
> INSERT 0 1
UPDATE loans SET due_on = lent_on WHERE id = 2;
> ERROR 23514

SELECT a.name, count(b.*) AS books, coalesce(sum(b.pages), 0) pages, avg(b.rating), min(b.price) cheapest
FROM authors a LEFT OUTER JOIN books b ON b.author_id = a.id GROUP BY a.id HAVING a.born IS NOT NULL ORDER BY books DESC, a.name;
> name: character varying | books: bigint | pages: bigint | avg: double precision | cheapest: numeric
> Mira Holt | 2 | 832 | 4.5 | 12.50
> José Ñúñez | 1 | 96 | 3.0999999046325684 | 30.00
> Li Wen | 1 | 0 | 2 | 0.00
> Omar Said | 0 | 0 | NULL | NULL
> Tove Berg | 0 | 0 | NULL | NULL
SELECT title, name FROM authors a RIGHT JOIN books ON author_id = a.id ORDER BY name NULLS FIRST, title COLLATE "C";
> title: text | name: character varying
> '  Untitled_1 ' | NULL
> salt & pepper: 100% taste | José Ñúñez
> A Beginner's Atlas | Li Wen
> 'Rivers\x09of the North' | Mira Holt
> The Salt Road | Mira Holt
SELECT m."FullName", l.returned_on - l.due_on AS late, (l.returned_on - l.due_on) * 0.25 AS fee
FROM loans l JOIN members m ON m.id = l.member_id WHERE l.returned_on > l.due_on ORDER BY late DESC, 1 OFFSET 1 ROW FETCH NEXT 3 ROWS ONLY;
> FullName: text | late: integer | fee: numeric
> Eve Brown (was Eve Adams) | 29 | 7.25
> NULL | 28 | 7.00
> Raj Patel | 19 | 4.75
SELECT isbn, lent_on, lag(lent_on) OVER w, lead(member_id, 1, -1) OVER w, dense_rank() OVER (ORDER BY member_id) AS r
FROM loans WINDOW w AS (PARTITION BY isbn ORDER BY lent_on) ORDER BY isbn, lent_on;
> isbn: character | lent_on: date | lag: date | lead: bigint | r: bigint
> 9780000000011 | 2024-05-12 | NULL | 110 | 1
> 9780000000011 | 2024-05-22 | 2024-05-12 | 120 | 3
> 9780000000011 | 2024-06-01 | 2024-05-22 | -1 | 4
> 9780000000028 | 2024-04-19 | NULL | 110 | 2
> 9780000000028 | 2024-04-29 | 2024-04-19 | 120 | 3
> 9780000000028 | 2024-05-09 | 2024-04-29 | -1 | 4
> 9780000000035 | 2024-05-31 | NULL | 110 | 2
> 9780000000035 | 2024-06-10 | 2024-05-31 | 120 | 3
> 9780000000035 | 2024-06-20 | 2024-06-10 | -1 | 4
SELECT isbn FROM books INTERSECT SELECT isbn FROM loans WHERE returned_on IS NULL UNION ALL SELECT 'none' ORDER BY 1;
> isbn: character
> 9780000000028
> none
SELECT title FROM books WHERE pages > ALL (SELECT pages FROM books WHERE author_id = 2) AND title NOT ILIKE '%river%';
> title: text
> The Salt Road
SELECT title FROM books WHERE title ~* '^\s*(the|a) ' OR title !~ '[A-Z]' OR title LIKE '%!_%' ESCAPE '!' ORDER BY title DESC;
> title: text
> salt & pepper: 100% taste
> The Salt Road
> A Beginner's Atlas
> '  Untitled_1 '
SELECT title FROM books WHERE title ILIKE ANY (ARRAY['%salt%', '%atlas']) ORDER BY lower(title);
> title: text
> A Beginner's Atlas
> salt & pepper: 100% taste
> The Salt Road
SELECT length(name), char_length(name), octet_length(name), upper(name), left(name, 3), right(name, -5), country || '|', length(country)
FROM authors WHERE id <= 2 ORDER BY id;
> length: integer | char_length: integer | octet_length: integer | upper: text | left: text | right: text | ?column?: text | length: integer
> 9 | 9 | 9 | MIRA HOLT | Mir | Holt | GB| | 2
> 10 | 10 | 14 | JOSÉ ÑÚÑEZ | Jos | Ñúñez | ESP| | 3
SELECT trim(BOTH ' ' FROM title), ltrim(title), rtrim(title, ' 1_'), btrim(title, ' U'), trim(LEADING FROM title), rpad(title, 6, '.'),
    substr(title, 3, 4), strpos(title, 'it'), replace(title, '_', ' '), repeat('*', ceil(rating)::int), starts_with(title, '  U')
FROM books WHERE author_id IS NULL;
> btrim: text | ltrim: text | rtrim: text | btrim: text | ltrim: text | rpad: text | substr: text | strpos: integer | replace: text | repeat: text | starts_with: boolean
> Untitled_1 | 'Untitled_1 ' | '  Untitled' | ntitled_1 | 'Untitled_1 ' | '  Unti' | Unti | 6 | '  Untitled 1 ' | * | t
SELECT concat_ws('-', substring(isbn, 1, 3), substring(isbn FROM 4 FOR 9), NULL, right(isbn, 1)) AS isbn, md5(title),
    regexp_replace(title, '(\w+) (\w+)', '\2, \1'), substring(title FROM '[0-9]+'), split_part(title, ' ', -1)
FROM books ORDER BY 1;
> isbn: text | md5: text | regexp_replace: text | substring: text | split_part: text
> 978-000000001-1 | 36a955f2bdca6e74513a5917463fca86 | Salt, The Road | NULL | Road
> 978-000000002-8 | b7f3b9221175665d964f28e87f8eb928 | salt & pepper: 100% taste | 100 | taste
> 978-000000003-5 | 49cfa205be9e1e7b8d63a33682d3d289 | 'Rivers\x09the, of North' | NULL | North
> 978-000000004-2 | a0a7da3fe1a683a71f7c011f4ef3693d | Beginner, A's Atlas | NULL | Atlas
> 978-000000005-9 | beebe292f8024b627ab3ccc28f0f420b | '  Untitled_1 ' | 1 | ''
SELECT subjects[1], subjects[2:3], array_length(subjects, 1), array_position(subjects, 'history'), array_to_string(subjects, ', ', '?'),
    subjects && '{food,history}', subjects || 'new'::varchar
FROM books ORDER BY isbn;
> subjects: character varying | subjects: character varying[] | array_length: integer | array_position: integer | array_to_string: text | ?column?: boolean | ?column?: character varying[]
> travel | {history} | 2 | 2 | travel, history | t | {travel,history,new}
> food | {} | 1 | NULL | food | t | {food,new}
> travel | {"natural history",NULL} | 3 | NULL | travel, natural history, ? | f | {travel,"natural history",NULL,new}
> NULL | {} | NULL | NULL | '' | f | {new}
> NULL | NULL | NULL | NULL | NULL | NULL | {new}
SELECT s.subject, s.n, count(*) FROM books, unnest(subjects) WITH ORDINALITY s (subject, n) GROUP BY 1, 2 ORDER BY 1, 2;
> subject: character varying | n: bigint | count: bigint
> food | 1 | 1
> history | 2 | 1
> natural history | 2 | 1
> travel | 1 | 2
> NULL | 3 | 1
SELECT unnest(subjects) AS subject, isbn FROM books WHERE author_id = 1 ORDER BY 2, 1;
> subject: character varying | isbn: character
> history | 9780000000011
> travel | 9780000000011
> natural history | 9780000000035
> travel | 9780000000035
> NULL | 9780000000035
SELECT string_agg(DISTINCT name, '; ' ORDER BY name), array_agg(DISTINCT country), bool_and(born < 2000) FROM authors;
> string_agg: text | array_agg: character[] | bool_and: boolean
> Anonymous; Fifty; José Ñúñez; Li Wen; Mira Holt; Next; Omar Said; Tove Berg | {"CN ",ESP,"GB ",NULL} | t
SELECT rating, rating * 2, rating::numeric n, rating::float8 f, round(rating), rating = 3.1, rating = 3.1::real FROM books ORDER BY 1;
> rating: real | ?column?: double precision | n: numeric | f: double precision | round: double precision | ?column?: boolean | ?column?: boolean
> 0.1 | 0.20000000298023224 | 0.1 | 0.10000000149011612 | 0 | f | f
> 2 | 4 | 2 | 2 | 2 | f | f
> 3.1 | 6.199999809265137 | 3.1 | 3.0999999046325684 | 3 | f | t
> 4.5 | 9 | 4.5 | 4.5 | 4 | f | f
> NULL | NULL | NULL | NULL | NULL | NULL | NULL
UPDATE books SET subjects = array_remove(subjects, NULL) || string_to_array('maps,cold', ',')::varchar[] WHERE pages = 512
RETURNING subjects;
> subjects: character varying[]
> {travel,"natural history",maps,cold}
> UPDATE 1
UPDATE books SET subjects = array_append(subjects, 'cooking') WHERE 'food' = ANY (subjects) RETURNING subjects;
> subjects: character varying[]
> {food,cooking}
> UPDATE 1
UPDATE books b SET (pages, price) = (SELECT max(pages), avg(price) FROM books WHERE author_id = 1), rating = DEFAULT WHERE b.pages IS NULL
RETURNING b.pages, b.price, b.rating;
> pages: integer | price: numeric | rating: real
> 512 | 16.25 | NULL
> UPDATE 1
UPDATE books SET price = round(price * v.factor, 1) FROM (VALUES (1, 1.1), (2, 0.5)) v (author, factor) WHERE author_id = v.author
RETURNING isbn, price, v.*;
> isbn: character | price: numeric | author: integer | factor: numeric
> 9780000000011 | 13.80 | 1 | 1.1
> 9780000000028 | 15.00 | 2 | 0.5
> 9780000000035 | 22.00 | 1 | 1.1
> UPDATE 3
WITH overdue AS (SELECT id FROM loans WHERE returned_on IS NULL ORDER BY due_on LIMIT 2 FOR UPDATE SKIP LOCKED)
UPDATE loans SET returned_on = due_on + 1 WHERE id IN (SELECT id FROM overdue) RETURNING id, returned_on;
> id: bigint | returned_on: date
> 4 | 2024-05-11
> 5 | 2024-05-21
> UPDATE 2
SELECT id FROM members WHERE id = 100 FOR SHARE NOWAIT;
> id: bigint
> 100
DELETE FROM authors a USING authors b WHERE a.name = b.name AND a.born IS NOT DISTINCT FROM b.born AND a.id > b.id RETURNING a.id;
> id: integer
> 4
> DELETE 1
DELETE FROM ONLY members WHERE NOT EXISTS (SELECT 1 FROM loans WHERE member_id = members.id) AND active IS NOT FALSE RETURNING email;
> email: text
> new@lib.org
> DELETE 1

ALTER TABLE books ADD COLUMN copies smallint NOT NULL DEFAULT 1, ADD shelf text, DROP COLUMN rating;
> ALTER TABLE
UPDATE books SET copies = copies + 2, shelf = upper(left(btrim(title), 1)) WHERE pages > 100;
> UPDATE 3
ALTER TABLE books ALTER COLUMN shelf SET NOT NULL;
> ERROR 23502
UPDATE books SET shelf = '?' WHERE shelf IS NULL;
> UPDATE 2
ALTER TABLE books ALTER COLUMN shelf SET NOT NULL, ALTER copies SET DEFAULT 2;
> ALTER TABLE
ALTER TABLE books RENAME COLUMN pages TO page_count;
> ALTER TABLE
INSERT INTO books (isbn, title, shelf, page_count) VALUES ('9780000000066', 'Thick', 'T', 5001);
> ERROR 23514
ALTER TABLE books DROP CONSTRAINT books_pages_check;
> ALTER TABLE
INSERT INTO books (isbn, title, shelf, page_count) VALUES ('9780000000066', 'Thick', 'T', 5001) RETURNING *;
> isbn: character | title: text | author_id: integer | page_count: integer | price: numeric | subjects: character varying[] | published: date | copies: smallint | shelf: text
> 9780000000066 | Thick | NULL | 5001 | 0.00 | {} | NULL | 2 | T
> INSERT 0 1
SELECT isbn, page_count, copies, shelf FROM books ORDER BY isbn;
> isbn: character | page_count: integer | copies: smallint | shelf: text
> 9780000000011 | 320 | 3 | T
> 9780000000028 | 96 | 1 | ?
> 9780000000035 | 512 | 3 | R
> 9780000000042 | 512 | 3 | A
> 9780000000059 | 12 | 1 | ?
> 9780000000066 | 5001 | 2 | T
VACUUM ANALYZE books;
> VACUUM
ANALYZE;
> ANALYZE
TRUNCATE TABLE loans RESTART IDENTITY;
> TRUNCATE TABLE
INSERT INTO loans (isbn, member_id, lent_on, due_on) VALUES ('9780000000011', 100, '2025-01-01', '2025-02-01') RETURNING id;
> id: bigint
> 1
> INSERT 0 1
DROP TABLE loans, members;
> DROP TABLE
SELECT count(*) FROM loans;
> ERROR 42P01
