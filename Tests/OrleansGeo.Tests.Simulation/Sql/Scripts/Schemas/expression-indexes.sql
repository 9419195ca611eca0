-- Indexes on expressions: their definitions, errors, queries, conflicts, and changes of their columns.
CREATE TABLE t (id int PRIMARY KEY, a int, b int, s text, v varchar(9), j jsonb, at timestamp);
> CREATE TABLE

INSERT INTO t VALUES (1, 1, 2, 'Ab', 'x', '{"k": "one", "n": 1}', '2020-01-01 10:00'), (2, 0, 5, 'aB', 'Y', '{"n": 20}', NULL),
    (3, NULL, 1, NULL, NULL, '{"k": "three", "n": 3}', '2020-01-02 09:00'), (4, 7, 7, 'c', 'z', NULL, '2020-01-01 23:00');
> INSERT 0 4

CREATE INDEX ON t ((a + b), (j ->> 'k') DESC);
> CREATE INDEX

CREATE UNIQUE INDEX numbers ON t (((j ->> 'n')::int) NULLS FIRST);
> CREATE INDEX

CREATE INDEX ON t (upper(s), lower(v), coalesce(a, 0), (a::text), abs(a), abs(b));
> CREATE INDEX

CREATE INDEX ON t ((at::date), date_trunc('hour', at), (t.b));
> CREATE INDEX

CREATE INDEX ON t (lower(s));
> CREATE INDEX

SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_indexdef(indexrelid, 1, true), indkey::text,
    indoption::text, pg_get_expr(indexprs, indrelid)
FROM pg_index WHERE indrelid = 't'::regclass ORDER BY indexrelid::regclass::text;
> pg_get_indexdef: text | pg_get_indexdef: text | pg_get_indexdef: text | indkey: text | indoption: text | pg_get_expr: text
> CREATE UNIQUE INDEX numbers ON public.t USING btree ((((j ->> 'n'::text))::integer) NULLS FIRST) | CREATE UNIQUE INDEX numbers ON t USING btree (((j ->> 'n'::text)::integer) NULLS FIRST) | ((j ->> 'n'::text)::integer) | 0 | 2 | ((j ->> 'n'::text))::integer
> CREATE INDEX t_at_date_trunc_b_idx ON public.t USING btree (((at)::date), date_trunc('hour'::text, at), b) | CREATE INDEX t_at_date_trunc_b_idx ON t USING btree ((at::date), date_trunc('hour'::text, at), b) | (at::date) | 0 0 3 | 0 0 0 | (at)::date, date_trunc('hour'::text, at)
> CREATE INDEX t_expr_expr1_idx ON public.t USING btree (((a + b)), ((j ->> 'k'::text)) DESC) | CREATE INDEX t_expr_expr1_idx ON t USING btree ((a + b), (j ->> 'k'::text) DESC) | (a + b) | 0 0 | 0 3 | (a + b), (j ->> 'k'::text)
> CREATE INDEX t_lower_idx ON public.t USING btree (lower(s)) | CREATE INDEX t_lower_idx ON t USING btree (lower(s)) | lower(s) | 0 | 0 | lower(s)
> CREATE UNIQUE INDEX t_pkey ON public.t USING btree (id) | CREATE UNIQUE INDEX t_pkey ON t USING btree (id) | id | 1 | 0 | NULL
> CREATE INDEX t_upper_lower_coalesce_a_abs_abs1_idx ON public.t USING btree (upper(s), lower((v)::text), COALESCE(a, 0), ((a)::text), abs(a), abs(b)) | CREATE INDEX t_upper_lower_coalesce_a_abs_abs1_idx ON t USING btree (upper(s), lower(v::text), COALESCE(a, 0), (a::text), abs(a), abs(b)) | upper(s) | 0 0 0 0 0 0 | 0 0 0 0 0 0 | upper(s), lower((v)::text), COALESCE(a, 0), (a)::text, abs(a), abs(b)

SELECT attrelid::regclass::text, attname, format_type(atttypid, atttypmod) FROM pg_attribute JOIN pg_index ON indexrelid = attrelid
WHERE indrelid = 't'::regclass ORDER BY 1, attnum;
> attrelid: text | attname: name | format_type: text
> numbers | int4 | integer
> t_at_date_trunc_b_idx | at | date
> t_at_date_trunc_b_idx | date_trunc | timestamp without time zone
> t_at_date_trunc_b_idx | b | integer
> t_expr_expr1_idx | expr | integer
> t_expr_expr1_idx | expr1 | text
> t_lower_idx | lower | text
> t_pkey | id | integer
> t_upper_lower_coalesce_a_abs_abs1_idx | upper | text
> t_upper_lower_coalesce_a_abs_abs1_idx | lower | text
> t_upper_lower_coalesce_a_abs_abs1_idx | coalesce | integer
> t_upper_lower_coalesce_a_abs_abs1_idx | a | text
> t_upper_lower_coalesce_a_abs_abs1_idx | abs | integer
> t_upper_lower_coalesce_a_abs_abs1_idx | abs1 | integer

SELECT id FROM t WHERE a + b = 5;
> id: integer
> 2

SELECT id FROM t WHERE a + b IS NULL;
> id: integer
> 3

SELECT id FROM t WHERE (j ->> 'n')::int BETWEEN 2 AND 20.5 ORDER BY (j ->> 'n')::int DESC;
> id: integer
> 2
> 3

SELECT id FROM t ORDER BY (j ->> 'n')::int LIMIT 4;
> id: integer
> 1
> 3
> 2
> 4

SELECT id FROM t WHERE at::date = '2020-01-01' ORDER BY date_trunc('hour', at) DESC;
> id: integer
> 4
> 1

SELECT id FROM t WHERE lower(s) > 'B' AND lower(s) LIKE 'a%' ORDER BY id;
> id: integer
> 1
> 2

SELECT id FROM t ORDER BY lower(s) DESC, id LIMIT 3;
> id: integer
> 3
> 4
> 1

INSERT INTO t (id, j) VALUES (5, '{"n": "03"}');
> ERROR 23505

INSERT INTO t (id, j) VALUES (5, '{"n": "many"}');
> ERROR 22P02

UPDATE t SET a = 2147483647 WHERE id = 1;
> ERROR 22003

INSERT INTO t (id, j) VALUES (5, '{"n": 3}'), (6, '{"n": 4}') ON CONFLICT (((j ->> 'n')::integer)) DO UPDATE SET b = 9 RETURNING id, b;
> id: integer | b: integer
> 3 | 9
> 6 | NULL
> INSERT 0 2

INSERT INTO t (id, j) VALUES (7, '{"n": 3}') ON CONFLICT ((j ->> 'n')) DO NOTHING;
> ERROR 42P10

INSERT INTO t (id, j) VALUES (7, '{"n": "many"}') ON CONFLICT DO NOTHING;
> ERROR 22P02

CREATE INDEX failing ON t ((1 / a));
> ERROR 22012

CREATE UNIQUE INDEX failing ON t ((s::int));
> ERROR 22P02

CREATE UNIQUE INDEX failing ON t (upper(s));
> ERROR 23505

BEGIN;
INSERT INTO t (id, b) VALUES (8, 0);
CREATE INDEX failing ON t ((1 / b));
COMMIT;
> ERROR 22012

UPDATE t SET a = 3 WHERE a = 0;
> UPDATE 1

BEGIN;
UPDATE t SET b = 6 WHERE a = 3;
CREATE INDEX halves ON t ((12 / a));
COMMIT;
> BEGIN
> UPDATE 1
> CREATE INDEX
> COMMIT

SELECT id FROM t WHERE 12 / a = 4;
> id: integer
> 2

CREATE UNIQUE INDEX ON t ((j -> 'k'));
> CREATE INDEX

INSERT INTO t (id, j) VALUES (9, '{"k": "one"}'), (10, '{"k": [1.0]}'), (11, '{"k": [1]}') ON CONFLICT ((j -> 'k')) DO NOTHING RETURNING id;
> id: integer
> 10
> INSERT 0 1

ALTER TABLE t RENAME a TO "(a)";
> ALTER TABLE

ALTER TABLE t ALTER "(a)" TYPE numeric;
> ALTER TABLE

SELECT id, 12 / "(a)" FROM t WHERE 12 / "(a)" > 1.5 AND 12 / "(a)" < 2;
> id: integer | ?column?: numeric
> 4 | 1.7142857142857143

ALTER TABLE t ALTER b TYPE text;
> ERROR 42883

ALTER TABLE t ALTER "(a)" TYPE int USING "(a)" - 1;
> ERROR 22012

ALTER TABLE t ALTER "(a)" TYPE numeric(5, 1);
> ALTER TABLE

CREATE INDEX plain ON t ("(a)");
> CREATE INDEX

CREATE TABLE u (LIKE t INCLUDING INDEXES);
> CREATE TABLE

ALTER TABLE t DROP b;
> ALTER TABLE

SELECT indexdef FROM pg_indexes WHERE tablename = 't' ORDER BY indexname;
> indexdef: text
> CREATE INDEX halves ON public.t USING btree ((((12)::numeric / "(a)")))
> CREATE UNIQUE INDEX numbers ON public.t USING btree ((((j ->> 'n'::text))::integer) NULLS FIRST)
> CREATE INDEX plain ON public.t USING btree ("(a)")
> CREATE UNIQUE INDEX t_expr_idx ON public.t USING btree (((j -> 'k'::text)))
> CREATE INDEX t_lower_idx ON public.t USING btree (lower(s))
> CREATE UNIQUE INDEX t_pkey ON public.t USING btree (id)

INSERT INTO u (id, "(a)") VALUES (1, 0);
> ERROR 22012

CREATE INDEX ON t ((random()));
> ERROR 42P17

CREATE INDEX ON t ((at::text));
> ERROR 42P17

CREATE INDEX ON t ((at::timestamptz));
> ERROR 42P17

CREATE INDEX ON t (concat(s, v));
> ERROR 42P17

CREATE INDEX ON t ((s || id));
> CREATE INDEX

CREATE INDEX ON t ((s::date));
> ERROR 42P17

CREATE INDEX ON t (('x'));
> ERROR 42704

CREATE INDEX ON t ((j::json));
> ERROR 42704

CREATE INDEX ON t (((SELECT 1)));
> ERROR 0A000

CREATE INDEX ON t (sum(id));
> ERROR 42803

CREATE INDEX ON t (generate_series(1, id));
> ERROR 0A000

CREATE INDEX ON t ((id + $1));
> ERROR 42P02

CREATE INDEX ON t (id + 1);
> ERROR 42601

CREATE INDEX ON t (lower(id));
> ERROR 42883

CREATE TABLE events (id int PRIMARY KEY, at timestamptz);
> CREATE TABLE

CREATE UNIQUE INDEX ON events (((at AT TIME ZONE 'UTC')::date));
> CREATE INDEX

INSERT INTO events VALUES (1, '2020-01-01 23:00-02'), (2, '2020-01-01 23:00+00'), (3, '2020-01-02 05:00+00') ON CONFLICT DO NOTHING;
> INSERT 0 2

SELECT id FROM events WHERE (at AT TIME ZONE 'UTC')::date = '2020-01-02';
> id: integer
> 1
