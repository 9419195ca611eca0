-- TimeZone, DateStyle and IntervalStyle, with kept plans, indexes, fragments and the definitions of tables.
SET TIME ZONE 'europe/berlin';
> SET
SHOW TimeZone;
> TimeZone: text
> Europe/Berlin
> SHOW
SET TIME ZONE INTERVAL '+05:30:10' HOUR TO MINUTE;
> SET
SELECT current_setting('TimeZone'), timestamptz '2024-07-01 12:00Z' AS at;
> current_setting: text | at: timestamp with time zone
> <+05:30>-05:30 | 2024-07-01 17:30:00+05:30
SET TIME ZONE INTERVAL '-2' HOUR;
> SET
SHOW TIME ZONE;
> TimeZone: text
> <-02>+02
> SHOW
SET TIME ZONE -7;
> SET
SHOW TimeZone;
> TimeZone: text
> <-07>+07
> SHOW
SET TimeZone = 'GMT-02:00';
> SET
SELECT current_setting('TimeZone'), to_char(timestamptz '2024-07-01 12:00Z', 'HH24 TZ OF');
> current_setting: text | to_char: text
> GMT-02:00 | 14 GMT +02
SET TIME ZONE 'PST';
> ERROR 22023
SET TIME ZONE 200;
> ERROR 22023
SET TIME ZONE INTERVAL '1 day';
> ERROR 22023
SET TIME ZONE LOCAL;
> SET
BEGIN;
SET LOCAL TIME ZONE 'Asia/Tokyo';
SELECT timestamptz '2024-07-01 12:00Z' AS at, current_date = (now() AT TIME ZONE 'Asia/Tokyo')::date AS same;
COMMIT;
> BEGIN
> SET
> at: timestamp with time zone | same: boolean
> 2024-07-01 21:00:00+09 | t
> COMMIT
SHOW TimeZone;
> TimeZone: text
> UTC
> SHOW
SET DateStyle = German;
> SET
SET DateStyle = SQL;
> SET
SHOW DateStyle;
> DateStyle: text
> SQL, DMY
> SHOW
SET DateStyle = ISO, SQL;
> ERROR 22023
RESET DateStyle;
> RESET
-- The same texts have other meanings in other sessions.
CREATE TABLE visits (id int PRIMARY KEY, at timestamptz, local timestamp, day date, took interval);
> CREATE TABLE
CREATE INDEX ON visits (local);
> CREATE INDEX
CREATE INDEX ON visits (day);
> CREATE INDEX
INSERT INTO visits VALUES (1, '2024-03-30 23:30', '2024-03-31 02:30', '01/02/2024', '-1 2:00');
> INSERT 0 1
SELECT id, at::date, timestamp '2024-07-01 12:00'::timestamptz AS folded FROM visits WHERE at = '2024-03-30 23:30';
> id: integer | at: date | folded: timestamp with time zone
> 1 | 2024-03-30 | 2024-07-01 12:00:00+00
SET TIME ZONE 'Europe/Berlin';
> SET
SET DateStyle = German;
> SET
SET IntervalStyle = sql_standard;
> SET
INSERT INTO visits VALUES (2, '2024-03-30 23:30', '2024-03-31 03:30', '01/02/2024', '-1 2:00');
> INSERT 0 1
INSERT INTO visits VALUES (3, '2024-10-27 02:30+02', '2024-10-27 02:15', '31.03.2024', '1 year');
> INSERT 0 1
SELECT id, at::date, timestamp '2024-07-01 12:00'::timestamptz AS folded FROM visits WHERE at = '2024-03-30 23:30';
> id: integer | at: date | folded: timestamp with time zone
> 2 | 30.03.2024 | 01.07.2024 12:00:00 CEST
SELECT *, ARRAY[at] AS list, jsonb_build_array(at, day, took) AS doc FROM visits ORDER BY id;
> id: integer | at: timestamp with time zone | local: timestamp without time zone | day: date | took: interval | list: timestamp with time zone[] | doc: jsonb
> 1 | 31.03.2024 00:30:00 CET | 31.03.2024 02:30:00 | 02.01.2024 | +0-0 -1 +2:00:00 | {"31.03.2024 00:30:00 CET"} | ["2024-03-31T00:30:00+01:00", "2024-01-02", "+0-0 -1 +2:00:00"]
> 2 | 30.03.2024 23:30:00 CET | 31.03.2024 03:30:00 | 01.02.2024 | -1 2:00:00 | {"30.03.2024 23:30:00 CET"} | ["2024-03-30T23:30:00+01:00", "2024-02-01", "-1 2:00:00"]
> 3 | 27.10.2024 02:30:00 CEST | 27.10.2024 02:15:00 | 31.03.2024 | 1-0 | {"27.10.2024 02:30:00 CEST"} | ["2024-10-27T02:30:00+02:00", "2024-03-31", "1-0"]
-- Replicas do not know the settings.
SELECT id FROM visits WHERE at::date = '2024-03-31';
> id: integer
> 1
SELECT id FROM visits WHERE took::text = '1-0' AND concat(day) = '31.03.2024';
> id: integer
> 3
SELECT date_trunc('day', at), count(*), max(at + interval '1 day') FROM visits GROUP BY 1 ORDER BY 1;
> date_trunc: timestamp with time zone | count: bigint | max: timestamp with time zone
> 30.03.2024 00:00:00 CET | 1 | 31.03.2024 23:30:00 CEST
> 31.03.2024 00:00:00 CET | 1 | 01.04.2024 00:30:00 CEST
> 27.10.2024 00:00:00 CEST | 1 | 28.10.2024 02:30:00 CET
SELECT id FROM visits ORDER BY extract(hour FROM at), id LIMIT 1;
> id: integer
> 1
SELECT jsonb_agg(at ORDER BY id) FROM visits;
> jsonb_agg: jsonb
> ["2024-03-31T00:30:00+01:00", "2024-03-30T23:30:00+01:00", "2024-10-27T02:30:00+02:00"]
-- Around a change of the clocks, local times have another order than their instants.
SELECT id FROM visits WHERE local = timestamptz '2024-03-31 01:30Z' ORDER BY id;
> id: integer
> 1
> 2
SELECT id FROM visits WHERE local IN (timestamptz '2024-03-31 01:30Z', timestamptz '2020-01-01') ORDER BY id;
> id: integer
> 1
> 2
SELECT id FROM visits WHERE local >= timestamptz '2024-03-31 01:15Z' ORDER BY id;
> id: integer
> 1
> 2
> 3
SELECT id FROM visits WHERE local > timestamptz '2024-10-27 00:45Z' ORDER BY id;
> id: integer
> 3
SELECT id FROM visits WHERE day = timestamptz '2024-03-30 23:00Z';
> id: integer
> 3
-- A literal keeps the meaning of its definition, and a cast takes the zone of the session that writes.
CREATE TABLE shifts (id int PRIMARY KEY, fixed timestamptz DEFAULT '01.07.2024 12:00', midnight timestamptz DEFAULT date '01.07.2024',
    earliest timestamptz DEFAULT least(now(), '02.07.2001 12:00'), today date DEFAULT current_date, created timestamp DEFAULT now(),
    began timestamptz DEFAULT now(), at timestamptz CHECK (at >= '02.01.2024'), ends timestamptz CHECK (extract(hour FROM ends) < 20));
> CREATE TABLE
RESET DateStyle;
> RESET
SET TIME ZONE 'Pacific/Kiritimati';
> SET
INSERT INTO shifts (id, at) VALUES (1, '2024-01-01 23:00Z');
> INSERT 0 1
INSERT INTO shifts (id, at) VALUES (2, '2024-01-01 22:59Z');
> ERROR 23514
INSERT INTO shifts (id, ends) VALUES (3, '2024-01-01 21:00');
> ERROR 23514
UPDATE shifts SET ends = '2024-01-01 21:00' WHERE id = 1;
> ERROR 23514
SELECT fixed, midnight, earliest, today = began::date AS is_today, created = began::timestamp AS is_local FROM shifts;
> fixed: timestamp with time zone | midnight: timestamp with time zone | earliest: timestamp with time zone | is_today: boolean | is_local: boolean
> 2024-07-02 00:00:00+14 | 2024-07-01 00:00:00+14 | 2001-07-03 00:00:00+14 | t | t
-- Existing rows are converted in the zone of the session.
ALTER TABLE visits ADD added timestamp NOT NULL DEFAULT now();
> ALTER TABLE
ALTER TABLE visits ADD noon timestamptz DEFAULT timestamp '2024-07-01 12:00';
> ALTER TABLE
SELECT DISTINCT added BETWEEN localtimestamp - interval '1 hour' AND localtimestamp + interval '1 hour' AS is_local, noon FROM visits;
> is_local: boolean | noon: timestamp with time zone
> t | 2024-07-01 12:00:00+14
SET TIME ZONE 'America/New_York';
> SET
ALTER TABLE visits ALTER local TYPE timestamptz, ALTER at TYPE timestamp;
> ALTER TABLE
BEGIN;
ALTER TABLE visits ALTER day TYPE timestamptz;
ALTER TABLE visits ALTER took TYPE text;
COMMIT;
> BEGIN
> ALTER TABLE
> ALTER TABLE
> COMMIT
INSERT INTO visits (id) VALUES (4);
> INSERT 0 1
RESET IntervalStyle;
> RESET
SELECT id, at, local, day, took, noon FROM visits ORDER BY id;
> id: integer | at: timestamp without time zone | local: timestamp with time zone | day: timestamp with time zone | took: text | noon: timestamp with time zone
> 1 | 2024-03-30 19:30:00 | 2024-03-31 02:30:00-04 | 2024-01-02 00:00:00-05 | +0-0 -1 +2:00:00 | 2024-06-30 18:00:00-04
> 2 | 2024-03-30 18:30:00 | 2024-03-31 03:30:00-04 | 2024-02-01 00:00:00-05 | -1 2:00:00 | 2024-06-30 18:00:00-04
> 3 | 2024-10-26 20:30:00 | 2024-10-27 02:15:00-04 | 2024-03-31 00:00:00-04 | 1-0 | 2024-06-30 18:00:00-04
> 4 | NULL | NULL | NULL | NULL | 2024-07-01 12:00:00-04
-- The first and last instants are outside of the supported years in some zones.
SELECT timestamptz '0001-01-01 00:00Z' AS first, timestamptz '0001-01-01 00:00Z'::text::timestamptz = '0001-01-01 00:00Z' AS same;
> first: timestamp with time zone | same: boolean
> 0001-12-31 19:03:58-04:56:02 BC | t
SET TIME ZONE 'Europe/Berlin';
> SET
SELECT timestamptz '9999-12-31 23:59:59Z' AS last, timestamptz '10000-01-01 00:59:59' = '9999-12-31 23:59:59Z' AS same;
> last: timestamp with time zone | same: boolean
> 10000-01-01 00:59:59+01 | t
SELECT 'now'::timestamptz = now() AS a, '(now())'::timestamp = localtimestamp AS b, 'today'::timestamptz = current_date AS c,
    'now'::time = localtime AS d, age(now()) = age(current_date, now()) AS e, clock_timestamp() >= now() AS f;
> a: boolean | b: boolean | c: boolean | d: boolean | e: boolean | f: boolean
> t | t | t | t | t | t
