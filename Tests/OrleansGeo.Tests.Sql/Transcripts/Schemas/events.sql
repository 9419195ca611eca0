-- Values of times, JSON and arrays, with nulls and the edges of the calendar.
CREATE TABLE events (
    id integer PRIMARY KEY,
    day date,
    starts time,
    local timestamp,
    at timestamptz,
    lasts interval,
    zone text,
    details jsonb,
    labels text[],
    scores integer[]
);
CREATE INDEX ON events (at);
CREATE INDEX ON events (day);
INSERT INTO events VALUES
    (1, '2024-02-29', '09:30', '2024-02-29 09:30:00.123456', '2024-03-31 00:59:59+00', '1 year 2 mons 3 days 04:05:06.5', 'Europe/Berlin',
        '{"kind": "talk", "seats": 120, "room": {"name": "A", "floor": 2}, "speakers": ["Ann", "Bo"]}', '{free,"two words"}', '{3,1,2}'),
    (2, '2021-01-03', '23:59:59.999', '2021-01-03 00:00', '2024-11-03 05:30+00', '-1 day +02:00', 'America/New_York',
        '{"kind": "party", "seats": 1.50, "room": null, "speakers": []}', '{}', '{}'),
    (3, '1969-12-31', '00:00', '1969-12-31 23:59:59.5', '1999-12-31 23:59:59.999999+00', '30 days', 'Asia/Kathmandu',
        '[1, "two", [3], {"four": 4}, null, true]', '{free,NULL,""}', '{5,NULL,5}'),
    (4, '2000-12-31', '12:00', '2024-03-31 02:30', '2024-10-27 01:30+00', '1 mon', 'Australia/Lord_Howe', '"text"', '{paid}', '{-1}'),
    (5, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
