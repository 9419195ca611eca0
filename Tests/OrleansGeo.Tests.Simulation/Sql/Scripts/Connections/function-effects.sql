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
-- refused: 0A000
SELECT taken(), currval('s');
> taken: bigint | currval: bigint
> 4 | 4
-- refused: 0A000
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
-- refused: 0A000
DELETE FROM parents WHERE id = 1 RETURNING add_child(id);
> ERROR 23503
-- refused: 0A000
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
-- refused: 0A000
DO $$BEGIN SET client_min_messages = error; RAISE 'undone'; EXCEPTION WHEN others THEN NULL; END$$;
> DO
