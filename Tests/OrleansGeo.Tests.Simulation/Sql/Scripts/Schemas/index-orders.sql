-- An index keeps its declared directions and places of nulls through renames, rewrites and LIKE.
CREATE TABLE t (id int PRIMARY KEY, a int, b text, c int);
> CREATE TABLE
INSERT INTO t VALUES (1, 1, 'x', 1), (2, NULL, NULL, 2), (3, 2, 'y', 3);
> INSERT 0 3
CREATE INDEX mixed ON t (a DESC, b NULLS FIRST) INCLUDE (c);
> CREATE INDEX
CREATE UNIQUE INDEX lowered ON t (c, lower(b) DESC NULLS LAST);
> CREATE INDEX
CREATE INDEX implied ON t (c ASC NULLS LAST, id DESC NULLS FIRST);
> CREATE INDEX
CREATE INDEX plain ON t (b ASC);
> CREATE INDEX
SELECT indexrelid::regclass::text, indoption::text, pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true),
    pg_get_indexdef(indexrelid, 1, true)
FROM pg_index WHERE indrelid = 't'::regclass ORDER BY 1;
> indexrelid: text | indoption: text | pg_get_indexdef: text | pg_get_indexdef: text | pg_get_indexdef: text
> implied | 0 3 | CREATE INDEX implied ON public.t USING btree (c, id DESC) | CREATE INDEX implied ON t USING btree (c, id DESC) | c
> lowered | 0 1 | CREATE UNIQUE INDEX lowered ON public.t USING btree (c, lower(b) DESC NULLS LAST) | CREATE UNIQUE INDEX lowered ON t USING btree (c, lower(b) DESC NULLS LAST) | c
> mixed | 3 2 | CREATE INDEX mixed ON public.t USING btree (a DESC, b NULLS FIRST) INCLUDE (c) | CREATE INDEX mixed ON t USING btree (a DESC, b NULLS FIRST) INCLUDE (c) | a
> plain | 0 | CREATE INDEX plain ON public.t USING btree (b) | CREATE INDEX plain ON t USING btree (b) | b
> t_pkey | 0 | CREATE UNIQUE INDEX t_pkey ON public.t USING btree (id) | CREATE UNIQUE INDEX t_pkey ON t USING btree (id) | id
SELECT id FROM t ORDER BY a DESC, b NULLS FIRST;
> id: integer
> 2
> 3
> 1
SELECT id FROM t ORDER BY a;
> id: integer
> 1
> 3
> 2
ALTER INDEX mixed RENAME TO renamed;
> ALTER INDEX
ALTER TABLE t RENAME a TO first;
> ALTER TABLE
ALTER TABLE t RENAME TO u;
> ALTER TABLE
ALTER TABLE u ALTER first TYPE text;
> ALTER TABLE
CREATE TABLE v (LIKE u INCLUDING INDEXES);
> CREATE TABLE
SELECT indexdef FROM pg_indexes WHERE tablename IN ('u', 'v') ORDER BY indexname;
> indexdef: text
> CREATE INDEX implied ON public.u USING btree (c, id DESC)
> CREATE UNIQUE INDEX lowered ON public.u USING btree (c, lower(b) DESC NULLS LAST)
> CREATE INDEX plain ON public.u USING btree (b)
> CREATE INDEX renamed ON public.u USING btree (first DESC, b NULLS FIRST) INCLUDE (c)
> CREATE UNIQUE INDEX t_pkey ON public.u USING btree (id)
> CREATE INDEX v_b_idx ON public.v USING btree (b)
> CREATE INDEX v_c_id_idx ON public.v USING btree (c, id DESC)
> CREATE UNIQUE INDEX v_c_lower_idx ON public.v USING btree (c, lower(b) DESC NULLS LAST)
> CREATE INDEX v_first_b_c_idx ON public.v USING btree (first DESC, b NULLS FIRST) INCLUDE (c)
> CREATE UNIQUE INDEX v_pkey ON public.v USING btree (id)

-- Foreign keys find their parents and children in indexes of mixed directions.
CREATE TABLE parents (id int PRIMARY KEY, a int, b text);
> CREATE TABLE

CREATE UNIQUE INDEX ON parents (a DESC, b);
> CREATE INDEX

CREATE TABLE children (id int PRIMARY KEY, a int, b text, FOREIGN KEY (a, b) REFERENCES parents (a, b) ON DELETE CASCADE);
> CREATE TABLE

CREATE INDEX ON children (b, a DESC);
> CREATE INDEX

INSERT INTO parents SELECT g, g / 20, (g % 20)::text FROM generate_series(0, 399) g;
> INSERT 0 400

INSERT INTO children SELECT id, a, b FROM parents;
> INSERT 0 400

INSERT INTO children VALUES (400, 20, '0');
> ERROR 23503

DELETE FROM parents WHERE id % 4 > 0;
> DELETE 300

SELECT count(*), sum(id) FROM children;
> count: bigint | sum: bigint
> 100 | 19800

SELECT id FROM children WHERE b = '4' AND a > 2 AND a <= 5 ORDER BY a;
> id: integer
> 64
> 84
> 104
