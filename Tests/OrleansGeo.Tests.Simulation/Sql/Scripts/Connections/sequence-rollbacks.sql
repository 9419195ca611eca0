-- A sequence does not turn back when a rollback undoes rewrites of its table.
CREATE TABLE orders (id serial PRIMARY KEY, code int);
> CREATE TABLE
BEGIN; ALTER TABLE orders ALTER code TYPE text; INSERT INTO orders DEFAULT VALUES; SAVEPOINT a;
    ALTER TABLE orders ALTER code TYPE int USING code::int; INSERT INTO orders DEFAULT VALUES; SAVEPOINT b;
    ALTER TABLE orders ALTER code TYPE text; SELECT nextval('orders_id_seq');
    ROLLBACK TO b; SELECT nextval('orders_id_seq'); ROLLBACK TO a; SELECT nextval('orders_id_seq');
ROLLBACK;
> BEGIN
> ALTER TABLE
> INSERT 0 1
> SAVEPOINT
> ALTER TABLE
> INSERT 0 1
> SAVEPOINT
> ALTER TABLE
> nextval: bigint
> 3
> ROLLBACK
> nextval: bigint
> 4
> ROLLBACK
> nextval: bigint
> 5
> ROLLBACK
SELECT nextval('orders_id_seq');
> nextval: bigint
> 6
BEGIN; ALTER TABLE orders ALTER code TYPE text; SAVEPOINT a; ALTER TABLE orders ALTER code TYPE int USING code::int;
    SELECT setval('orders_id_seq', 50); ROLLBACK TO a; SELECT nextval('orders_id_seq');
COMMIT;
> BEGIN
> ALTER TABLE
> SAVEPOINT
> ALTER TABLE
> setval: bigint
> 50
> ROLLBACK
> nextval: bigint
> 51
> COMMIT

-- The same holds for a table of the transaction, and for the handler of an exception.
BEGIN; CREATE TABLE fresh (id int GENERATED ALWAYS AS IDENTITY, code int); SAVEPOINT a; ALTER TABLE fresh ALTER code TYPE text;
    INSERT INTO fresh DEFAULT VALUES RETURNING id; ROLLBACK TO a; INSERT INTO fresh DEFAULT VALUES RETURNING id;
COMMIT;
> BEGIN
> CREATE TABLE
> SAVEPOINT
> ALTER TABLE
> id: integer
> 1
> INSERT 0 1
> ROLLBACK
> id: integer
> 2
> INSERT 0 1
> COMMIT
DO $$
BEGIN
    ALTER TABLE fresh ALTER code TYPE text;
    BEGIN
        ALTER TABLE fresh ALTER code TYPE int USING code::int; INSERT INTO fresh DEFAULT VALUES; RAISE division_by_zero;
    EXCEPTION WHEN division_by_zero THEN INSERT INTO fresh DEFAULT VALUES;
    END;
END $$;
> DO
SELECT id FROM fresh ORDER BY id;
> id: integer
> 2
> 4

-- Only a rollback of a restart itself returns to the values before it.
BEGIN; TRUNCATE orders RESTART IDENTITY; SAVEPOINT a; INSERT INTO orders DEFAULT VALUES RETURNING id; ROLLBACK TO a;
    SELECT nextval('orders_id_seq'); SELECT setval('orders_id_seq', 20); ROLLBACK TO a; SELECT nextval('orders_id_seq');
    TRUNCATE orders RESTART IDENTITY; SELECT nextval('orders_id_seq'); ROLLBACK TO a; SELECT nextval('orders_id_seq');
ROLLBACK;
> BEGIN
> TRUNCATE TABLE
> SAVEPOINT
> id: integer
> 1
> INSERT 0 1
> ROLLBACK
> nextval: bigint
> 2
> setval: bigint
> 20
> ROLLBACK
> nextval: bigint
> 21
> TRUNCATE TABLE
> nextval: bigint
> 1
> ROLLBACK
> nextval: bigint
> 22
> ROLLBACK
SELECT nextval('orders_id_seq');
> nextval: bigint
> 52
BEGIN; TRUNCATE orders RESTART IDENTITY; SAVEPOINT a; ALTER TABLE orders ALTER code TYPE int USING code::int;
    SELECT nextval('orders_id_seq'); SELECT setval('orders_id_seq', 7); ROLLBACK TO a; SELECT nextval('orders_id_seq');
ROLLBACK;
> BEGIN
> TRUNCATE TABLE
> SAVEPOINT
> ALTER TABLE
> nextval: bigint
> 1
> setval: bigint
> 7
> ROLLBACK
> nextval: bigint
> 8
> ROLLBACK
SELECT nextval('orders_id_seq');
> nextval: bigint
> 53
BEGIN; ALTER TABLE orders ALTER code TYPE int USING code::int; SAVEPOINT a; TRUNCATE orders RESTART IDENTITY;
    SELECT setval('orders_id_seq', 3); ROLLBACK TO a; SELECT nextval('orders_id_seq');
COMMIT;
> BEGIN
> ALTER TABLE
> SAVEPOINT
> TRUNCATE TABLE
> setval: bigint
> 3
> ROLLBACK
> nextval: bigint
> 54
> COMMIT
DO $$
BEGIN
    TRUNCATE orders RESTART IDENTITY;
    BEGIN INSERT INTO orders (code) VALUES (1); RAISE division_by_zero; EXCEPTION WHEN division_by_zero THEN NULL; END;
    INSERT INTO orders (code) VALUES (2);
END $$;
> DO
SELECT id, code FROM orders;
> id: integer | code: integer
> 2 | 2
