-- The names of types in a regtype. Rails sends their modifiers, and TypeORM their schema in quotes.
CREATE TABLE t (a int, b text);
> CREATE TABLE
SELECT written, written::regtype::text FROM unnest(ARRAY[
    'character varying(9)', 'numeric(8,2)', 'DECIMAL ( 8 , -2 )', 'timestamp(6) without time zone', 'timestamp(3)with time zone',
    'time  without time zone', 'double precision[]', ' Double  Precision ', 'float(3)', 'float(30)', 'national character varying(2)',
    'char', 'char(2)', '"char"', 'pg_catalog.char', 'varchar(9)[3][]', 'int array', 'int ARRAY[2]', 'interval(3)', '"bpchar"(2)',
    '"pg_catalog"."int4"', '"pg_catalog"."_text"', 'PG_CATALOG . int2vector', '"timestamptz"[]', 'pg_catalog.trigger']) AS written;
> written: text | written: text
> "bpchar"(2) | character
> "char" | "char"
> "pg_catalog"."_text" | text[]
> "pg_catalog"."int4" | integer
> "timestamptz"[] | timestamp with time zone[]
> ' Double  Precision ' | double precision
> DECIMAL ( 8 , -2 ) | numeric
> PG_CATALOG . int2vector | int2vector
> char | character
> char(2) | character
> character varying(9) | character varying
> double precision[] | double precision[]
> float(3) | real
> float(30) | double precision
> int ARRAY[2] | integer[]
> int array | integer[]
> interval(3) | interval
> national character varying(2) | character varying
> numeric(8,2) | numeric
> pg_catalog.char | "char"
> pg_catalog.trigger | trigger
> time  without time zone | time without time zone
> timestamp(3)with time zone | timestamp with time zone
> timestamp(6) without time zone | timestamp without time zone
> varchar(9)[3][] | character varying[]
SELECT to_regtype('"Mood"'), to_regtype('public.hstore'), to_regtype('"no schema"."a""b"[]'), to_regtype('"integer"'), to_regtype('é');
> to_regtype: regtype | to_regtype: regtype | to_regtype: regtype | to_regtype: regtype | to_regtype: regtype
> NULL | NULL | NULL | NULL | NULL
SELECT to_regtype('public.int4'), to_regtype('_text[]'), to_regtype('void[]'), to_regtype('"double precision"'), to_regtype('_none');
> to_regtype: regtype | to_regtype: regtype | to_regtype: regtype | to_regtype: regtype | to_regtype: regtype
> NULL | NULL | NULL | NULL | NULL
SELECT 'public.int4'::regtype;
> ERROR 42704
SELECT 'varchar(0)'::regtype;
> ERROR 22023
SELECT 'text(1)'::regtype;
> ERROR 42601
-- refused: 0A000
SELECT to_regtype('public.t');
> to_regtype: regtype
> t
-- refused: 0A000
SELECT 'time(3) with time zone'::regtype;
> regtype: regtype
> time with time zone
-- refused: 0A000
SELECT 'interval day to second'::regtype;
> regtype: regtype
> interval
-- refused: 0A000
SELECT 'information_schema.sql_identifier'::regtype;
> regtype: regtype
> information_schema.sql_identifier
