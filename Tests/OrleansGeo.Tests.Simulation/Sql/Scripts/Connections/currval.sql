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
