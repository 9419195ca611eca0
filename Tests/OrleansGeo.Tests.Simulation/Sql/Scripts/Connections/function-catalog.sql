-- Functions and procedures in the system tables, and the objects that their signatures need.
CREATE SCHEMA app; CREATE TYPE app.mood AS ENUM ('sad', 'glad'); CREATE TABLE notes (id int PRIMARY KEY, n int);

CREATE FUNCTION pick(a int, varchar(3) DEFAULT 'x', c bigint = 0, d numeric = -1, e text[] = NULL, m app.mood = 'sad', OUT z int)
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE COST 2.5 AS 'SELECT a';

CREATE FUNCTION pick(VARIADIC anyarray) RETURNS TABLE (one anyelement, "At" timestamptz) LANGUAGE sql STABLE ROWS 5
SET search_path = app, "Other" AS 'SELECT $1[1], now()';

CREATE PROCEDURE app."Step"(INOUT n int, moods app.mood[]) LANGUAGE plpgsql SECURITY DEFINER SET search_path = '' AS 'BEGIN END';

CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'; COMMENT ON FUNCTION stamp IS 'keeps the row';

SELECT p.oid::regproc, p.oid::regprocedure, lanname, procost, prorows, provariadic::regtype, prokind, prosecdef, proisstrict, proretset,
provolatile, proparallel, proconfig, typname, typlen, typtype, format_type(prorettype, NULL), obj_description(p.oid, 'pg_proc')
FROM pg_proc p JOIN pg_language l ON l.oid = prolang JOIN pg_type t ON t.oid = prorettype WHERE p.oid > 16383 ORDER BY pronargs;

SELECT pronargs, pronargdefaults, oidvectortypes(proargtypes), proallargtypes::regtype[], proargmodes, proargnames,
pg_get_expr(proargdefaults, 0), pg_function_is_visible(oid) FROM pg_proc WHERE oid > 16383 ORDER BY 1;

CREATE FUNCTION later(notes) RETURNS SETOF notes LANGUAGE sql AS 'SELECT * FROM notes WHERE id > $1.id';

SELECT pg_get_function_arguments(oid), pg_get_function_identity_arguments(oid), pg_get_function_result(oid),
replace(pg_get_functiondef(oid), chr(10), '/') FROM pg_proc WHERE oid > 16383 ORDER BY proname, pronargs;

SELECT routine_schema, routine_name, routine_type, data_type, type_udt_schema, type_udt_name, routine_body, routine_definition,
external_language, is_deterministic, is_null_call, security_type FROM information_schema.routines
WHERE routine_schema IN ('public', 'app') ORDER BY 2, 4;

SELECT routine_name, ordinal_position, parameter_mode, parameter_name, p.data_type, p.udt_schema, p.udt_name, parameter_default
FROM information_schema.parameters p JOIN information_schema.routines USING (specific_name)
WHERE routine_schema IN ('public', 'app') ORDER BY 1, 2, 7;

SELECT 'STAMP'::regproc::regprocedure, 'app."Step"(int4, app.mood[])'::regprocedure::regproc, to_regproc('pick'), to_regproc('no.f'),
to_regprocedure('pick(anyarray)'), to_regprocedure('pick(text)'), to_regproc('"Step"'), pg_get_functiondef(0);

SELECT 'pick'::regproc;

SELECT 'pick'::regprocedure;

SELECT 'pick(date)'::regprocedure;

CREATE FUNCTION free() RETURNS int LANGUAGE sql COST 0 AS 'SELECT 1';

-- A function hides one with the same inputs in a later schema.
CREATE FUNCTION app.stamp() RETURNS int LANGUAGE sql AS 'SELECT 1'; SET search_path = app, public;

SELECT oid::regprocedure::text, pg_function_is_visible(oid) FROM pg_proc WHERE proname IN ('stamp', 'Step') ORDER BY 1;

RESET search_path; CREATE VIEW stamps AS SELECT app.stamp();

SELECT classid::regclass, refclassid::regclass, deptype FROM pg_depend WHERE 'app.stamp'::regproc::oid IN (objid, refobjid) ORDER BY 1;

GRANT EXECUTE ON FUNCTION stamp, pick(anyarray) TO PUBLIC; REVOKE ALL ON PROCEDURE app."Step" FROM PUBLIC;

GRANT EXECUTE ON FUNCTION pick(date) TO PUBLIC;

GRANT SELECT ON ROUTINE stamp TO PUBLIC;

-- A rewrite keeps the users of its table.
ALTER TABLE notes ALTER n TYPE text;

DROP TABLE notes;

SELECT 'later'::regproc;

DROP TABLE notes CASCADE;

SELECT 'later'::regproc;

DROP SCHEMA app CASCADE;

SELECT oid::regprocedure FROM pg_proc WHERE oid > 16383 ORDER BY proname;
