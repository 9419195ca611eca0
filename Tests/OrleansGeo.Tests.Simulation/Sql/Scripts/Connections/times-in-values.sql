-- Times inside rows, JSON and formatted texts follow the settings of the session.
CREATE TABLE events (id int PRIMARY KEY, at timestamptz, day date, took interval);
INSERT INTO events VALUES (1, '2024-03-31 00:30Z', '2024-01-02', '1 day 2 hours'), (2, '2024-03-31 01:30Z', '2024-02-03', '-3 minutes');
SELECT e::text, row_to_json(e) FROM events e ORDER BY id;
SET TimeZone = 'Europe/Berlin';
SET DateStyle = German;
SET IntervalStyle = iso_8601;
SELECT e::text, row_to_json(e) FROM events e ORDER BY id;
SELECT e FROM events e ORDER BY id;
SELECT json_agg(at ORDER BY id), json_object_agg(at, took ORDER BY id), jsonb_agg(e ORDER BY id) FROM events e;
SELECT json_agg(at) OVER w, jsonb_agg(at) OVER w FROM events WINDOW w AS (ORDER BY id ROWS CURRENT ROW) ORDER BY id;
SELECT json_build_object('at', at), json_build_array(day, ARRAY[at]), to_json(took) FROM events ORDER BY id;
SELECT format('%s %L %s', at, day, took) FROM events ORDER BY id;
SELECT id FROM events WHERE format('%s', at) LIKE '%CEST';
SELECT * FROM json_to_record('{"at": "2024-07-01 12:00", "day": "01.02.2024"}') AS r (at timestamptz, day date);
SELECT count(*) OVER (ORDER BY at RANGE interval '1 day' PRECEDING)
FROM (VALUES (timestamptz '2024-03-30 11:30'), ('2024-03-31 12:00'), ('2024-04-01 12:00')) v (at) ORDER BY at;

-- The first and the last times can be compared with instants in every zone.
RESET DateStyle;
CREATE TABLE spans (id int PRIMARY KEY, since date, until timestamp, at timestamptz);
CREATE INDEX ON spans (at);
INSERT INTO spans VALUES (1, '0001-01-01', '9999-12-31 23:59:59', '2024-01-01 00:00Z');
SELECT since < now(), until > now(), at BETWEEN date '0001-01-01' AND timestamp '9999-12-31 23:59:59' FROM spans;
SELECT id FROM spans WHERE at > date '0001-01-01';
SET TimeZone = 'America/New_York';
SELECT since < now(), until > now(), until::timestamptz FROM spans;
SELECT id FROM spans WHERE at < timestamp '9999-12-31 23:59:59';

-- A stored check keeps its meaning in other sessions, and one text may stand for a date and an instant.
SET TimeZone = 'UTC';
CREATE TABLE checked (at timestamptz CHECK (at >= '2024-01-01'), day date CHECK (day > '01/13/2024'), other int);
SET TimeZone = 'Europe/Berlin';
SET DateStyle = 'ISO, DMY';
CREATE TABLE copied (LIKE checked INCLUDING CONSTRAINTS);
INSERT INTO copied (at) VALUES ('2023-12-31 23:30Z');
ALTER TABLE checked DROP COLUMN other;
CREATE TABLE mixed (day date, at timestamptz, CHECK (day >= '2024-01-01' AND at >= '2024-01-01'));
INSERT INTO mixed VALUES ('2024-01-01', '2023-12-31 23:30Z');
INSERT INTO mixed VALUES ('2023-12-31', '2024-01-01 12:00Z');
INSERT INTO mixed VALUES ('2024-01-01', '2023-12-31 22:30Z');

-- Rows with other types of fields are not unequal, but incomparable.
SELECT ROW(1) EXCEPT SELECT ROW(1.0);
SELECT count(*) FROM (SELECT ROW(1) UNION ALL SELECT ROW(1.0)) x;
SELECT count(*) FROM (SELECT ROW(1) AS x) a JOIN (SELECT ROW(1.0) AS x) b USING (x);
SELECT ARRAY[a] = ARRAY[b] FROM (SELECT 1 AS x) a, (SELECT 1 AS y) b;

-- set_config and prepared statements meet the same settings.
SELECT set_config('DateStyle', 'SQL', false);
SELECT set_config('TimeZone', 'asia/tokyo', false);
PREPARE shown (timestamptz) AS SELECT $1, $1::date;
EXECUTE shown ('01/02/2024 23:00');
SET TimeZone = 'UTC';
EXECUTE shown ('01/02/2024 23:00+09');
SELECT (information_schema._pg_expandarray(ARRAY[7, 8])).n, to_jsonb(n) -> 'nspname' AS name FROM pg_namespace n WHERE nspname = 'public';
SELECT to_jsonb(n) ? 'tableoid' AS shown FROM pg_namespace n WHERE nspname = 'public';
