-- A constant default is cast to the new type of its column at each insert.
CREATE TABLE d (id int PRIMARY KEY, at timestamp DEFAULT '2024-07-01 12:00', day date DEFAULT '2024-07-01',
    zoned timestamptz DEFAULT '2024-07-01 23:00+00', took interval DEFAULT '1 day 2 hours', whole numeric DEFAULT 1.25,
    cents numeric(6,2) DEFAULT 1.25, zero numeric(6,2) DEFAULT 0, flag bool DEFAULT true, n int DEFAULT 7);
> CREATE TABLE
ALTER TABLE d ALTER at TYPE timestamptz, ALTER day TYPE text, ALTER zoned TYPE date, ALTER took TYPE text, ALTER whole TYPE int,
    ALTER flag TYPE text, ALTER n TYPE text;
> ALTER TABLE
ALTER TABLE d ALTER cents TYPE numeric(5,1), ALTER zero TYPE numeric(5,1);
> ALTER TABLE
INSERT INTO d (id) VALUES (1);
> INSERT 0 1
SET TIME ZONE 'Asia/Tokyo'; SET DateStyle = German; SET IntervalStyle = iso_8601;
> SET
> SET
> SET
INSERT INTO d (id) VALUES (2);
> INSERT 0 1
RESET ALL;
> RESET
ALTER TABLE d ALTER whole TYPE numeric, ALTER cents TYPE numeric(7,3);
> ALTER TABLE
INSERT INTO d (id) VALUES (3);
> INSERT 0 1
SELECT * FROM d ORDER BY id;
> id: integer | at: timestamp with time zone | day: text | zoned: date | took: text | whole: numeric | cents: numeric | zero: numeric | flag: text | n: text
> 1 | 2024-07-01 12:00:00+00 | 2024-07-01 | 2024-07-01 | 1 day 02:00:00 | 1 | 1.300 | 0.0 | true | 7
> 2 | 2024-07-01 03:00:00+00 | 01.07.2024 | 2024-07-02 | P1DT2H | 1 | 1.300 | 0.0 | true | 7
> 3 | 2024-07-01 12:00:00+00 | 2024-07-01 | 2024-07-01 | 1 day 02:00:00 | 1.25 | 1.250 | 0.0 | true | 7
