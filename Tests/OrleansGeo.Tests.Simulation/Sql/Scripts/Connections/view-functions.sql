-- Views that call functions, and functions that use views.
CREATE SCHEMA s;
> CREATE SCHEMA
CREATE TABLE t (id int PRIMARY KEY, n int);
> CREATE TABLE
INSERT INTO t VALUES (1, 10), (2, 20);
> INSERT 0 2
CREATE FUNCTION s.half(x numeric) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT x / 2';
> CREATE FUNCTION
CREATE FUNCTION s.above(low int) RETURNS TABLE (id int) LANGUAGE sql STABLE AS 'SELECT id FROM public.t WHERE n > low';
> CREATE FUNCTION
SET search_path = public, s;
> SET
CREATE VIEW v AS SELECT id, n, half(n) FROM t WHERE s.half(x => n) > 0 WITH CHECK OPTION;
> CREATE VIEW
CREATE VIEW w AS SELECT * FROM above(15);
> CREATE VIEW
RESET search_path;
> RESET
CREATE FUNCTION s.half(x int) RETURNS int LANGUAGE sql AS 'SELECT -1';
> CREATE FUNCTION
ALTER SCHEMA s RENAME TO r;
> ALTER SCHEMA
SELECT * FROM v JOIN w USING (id);
> id: integer | n: integer | half: integer
> 2 | 20 | 10
UPDATE v SET n = half WHERE id = 1 RETURNING *;
> id: integer | n: integer | half: integer
> 1 | 5 | 3
> UPDATE 1
INSERT INTO v VALUES (3, -4);
> ERROR 44000
CREATE OR REPLACE FUNCTION r.half(x numeric) RETURNS int LANGUAGE sql IMMUTABLE AS 'SELECT x * 2';
> CREATE FUNCTION
CREATE FUNCTION bump(id int) RETURNS int LANGUAGE sql AS 'UPDATE v SET n = n + 1 WHERE v.id = $1 RETURNING half';
> CREATE FUNCTION
SELECT bump(1);
> bump: integer
> 12
ALTER TABLE t RENAME n TO m;
> ALTER TABLE
SELECT bump(1);
> bump: integer
> 14
DROP FUNCTION r.half(int);
> DROP FUNCTION
DROP FUNCTION r.half;
> ERROR 2BP01
DROP FUNCTION r.half CASCADE;
> DROP FUNCTION
SELECT * FROM v;
> ERROR 42P01
DROP SCHEMA r CASCADE;
> DROP SCHEMA
SELECT * FROM w;
> ERROR 42P01
