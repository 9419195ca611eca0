-- Comments follow their objects through renames, drops and rewrites.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE SCHEMA s;
> CREATE SCHEMA
CREATE TABLE s.t (
    id int PRIMARY KEY, gone int, n int CONSTRAINT positive CHECK (n > 0), u int UNIQUE, up int CONSTRAINT parent REFERENCES s.t (u)
);
> CREATE TABLE
CREATE INDEX by_n ON s.t (n);
> CREATE INDEX
COMMENT ON SCHEMA s IS 'schema';
> COMMENT
COMMENT ON TABLE s.t IS 'it''s a table';
> COMMENT
COMMENT ON COLUMN s.t.gone IS 'gone';
> COMMENT
COMMENT ON COLUMN s.t.n IS E'tw\u00f6';
> COMMENT
COMMENT ON INDEX s.by_n IS 'index';
> COMMENT
COMMENT ON INDEX s.t_pkey IS 'index of the key';
> COMMENT
COMMENT ON INDEX s.t_u_key IS 'unique index';
> COMMENT
COMMENT ON CONSTRAINT t_pkey ON s.t IS 'key';
> COMMENT
COMMENT ON CONSTRAINT t_u_key ON s.t IS 'unique';
> COMMENT
COMMENT ON CONSTRAINT positive ON s.t IS 'check';
> COMMENT
COMMENT ON CONSTRAINT parent ON s.t IS 'reference';
> COMMENT
SELECT classoid::regclass, objsubid, description FROM pg_description WHERE objoid >= 16384;
> classoid: regclass | objsubid: integer | description: text
> pg_class | 0 | index
> pg_class | 0 | index of the key
> pg_class | 0 | it's a table
> pg_class | 0 | unique index
> pg_class | 2 | gone
> pg_class | 3 | twö
> pg_constraint | 0 | check
> pg_constraint | 0 | key
> pg_constraint | 0 | reference
> pg_constraint | 0 | unique
> pg_namespace | 0 | schema
SELECT obj_description('s.t'::regclass), obj_description('s.by_n'::regclass, 'pg_class'), obj_description('s.t'::regclass, 'pg_type'),
    obj_description('s'::regnamespace, 'pg_namespace'), col_description('s.t'::regclass, 3), col_description('s.t'::regclass, 1);
> obj_description: text | obj_description: text | obj_description: text | obj_description: text | col_description: text | col_description: text
> it's a table | index | NULL | schema | twö | NULL
SELECT conname, obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE conrelid = 's.t'::regclass;
> conname: name | obj_description: text
> parent | reference
> positive | check
> t_pkey | key
> t_u_key | unique
COMMENT ON SCHEMA missing IS 'x';
> ERROR 3F000
COMMENT ON TABLE t IS 'x';
> ERROR 42P01
COMMENT ON TABLE missing.t IS 'x';
> ERROR 3F000
COMMENT ON TABLE s.by_n IS 'x';
> ERROR 42809
COMMENT ON INDEX s.t IS 'x';
> ERROR 42809
COMMENT ON INDEX s.missing IS 'x';
> ERROR 42P01
COMMENT ON COLUMN s.t.missing IS 'x';
> ERROR 42703
COMMENT ON COLUMN n IS 'x';
> ERROR 42601
COMMENT ON CONSTRAINT by_n ON s.t IS 'x';
> ERROR 42704
COMMENT ON TABLE s.t IS 1;
> ERROR 42601
COMMENT ON DATABASE missing IS NULL;
> COMMENT
ALTER TABLE s.t DROP gone;
> ALTER TABLE
ALTER TABLE s.t RENAME n TO m;
> ALTER TABLE
ALTER TABLE s.t RENAME CONSTRAINT positive TO above;
> ALTER TABLE
ALTER TABLE s.t RENAME CONSTRAINT t_pkey TO key;
> ALTER TABLE
ALTER INDEX s.by_n RENAME TO by_m;
> ALTER INDEX
ALTER TABLE s.t RENAME TO r;
> ALTER TABLE
ALTER SCHEMA s RENAME TO q;
> ALTER SCHEMA
ALTER TABLE q.r ALTER m SET NOT NULL, ALTER m SET DEFAULT 1, ALTER m TYPE bigint, ADD gone int;
> ALTER TABLE
SELECT classoid::regclass, objsubid, description FROM pg_description WHERE objoid >= 16384;
> classoid: regclass | objsubid: integer | description: text
> pg_class | 0 | index
> pg_class | 0 | index of the key
> pg_class | 0 | it's a table
> pg_class | 0 | unique index
> pg_class | 3 | twö
> pg_constraint | 0 | check
> pg_constraint | 0 | key
> pg_constraint | 0 | reference
> pg_constraint | 0 | unique
> pg_namespace | 0 | schema
ALTER TABLE q.r ALTER m TYPE int USING m + 1;
> ALTER TABLE
TRUNCATE q.r;
> TRUNCATE TABLE
SELECT classoid::regclass, objsubid, description FROM pg_description WHERE objoid >= 16384;
> classoid: regclass | objsubid: integer | description: text
> pg_class | 0 | index
> pg_class | 0 | index of the key
> pg_class | 0 | it's a table
> pg_class | 0 | unique index
> pg_class | 3 | twö
> pg_constraint | 0 | check
> pg_constraint | 0 | key
> pg_constraint | 0 | reference
> pg_constraint | 0 | unique
> pg_namespace | 0 | schema
ALTER TABLE q.r DROP CONSTRAINT key, ADD CONSTRAINT key PRIMARY KEY (m), DROP CONSTRAINT above, ADD CONSTRAINT above CHECK (m > 1);
> ALTER TABLE
COMMENT ON TABLE q.r IS NULL;
> COMMENT
COMMENT ON COLUMN q.r.m IS '';
> COMMENT
SELECT classoid::regclass, objsubid, description FROM pg_description WHERE objoid >= 16384;
> classoid: regclass | objsubid: integer | description: text
> pg_class | 0 | index
> pg_class | 0 | unique index
> pg_constraint | 0 | reference
> pg_constraint | 0 | unique
> pg_namespace | 0 | schema
COMMENT ON CONSTRAINT key ON q.r IS 'second key';
> COMMENT
ALTER TABLE q.r DROP CONSTRAINT key, ADD CONSTRAINT key PRIMARY KEY (m);
> ALTER TABLE
SELECT classoid::regclass, objsubid, description FROM pg_description WHERE objoid >= 16384;
> classoid: regclass | objsubid: integer | description: text
> pg_class | 0 | index
> pg_class | 0 | unique index
> pg_constraint | 0 | reference
> pg_constraint | 0 | unique
> pg_namespace | 0 | schema
DROP SCHEMA q CASCADE;
> DROP SCHEMA
CREATE SCHEMA q;
> CREATE SCHEMA
SELECT classoid::regclass, objsubid, description FROM pg_description WHERE objoid >= 16384;
> classoid: regclass | objsubid: integer | description: text
