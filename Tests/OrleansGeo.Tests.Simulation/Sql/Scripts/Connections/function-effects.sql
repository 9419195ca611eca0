-- Functions beside the sequences, foreign keys and cursors of their calling statement.
CREATE SEQUENCE s;
> CREATE SEQUENCE
CREATE FUNCTION taken() RETURNS bigint LANGUAGE sql AS $$SELECT nextval('s')$$;
> CREATE FUNCTION
CREATE FUNCTION shown() RETURNS bigint LANGUAGE sql AS $$SELECT currval('s')$$;
> CREATE FUNCTION
SELECT nextval('s'), taken(); SELECT currval('s'), shown();
> nextval: bigint | taken: bigint
> 1 | 2
> currval: bigint | shown: bigint
> 2 | 2
DO $$BEGIN PERFORM 1 / (nextval('s') * 0); EXCEPTION WHEN division_by_zero THEN NULL; END$$; SELECT lastval();
> DO
> lastval: bigint
> 3
SELECT taken(), currval('s');
> taken: bigint | currval: bigint
> 4 | 4
SELECT nextval('s'), shown() FROM generate_series(1, 2);
> nextval: bigint | shown: bigint
> 5 | 5
> 6 | 6

CREATE TABLE parents (id int PRIMARY KEY, n int); CREATE TABLE children (parent int REFERENCES parents ON DELETE CASCADE);
> CREATE TABLE
> CREATE TABLE
CREATE FUNCTION add_child(int) RETURNS int LANGUAGE sql AS 'INSERT INTO children VALUES ($1) RETURNING parent';
> CREATE FUNCTION
CREATE FUNCTION drop_parent(int) RETURNS int LANGUAGE sql AS 'DELETE FROM parents WHERE id = $1 RETURNING id';
> CREATE FUNCTION
INSERT INTO parents VALUES (1), (2); UPDATE parents SET n = add_child(id) RETURNING n;
> INSERT 0 2
> n: integer
> 1
> 2
> UPDATE 2
DELETE FROM parents WHERE id = 1 RETURNING add_child(id);
> ERROR 23503
INSERT INTO parents VALUES (3) RETURNING add_child(id);
> add_child: integer
> 3
> INSERT 0 1
-- refused: 0A000
UPDATE children SET parent = parent WHERE parent = 2 RETURNING drop_parent(parent);
> drop_parent: integer
> 2
> UPDATE 1
-- refused: 0A000
DECLARE adding CURSOR FOR SELECT add_child(id) FROM parents; CLOSE adding;
> DECLARE CURSOR
> CLOSE CURSOR

-- refused: 0A000
CREATE FUNCTION counted() RETURNS bigint RETURN (SELECT count(*) FROM parents);
> CREATE FUNCTION
CREATE FUNCTION is_other(day date) RETURNS boolean RETURN extract(year FROM day) IS DISTINCT FROM 2000; SELECT is_other('2000-02-02');
> CREATE FUNCTION
> is_other: boolean
> f
-- refused: 0A000
DO $$DECLARE document jsonb; BEGIN document['a'] := '1'; END$$;
> DO

DO $$BEGIN SET client_min_messages = WARNING; SET LOCAL client_min_messages = error; END$$; SHOW client_min_messages;
> DO
> client_min_messages: text
> error
> SHOW
SHOW client_min_messages;
> client_min_messages: text
> warning
> SHOW
DO $$BEGIN SET client_min_messages = loud; END$$;
> ERROR 22023
DO $$BEGIN SET client_min_messages = error; RAISE 'undone'; EXCEPTION WHEN others THEN NULL; END$$;
> DO

-- Volatile functions and BEFORE triggers see the earlier rows of their statement, which does not see them itself.
CREATE TABLE nodes (id int PRIMARY KEY, parent int REFERENCES nodes ON DELETE CASCADE, depth int, rank int UNIQUE, is_main bool);
> CREATE TABLE
CREATE FUNCTION next_rank() RETURNS int LANGUAGE sql AS 'SELECT coalesce(max(rank + step), 1) FROM abs(1) step, nodes';
> CREATE FUNCTION
CREATE FUNCTION place() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.depth := coalesce((SELECT depth + 1 FROM nodes WHERE id = NEW.parent), 0);
    IF NEW.is_main THEN UPDATE nodes SET is_main = false WHERE is_main; END IF;
    RETURN NEW;
END $$;
> CREATE FUNCTION
CREATE TRIGGER place BEFORE INSERT ON nodes FOR EACH ROW EXECUTE FUNCTION place();
> CREATE TRIGGER
INSERT INTO nodes (id, parent, rank, is_main) VALUES (1, 4, next_rank(), false), (2, 1, next_rank(), true), (3, 2, next_rank(), false),
    (4, NULL, next_rank(), true); SELECT * FROM nodes ORDER BY id;
> INSERT 0 4
> id: integer | parent: integer | depth: integer | rank: integer | is_main: boolean
> 1 | 4 | 0 | 1 | f
> 2 | 1 | 1 | 2 | f
> 3 | 2 | 2 | 3 | f
> 4 | NULL | 0 | 4 | t
INSERT INTO nodes (id, parent) VALUES (5, 9), (6, 5);
> ERROR 23503
INSERT INTO nodes (id, rank) VALUES (5, 7), (6, 7), (7, 8);
> ERROR 23505
INSERT INTO nodes (id, parent, rank) SELECT id + 10, id, next_rank() FROM nodes ORDER BY id RETURNING id, depth, rank;
> id: integer | depth: integer | rank: integer
> 11 | 1 | 5
> 12 | 2 | 6
> 13 | 3 | 7
> 14 | 1 | 8
> INSERT 0 4
UPDATE nodes SET rank = next_rank() WHERE id > 10; SELECT array_agg(rank ORDER BY rank) FROM nodes;
> UPDATE 4
> array_agg: integer[]
> {1,2,3,4,9,10,11,12}
INSERT INTO nodes (id, parent) VALUES (20, 3), (1, 3), (21, 20), (21, 1) ON CONFLICT DO NOTHING RETURNING id, depth;
> id: integer | depth: integer
> 20 | 3
> 21 | 4
> INSERT 0 2
-- refused: 0A000
BEGIN; INSERT INTO nodes (id, is_main) VALUES (22, true) ON CONFLICT DO NOTHING;
ROLLBACK;
> BEGIN
> INSERT 0 1
> ROLLBACK
BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM nodes WHERE id IN (2, 12) RETURNING next_rank() > 0;
COMMIT;
> BEGIN
> ?column?: boolean
> t
> t
> DELETE 2
> COMMIT
SELECT array_agg(id ORDER BY id) FROM nodes;
> array_agg: integer[]
> {1,4,11,14}
INSERT INTO nodes (id, rank) VALUES (30, 30), (31, 31) RETURNING next_rank(), (SELECT count(*) FROM nodes);
> next_rank: integer | count: bigint
> 31 | 4
> 32 | 4
> INSERT 0 2
-- refused: 0A000
WITH added AS (INSERT INTO nodes (id, rank) VALUES (32, 32), (33, 33) RETURNING id) SELECT next_rank() FROM added;
> next_rank: integer
> 33
> 34

-- Triggers that need the session.
CREATE TABLE tickets (id int PRIMARY KEY, n bigint); CREATE TABLE orders (id int PRIMARY KEY);
> CREATE TABLE
> CREATE TABLE
CREATE FUNCTION number() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    PERFORM pg_advisory_xact_lock(NEW.id), nextval('s'); NEW.n := currval('s') - lastval(); RETURN NEW; END $$;
> CREATE FUNCTION
CREATE FUNCTION issue() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO tickets VALUES (NEW.id); RETURN NULL; END';
> CREATE FUNCTION
CREATE TRIGGER number BEFORE INSERT ON tickets FOR EACH ROW EXECUTE FUNCTION number();
> CREATE TRIGGER
CREATE TRIGGER issue AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION issue();
> CREATE TRIGGER
BEGIN; INSERT INTO tickets VALUES (1) RETURNING n; INSERT INTO orders VALUES (2);
    SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid() ORDER BY 1;
COMMIT;
> BEGIN
> n: bigint
> 0
> INSERT 0 1
> INSERT 0 1
> objid: oid
> 1
> 2
> COMMIT

-- The definition of a table can call only built-in functions.
CREATE FUNCTION halved(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 / 2; END';
> CREATE FUNCTION
CREATE TABLE with_call (n int DEFAULT 1 + halved(4));
> CREATE TABLE
ALTER TABLE parents ADD CHECK (halved(n) < 1000);
> ALTER TABLE
ALTER TABLE parents ADD CHECK (thirded(n) < 1000);
> ERROR 42883
ALTER TABLE parents ALTER n SET DEFAULT id + 1;
> ERROR 0A000

-- A step that removes duplicates or sorts makes all calls of its input before the first row is written.
CREATE TABLE seen (n bigint); CREATE TABLE four (id int PRIMARY KEY); INSERT INTO four VALUES (1), (2), (3), (4);
> CREATE TABLE
> CREATE TABLE
> INSERT 0 4
CREATE FUNCTION so_far() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM seen';
> CREATE FUNCTION
INSERT INTO seen SELECT DISTINCT so_far() FROM four RETURNING n;
> n: bigint
> 0
> INSERT 0 1
INSERT INTO seen SELECT DISTINCT id FROM four WHERE so_far() < 2;
> INSERT 0 4
INSERT INTO seen SELECT DISTINCT ON (-id) so_far() FROM four RETURNING n;
> n: bigint
> 5
> 5
> 5
> 5
> INSERT 0 4
INSERT INTO seen SELECT so_far() FROM four UNION SELECT so_far() RETURNING n;
> n: bigint
> 9
> INSERT 0 1
INSERT INTO seen SELECT so_far() FROM four EXCEPT ALL SELECT 0 RETURNING n;
> n: bigint
> 10
> 10
> 10
> 10
> INSERT 0 4
INSERT INTO seen SELECT so_far() FROM four INTERSECT SELECT generate_series(0, 99) RETURNING n;
> n: bigint
> 14
> INSERT 0 1
INSERT INTO seen SELECT n FROM (SELECT id, so_far() AS n FROM four) counted ORDER BY id RETURNING n;
> n: bigint
> 15
> 15
> 15
> 15
> INSERT 0 4
INSERT INTO seen WITH counted AS (SELECT so_far() FROM four) SELECT DISTINCT * FROM counted RETURNING n;
> n: bigint
> 19
> INSERT 0 1
CREATE SEQUENCE turns;
> CREATE SEQUENCE
SELECT count(*) FROM (SELECT DISTINCT nextval('turns') FROM four LIMIT 1) first;
> count: bigint
> 1
SELECT nextval('turns') EXCEPT SELECT nextval('turns');
> nextval: bigint
> 5
-- refused: 0A000
INSERT INTO seen SELECT sum(so_far()) OVER (ROWS UNBOUNDED PRECEDING) FROM four;
> INSERT 0 4

-- All names of a parameter are the same key of GROUP BY.
CREATE FUNCTION buckets(width int) RETURNS SETOF int LANGUAGE sql
AS 'SELECT id / width FROM four GROUP BY id / $1 ORDER BY id / buckets.width';
> CREATE FUNCTION
SELECT ARRAY(SELECT buckets(2));
> array: integer[]
> {0,1,2}
