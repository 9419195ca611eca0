-- Functions and procedures in the system tables, and the objects that their signatures need.
CREATE SCHEMA app; CREATE TYPE app.mood AS ENUM ('sad', 'glad'); CREATE TABLE notes (id int PRIMARY KEY, n int);
> CREATE SCHEMA
> CREATE TYPE
> CREATE TABLE

CREATE FUNCTION pick(a int, varchar(3) DEFAULT 'x', c bigint = 0, d numeric = -1, e text[] = NULL, m app.mood = 'sad', OUT z int)
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE COST 2.5 AS 'SELECT a';
> CREATE FUNCTION

CREATE FUNCTION pick(VARIADIC anyarray) RETURNS TABLE (one anyelement, "At" timestamptz) LANGUAGE sql STABLE ROWS 5
SET search_path = app, "Other" AS 'SELECT $1[1], now()';
> CREATE FUNCTION

CREATE PROCEDURE app."Step"(INOUT n int, moods app.mood[]) LANGUAGE plpgsql SECURITY DEFINER SET search_path = '' AS 'BEGIN END';
> CREATE PROCEDURE

CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'; COMMENT ON FUNCTION stamp IS 'keeps the row';
> CREATE FUNCTION
> COMMENT

SELECT p.oid::regproc, p.oid::regprocedure, lanname, procost, prorows, provariadic::regtype, prokind, prosecdef, proisstrict, proretset,
provolatile, proparallel, proconfig, typname, typlen, typtype, format_type(prorettype, NULL), obj_description(p.oid, 'pg_proc')
FROM pg_proc p JOIN pg_language l ON l.oid = prolang JOIN pg_type t ON t.oid = prorettype WHERE p.oid > 16383 ORDER BY pronargs;
> oid: regproc | oid: regprocedure | lanname: name | procost: real | prorows: real | provariadic: regtype | prokind: "char" | prosecdef: boolean | proisstrict: boolean | proretset: boolean | provolatile: "char" | proparallel: "char" | proconfig: text[] | typname: name | typlen: smallint | typtype: "char" | format_type: text | obj_description: text
> stamp | stamp() | plpgsql | 100 | 0 | - | f | f | f | f | v | u | NULL | trigger | 4 | p | trigger | keeps the row
> public.pick | pick(anyarray) | sql | 100 | 5 | anyelement | f | f | f | t | s | u | {"search_path=app, \"Other\""} | record | -1 | p | record | NULL
> app."Step" | app."Step"(integer,app.mood[]) | plpgsql | 100 | 0 | - | p | t | f | f | v | u | {"search_path=\"\""} | record | -1 | p | record | NULL
> public.pick | pick(integer,character varying,bigint,numeric,text[],app.mood) | sql | 2.5 | 0 | - | f | f | t | f | i | s | NULL | int4 | 4 | b | integer | NULL

SELECT pronargs, pronargdefaults, oidvectortypes(proargtypes), proallargtypes::regtype[], proargmodes, proargnames,
pg_get_expr(proargdefaults, 0), pg_function_is_visible(oid) FROM pg_proc WHERE oid > 16383 ORDER BY 1;
> pronargs: smallint | pronargdefaults: smallint | oidvectortypes: text | proallargtypes: regtype[] | proargmodes: "char"[] | proargnames: text[] | pg_get_expr: text | pg_function_is_visible: boolean
> 0 | 0 | '' | NULL | NULL | NULL | NULL | t
> 1 | 0 | anyarray | {anyarray,anyelement,"timestamp with time zone"} | {v,t,t} | {"",one,At} | NULL | t
> 2 | 0 | integer, app.mood[] | {integer,app.mood[]} | {b,i} | {n,moods} | NULL | f
> 6 | 5 | integer, character varying, bigint, numeric, text[], app.mood | {integer,"character varying",bigint,numeric,text[],app.mood,integer} | {i,i,i,i,i,i,o} | {a,"",c,d,e,m,z} | ''x'::character varying, 0, '-1'::integer, NULL::text[], 'sad'::app.mood' | t

CREATE FUNCTION later(notes) RETURNS SETOF notes LANGUAGE sql AS 'SELECT * FROM notes WHERE id > $1.id';
> CREATE FUNCTION

SELECT pg_get_function_arguments(oid), pg_get_function_identity_arguments(oid), pg_get_function_result(oid),
replace(pg_get_functiondef(oid), chr(10), '/') FROM pg_proc WHERE oid > 16383 ORDER BY proname, pronargs;
> pg_get_function_arguments: text | pg_get_function_identity_arguments: text | pg_get_function_result: text | replace: text
> INOUT n integer, IN moods app.mood[] | INOUT n integer, IN moods app.mood[] | NULL | CREATE OR REPLACE PROCEDURE app."Step"(INOUT n integer, IN moods app.mood[])/ LANGUAGE plpgsql/ SECURITY DEFINER/ SET search_path TO ''/AS $procedure$BEGIN END$procedure$/
> notes | notes | SETOF notes | CREATE OR REPLACE FUNCTION public.later(notes)/ RETURNS SETOF notes/ LANGUAGE sql/AS $function$SELECT * FROM notes WHERE id > $1.id$function$/
> VARIADIC anyarray | VARIADIC anyarray | TABLE(one anyelement, "At" timestamp with time zone) | CREATE OR REPLACE FUNCTION public.pick(VARIADIC anyarray)/ RETURNS TABLE(one anyelement, "At" timestamp with time zone)/ LANGUAGE sql/ STABLE ROWS 5/ SET search_path TO 'app', 'Other'/AS $function$SELECT $1[1], now()$function$/
> a integer, character varying DEFAULT 'x'::character varying, c bigint DEFAULT 0, d numeric DEFAULT '-1'::integer, e text[] DEFAULT NULL::text[], m app.mood DEFAULT 'sad'::app.mood, OUT z integer | a integer, character varying, c bigint, d numeric, e text[], m app.mood, OUT z integer | integer | CREATE OR REPLACE FUNCTION public.pick(a integer, character varying DEFAULT 'x'::character varying, c bigint DEFAULT 0, d numeric DEFAULT '-1'::integer, e text[] DEFAULT NULL::text[], m app.mood DEFAULT 'sad'::app.mood, OUT z integer)/ RETURNS integer/ LANGUAGE sql/ IMMUTABLE PARALLEL SAFE STRICT COST 2.5/AS $function$SELECT a$function$/
> '' | '' | trigger | CREATE OR REPLACE FUNCTION public.stamp()/ RETURNS trigger/ LANGUAGE plpgsql/AS $function$BEGIN RETURN NEW; END$function$/

SELECT routine_schema, routine_name, routine_type, data_type, type_udt_schema, type_udt_name, routine_body, routine_definition,
external_language, is_deterministic, is_null_call, security_type FROM information_schema.routines
WHERE routine_schema IN ('public', 'app') ORDER BY 2, 4;
> routine_schema: name | routine_name: name | routine_type: character varying | data_type: character varying | type_udt_schema: name | type_udt_name: name | routine_body: character varying | routine_definition: character varying | external_language: character varying | is_deterministic: character varying | is_null_call: character varying | security_type: character varying
> app | Step | PROCEDURE | NULL | NULL | NULL | EXTERNAL | BEGIN END | PLPGSQL | NO | NULL | DEFINER
> public | later | FUNCTION | USER-DEFINED | public | notes | SQL | SELECT * FROM notes WHERE id > $1.id | SQL | NO | NO | INVOKER
> public | pick | FUNCTION | integer | pg_catalog | int4 | SQL | SELECT a | SQL | YES | YES | INVOKER
> public | pick | FUNCTION | record | pg_catalog | record | SQL | SELECT $1[1], now() | SQL | NO | NO | INVOKER
> public | stamp | FUNCTION | trigger | pg_catalog | trigger | EXTERNAL | BEGIN RETURN NEW; END | PLPGSQL | NO | NO | INVOKER

SELECT routine_name, ordinal_position, parameter_mode, parameter_name, p.data_type, p.udt_schema, p.udt_name, parameter_default
FROM information_schema.parameters p JOIN information_schema.routines USING (specific_name)
WHERE routine_schema IN ('public', 'app') ORDER BY 1, 2, 7;
> routine_name: name | ordinal_position: integer | parameter_mode: character varying | parameter_name: name | data_type: character varying | udt_schema: name | udt_name: name | parameter_default: character varying
> Step | 1 | INOUT | n | integer | pg_catalog | int4 | NULL
> Step | 2 | IN | moods | ARRAY | app | _mood | NULL
> later | 1 | IN | NULL | USER-DEFINED | public | notes | NULL
> pick | 1 | IN | NULL | anyarray | pg_catalog | anyarray | NULL
> pick | 1 | IN | a | integer | pg_catalog | int4 | NULL
> pick | 2 | OUT | one | anyelement | pg_catalog | anyelement | NULL
> pick | 2 | IN | NULL | character varying | pg_catalog | varchar | ''x'::character varying'
> pick | 3 | IN | c | bigint | pg_catalog | int8 | 0
> pick | 3 | OUT | At | timestamp with time zone | pg_catalog | timestamptz | NULL
> pick | 4 | IN | d | numeric | pg_catalog | numeric | ''-1'::integer'
> pick | 5 | IN | e | ARRAY | pg_catalog | _text | NULL::text[]
> pick | 6 | IN | m | USER-DEFINED | app | mood | ''sad'::app.mood'
> pick | 7 | OUT | z | integer | pg_catalog | int4 | NULL

SELECT 'STAMP'::regproc::regprocedure, 'app."Step"(int4, app.mood[])'::regprocedure::regproc, to_regproc('pick'), to_regproc('no.f'),
to_regprocedure('pick(anyarray)'), to_regprocedure('pick(text)'), to_regproc('"Step"'), pg_get_functiondef(0);
> regprocedure: regprocedure | regproc: regproc | to_regproc: regproc | to_regproc: regproc | to_regprocedure: regprocedure | to_regprocedure: regprocedure | to_regproc: regproc | pg_get_functiondef: text
> stamp() | app."Step" | NULL | NULL | pick(anyarray) | NULL | NULL | NULL

SELECT 'pick'::regproc;
> ERROR 42725

SELECT 'pick'::regprocedure;
> ERROR 22P02

SELECT 'pick(date)'::regprocedure;
> ERROR 42883

CREATE FUNCTION free() RETURNS int LANGUAGE sql COST 0 AS 'SELECT 1';
> ERROR 22023

CREATE FUNCTION ones(numeric = '-1'::integer) RETURNS TABLE (n int) LANGUAGE sql AS 'SELECT 1';
> CREATE FUNCTION

SELECT prorettype::regtype, pg_get_function_arguments(oid) FROM pg_proc WHERE proname = 'ones';
> prorettype: regtype | pg_get_function_arguments: text
> integer | numeric DEFAULT '-1'::integer

-- A function hides one with the same inputs in a later schema.
CREATE FUNCTION app.stamp() RETURNS int LANGUAGE sql AS 'SELECT 1'; SET search_path = app, public;
> CREATE FUNCTION
> SET

SELECT oid::regprocedure::text, pg_function_is_visible(oid) FROM pg_proc WHERE proname IN ('stamp', 'Step') ORDER BY 1;
> oid: text | pg_function_is_visible: boolean
> "Step"(integer,mood[]) | t
> public.stamp() | f
> stamp() | t

RESET search_path; CREATE VIEW stamps AS SELECT app.stamp();
> RESET
> CREATE VIEW

SELECT classid::regclass, refclassid::regclass, deptype FROM pg_depend WHERE 'app.stamp'::regproc::oid IN (objid, refobjid) ORDER BY 1;
> classid: regclass | refclassid: regclass | deptype: "char"
> pg_proc | pg_namespace | n
> pg_rewrite | pg_proc | n

GRANT EXECUTE ON FUNCTION stamp, pick(anyarray) TO PUBLIC; REVOKE ALL ON PROCEDURE app."Step" FROM PUBLIC;
> GRANT
> REVOKE

GRANT EXECUTE ON FUNCTION pick(date) TO PUBLIC;
> ERROR 42883

GRANT SELECT ON ROUTINE stamp TO PUBLIC;
> ERROR 0LP01

-- A rewrite keeps the users of its table.
ALTER TABLE notes ALTER n TYPE text;
> ALTER TABLE

DROP TABLE notes;
> ERROR 2BP01

SELECT 'later'::regproc;
> regproc: regproc
> later

DROP TABLE notes CASCADE;
> DROP TABLE

SELECT 'later'::regproc;
> ERROR 42883

DROP SCHEMA app CASCADE;
> DROP SCHEMA

SELECT oid::regprocedure FROM pg_proc WHERE oid > 16383 ORDER BY proname;
> oid: regprocedure
> ones(numeric)
> pick(anyarray)
> stamp()
