-- Functions and forms that reports use.
CREATE TABLE m (id int PRIMARY KEY, grp int, n numeric(4,1), name text, tags varchar(2)[], doc jsonb);
> CREATE TABLE
INSERT INTO m VALUES (1, 1, 1.5, 'a b', '{x,y}', '{"kk": 1.0, "z": null, "a": "b"}'), (2, 1, 4, ' c1  D', '{}', '{}'),
    (3, 1, 4, '', NULL, NULL), (4, 2, NULL, NULL, NULL, '{"a": [1]}'), (5, 1, 1.5, 'a b', NULL, NULL);
> INSERT 0 5

-- The members of objects.
SELECT id, e.*, t.value AS plain FROM m, jsonb_each(doc) WITH ORDINALITY e JOIN jsonb_each_text(doc) t USING (key);
> id: integer | key: text | value: jsonb | ordinality: bigint | plain: text
> 1 | a | "b" | 1 | b
> 1 | kk | 1.0 | 3 | 1.0
> 1 | z | null | 2 | NULL
> 4 | a | [1] | 1 | [1]
SELECT key, value::text FROM json_each('{"b": [ 1], "b": "x"}') UNION ALL SELECT * FROM json_each_text('{"b": null, "a": "x"}');
> key: text | value: text
> a | x
> b | "x"
> b | NULL
> b | [ 1]
SELECT (jsonb_each(doc)).key, jsonb_each_text(doc)::text AS whole FROM m;
> key: text | whole: text
> a | (a,[1])
> a | (a,b)
> kk | (kk,1.0)
> z | (z,)
SELECT * FROM jsonb_each('[]');
> ERROR 22023

-- Regular expressions.
SELECT id, regexp_matches(name, '([a-z])([0-9])?', 'gi') FROM m;
> id: integer | regexp_matches: text[]
> 1 | {a,NULL}
> 1 | {b,NULL}
> 2 | {D,NULL}
> 2 | {c,1}
> 5 | {a,NULL}
> 5 | {b,NULL}
SELECT id, found FROM m, regexp_matches(name, '[a-z]') found;
> id: integer | found: text[]
> 1 | {a}
> 2 | {c}
> 5 | {a}
SELECT regexp_matches('ab', 'a*', 'g');
> regexp_matches: text[]
> {""}
> {""}
> {a}
SELECT id, regexp_split_to_array(name, '\s+') AS a, regexp_split_to_array(name, ' *') AS b, regexp_split_to_array(name, '') AS c FROM m;
> id: integer | a: text[] | b: text[] | c: text[]
> 1 | {a,b} | {a,b} | {a," ",b}
> 2 | {"",c1,D} | {"",c,1,D} | {" ",c,1," "," ",D}
> 3 | {""} | {""} | {""}
> 4 | NULL | NULL | NULL
> 5 | {a,b} | {a,b} | {a," ",b}
SELECT regexp_split_to_table('1a2A', 'a', 'i');
> regexp_split_to_table: text
> ''
> 1
> 2
SELECT regexp_split_to_array('a', 'a', 'g');
> ERROR 22023
CREATE EXTENSION citext;
> CREATE EXTENSION
SELECT regexp_matches(t, 'a'), regexp_split_to_array(t, 'a'), regexp_split_to_table(t, 'a', 'c') FROM CAST('1A2' AS citext) t;
> regexp_matches: text[] | regexp_split_to_array: text[] | regexp_split_to_table: text
> {A} | {1,2} | 1A2

-- Numbers and intervals.
SELECT f, string_agg(to_char(v, f), '|' ORDER BY v) AS exact, string_agg(to_char(v::int, f), '|' ORDER BY v) AS whole
    FROM unnest(string_to_array('9 000 999.99 990.00 9,999.90 9,099 0,999 909.09 0.9 9G999D99 9.999 9,9,9.0', ' ')) p,
    LATERAL (VALUES (p), ('FM' || p)) x (f), unnest('{0, 0.05, -0.5, -0.001, 10, 9.996, -123.456, 1230.5, -99999}'::numeric[]) v GROUP BY f;
> f: text | exact: text | whole: text
> 0,999 | -#,###|-0,123|-0,001| 0,000| 0,000| 0,000| 0,010| 0,010| 1,231 | -#,###|-0,123|-0,001| 0,000| 0,000| 0,000| 0,010| 0,010| 1,231
> 0.9 | -#.#|-#.#|-0.5| 0.0| 0.0| 0.1| #.#| #.#| #.# | -#.#|-#.#|-1.0| 0.0| 0.0| 0.0| #.#| #.#| #.#
> 000 | -###|-123|-001| 000| 000| 000| 010| 010| ### | -###|-123|-001| 000| 000| 000| 010| 010| ###
> 9 | -#|-#|-1| 0| 0| 0| #| #| # | -#|-#|-1| 0| 0| 0| #| #| #
> 9,099 | -#,###|  -123|  -001|   000|   000|   000|   010|   010| 1,231 | -#,###|  -123|  -001|   000|   000|   000|   010|   010| 1,231
> 9,9,9.0 | -#,#,#.#|-1,2,3.5|     -.5|      .0|      .0|      .1|   1,0.0|   1,0.0| #,#,#.# | -#,#,#.#|-1,2,3.0|    -1.0|      .0|      .0|      .0|   1,0.0|   1,0.0| #,#,#.#
> 9,999.90 | -#,###.##|  -123.46|     -.50|      .00|      .00|      .05|    10.00|    10.00| 1,230.50 | -#,###.##|  -123.00|    -1.00|      .00|      .00|      .00|    10.00|    10.00| 1,231.00
> 9.999 | -#.###|-#.###| -.500| -.001|  .000|  .050| 9.996| #.###| #.### | -#.###|-#.###|-1.000|  .000|  .000|  .000| #.###| #.###| #.###
> 909.09 | -###.##|-123.46| -00.50|  00.00|  00.00|  00.05|  10.00|  10.00| ###.## | -###.##|-123.00| -01.00|  00.00|  00.00|  00.00|  10.00|  10.00| ###.##
> 990.00 | -###.##|-123.46|  -0.50|   0.00|   0.00|   0.05|  10.00|  10.00| ###.## | -###.##|-123.00|  -1.00|   0.00|   0.00|   0.00|  10.00|  10.00| ###.##
> 999.99 | -###.##|-123.46|   -.50|    .00|    .00|    .05|  10.00|  10.00| ###.## | -###.##|-123.00|  -1.00|    .00|    .00|    .00|  10.00|  10.00| ###.##
> 9G999D99 | -#,###.##|  -123.46|     -.50|      .00|      .00|      .05|    10.00|    10.00| 1,230.50 | -#,###.##|  -123.00|    -1.00|      .00|      .00|      .00|    10.00|    10.00| 1,231.00
> FM0,999 | -#,###|-0,123|-0,001|0,000|0,000|0,000|0,010|0,010|1,231 | -#,###|-0,123|-0,001|0,000|0,000|0,000|0,010|0,010|1,231
> FM0.9 | -#.#|-#.#|-0.5|0.|0.|0.1|#.#|#.#|#.# | -#.#|-#.#|-1.|0.|0.|0.|#.#|#.#|#.#
> FM000 | -###|-123|-001|000|000|000|010|010|### | -###|-123|-001|000|000|000|010|010|###
> FM9 | -#|-#|-1|0|0|0|#|#|# | -#|-#|-1|0|0|0|#|#|#
> FM9,099 | -#,###|-123|-001|000|000|000|010|010|1,231 | -#,###|-123|-001|000|000|000|010|010|1,231
> FM9,9,9.0 | -#,#,#.#|-1,2,3.5|-.5|.0|.0|.1|1,0.0|1,0.0|#,#,#.# | -#,#,#.#|-1,2,3.0|-1.0|.0|.0|.0|1,0.0|1,0.0|#,#,#.#
> FM9,999.90 | -#,###.##|-123.46|-.50|.00|.00|.05|10.00|10.00|1,230.50 | -#,###.##|-123.00|-1.00|.00|.00|.00|10.00|10.00|1,231.00
> FM9.999 | -#.###|-#.###|-.5|-.001|0.|.05|9.996|#.###|#.### | -#.###|-#.###|-1.|0.|0.|0.|#.###|#.###|#.###
> FM909.09 | -###.##|-123.46|-00.5|00.0|00.0|00.05|10.0|10.0|###.## | -###.##|-123.0|-01.0|00.0|00.0|00.0|10.0|10.0|###.##
> FM990.00 | -###.##|-123.46|-0.50|0.00|0.00|0.05|10.00|10.00|###.## | -###.##|-123.00|-1.00|0.00|0.00|0.00|10.00|10.00|###.##
> FM999.99 | -###.##|-123.46|-.5|0.|0.|.05|10.|10.|###.## | -###.##|-123.|-1.|0.|0.|0.|10.|10.|###.##
> FM9G999D99 | -#,###.##|-123.46|-.5|0.|0.|.05|10.|10.|1,230.5 | -#,###.##|-123.|-1.|0.|0.|0.|10.|10.|1,231.
SELECT to_char(1, '9th');
> to_char: text
> ' 1st'
-- refused: 0A000
SELECT to_char(1::float8, '9');
> to_char: text
> ' 1'
SELECT make_interval(), make_interval(1, 2, 3, 4, 5, 6, 7.5), make_interval(1, secs => -0.25, days := 3), make_interval(mins => NULL);
> make_interval: interval | make_interval: interval | make_interval: interval | make_interval: interval
> 00:00:00 | 1 year 2 mons 25 days 05:06:07.5 | 1 year 3 days -00:00:00.25 | NULL
SELECT make_interval(1, years => 1);
> ERROR 42883
SELECT make_interval(days => 1, 1);
> ERROR 42601
SELECT make_interval(days => 1.5);
> ERROR 42883
SELECT make_interval(secs => 'inf');
> ERROR 22008

-- WITHIN GROUP.
SELECT grp, percentile_cont(0.4) WITHIN GROUP (ORDER BY n), percentile_disc(grp / 2.0) WITHIN GROUP (ORDER BY n DESC),
    mode() WITHIN GROUP (ORDER BY n DESC), mode() WITHIN GROUP (ORDER BY name) FILTER (WHERE id > 0) AS name FROM m GROUP BY grp;
> grp: integer | percentile_cont: double precision | percentile_disc: numeric | mode: numeric | name: text
> 1 | 2.0000000000000004 | 4.0 | 4.0 | a b
> 2 | NULL | NULL | NULL | NULL
SELECT f, percentile_cont(f) WITHIN GROUP (ORDER BY id DESC), percentile_disc(f) WITHIN GROUP (ORDER BY id)
    FROM m, unnest('{0, 0.2, 0.33, 1, NULL}'::float8[]) f GROUP BY f;
> f: double precision | percentile_cont: double precision | percentile_disc: integer
> 0 | 5 | 1
> 0.2 | 4.2 | 1
> 0.33 | 3.6799999999999997 | 2
> 1 | 1 | 5
> NULL | NULL | NULL
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY id) FROM m WHERE false;
> percentile_cont: double precision
> NULL
SELECT percentile_cont(2) WITHIN GROUP (ORDER BY id) FROM m;
> ERROR 22003
SELECT percentile_cont(n) WITHIN GROUP (ORDER BY id) FROM m;
> ERROR 42803
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY name) FROM m;
> ERROR 42883
SELECT percentile_cont(ARRAY[0.5]) WITHIN GROUP (ORDER BY id) FROM m;
> percentile_cont: double precision[]
> {3}
SELECT rank(1) WITHIN GROUP (ORDER BY id) FROM m;
> rank: bigint
> 1

-- Assignments to an element.
UPDATE m SET tags[1] = id WHERE id < 4;
> UPDATE 3
UPDATE m SET tags[id + 2] = 'w' WHERE id = 2;
> UPDATE 1
INSERT INTO m VALUES (1) ON CONFLICT (id) DO UPDATE SET tags[2] = excluded.name;
> INSERT 0 1
MERGE INTO m USING (VALUES (3)) v (k) ON id = k WHEN MATCHED THEN UPDATE SET tags[2] = 'z';
> MERGE 1
SELECT id, tags FROM m;
> id: integer | tags: character varying[]
> 1 | {1,NULL}
> 2 | {2,NULL,NULL,w}
> 3 | {3,z}
> 4 | NULL
> 5 | NULL
UPDATE m SET tags[1] = 'long';
> ERROR 22001
UPDATE m SET tags[NULL] = 'a';
> ERROR 22004
UPDATE m SET name[1] = 'a';
> ERROR 42804
-- refused: 0A000
UPDATE m SET tags[2] = 'a' WHERE id = 4;
> UPDATE 1
-- refused: 0A000
UPDATE m SET tags[1] = 'a', tags[2] = 'b';
> UPDATE 5
-- refused: 0A000
UPDATE m SET tags[1:1] = '{a}';
> UPDATE 5

-- Hash indexes.
CREATE INDEX ON m USING hash (name);
> CREATE INDEX
CREATE UNIQUE INDEX ON m USING hash (id);
> ERROR 0A000
CREATE INDEX ON m USING hash (id, name);
> ERROR 0A000
SELECT id FROM m WHERE name = 'a b';
> id: integer
> 1
> 5
