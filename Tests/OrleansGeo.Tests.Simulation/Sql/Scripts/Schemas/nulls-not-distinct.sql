-- NULLS NOT DISTINCT in constraints and indexes.
CREATE TABLE t (id int PRIMARY KEY, a int, b text, c int UNIQUE NULLS NOT DISTINCT, UNIQUE NULLS NOT DISTINCT (a, b), UNIQUE (c));
> CREATE TABLE

INSERT INTO t VALUES (1, 1, NULL, 1), (2, NULL, NULL, NULL), (3, NULL, 'x', 3);
> INSERT 0 3

INSERT INTO t VALUES (4, 1, NULL, 4);
> ERROR 23505

INSERT INTO t VALUES (4, 4, NULL, NULL);
> ERROR 23505

INSERT INTO t VALUES (4, 4, NULL, 4), (5, 4, NULL, 5);
> ERROR 23505

UPDATE t SET b = NULL WHERE id = 3;
> ERROR 23505

SELECT id FROM t WHERE a IS NULL AND b IS NULL;
> id: integer
> 2

SELECT id FROM t WHERE a IS NOT DISTINCT FROM NULL ORDER BY b;
> id: integer
> 3
> 2

INSERT INTO t VALUES (4, 1, NULL, 4), (5, 5, NULL, 5), (6, 5, NULL, 6), (7, 7, 'y', NULL) ON CONFLICT DO NOTHING RETURNING id;
> id: integer
> 5
> INSERT 0 1

INSERT INTO t VALUES (8, NULL, NULL, 8), (9, NULL, 'y', 9) ON CONFLICT (b, a) DO UPDATE SET c = excluded.c RETURNING *;
> id: integer | a: integer | b: text | c: integer
> 2 | NULL | NULL | 8
> 9 | NULL | y | 9
> INSERT 0 2

INSERT INTO t VALUES (10, 10, NULL, NULL) ON CONFLICT (c) DO UPDATE SET a = 11 RETURNING *;
> id: integer | a: integer | b: text | c: integer
> 10 | 10 | NULL | NULL
> INSERT 0 1

INSERT INTO t VALUES (11, 12, NULL, NULL) ON CONFLICT (c) DO UPDATE SET a = 11 RETURNING *;
> id: integer | a: integer | b: text | c: integer
> 10 | 11 | NULL | NULL
> INSERT 0 1

INSERT INTO t VALUES (12, 13, NULL, 12), (13, 13, NULL, 13) ON CONFLICT ON CONSTRAINT t_a_b_key DO UPDATE SET c = 0;
> ERROR 21000

CREATE UNIQUE INDEX failing ON t (b) NULLS NOT DISTINCT;
> ERROR 23505

ALTER TABLE t ADD d int UNIQUE NULLS NOT DISTINCT;
> ERROR 23505

CREATE UNIQUE INDEX named ON t (b DESC) INCLUDE (c) NULLS NOT DISTINCT WHERE a IS NULL;
> CREATE INDEX

CREATE TABLE child (id int PRIMARY KEY, c int REFERENCES t (c) ON DELETE CASCADE);
> CREATE TABLE

INSERT INTO child VALUES (1, 1), (2, NULL);
> INSERT 0 2

DELETE FROM t WHERE c IS NULL OR c = 1;
> DELETE 2

SELECT * FROM child;
> id: integer | c: integer
> 2 | NULL

CREATE TABLE u (LIKE t INCLUDING INDEXES);
> CREATE TABLE

SELECT pg_get_indexdef(indexrelid), indnullsnotdistinct FROM pg_index WHERE indrelid IN ('t'::regclass, 'u'::regclass) ORDER BY 1;
> pg_get_indexdef: text | indnullsnotdistinct: boolean
> CREATE UNIQUE INDEX named ON public.t USING btree (b DESC) INCLUDE (c) NULLS NOT DISTINCT WHERE (a IS NULL) | t
> CREATE UNIQUE INDEX t_a_b_key ON public.t USING btree (a, b) NULLS NOT DISTINCT | t
> CREATE UNIQUE INDEX t_c_key ON public.t USING btree (c) NULLS NOT DISTINCT | t
> CREATE UNIQUE INDEX t_c_key1 ON public.t USING btree (c) | f
> CREATE UNIQUE INDEX t_pkey ON public.t USING btree (id) | f
> CREATE UNIQUE INDEX u_a_b_key ON public.u USING btree (a, b) NULLS NOT DISTINCT | t
> CREATE UNIQUE INDEX u_b_c_idx ON public.u USING btree (b DESC) INCLUDE (c) NULLS NOT DISTINCT WHERE (a IS NULL) | t
> CREATE UNIQUE INDEX u_c_key ON public.u USING btree (c) NULLS NOT DISTINCT | t
> CREATE UNIQUE INDEX u_c_key1 ON public.u USING btree (c) | f
> CREATE UNIQUE INDEX u_pkey ON public.u USING btree (id) | f

SELECT conname, pg_get_constraintdef(oid), nulls_distinct
FROM pg_constraint JOIN information_schema.table_constraints ON constraint_name = conname WHERE conrelid = 't'::regclass ORDER BY 1;
> conname: name | pg_get_constraintdef: text | nulls_distinct: character varying
> t_a_b_key | UNIQUE NULLS NOT DISTINCT (a, b) | NO
> t_c_key | UNIQUE NULLS NOT DISTINCT (c) | NO
> t_c_key1 | UNIQUE (c) | YES
> t_pkey | PRIMARY KEY (id) | NULL

ALTER TABLE t ALTER b TYPE text USING NULL;
> ERROR 23505
