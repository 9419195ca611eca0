-- The properties of tables and indexes that drivers ask for.
CREATE TABLE t (a serial, b text, c int);
> CREATE TABLE
CREATE INDEX i ON t (a DESC NULLS LAST, b NULLS FIRST) INCLUDE (c);
> CREATE INDEX
SELECT property, array_agg(pg_index_column_has_property('i', n, property) ORDER BY n)::text
FROM generate_series(0, 4) AS n, unnest(ARRAY[
    'asc', 'DESC', 'nulls_first', 'nulls_last', 'orderable', 'distance_orderable', 'returnable', 'search_array', 'search_nulls',
    'clusterable', 'other']) AS property
GROUP BY property;
> property: text | array_agg: text
> DESC | {NULL,t,f,NULL,NULL}
> asc | {NULL,f,t,NULL,NULL}
> clusterable | {NULL,NULL,NULL,NULL,NULL}
> distance_orderable | {NULL,f,f,f,NULL}
> nulls_first | {NULL,f,t,NULL,NULL}
> nulls_last | {NULL,t,f,NULL,NULL}
> orderable | {NULL,t,t,f,NULL}
> other | {NULL,NULL,NULL,NULL,NULL}
> returnable | {NULL,t,t,t,NULL}
> search_array | {NULL,t,t,NULL,NULL}
> search_nulls | {NULL,t,t,NULL,NULL}
SELECT pg_index_column_has_property('t', 1, 'asc'), pg_index_column_has_property(0, 1, 'asc');
> pg_index_column_has_property: boolean | pg_index_column_has_property: boolean
> NULL | NULL
SELECT name, pg_relation_is_updatable(name::regclass, false) AS writes, pg_column_is_updatable(name::regclass, 1::int2, false) AS own,
    pg_column_is_updatable(name::regclass, 0::int2, true) AS system, pg_get_partkeydef(name::regclass)
FROM unnest(ARRAY['t', 'i', 't_a_seq', 'pg_tables']) AS name;
> name: text | writes: integer | own: boolean | system: boolean | pg_get_partkeydef: text
> i | 0 | f | f | NULL
> pg_tables | 0 | f | f | NULL
> t | 28 | t | f | NULL
> t_a_seq | 0 | f | f | NULL
SELECT spcname, pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'pg_default';
> spcname: name | pg_tablespace_location: text
> pg_default | ''
-- NpgsqlCommandBuilder names a table with its database. Only that of the connection can be named.
SELECT * FROM other.public.t;
> ERROR 0A000
SELECT * FROM other.public.t_a_seq;
> ERROR 0A000
SELECT * FROM other.pg_catalog.pg_class;
> ERROR 0A000
INSERT INTO other.public.t DEFAULT VALUES;
> ERROR 0A000
DELETE FROM other.public.t;
> ERROR 0A000
TRUNCATE other.public.t;
> ERROR 0A000
BEGIN;
LOCK TABLE other.public.t;
COMMIT;
> ERROR 0A000
ALTER TABLE other.public.t ADD d int;
> ERROR 0A000
CREATE INDEX ON other.public.t (a);
> ERROR 0A000
DROP TABLE other.public.t;
> ERROR 0A000
