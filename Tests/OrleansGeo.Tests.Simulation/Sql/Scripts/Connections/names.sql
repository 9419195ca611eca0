-- Names with every kind of character, and names that are too long.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE TABLE "Order Details" ("Größe" int PRIMARY KEY, "unit price" numeric CHECK ("unit price" > 0), "$x" serial, "1st" text UNIQUE DEFAULT 'a', "a""b" int, "a.b" int, "100%" int, ÄB int);
> CREATE TABLE
INSERT INTO "Order Details" ("Größe", "unit price", "a""b", "a.b", "100%", Äb) VALUES (1, 2.5, 3, 4, 5, 6) RETURNING *;
> Größe: integer | unit price: numeric | $x: integer | 1st: text | a"b: integer | a.b: integer | 100%: integer | Äb: integer
> 1 | 2.5 | 1 | a | 3 | 4 | 5 | 6
> INSERT 0 1
SELECT 1 AS ÄB, 2 AS äB, "Äb" FROM "Order Details";
> Äb: integer | äb: integer | Äb: integer
> 1 | 2 | 6
SELECT "Order Details"."a.b", public."Order Details"."a""b" FROM "Order Details";
> a.b: integer | a"b: integer
> 4 | 3
INSERT INTO "Order Details" ("Größe", "unit price", "1st") VALUES (2, -1, 'b');
> ERROR 23514
INSERT INTO "Order Details" ("Größe") VALUES (2);
> ERROR 23505
ALTER TABLE "Order Details" RENAME "unit price" TO "unit "" > 0 OR ""price";
> ALTER TABLE
INSERT INTO "Order Details" ("Größe", "unit "" > 0 OR ""price", "1st") VALUES (2, -1, 'b');
> ERROR 23514
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = '"Order Details"'::regclass ORDER BY conname;
> conname: name | pg_get_constraintdef: text
> Order Details_1st_key | UNIQUE ("1st")
> Order Details_pkey | PRIMARY KEY ("Größe")
> Order Details_unit price_check | CHECK (("unit "" > 0 OR ""price" > (0)::numeric))
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'Order Details' ORDER BY ordinal_position;
> column_name: name | column_default: character varying
> Größe | NULL
> unit " > 0 OR "price | NULL
> $x | nextval('"Order Details_$x_seq"'::regclass)
> 1st | ''a'::text'
> a"b | NULL
> a.b | NULL
> 100% | NULL
> Äb | NULL
SELECT pg_get_serial_sequence('"Order Details"', '$x'), quote_ident('a"b'), quote_ident('größe'), '"Order Details"'::regclass::text;
> pg_get_serial_sequence: text | quote_ident: text | quote_ident: text | text: text
> public."Order Details_$x_seq" | "a""b" | "größe" | "Order Details"
CREATE SCHEMA a;
> CREATE SCHEMA
CREATE SCHEMA "a.b";
> CREATE SCHEMA
CREATE SCHEMA b;
> CREATE SCHEMA
CREATE SCHEMA "_restoring-1";
> CREATE SCHEMA
CREATE TABLE a.b AS SELECT 'a b' AS v;
> SELECT 1
CREATE TABLE "a.b" AS SELECT 'public a.b' AS v;
> SELECT 1
CREATE TABLE a."b.c" AS SELECT 'a b.c' AS v;
> SELECT 1
CREATE TABLE "a.b".c AS SELECT 'a.b c' AS v;
> SELECT 1
CREATE TABLE """a.b""" AS SELECT 'quotes' AS v;
> SELECT 1
CREATE TABLE "public.t" AS SELECT 'public.t' AS v;
> SELECT 1
CREATE TABLE "t@1" AS SELECT 'at' AS v;
> SELECT 1
CREATE TABLE ".." AS SELECT 'dots' AS v;
> SELECT 1
CREATE TABLE "_restoring-a-1" AS SELECT 'reserved' AS v;
> SELECT 1
CREATE TABLE "_restoring-1"."a/b" AS SELECT 'slash' AS v;
> SELECT 1
SELECT (TABLE a.b) AS a, (TABLE "a.b") AS b, (TABLE a."b.c") AS c, (TABLE "a.b".c) AS d, (TABLE """a.b""") AS e, (TABLE "public.t") AS f, (TABLE "t@1") AS g, (TABLE "..") AS h, (TABLE "_restoring-a-1") AS i, (TABLE "_restoring-1"."a/b") AS j;
> a: text | b: text | c: text | d: text | e: text | f: text | g: text | h: text | i: text | j: text
> a b | public a.b | a b.c | a.b c | quotes | public.t | at | dots | reserved | slash
SELECT schemaname, tablename FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1, 2;
> schemaname: name | tablename: name
> _restoring-1 | a/b
> a | b
> a | b.c
> a.b | c
> public | "a.b"
> public | ..
> public | Order Details
> public | _restoring-a-1
> public | a.b
> public | public.t
> public | t@1
SELECT '"a.b".c'::regclass::text AS a, 'a."b.c"'::regclass::text AS b, '"""a.b"""'::regclass::text AS c, '"a.b"'::regnamespace::text AS d, to_regclass('"a.c"') IS NULL AS e;
> a: text | b: text | c: text | d: text | e: boolean
> "a.b".c | a."b.c" | """a.b""" | "a.b" | t
CREATE TABLE b.c AS SELECT 'b c' AS v;
> SELECT 1
SET search_path = a, b;
> SET
TABLE c;
> v: text
> b c
SET search_path = "a.b";
> SET
TABLE c;
> v: text
> a.b c
RESET search_path;
> RESET
BEGIN;
ALTER SCHEMA "a.b" RENAME TO "x@y";
ALTER TABLE "t@1" SET SCHEMA "x@y";
DROP TABLE "x@y".c;
TRUNCATE "x@y"."t@1";
ROLLBACK;
> BEGIN
> ALTER SCHEMA
> ALTER TABLE
> DROP TABLE
> TRUNCATE TABLE
> ROLLBACK
TABLE "t@1";
> v: text
> at
ALTER SCHEMA "a.b" RENAME TO "x@y";
> ALTER SCHEMA
ALTER TABLE "t@1" SET SCHEMA "x@y";
> ALTER TABLE
ALTER TABLE "x@y"."t@1" RENAME TO "t@2";
> ALTER TABLE
ALTER TABLE "x@y"."t@2" ALTER v TYPE int USING length(v);
> ALTER TABLE
TABLE "x@y"."t@2";
> v: integer
> 2
DROP TABLE "x@y"."t@2";
> DROP TABLE
TABLE "x@y"."t@2";
> ERROR 42P01
DROP SCHEMA "x@y";
> ERROR 2BP01
DROP SCHEMA "x@y" CASCADE;
> DROP SCHEMA
CREATE SEQUENCE a."it's ""a.b""" START 5;
> CREATE SEQUENCE
CREATE TABLE "uses it" (id int DEFAULT nextval('a."it''s ""a.b"""') PRIMARY KEY, "p.id" int CONSTRAINT "to the parent." REFERENCES "Order Details" ON DELETE CASCADE);
> CREATE TABLE
ALTER SEQUENCE a."it's ""a.b""" OWNED BY NONE;
> ALTER SEQUENCE
ALTER SEQUENCE a."it's ""a.b""" RENAME TO "@'";
> ALTER SEQUENCE
INSERT INTO "uses it" ("p.id") VALUES (1) RETURNING id;
> id: integer
> 5
> INSERT 0 1
SELECT currval('a."@''"');
> currval: bigint
> 5
INSERT INTO "uses it" ("p.id") VALUES (9);
> ERROR 23503
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = '"uses it"'::regclass;
> pg_get_expr: text
> nextval('a."@''"'::regclass)
COMMENT ON COLUMN "uses it"."p.id" IS 'dotted';
> COMMENT
SELECT col_description('"uses it"'::regclass, 2);
> col_description: text
> dotted
DELETE FROM "Order Details";
> DELETE 1
TABLE "uses it";
> id: integer | p.id: integer
CREATE TABLE l (x text, "lower(x)" text PRIMARY KEY, """lower(x)""" text UNIQUE, "lowercase(x)" int);
> CREATE TABLE
CREATE UNIQUE INDEX "by lower" ON l (lower(x)) INCLUDE ("lowercase(x)");
> CREATE INDEX
CREATE INDEX ON l (lower("lower(x)"), "lowercase(x)", x);
> CREATE INDEX
INSERT INTO l VALUES ('A', 'B', 'C', 1), ('b', 'b', 'c', 2);
> INSERT 0 2
INSERT INTO l VALUES ('a', 'new', 'new', 3);
> ERROR 23505
INSERT INTO l VALUES ('new', 'B', 'new', 3);
> ERROR 23505
INSERT INTO l VALUES ('new', 'new', 'C', 3);
> ERROR 23505
INSERT INTO l VALUES ('new', 'new', 'C', 3) ON CONFLICT ("""lower(x)""") DO UPDATE SET "lowercase(x)" = 7 RETURNING *;
> x: text | lower(x): text | "lower(x)": text | lowercase(x): integer
> A | B | C | 7
> INSERT 0 1
SELECT x FROM l WHERE "lower(x)" = 'b';
> x: text
> b
SELECT x FROM l WHERE lower("lower(x)") = 'b' ORDER BY "lowercase(x)";
> x: text
> b
> A
SELECT x FROM l WHERE """lower(x)""" = 'C';
> x: text
> A
CREATE TABLE child (a text REFERENCES l, "lower(a)" text REFERENCES l ("""lower(x)"""));
> CREATE TABLE
INSERT INTO child VALUES ('B', 'c');
> INSERT 0 1
INSERT INTO child VALUES ('B', 'b');
> ERROR 23503
ALTER TABLE child ADD PRIMARY KEY ("lower(a)");
> ALTER TABLE
CREATE TABLE copied (LIKE l INCLUDING ALL);
> CREATE TABLE
ALTER TABLE l RENAME x TO "y)";
> ALTER TABLE
SELECT indexdef FROM pg_indexes WHERE tablename IN ('l', 'copied', 'child') ORDER BY indexname;
> indexdef: text
> CREATE UNIQUE INDEX "by lower" ON public.l USING btree (lower("y)")) INCLUDE ("lowercase(x)")
> CREATE UNIQUE INDEX child_pkey ON public.child USING btree ("lower(a)")
> CREATE UNIQUE INDEX "copied_""lower(x)""_key" ON public.copied USING btree ("""lower(x)""")
> CREATE UNIQUE INDEX "copied_lower_lowercase(x)_idx" ON public.copied USING btree (lower(x)) INCLUDE ("lowercase(x)")
> CREATE INDEX "copied_lower_lowercase(x)_x_idx" ON public.copied USING btree (lower("lower(x)"), "lowercase(x)", x)
> CREATE UNIQUE INDEX copied_pkey ON public.copied USING btree ("lower(x)")
> CREATE UNIQUE INDEX "l_""lower(x)""_key" ON public.l USING btree ("""lower(x)""")
> CREATE INDEX "l_lower_lowercase(x)_x_idx" ON public.l USING btree (lower("lower(x)"), "lowercase(x)", "y)")
> CREATE UNIQUE INDEX l_pkey ON public.l USING btree ("lower(x)")
SELECT indkey::text FROM pg_index WHERE indrelid = 'l'::regclass ORDER BY indexrelid::regclass::text COLLATE "C";
> indkey: text
> 0 4
> 3
> 0 4 1
> 2
ALTER TABLE l RENAME "lowercase(x)" TO plain;
> ALTER TABLE
ALTER TABLE l RENAME "y)" TO "lower(y)";
> ALTER TABLE
SELECT indexdef FROM pg_indexes WHERE tablename = 'l' ORDER BY indexname;
> indexdef: text
> CREATE UNIQUE INDEX "by lower" ON public.l USING btree (lower("lower(y)")) INCLUDE (plain)
> CREATE UNIQUE INDEX "l_""lower(x)""_key" ON public.l USING btree ("""lower(x)""")
> CREATE INDEX "l_lower_lowercase(x)_x_idx" ON public.l USING btree (lower("lower(x)"), plain, "lower(y)")
> CREATE UNIQUE INDEX l_pkey ON public.l USING btree ("lower(x)")
SELECT "lower(y)" FROM l WHERE lower("lower(y)") = 'a';
> lower(y): text
> A
CREATE TABLE u (a int, b int, "a b" int, UNIQUE (a, b), UNIQUE ("a b"));
> CREATE TABLE
SELECT conname FROM pg_constraint WHERE conrelid = 'u'::regclass ORDER BY 1;
> conname: name
> u_a b_key
> u_a_b_key
CREATE TABLE "ääääääääääääääääääääääääääääääääääääääää" ("😀ääääääääääääääääääääääääääääääääääääääää" serial PRIMARY KEY, "xääääääääääääääääääääääääääääääääääääääää" int UNIQUE CHECK ("xääääääääääääääääääääääääääääääääääääääää" > 0), UNIQUE ("xääääääääääääääääääääääääääääääääääääääää", "😀ääääääääääääääääääääääääääääääääääääääää"));
> CREATE TABLE
CREATE INDEX ON "ääääääääääääääääääääääääääääääääääääääää" ("xääääääääääääääääääääääääääääääääääääääää");
> CREATE INDEX
CREATE INDEX ON "ääääääääääääääääääääääääääääääääääääääää" ("xääääääääääääääääääääääääääääääääääääääää");
> CREATE INDEX
INSERT INTO "ääääääääääääääääääääääääääääääääääääääääö" ("xääääääääääääääääääääääääääääääääääääääää") VALUES (1) RETURNING *;
> 😀äääääääääääääääääääääääääääää: integer | xäääääääääääääääääääääääääääääää: integer
> 1 | 1
> INSERT 0 1
SELECT relname, octet_length(relname::text) FROM pg_class WHERE relname LIKE 'ää%' ORDER BY 1;
> relname: name | octet_length: integer
> ääääääääääääää_xäääääääääääää_idx1 | 61
> ääääääääääääää_xäääääääääääää_key1 | 61
> ääääääääääääää_xääääääääääääää_idx | 62
> ääääääääääääää_xääääääääääääää_key | 62
> ääääääääääääää_😀ääääääääääää_seq | 61
> äääääääääääääääääääääääääääää_pkey | 63
> äääääääääääääääääääääääääääääää | 62
SELECT conname FROM pg_constraint WHERE conrelid = '"ääääääääääääääääääääääääääääääääääääääää"'::regclass ORDER BY 1;
> conname: name
> ääääääääääääää_xäääääääääääää_check
> ääääääääääääää_xäääääääääääää_key1
> ääääääääääääää_xääääääääääääää_key
> äääääääääääääääääääääääääääää_pkey
SELECT nextval(pg_get_serial_sequence('"ääääääääääääääääääääääääääääääääääääääää"', '😀äääääääääääääääääääääääääääää'));
> nextval: bigint
> 2
