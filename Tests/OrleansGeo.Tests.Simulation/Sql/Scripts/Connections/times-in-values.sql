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
