-- Stored generated columns: writes.
CREATE TABLE lines (
    id int PRIMARY KEY, total numeric(6,1) GENERATED ALWAYS AS (lines.price * qty) STORED NOT NULL CHECK (total < 500), price numeric(5,2),
    qty int DEFAULT 1, name text, code varchar(3) GENERATED ALWAYS AS (upper(name)) STORED UNIQUE);
> CREATE TABLE
INSERT INTO lines (id, price, name) VALUES (1, 1.255, 'a'), (2, 3, NULL) RETURNING *;
> id: integer | total: numeric | price: numeric | qty: integer | name: text | code: character varying
> 1 | 1.3 | 1.26 | 1 | a | A
> 2 | 3.0 | 3.00 | 1 | NULL | NULL
> INSERT 0 2
INSERT INTO lines VALUES (3, DEFAULT, 2, 2, 'c');
> INSERT 0 1
INSERT INTO lines VALUES (4, 1, 2);
> ERROR 428C9
INSERT INTO lines (id) VALUES (4);
> ERROR 23502
INSERT INTO lines (id, price) VALUES (4, 600);
> ERROR 23514
INSERT INTO lines (id, price, name) VALUES (4, 1, 'A');
> ERROR 23505
INSERT INTO lines (id, price, name) VALUES (4, 1, 'long');
> ERROR 22001
INSERT INTO lines (id, price, name) VALUES (4, 7, 'A') ON CONFLICT (code) DO UPDATE SET qty = excluded.total RETURNING *;
> id: integer | total: numeric | price: numeric | qty: integer | name: text | code: character varying
> 1 | 8.8 | 1.26 | 7 | a | A
> INSERT 0 1
UPDATE lines SET price = 5, qty = 5 WHERE id = 2;
> UPDATE 1
UPDATE lines SET name = 'b' WHERE id = 2;
> UPDATE 1
UPDATE lines SET total = 1;
> ERROR 428C9
UPDATE lines SET total = DEFAULT WHERE id = 3;
> UPDATE 1
MERGE INTO lines USING (VALUES (3), (5)) v (k) ON id = k
    WHEN MATCHED THEN UPDATE SET qty = 9 WHEN NOT MATCHED THEN INSERT (id, price) VALUES (k, k);
> MERGE 2
SELECT * FROM lines;
> id: integer | total: numeric | price: numeric | qty: integer | name: text | code: character varying
> 1 | 8.8 | 1.26 | 7 | a | A
> 2 | 25.0 | 5.00 | 5 | b | B
> 3 | 18.0 | 2.00 | 9 | c | C
> 5 | 5.0 | 5.00 | 1 | NULL | NULL
SELECT id FROM lines WHERE code = 'B';
> id: integer
> 2
CREATE TABLE spelled (
    k numeric PRIMARY KEY, doc jsonb, t text GENERATED ALWAYS AS (k::text) STORED, part jsonb GENERATED ALWAYS AS (doc -> 'a') STORED,
    fixed int GENERATED ALWAYS AS ('7') STORED);
> CREATE TABLE
INSERT INTO spelled VALUES (1.50, '{"a": {"b": 1.0}}');
> INSERT 0 1
UPDATE spelled SET fixed = DEFAULT;
> UPDATE 1
SELECT * FROM spelled;
> k: numeric | doc: jsonb | t: text | part: jsonb | fixed: integer
> 1.50 | {"a": {"b": 1.0}} | 1.50 | {"b": 1.0} | 7

-- Definitions that are refused.
CREATE TABLE bad (a int, b int GENERATED ALWAYS AS (b) STORED);
> ERROR 42P17
CREATE TABLE bad (a int GENERATED ALWAYS AS (1) STORED, b int GENERATED ALWAYS AS (a) STORED);
> ERROR 42P17
CREATE TABLE bad (a int, b bool GENERATED ALWAYS AS (bad IS NULL) STORED);
> ERROR 42P17
CREATE TABLE bad (a int GENERATED ALWAYS AS (missing) STORED);
> ERROR 42703
CREATE TABLE bad (a float GENERATED ALWAYS AS (random()) STORED);
> ERROR 42P17
CREATE TABLE bad (a timestamptz, b date GENERATED ALWAYS AS (a::date) STORED);
> ERROR 42P17
CREATE TABLE bad (a text, b text GENERATED ALWAYS AS (concat(a, 1)) STORED);
> ERROR 42P17
CREATE TABLE bad (a int GENERATED ALWAYS AS ((SELECT 1)) STORED);
> ERROR 0A000
CREATE TABLE bad (a int, b int GENERATED ALWAYS AS (sum(a)) STORED);
> ERROR 42803
CREATE TABLE bad (a int GENERATED ALWAYS AS (generate_series(1, 2)) STORED);
> ERROR 0A000
CREATE TABLE bad (a text, b int GENERATED ALWAYS AS (a) STORED);
> ERROR 42804
CREATE TABLE bad (a serial GENERATED ALWAYS AS (1) STORED);
> ERROR 42601
CREATE TABLE bad (a int, b int GENERATED ALWAYS AS (a) STORED REFERENCES lines ON UPDATE CASCADE);
> ERROR 42601
CREATE TABLE keyed (a int, b int GENERATED ALWAYS AS (a / 2) STORED PRIMARY KEY);
> CREATE TABLE
INSERT INTO keyed VALUES (2), (4);
> INSERT 0 2
UPDATE keyed SET a = 5 WHERE b = 1;
> ERROR 23505
INSERT INTO keyed VALUES (NULL);
> ERROR 23502
INSERT INTO keyed VALUES (3) ON CONFLICT (b) DO UPDATE SET a = 6 RETURNING *;
> a: integer | b: integer
> 6 | 3
> INSERT 0 1
-- refused: 0A000
CREATE TABLE zoned (a timestamp, b timestamptz GENERATED ALWAYS AS (a) STORED);
> CREATE TABLE

-- The actions of foreign keys change inputs, and a generated column can be a parent or a child.
CREATE TABLE notes (
    id int PRIMARY KEY, line int REFERENCES lines ON UPDATE CASCADE ON DELETE SET NULL, next int GENERATED ALWAYS AS (line + 1) STORED UNIQUE);
> CREATE TABLE
CREATE TABLE marks (
    next int PRIMARY KEY REFERENCES notes (next) ON UPDATE CASCADE, twice int GENERATED ALWAYS AS (next * 2) STORED, n int,
    note int GENERATED ALWAYS AS (-n) STORED REFERENCES notes ON DELETE CASCADE);
> CREATE TABLE
INSERT INTO notes VALUES (1, 1), (2, 5);
> INSERT 0 2
INSERT INTO marks (next, n) VALUES (2, 2);
> ERROR 23503
INSERT INTO marks (next, n) VALUES (2, -2);
> INSERT 0 1
UPDATE lines SET id = 10 WHERE id = 1;
> UPDATE 1
DELETE FROM lines WHERE id = 5;
> DELETE 1
SELECT * FROM notes LEFT JOIN marks USING (next);
> next: integer | id: integer | line: integer | twice: integer | n: integer | note: integer
> 11 | 1 | 10 | 22 | -2 | 2
> NULL | 2 | NULL | NULL | NULL | NULL
DELETE FROM notes WHERE id = 2;
> DELETE 1
SELECT count(*) FROM marks;
> count: bigint
> 0

-- Changes of a table with rows.
ALTER TABLE lines ADD half int GENERATED ALWAYS AS (100 / (qty - 5)) STORED;
> ERROR 22012
ALTER TABLE lines ADD half int GENERATED ALWAYS AS (nullif(qty, 5)) STORED NOT NULL;
> ERROR 23502
ALTER TABLE lines ADD half int GENERATED ALWAYS AS (qty / 100) STORED UNIQUE;
> ERROR 23505
ALTER TABLE lines ADD extra int DEFAULT 4, ADD half int GENERATED ALWAYS AS ((qty + extra) / 2) STORED NOT NULL;
> ALTER TABLE
ALTER TABLE lines RENAME qty TO "Count";
> ALTER TABLE
ALTER TABLE lines RENAME TO items;
> ALTER TABLE
ALTER TABLE items ALTER extra TYPE bigint;
> ERROR 0A000
ALTER TABLE items ALTER half TYPE numeric(4,1), ALTER total TYPE numeric(8,1);
> ALTER TABLE
ALTER TABLE items ALTER half SET DEFAULT 1;
> ERROR 42601
ALTER TABLE items ALTER half DROP DEFAULT;
> ERROR 42601
UPDATE items SET "Count" = "Count" + 1 RETURNING *;
> id: integer | total: numeric | price: numeric | Count: integer | name: text | code: character varying | extra: integer | half: numeric
> 10 | 10.1 | 1.26 | 8 | a | A | 4 | 6.0
> 2 | 30.0 | 5.00 | 6 | b | B | 4 | 5.0
> 3 | 20.0 | 2.00 | 10 | c | C | 4 | 7.0
> UPDATE 3
SELECT column_name::text, column_default::text, is_generated::text, generation_expression::text FROM information_schema.columns
    WHERE table_name = 'items';
> column_name: text | column_default: text | is_generated: text | generation_expression: text
> Count | 1 | NEVER | NULL
> code | NULL | ALWAYS | upper(name)
> extra | 4 | NEVER | NULL
> half | NULL | ALWAYS | (("Count" + extra) / 2)
> id | NULL | NEVER | NULL
> name | NULL | NEVER | NULL
> price | NULL | NEVER | NULL
> total | NULL | ALWAYS | (price * ("Count")::numeric)
SELECT attname, attgenerated, atthasdef FROM pg_attribute WHERE attrelid = 'notes'::regclass AND attnum > 0;
> attname: name | attgenerated: "char" | atthasdef: boolean
> id | '' | f
> line | '' | f
> next | s | t
CREATE TABLE same (LIKE items INCLUDING GENERATED);
> CREATE TABLE
CREATE TABLE plain (LIKE items INCLUDING DEFAULTS);
> CREATE TABLE
INSERT INTO same (id, price, "Count", extra) VALUES (1, 2, 3, 4) RETURNING *;
> id: integer | total: numeric | price: numeric | Count: integer | name: text | code: character varying | extra: integer | half: numeric
> 1 | 6.0 | 2.00 | 3 | NULL | NULL | 4 | 3.0
> INSERT 0 1
INSERT INTO plain SELECT * FROM same;
> INSERT 0 1
-- refused: 0A000
ALTER TABLE same ALTER total TYPE numeric(8,2);
> ALTER TABLE
ALTER TABLE items DROP extra;
> ERROR 2BP01
ALTER TABLE items DROP extra CASCADE;
> ALTER TABLE
ALTER TABLE items ALTER name DROP EXPRESSION;
> ERROR 55000
ALTER TABLE items ALTER name DROP EXPRESSION IF EXISTS;
> ALTER TABLE
BEGIN;
ALTER TABLE items ALTER total DROP EXPRESSION;
UPDATE items SET total = 0;
ROLLBACK;
> BEGIN
> ALTER TABLE
> UPDATE 3
> ROLLBACK
UPDATE items SET total = 0;
> ERROR 428C9
ALTER TABLE items ALTER total DROP NOT NULL, ALTER total DROP EXPRESSION, ALTER code DROP EXPRESSION, DROP name;
> ALTER TABLE
UPDATE items SET price = 0, code = lower(code) RETURNING *;
> id: integer | total: numeric | price: numeric | Count: integer | code: character varying
> 10 | 10.1 | 0.00 | 8 | a
> 2 | 30.0 | 0.00 | 6 | b
> 3 | 20.0 | 0.00 | 10 | c
> UPDATE 3
BEGIN;
INSERT INTO items (id, price) VALUES (20, 3);
ALTER TABLE items ADD square float GENERATED ALWAYS AS (price ^ 2) STORED;
UPDATE items SET price = 2 WHERE id = 2;
COMMIT;
> BEGIN
> INSERT 0 1
> ALTER TABLE
> UPDATE 1
> COMMIT
SELECT id, square FROM items;
> id: integer | square: double precision
> 10 | 0
> 2 | 4
> 20 | 9
> 3 | 0

-- Enums, domains and views.
CREATE TYPE size AS ENUM ('small', 'big');
> CREATE TYPE
CREATE DOMAIN positive AS int NOT NULL DEFAULT 1 CHECK (VALUE > 0);
> CREATE DOMAIN
CREATE DOMAIN small AS int CHECK (VALUE < 9);
> CREATE DOMAIN
CREATE TABLE boxes (
    n positive, list int[], less small GENERATED ALWAYS AS (n - list[1]) STORED,
    s size GENERATED ALWAYS AS (CASE WHEN n > 5 THEN 'big'::size ELSE 'small' END) STORED);
> CREATE TABLE
CREATE VIEW shown AS SELECT less, list AS numbers, n FROM boxes;
> CREATE VIEW
INSERT INTO shown (n, numbers) VALUES (7, '{1}');
> INSERT 0 1
UPDATE shown SET less = 1;
> ERROR 428C9
UPDATE shown SET n = 10;
> ERROR 23514
UPDATE shown SET numbers[1] = 3;
> UPDATE 1
ALTER TYPE size ADD VALUE 'huge';
> ALTER TYPE
SELECT less::int, s::text FROM boxes;
> less: integer | s: text
> 4 | big
ALTER TYPE size RENAME TO bulk;
> ALTER TYPE
ALTER TYPE bulk RENAME VALUE 'big' TO 'large';
> ALTER TYPE
UPDATE boxes SET n = 8 RETURNING less::int, s = enum_first(s) AS first;
> less: integer | first: boolean
> 5 | f
> UPDATE 1
CREATE VIEW sizes AS SELECT s FROM boxes;
> CREATE VIEW
ALTER TABLE boxes DROP n CASCADE;
> ALTER TABLE
SELECT * FROM boxes;
> list: integer[]
> {3}
SELECT * FROM sizes;
> ERROR 42P01
