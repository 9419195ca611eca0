-- Columns of the types name and oid.
CREATE TABLE owners (who name PRIMARY KEY, others name[], note text);
> CREATE TABLE
INSERT INTO owners VALUES ('ann', '{bob}', 'x'), (repeat('é', 40), NULL, repeat('y', 70));
> INSERT 0 2
SELECT length(who), others, pg_typeof(who) FROM owners ORDER BY who;
> length: integer | others: name[] | pg_typeof: regtype
> 3 | {bob} | name
> 31 | NULL | name
SELECT count(*) FROM owners WHERE who = repeat('é', 40);
> count: bigint
> 0
SELECT count(*) FROM owners WHERE who = repeat('é', 40)::name;
> count: bigint
> 1
SELECT min(who) FROM owners WHERE who LIKE 'a%';
> min: text
> ann
INSERT INTO owners VALUES (repeat('é', 35));
> ERROR 23505
ALTER TABLE owners ALTER note TYPE name;
> ALTER TABLE
SELECT max(length(note)) FROM owners;
> max: integer
> 63
CREATE INDEX by_note ON owners (note name_ops, length(note) int4_ops DESC);
> CREATE INDEX
SELECT who FROM owners WHERE note = 'x';
> who: name
> ann
CREATE TABLE objects (id oid PRIMARY KEY, parts oid[], n int);
> CREATE TABLE
INSERT INTO objects VALUES (7, '{8,9}', 1), (-2, NULL, -3);
> INSERT 0 2
SELECT * FROM objects WHERE id > 5 ORDER BY id DESC;
> id: oid | parts: oid[] | n: integer
> 4294967294 | NULL | -3
> 7 | {8,9} | 1
SELECT n FROM objects WHERE id = -2;
> n: integer
> -3
SELECT n FROM objects WHERE id::int < 0;
> n: integer
> -3
SELECT id FROM objects WHERE n::oid > 5;
> id: oid
> 4294967294
ALTER TABLE objects ALTER n TYPE oid;
> ALTER TABLE
SELECT n FROM objects ORDER BY n;
> n: oid
> 1
> 4294967293
