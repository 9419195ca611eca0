-- The system tables and functions that drivers and ORMs read.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE TABLE a (id serial PRIMARY KEY, code varchar(9) UNIQUE, n int CHECK (n > 0));
> CREATE TABLE
CREATE TABLE b (id bigint GENERATED ALWAYS AS IDENTITY, a int REFERENCES a);
> CREATE TABLE
CREATE INDEX ON b (a, id);
> CREATE INDEX
SELECT to_regtype('hstore'), to_regtype('int4'), to_regtype('pg_catalog."varchar"[]'), 'trigger'::regtype;
> to_regtype: regtype | to_regtype: regtype | to_regtype: regtype | regtype: regtype
> NULL | integer | character varying[] | trigger
SELECT generate_subscripts(ARRAY[7, 8], 1), generate_subscripts(ARRAY[7, 8, 9], 1, true), generate_subscripts(ARRAY[7], 2);
> generate_subscripts: integer | generate_subscripts: integer | generate_subscripts: integer
> 1 | 3 | NULL
> 2 | 2 | NULL
> NULL | 1 | NULL
SELECT generate_subscripts(indkey, 1), unnest(indkey) FROM pg_index WHERE indrelid = 'b'::regclass;
> generate_subscripts: integer | unnest: smallint
> 0 | 2
> 1 | 1
SELECT quote_literal('it''s'), quote_literal('a\b'), quote_literal(1.50), quote_literal(true), quote_literal(NULL);
> quote_literal: text | quote_literal: text | quote_literal: text | quote_literal: text | quote_literal: text
> ''it''s'' | E'a\\b' | ''1.50'' | ''true'' | NULL
SELECT setting FROM pg_settings WHERE name = 'max_index_keys';
> setting: text
> 32
SELECT indexrelid::regclass, opcname, opcdefault FROM pg_index JOIN pg_opclass c ON c.oid = indclass[0]
WHERE indrelid IN ('a'::regclass, 'b'::regclass);
> indexrelid: regclass | opcname: name | opcdefault: boolean
> a_code_key | text_ops | t
> a_pkey | int4_ops | t
> b_a_id_idx | int4_ops | t
SELECT typinput, typinput = 'array_in(cstring,oid,integer)'::regprocedure, typinput = 'pg_catalog.array_in'::regproc,
typinput::regprocedure, typname[0] FROM pg_type WHERE typname IN ('_int4', 'date');
> typinput: regproc | ?column?: boolean | ?column?: boolean | typinput: regprocedure | typname: "char"
> array_in | t | t | array_in(cstring,oid,integer) | _
> date_in | f | f | date_in(cstring) | d
SELECT attname, pg_get_serial_sequence(attrelid::regclass::text, attname) FROM pg_attribute WHERE attrelid = 'b'::regclass AND attnum > 0;
> attname: name | pg_get_serial_sequence: text
> a | NULL
> id | public.b_id_seq
SELECT (current_database() || '.public.a')::regclass;
> regclass: regclass
> a
SELECT has_schema_privilege('public', 'USAGE'), has_schema_privilege(current_user, 'public', 'create'), pg_has_role(current_user, 'USAGE');
> has_schema_privilege: boolean | has_schema_privilege: boolean | pg_has_role: boolean
> t | t | t
SELECT has_schema_privilege('missing', 'USAGE');
> ERROR 3F000
SELECT has_schema_privilege('public', 'SELECT');
> ERROR 22023
SELECT pg_collation_is_visible(oid) FROM pg_collation WHERE collname = 'C';
> pg_collation_is_visible: boolean
> t
SELECT pg_indexam_has_property(oid, 'can_order') FROM pg_am WHERE amname = 'btree';
> pg_indexam_has_property: boolean
> t
SELECT catcode, catdesc, baredesc, count(*) FROM pg_get_keywords() GROUP BY 1, 2, 3;
> catcode: "char" | catdesc: text | baredesc: text | count: bigint
> C | unreserved (cannot be function or type name) | can be bare label | 48
> C | unreserved (cannot be function or type name) | requires AS | 3
> R | reserved | can be bare label | 55
> R | reserved | requires AS | 22
> T | reserved (can be function or type name) | can be bare label | 20
> T | reserved (can be function or type name) | requires AS | 3
> U | unreserved | can be bare label | 298
> U | unreserved | requires AS | 11
SELECT * FROM pg_options_to_table(ARRAY['a=1=2', 'b']) WITH ORDINALITY;
> option_name: text | option_value: text | ordinality: bigint
> a | 1=2 | 1
> b | NULL | 2
SELECT replace(acldefault('d', datdba)::text, pg_get_userbyid(datdba), 'o') FROM pg_database WHERE datname = current_database();
> replace: text
> {=Tc/o,o=CTc/o}
SELECT n.tableoid::regclass, c.tableoid FROM pg_namespace n LEFT JOIN pg_class c ON false WHERE nspname = 'public';
> tableoid: regclass | tableoid: oid
> pg_namespace | NULL
SELECT relname FROM pg_statio_all_tables WHERE schemaname = 'public';
> relname: name
> a
> b
SELECT relname, indexrelname FROM pg_stat_user_indexes;
> relname: name | indexrelname: name
> a | a_code_key
> a | a_pkey
> b | b_a_id_idx
SELECT table_name::text, constraint_name::text FROM information_schema.constraint_table_usage WHERE table_schema = 'public';
> table_name: text | constraint_name: text
> a | a_code_key
> a | a_pkey
> a | b_a_fkey
SELECT (SELECT count(*) FROM information_schema.views WHERE table_schema = 'public'), (SELECT count(*) FROM pg_policies),
(SELECT count(*) FROM pg_user WHERE usename = current_user);
> count: bigint | count: bigint | count: bigint
> 0 | 0 | 1
SELECT lanname FROM pg_language WHERE lanispl;
> lanname: name
> plpgsql
SELECT name, default_version FROM pg_available_extensions WHERE name IN ('pgcrypto', 'plpgsql');
> name: name | default_version: text
> pgcrypto | 1.3
> plpgsql | 1.0
SELECT classid::regclass, refobjid::regclass, refobjsubid, deptype FROM pg_depend
WHERE refobjid IN ('a'::regclass, 'b'::regclass, 'a_pkey'::regclass, 'a_id_seq'::regclass) AND classid <> 'pg_type'::regclass;
> classid: regclass | refobjid: regclass | refobjsubid: integer | deptype: "char"
> pg_attrdef | a | 1 | a
> pg_attrdef | a_id_seq | 0 | n
> pg_class | a | 1 | a
> pg_class | b | 1 | a
> pg_class | b | 1 | i
> pg_class | b | 2 | a
> pg_constraint | a | 1 | a
> pg_constraint | a | 1 | n
> pg_constraint | a | 2 | a
> pg_constraint | a | 3 | a
> pg_constraint | a | 3 | n
> pg_constraint | a_pkey | 0 | n
> pg_constraint | b | 2 | a

-- As migrations convert bytes and make identifiers
SELECT convert_from('\x5ac3bc', 'UTF8') AS a, convert_from('\x5afc', 'latin1') AS b, convert_to('Zü', 'utf-8') AS c, convert_to('€', 'WIN1252') AS d;
> a: text | b: text | c: bytea | d: bytea
> Zü | Zü | \x5ac3bc | \x80
SELECT convert_from('\x5afc', 'UTF8');
> ERROR 22021
SELECT convert_from('\x5a00', 'LATIN1');
> ERROR 22021
SELECT convert_to('€', 'LATIN1');
> ERROR 22P05
SELECT convert_to('a', 'runes');
> ERROR 22023
SELECT uuid_in(md5('a')::cstring);
> uuid_in: uuid
> 0cc175b9-c0f1-b6a8-31c3-99e269772661
SELECT uuid_in('a'::cstring);
> ERROR 22P02
-- As linq2db reads the types of columns
CREATE DOMAIN short_code AS varchar(7);
> CREATE DOMAIN
CREATE TABLE measured (a short_code, b char(3), c numeric(9, 2), d numeric, e int2, f real, g date, h timestamptz(2), i time, j text, k varchar(4)[]);
> CREATE TABLE
SELECT attname, kind::regtype, information_schema._pg_char_max_length(kind, modifier) AS length,
information_schema._pg_numeric_precision(kind, modifier) AS digits, information_schema._pg_numeric_scale(kind, modifier) AS scale,
information_schema._pg_datetime_precision(kind, modifier) AS of_seconds
FROM (SELECT attname, information_schema._pg_truetypid(a.*, t.*) AS kind, information_schema._pg_truetypmod(a, t) AS modifier
FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = 'measured'::regclass AND attnum > 0) columns ORDER BY 1;
> attname: name | kind: regtype | length: integer | digits: integer | scale: integer | of_seconds: integer
> a | character varying | 7 | NULL | NULL | NULL
> b | character | 3 | NULL | NULL | NULL
> c | numeric | NULL | 9 | 2 | NULL
> d | numeric | NULL | NULL | NULL | NULL
> e | smallint | NULL | 16 | 0 | NULL
> f | real | NULL | 24 | NULL | NULL
> g | date | NULL | NULL | NULL | 0
> h | timestamp with time zone | NULL | NULL | NULL | 2
> i | time without time zone | NULL | NULL | NULL | 6
> j | text | NULL | NULL | NULL | NULL
> k | character varying[] | NULL | NULL | NULL | NULL
-- As Entity Framework Core numbers the columns when it scaffolds
ALTER TABLE measured DROP a, DROP d, DROP e;
> ALTER TABLE
ALTER TABLE measured ALTER g TYPE text;
> ALTER TABLE
SELECT attnum, attname, attisdropped, atttypid, attnotnull FROM pg_attribute WHERE attrelid = 'measured'::regclass AND attnum > 0 ORDER BY 1;
> attnum: smallint | attname: name | attisdropped: boolean | atttypid: oid | attnotnull: boolean
> 1 | ........pg.dropped.1........ | t | 0 | f
> 2 | b | f | 1042 | f
> 3 | c | f | 1700 | f
> 4 | ........pg.dropped.4........ | t | 0 | f
> 5 | ........pg.dropped.5........ | t | 0 | f
> 6 | f | f | 700 | f
> 7 | g | f | 25 | f
> 8 | h | f | 1184 | f
> 9 | i | f | 1083 | f
> 10 | j | f | 25 | f
> 11 | k | f | 1015 | f
