-- Partial indexes: their uniqueness, ON CONFLICT, foreign keys, and changes of their columns.
CREATE TABLE users (id int PRIMARY KEY, mail varchar(30), team int, gone timestamptz, active boolean DEFAULT true, uses int DEFAULT 0);
> CREATE TABLE

INSERT INTO users VALUES (1, 'a', 1, NULL), (2, 'a', 1, '2020-01-01'), (3, 'b', 2, '2021-01-01'), (4, 'b', NULL, '2022-01-01');
> INSERT 0 4

CREATE UNIQUE INDEX ON users (mail) WHERE gone IS NOT NULL;
> ERROR 23505

CREATE UNIQUE INDEX live ON users (mail) WHERE gone IS NULL;
> CREATE INDEX

CREATE INDEX ON users (team DESC) INCLUDE (uses) WHERE active AND team IN (1, 2) AND users.gone < '2021-06-01 00:00+00';
> CREATE INDEX

CREATE INDEX ON users (id) WHERE mail = 'a' OR NOT active;
> CREATE INDEX

SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_expr(indpred, indrelid)
FROM pg_index WHERE indrelid = 'users'::regclass ORDER BY indexrelid::regclass::text;
> pg_get_indexdef: text | pg_get_indexdef: text | pg_get_expr: text
> CREATE UNIQUE INDEX live ON public.users USING btree (mail) WHERE (gone IS NULL) | CREATE UNIQUE INDEX live ON users USING btree (mail) WHERE gone IS NULL | (gone IS NULL)
> CREATE INDEX users_id_idx ON public.users USING btree (id) WHERE (((mail)::text = 'a'::text) OR (NOT active)) | CREATE INDEX users_id_idx ON users USING btree (id) WHERE mail::text = 'a'::text OR NOT active | (((mail)::text = 'a'::text) OR (NOT active))
> CREATE UNIQUE INDEX users_pkey ON public.users USING btree (id) | CREATE UNIQUE INDEX users_pkey ON users USING btree (id) | NULL
> CREATE INDEX users_team_uses_idx ON public.users USING btree (team DESC) INCLUDE (uses) WHERE (active AND (team = ANY (ARRAY[1, 2])) AND (gone < '2021-06-01 00:00:00+00'::timestamp with time zone)) | CREATE INDEX users_team_uses_idx ON users USING btree (team DESC) INCLUDE (uses) WHERE active AND (team = ANY (ARRAY[1, 2])) AND gone < '2021-06-01 00:00:00+00'::timestamp with time zone | (active AND (team = ANY (ARRAY[1, 2])) AND (gone < '2021-06-01 00:00:00+00'::timestamp with time zone))

INSERT INTO users VALUES (5, 'a');
> ERROR 23505

INSERT INTO users VALUES (5, 'b'), (6, 'b', 1, '2020-01-01');
> ERROR 42601

UPDATE users SET gone = NULL WHERE id = 2;
> ERROR 23505

UPDATE users SET gone = '2020-05-01' WHERE id = 1;
> UPDATE 1

UPDATE users SET gone = NULL WHERE id = 2;
> UPDATE 1

SELECT id FROM users WHERE mail = 'a' ORDER BY id;
> id: integer
> 1
> 2

SELECT id FROM users WHERE mail = 'a' AND gone IS NULL;
> id: integer
> 2

SELECT id FROM users WHERE team = 1 AND active AND gone < '2020-03-01' ORDER BY id;
> id: integer

SELECT id FROM users WHERE team = 2 AND active AND gone < '2030-03-01' ORDER BY id;
> id: integer
> 3

INSERT INTO users VALUES (7, 'a') ON CONFLICT (mail) DO NOTHING;
> ERROR 42P10

INSERT INTO users VALUES (7, 'a') ON CONFLICT (mail) WHERE active DO NOTHING;
> ERROR 42P10

INSERT INTO users VALUES (7, 'a') ON CONFLICT ON CONSTRAINT live DO NOTHING;
> ERROR 42704

INSERT INTO users VALUES (7, 'a', 1, NULL), (8, 'a', 1, '2020-01-01'), (9, 'c', 1, NULL), (10, 'c', 1, NULL), (11, 'c', 1, '2020-01-01')
ON CONFLICT DO NOTHING RETURNING id;
> id: integer
> 11
> 8
> 9
> INSERT 0 3

INSERT INTO users VALUES (12, 'a', 1, NULL), (13, 'a', 1, '2020-01-01'), (14, 'd', 1, NULL)
ON CONFLICT (mail) WHERE gone IS NULL AND team = 1 DO UPDATE SET uses = users.uses + 1 RETURNING id, uses;
> id: integer | uses: integer
> 13 | 0
> 14 | 0
> 2 | 1
> INSERT 0 3

INSERT INTO users VALUES (15, 'e'), (16, 'e') ON CONFLICT (mail) WHERE gone IS NULL DO UPDATE SET uses = 1;
> ERROR 21000

INSERT INTO users VALUES (15, 'a'), (16, 'a') ON CONFLICT (mail) WHERE gone IS NULL DO UPDATE SET gone = '2020-01-01';
> INSERT 0 2

-- A partial unique index is no key of a parent, and a cascade finds the children that a partial index lacks.
CREATE TABLE notes (id int PRIMARY KEY, mail varchar(30) REFERENCES users (mail));
> ERROR 42830

CREATE TABLE notes (id int PRIMARY KEY, owner int REFERENCES users ON DELETE CASCADE, editor int REFERENCES users ON DELETE SET NULL);
> CREATE TABLE

CREATE INDEX ON notes (owner) WHERE id > 1;
> CREATE INDEX

CREATE UNIQUE INDEX ON notes (editor DESC) WHERE editor IS NOT NULL;
> CREATE INDEX

INSERT INTO notes VALUES (1, 1, 3), (2, 1, 4), (3, 2, 1);
> INSERT 0 3

DELETE FROM users WHERE id = 1;
> DELETE 1

SELECT * FROM notes ORDER BY id;
> id: integer | owner: integer | editor: integer
> 3 | 2 | NULL

-- The expression of a partial index is not evaluated for other rows.
CREATE TABLE facts (id int PRIMARY KEY, kind text, value text);
> CREATE TABLE

CREATE UNIQUE INDEX ON facts ((value::int)) WHERE kind = 'number';
> CREATE INDEX

INSERT INTO facts VALUES (1, 'number', '5'), (2, 'word', 'five'), (3, NULL, 'none');
> INSERT 0 3

INSERT INTO facts VALUES (4, 'word', 'six'), (5, 'number', '05'), (6, NULL, 'x'), (7, 'number', '7')
ON CONFLICT ((value::int)) WHERE kind = 'number' DO UPDATE SET value = excluded.value RETURNING *;
> id: integer | kind: text | value: text
> 1 | number | 05
> 4 | word | six
> 6 | NULL | x
> 7 | number | 7
> INSERT 0 4

UPDATE facts SET kind = 'number' WHERE id = 2;
> ERROR 22P02

ALTER TABLE users RENAME gone TO "Left At";
> ALTER TABLE

CREATE TABLE copied (LIKE users INCLUDING INDEXES);
> CREATE TABLE

ALTER TABLE users ALTER team TYPE text;
> ERROR 42883

ALTER TABLE users DROP active;
> ALTER TABLE

SELECT indexdef FROM pg_indexes WHERE tablename IN ('users', 'copied') ORDER BY indexname;
> indexdef: text
> CREATE INDEX copied_id_idx ON public.copied USING btree (id) WHERE (((mail)::text = 'a'::text) OR (NOT active))
> CREATE UNIQUE INDEX copied_mail_idx ON public.copied USING btree (mail) WHERE ("Left At" IS NULL)
> CREATE UNIQUE INDEX copied_pkey ON public.copied USING btree (id)
> CREATE INDEX copied_team_uses_idx ON public.copied USING btree (team DESC) INCLUDE (uses) WHERE (active AND (team = ANY (ARRAY[1, 2])) AND ("Left At" < '2021-06-01 00:00:00+00'::timestamp with time zone))
> CREATE UNIQUE INDEX live ON public.users USING btree (mail) WHERE ("Left At" IS NULL)
> CREATE UNIQUE INDEX users_pkey ON public.users USING btree (id)

INSERT INTO users VALUES (20, 'c');
> ERROR 23505

CREATE INDEX ON users (id) WHERE "Left At" < now();
> ERROR 42P17

CREATE INDEX ON users (id) WHERE "Left At"::date = '2020-01-01';
> ERROR 42P17

CREATE INDEX ON users (id) WHERE team;
> ERROR 42804

CREATE INDEX ON users (id) WHERE team IN (SELECT 1);
> ERROR 0A000

CREATE INDEX ON users (id) WHERE count(*) > 1;
> ERROR 42803

CREATE INDEX ON users (id) WHERE nothing;
> ERROR 42703
