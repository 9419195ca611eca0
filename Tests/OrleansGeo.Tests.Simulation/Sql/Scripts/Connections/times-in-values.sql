-- Times inside rows, JSON and formatted texts follow the settings of the session.
CREATE TABLE events (id int PRIMARY KEY, at timestamptz, day date, took interval);
> CREATE TABLE
INSERT INTO events VALUES (1, '2024-03-31 00:30Z', '2024-01-02', '1 day 2 hours'), (2, '2024-03-31 01:30Z', '2024-02-03', '-3 minutes');
> INSERT 0 2
SELECT e::text, row_to_json(e) FROM events e ORDER BY id;
> e: text | row_to_json: json
> (1,"2024-03-31 00:30:00+00",2024-01-02,"1 day 02:00:00") | {"id":1,"at":"2024-03-31T00:30:00+00:00","day":"2024-01-02","took":"1 day 02:00:00"}
> (2,"2024-03-31 01:30:00+00",2024-02-03,-00:03:00) | {"id":2,"at":"2024-03-31T01:30:00+00:00","day":"2024-02-03","took":"-00:03:00"}
SET TimeZone = 'Europe/Berlin';
> SET
SET DateStyle = German;
> SET
SET IntervalStyle = iso_8601;
> SET
SELECT e::text, row_to_json(e) FROM events e ORDER BY id;
> e: text | row_to_json: json
> (1,"31.03.2024 01:30:00 CET",02.01.2024,P1DT2H) | {"id":1,"at":"2024-03-31T01:30:00+01:00","day":"2024-01-02","took":"P1DT2H"}
> (2,"31.03.2024 03:30:00 CEST",03.02.2024,PT-3M) | {"id":2,"at":"2024-03-31T03:30:00+02:00","day":"2024-02-03","took":"PT-3M"}
SELECT ROW(e.*) FROM events e ORDER BY id;
> row: record
> (1,"31.03.2024 01:30:00 CET",02.01.2024,P1DT2H)
> (2,"31.03.2024 03:30:00 CEST",03.02.2024,PT-3M)
SELECT json_agg(at ORDER BY id), json_object_agg(at, took ORDER BY id), jsonb_agg(e ORDER BY id) FROM events e;
> json_agg: json | json_object_agg: json | jsonb_agg: jsonb
> ["2024-03-31T01:30:00+01:00", "2024-03-31T03:30:00+02:00"] | { "2024-03-31T01:30:00+01:00" : "P1DT2H", "2024-03-31T03:30:00+02:00" : "PT-3M" } | [{"at": "2024-03-31T01:30:00+01:00", "id": 1, "day": "2024-01-02", "took": "P1DT2H"}, {"at": "2024-03-31T03:30:00+02:00", "id": 2, "day": "2024-02-03", "took": "PT-3M"}]
SELECT json_agg(at) OVER w, jsonb_agg(at) OVER w FROM events WINDOW w AS (ORDER BY id ROWS CURRENT ROW) ORDER BY id;
> json_agg: json | jsonb_agg: jsonb
> ["2024-03-31T01:30:00+01:00"] | ["2024-03-31T01:30:00+01:00"]
> ["2024-03-31T03:30:00+02:00"] | ["2024-03-31T03:30:00+02:00"]
SELECT json_build_object('at', at), json_build_array(day, ARRAY[at]), to_json(took) FROM events ORDER BY id;
> json_build_object: json | json_build_array: json | to_json: json
> {"at" : "2024-03-31T01:30:00+01:00"} | ["2024-01-02", ["2024-03-31T01:30:00+01:00"]] | "P1DT2H"
> {"at" : "2024-03-31T03:30:00+02:00"} | ["2024-02-03", ["2024-03-31T03:30:00+02:00"]] | "PT-3M"
SELECT format('%s %L %s', at, day, took) FROM events ORDER BY id;
> format: text
> 31.03.2024 01:30:00 CET '02.01.2024' P1DT2H
> 31.03.2024 03:30:00 CEST '03.02.2024' PT-3M
SELECT id FROM events WHERE format('%s', at) LIKE '%CEST';
> id: integer
> 2
SELECT * FROM json_to_record('{"at": "2024-07-01 12:00", "day": "01.02.2024"}') AS r (at timestamptz, day date);
> at: timestamp with time zone | day: date
> 01.07.2024 12:00:00 CEST | 01.02.2024
SELECT count(*) OVER (ORDER BY at RANGE interval '1 day' PRECEDING)
FROM (VALUES (timestamptz '2024-03-30 11:30'), ('2024-03-31 12:00'), ('2024-04-01 12:00')) v (at) ORDER BY at;
> count: bigint
> 1
> 1
> 2

-- The first and the last times can be compared with instants in every zone.
RESET DateStyle;
> RESET
CREATE TABLE spans (id int PRIMARY KEY, since date, until timestamp, at timestamptz);
> CREATE TABLE
CREATE INDEX ON spans (at);
> CREATE INDEX
INSERT INTO spans VALUES (1, '0001-01-01', '9999-12-31 23:59:59', '2024-01-01 00:00Z');
> INSERT 0 1
SELECT since < now(), until > now(), at BETWEEN date '0001-01-01' AND timestamp '9999-12-31 23:59:59' FROM spans;
> ?column?: boolean | ?column?: boolean | ?column?: boolean
> t | t | t
SELECT id FROM spans WHERE at > date '0001-01-01';
> id: integer
> 1
SET TimeZone = 'America/New_York';
> SET
SELECT since < now(), until > now(), until::timestamptz FROM spans;
> ?column?: boolean | ?column?: boolean | until: timestamp with time zone
> t | t | 9999-12-31 23:59:59-05
SELECT id FROM spans WHERE at < timestamp '9999-12-31 23:59:59';
> id: integer
> 1

-- A stored check keeps its meaning in other sessions, and one text may stand for a date and an instant.
SET TimeZone = 'UTC';
> SET
CREATE TABLE checked (at timestamptz CHECK (at >= '2024-01-01'), day date CHECK (day > '01/13/2024'), other int);
> CREATE TABLE
SET TimeZone = 'Europe/Berlin';
> SET
SET DateStyle = 'ISO, DMY';
> SET
CREATE TABLE copied (LIKE checked INCLUDING CONSTRAINTS);
> CREATE TABLE
INSERT INTO copied (at) VALUES ('2023-12-31 23:30Z');
> ERROR 23514
ALTER TABLE checked DROP COLUMN other;
> ALTER TABLE
CREATE TABLE mixed (day date, at timestamptz, CHECK (day >= '2024-01-01' AND at >= '2024-01-01'));
> CREATE TABLE
INSERT INTO mixed VALUES ('2024-01-01', '2023-12-31 23:30Z');
> INSERT 0 1
INSERT INTO mixed VALUES ('2023-12-31', '2024-01-01 12:00Z');
> ERROR 23514
INSERT INTO mixed VALUES ('2024-01-01', '2023-12-31 22:30Z');
> ERROR 23514

-- Rows with other types of fields are not unequal, but incomparable.
SELECT ROW(1) EXCEPT SELECT ROW(1.0);
> ERROR 42804
SELECT count(*) FROM (SELECT ROW(1) UNION ALL SELECT ROW(1.0)) x;
> count: bigint
> 2
SELECT count(*) FROM (SELECT ROW(1) AS x) a JOIN (SELECT ROW(1.0) AS x) b USING (x);
> ERROR 42804
SELECT ARRAY[a] = ARRAY[b] FROM (SELECT 1 AS x) a, (SELECT 1 AS y) b;
> ?column?: boolean
> t

-- set_config and prepared statements meet the same settings.
SELECT set_config('DateStyle', 'SQL', false);
> set_config: text
> SQL, DMY
SELECT set_config('TimeZone', 'asia/tokyo', false);
> set_config: text
> Asia/Tokyo
PREPARE shown (timestamptz) AS SELECT $1, $1::date;
> PREPARE
EXECUTE shown ('01/02/2024 23:00');
> ?column?: timestamp with time zone | date: date
> 01/02/2024 23:00:00 JST | 01/02/2024
SET TimeZone = 'UTC';
> SET
EXECUTE shown ('01/02/2024 23:00+09');
> ?column?: timestamp with time zone | date: date
> 01/02/2024 14:00:00 UTC | 01/02/2024
SELECT (information_schema._pg_expandarray(ARRAY[7, 8])).n, to_jsonb(n) -> 'nspname' AS name FROM pg_namespace n WHERE nspname = 'public';
> n: integer | name: jsonb
> 1 | "public"
> 2 | "public"
SELECT to_jsonb(n) ? 'tableoid' AS shown FROM pg_namespace n WHERE nspname = 'public';
> shown: boolean
> f
