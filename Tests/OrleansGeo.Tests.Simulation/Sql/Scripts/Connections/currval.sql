-- The values that a session has got from sequences.
CREATE SEQUENCE s START 5;
> CREATE SEQUENCE
CREATE TABLE parent (id serial PRIMARY KEY, n int);
> CREATE TABLE
CREATE TABLE child (id int GENERATED ALWAYS AS IDENTITY (START 100), parent int REFERENCES parent);
> CREATE TABLE
SELECT currval('s');
> ERROR 55000
SELECT lastval();
> ERROR 55000
SELECT nextval('s') FROM generate_series(1, 3);
> nextval: bigint
> 5
> 6
> 7
SELECT currval('s'), lastval(), currval(NULL);
> currval: bigint | lastval: bigint | currval: bigint
> 7 | 7 | NULL
BEGIN;
INSERT INTO parent (n) VALUES (1), (2);
INSERT INTO child (parent) VALUES (currval(pg_get_serial_sequence('parent', 'id'))) RETURNING id, parent;
SELECT lastval(), currval('parent_id_seq'), currval('s');
UPDATE parent SET n = lastval() WHERE id = 1;
SELECT n FROM parent WHERE id = currval('parent_id_seq') OR id = 1 ORDER BY id;
ROLLBACK;
> BEGIN
> INSERT 0 2
> id: integer | parent: integer
> 100 | 2
> INSERT 0 1
> lastval: bigint | currval: bigint | currval: bigint
> 100 | 2 | 7
> UPDATE 1
> n: integer
> 100
> 2
> ROLLBACK
SELECT lastval(), currval('parent_id_seq');
> lastval: bigint | currval: bigint
> 100 | 2
INSERT INTO parent (n) VALUES (3); SELECT lastval(); UPDATE parent SET n = currval('s') WHERE id = 3; SELECT id, n FROM parent;
> INSERT 0 1
> lastval: bigint
> 3
> UPDATE 1
> id: integer | n: integer
> 3 | 7
UPDATE parent SET n = currval('s') + 1 WHERE id = 3;
> UPDATE 1
SELECT n FROM parent;
> n: integer
> 8
SELECT setval('s', 50);
> setval: bigint
> 50
SELECT currval('s'), lastval();
> currval: bigint | lastval: bigint
> 50 | 3
SELECT setval('s', 70, false);
> setval: bigint
> 70
SELECT currval('s');
> currval: bigint
> 50
SELECT nextval('s');
> nextval: bigint
> 70
SELECT setval('s', 80);
> setval: bigint
> 80
SELECT lastval();
> lastval: bigint
> 80
ALTER SEQUENCE s RESTART;
> ALTER SEQUENCE
ALTER SEQUENCE s RENAME TO r;
> ALTER SEQUENCE
ALTER TABLE parent ALTER n TYPE text;
> ALTER TABLE
SELECT currval('r'), currval('parent_id_seq');
> currval: bigint | currval: bigint
> 80 | 3
SELECT 1 / (n::int - 8) FROM parent;
> ERROR 22012
BEGIN READ ONLY;
SELECT currval('r');
COMMIT;
> BEGIN
> currval: bigint
> 80
> COMMIT
DROP SEQUENCE r;
> DROP SEQUENCE
SELECT lastval();
> ERROR 55000
CREATE SEQUENCE r;
> CREATE SEQUENCE
SELECT currval('r');
> ERROR 55000
SELECT nextval('r');
> nextval: bigint
> 1
DISCARD SEQUENCES;
> DISCARD SEQUENCES
SELECT currval('r');
> ERROR 55000
SELECT nextval('r');
> nextval: bigint
> 2
DISCARD ALL;
> DISCARD ALL
SELECT lastval();
> ERROR 55000

-- A statement sees the values that it has taken for the present row.
CREATE SEQUENCE own; CREATE TABLE nodes (before int, id serial PRIMARY KEY, root int CHECK (root > 0));
> CREATE SEQUENCE
> CREATE TABLE
SELECT nextval('own'), currval('own'), lastval(), setval('own', currval('own') * 2), currval('own') FROM generate_series(1, 3);
> nextval: bigint | currval: bigint | lastval: bigint | setval: bigint | currval: bigint
> 1 | 1 | 1 | 2 | 2
> 3 | 3 | 3 | 6 | 6
> 7 | 7 | 7 | 14 | 14
SELECT currval('own'), n, (SELECT currval('own')) AS first FROM (SELECT nextval('own') AS n FROM generate_series(1, 3)) s WHERE n > lastval() - 1;
> currval: bigint | n: bigint | first: bigint
> 15 | 15 | 15
> 16 | 16 | 15
> 17 | 17 | 15
INSERT INTO nodes (root) VALUES (currval('nodes_id_seq')) RETURNING *;
> before: integer | id: integer | root: integer
> NULL | 1 | 1
> INSERT 0 1
INSERT INTO nodes (root, before) VALUES (lastval(), currval('nodes_id_seq')) RETURNING *;
> before: integer | id: integer | root: integer
> 1 | 2 | 2
> INSERT 0 1
INSERT INTO nodes (root) VALUES (lastval()), (lastval()) RETURNING *, lastval();
> before: integer | id: integer | root: integer | lastval: bigint
> NULL | 3 | 2 | 3
> NULL | 4 | 3 | 4
> INSERT 0 2
INSERT INTO nodes (id, root) VALUES (DEFAULT, lastval()), (DEFAULT, lastval()) RETURNING *;
> before: integer | id: integer | root: integer
> NULL | 5 | 5
> NULL | 6 | 6
> INSERT 0 2
INSERT INTO nodes (root) SELECT lastval() FROM generate_series(1, 2) ON CONFLICT DO NOTHING RETURNING *, currval('nodes_id_seq');
> before: integer | id: integer | root: integer | currval: bigint
> NULL | 7 | 6 | 7
> NULL | 8 | 7 | 8
> INSERT 0 2
UPDATE nodes SET root = currval('own'), before = nextval('own') WHERE id < 3 RETURNING *;
> before: integer | id: integer | root: integer
> 18 | 1 | 18
> 19 | 2 | 19
> UPDATE 2
CREATE FUNCTION ask(q text) RETURNS bigint LANGUAGE plpgsql AS $$DECLARE r bigint; BEGIN EXECUTE q INTO r; RETURN r; END$$;
> CREATE FUNCTION
SELECT nextval('own') = ask('SELECT last' || 'val()') AS is_same FROM generate_series(1, 3);
> is_same: boolean
> t
> t
> t
CREATE FUNCTION rooted() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.root := lastval(); RETURN NEW; END$$;
> CREATE FUNCTION
CREATE TRIGGER rooted BEFORE INSERT ON nodes FOR EACH ROW EXECUTE FUNCTION rooted();
> CREATE TRIGGER
INSERT INTO nodes (before) SELECT generate_series(1, 3) RETURNING *;
> before: integer | id: integer | root: integer
> 1 | 9 | 9
> 2 | 10 | 10
> 3 | 11 | 11
> INSERT 0 3
DROP TRIGGER rooted ON nodes;
> DROP TRIGGER
ALTER TABLE nodes ADD a int DEFAULT nextval('own'), ADD b int DEFAULT currval('own'), ADD c int DEFAULT nextval('own') - lastval();
> ALTER TABLE
INSERT INTO nodes DEFAULT VALUES;
> INSERT 0 1
SELECT count(DISTINCT a), bool_and(a = b AND c = 0) FROM nodes;
> count: bigint | bool_and: boolean
> 12 | t

-- A failed statement leaves the values that it has taken, and the others as they were.
SELECT setval('own', 500);
> setval: bigint
> 500
INSERT INTO nodes (root, a, b, c) VALUES (0, 0, 0, 0);
> ERROR 23514
SELECT currval('own'), currval('nodes_id_seq'), lastval();
> currval: bigint | currval: bigint | lastval: bigint
> 500 | 13 | 13
INSERT INTO nodes (missing) VALUES (1);
> ERROR 42703
SELECT lastval();
> lastval: bigint
> 13
INSERT INTO nodes (id, a, b, c) VALUES (1, nextval('own'), 0, 0);
> ERROR 23505
SELECT lastval();
> lastval: bigint
> 501
BEGIN;
INSERT INTO nodes (a, b, c) VALUES (0, 0, 0);
INSERT INTO nodes (id, a, b, c) VALUES (1, nextval('own'), 0, 0);
ROLLBACK;
> ERROR 23505
SELECT currval('own'), currval('nodes_id_seq'), lastval();
> currval: bigint | currval: bigint | lastval: bigint
> 502 | 14 | 502
DO $$BEGIN PERFORM nextval('own'); RAISE 'no'; END$$;
> ERROR P0001
SELECT lastval();
> lastval: bigint
> 503

-- A rewrite sees the value of the row before.
CREATE TABLE many AS SELECT generate_series(1, 1200) AS id; SELECT setval('own', 1000);
> SELECT 1200
> setval: bigint
> 1000
ALTER TABLE many ADD earlier int DEFAULT currval('own'), ADD own int DEFAULT nextval('own');
> ALTER TABLE
SELECT min(earlier), bool_and(own = earlier + 1) FROM many;
> min: integer | bool_and: boolean
> 1000 | t

-- The session gets the values that a rewrite has taken.
SELECT currval('own') = max(own), lastval() = max(own) FROM many;
> ?column?: boolean | ?column?: boolean
> t | t
ALTER TABLE many ADD second int DEFAULT nextval('own');
> ALTER TABLE
SELECT currval('own') = max(second), lastval() = max(second) FROM many;
> ?column?: boolean | ?column?: boolean
> t | t
BEGIN;
ALTER TABLE many ADD third int DEFAULT nextval('own'); SELECT currval('own') = max(third) FROM many;
COMMIT;
> BEGIN
> ALTER TABLE
> ?column?: boolean
> t
> COMMIT
DELETE FROM many WHERE id > 3;
> DELETE 1197
ALTER TABLE many ALTER third TYPE bigint USING setval('own', 7);
> ALTER TABLE
SELECT currval('own');
> currval: bigint
> 7
DO $$BEGIN ALTER TABLE many ADD fourth int DEFAULT nextval('own'); ASSERT lastval() = 10; END$$;
> DO
SELECT currval('own');
> currval: bigint
> 10
