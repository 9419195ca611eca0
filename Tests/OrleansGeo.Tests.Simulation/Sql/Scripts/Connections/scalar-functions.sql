-- Numbers.
SELECT gcd(84, -18), lcm(-6, 10), lcm(0, 0), gcd(1.50, 0.2), lcm(2::bigint, 9), factorial(22), min_scale(7.2500);
> gcd: integer | lcm: integer | lcm: integer | gcd: numeric | lcm: bigint | factorial: numeric | min_scale: integer
> 6 | 30 | 0 | 0.10 | 18 | 1124000727777607680000 | 2
SELECT lcm(2000000011, 3);
> ERROR 22003
SELECT factorial(-3);
> ERROR 22003
SELECT n, width_bucket(n::numeric, 10, 40, 3), width_bucket(n::float8, 40, 10, 3), width_bucket(n, ARRAY[10, 25]) FROM generate_series(0, 50, 10) n;
> n: integer | width_bucket: integer | width_bucket: integer | width_bucket: integer
> 0 | 0 | 4 | 0
> 10 | 1 | 4 | 1
> 20 | 2 | 3 | 1
> 30 | 3 | 2 | 2
> 40 | 4 | 1 | 2
> 50 | 4 | 0 | 2
SELECT width_bucket(1.5, 2, 2, 7);
> ERROR 2201G
SELECT round(sinh(2)::numeric, 8), tanh(0), acosh(1), atanh(1), float4send(2.5), float8send(-1);
> round: numeric | tanh: double precision | acosh: double precision | atanh: double precision | float4send: bytea | float8send: bytea
> 3.62686041 | 0 | 0 | Infinity | \x40200000 | \xbff0000000000000
SELECT acosh(0.25);
> ERROR 22003
SELECT corr(y, x), covar_samp(y, x), regr_slope(y, x), regr_intercept(y, x), regr_count(y, x) FROM (VALUES (1, 3), (2, 6), (4, 7), (5, NULL)) v(x, y);
> corr: double precision | covar_samp: double precision | regr_slope: double precision | regr_intercept: double precision | regr_count: bigint
> 0.8910421112136305 | 2.833333333333333 | 1.2142857142857144 | 2.5 | 3
SELECT corr(1, 2), covar_pop(1, 2), regr_count(1, NULL);
> corr: double precision | covar_pop: double precision | regr_count: bigint
> NULL | 0 | 0
-- Texts.
SELECT regexp_count('banana', 'an'), regexp_count('banana', '^a', 2), regexp_count('ab', '', 9), regexp_substr('a1 b22', '([a-z])(\d+)', 1, 2, '', 2);
> regexp_count: integer | regexp_count: integer | regexp_count: integer | regexp_substr: text
> 2 | 0 | 0 | 22
SELECT regexp_instr('😀 one One', 'one', 1, 2, 1, 'i'), regexp_instr('one', 'x'), regexp_replace('banana', 'a', '_', 3), regexp_replace('banana', 'a', '_', 3, 0);
> regexp_instr: integer | regexp_instr: integer | regexp_replace: text | regexp_replace: text
> 10 | 0 | ban_na | ban_n_
SELECT regexp_substr('banana', 'a', 0);
> ERROR 22023
SELECT 'tea' SIMILAR TO '(t|s)e_', 'tea' SIMILAR TO 't.a', '5%' SIMILAR TO '[0-9]+!%' ESCAPE '!', '_' NOT SIMILAR TO '[]_]', 'a' SIMILAR TO '[[:digit:]%]';
> ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean | ?column?: boolean
> t | f | t | f | f
SELECT unistr('caf\00e9 \+01F600 \\');
> unistr: text
> café 😀 \
SELECT unistr('\12');
> ERROR 42601
SELECT * FROM string_to_table('tea;-;mocha', ';', '-');
> string_to_table: text
> NULL
> mocha
> tea
SELECT concat_ws('/', VARIADIC ARRAY[7, NULL, 9]), format('%s+%s', VARIADIC ARRAY['a', 'b']), concat(VARIADIC NULL::text[]), num_nulls(VARIADIC '{}'::int[]);
> concat_ws: text | format: text | concat: text | num_nulls: integer
> 7/9 | a+b | NULL | 0
SELECT jsonb_extract_path('{"k": [5]}', VARIADIC '{k,0}'), json_build_object(VARIADIC ARRAY['k', 'v']);
> jsonb_extract_path: jsonb | json_build_object: json
> 5 | {"k" : "v"}
SELECT concat(VARIADIC 5);
> ERROR 42804
SELECT array_fill('x'::text, ARRAY[3]), trim_array(ARRAY[5, 6, 7], 2);
> array_fill: text[] | trim_array: integer[]
> {x,x,x} | {5}
SELECT U&'caf\00e9' word, u&'!+01F600!!' UESCAPE '!' AS U&"\00e4";
> word: text | ä: text
> café | 😀!
SELECT U&'\d800';
> ERROR 42601
-- Times.
SELECT (date '2031-05-01', date '2031-05-04') OVERLAPS (date '2031-05-04', date '2031-05-09'), (time '09:00', interval '2h') OVERLAPS (time '12:00', time '10:00');
> overlaps: boolean | overlaps: boolean
> f | t
SELECT (date '2031-05-02', NULL::date) OVERLAPS (date '2031-05-01', interval '3 days'), (date '2031-05-08', NULL::date) OVERLAPS (date '2031-05-01', interval '3 days');
> overlaps: boolean | overlaps: boolean
> t | NULL
SELECT interval '3 7:45:10' day to minute, interval '7:45' minute to second, interval '2.75' hour, interval '4-7' year to month, interval '-8.126' second(2);
> interval: interval | interval: interval | interval: interval | interval: interval | interval: interval
> 3 days 07:45:00 | 00:07:45 | 02:00:00 | 4 years 7 mons | -00:00:08.13
SELECT interval '3' hour to day;
> ERROR 42601
SELECT interval 'P0003-04-05T06:07:08.5', interval 'P00030405T060708', interval 'P3-4', interval 'P1DT6:07';
> interval: interval | interval: interval | interval: interval | interval: interval
> 3 years 4 mons 5 days 06:07:08.5 | 3 years 4 mons 5 days 06:07:08 | 3 years 4 mons | 1 day 06:07:00
-- JSON.
SELECT jsonb_insert('{"k": [5, 6]}', '{k,-1}', '0'), jsonb_insert('[5, 6]', '{0}', '0', true), jsonb_insert('{}', '{k}', '0');
> jsonb_insert: jsonb | jsonb_insert: jsonb | jsonb_insert: jsonb
> {"k": [5, 0, 6]} | [5, 0, 6] | {"k": 0}
SELECT jsonb_insert('{"k": 5}', '{k}', '0');
> ERROR 22023
SELECT jsonb_set_lax('{"k": 5}', '{k}', NULL), jsonb_set_lax('{"k": 5}', '{k}', NULL, true, 'delete_key'), jsonb_exists_any('["k"]', '{j,k}');
> jsonb_set_lax: jsonb | jsonb_set_lax: jsonb | jsonb_exists_any: boolean
> {"k": null} | {} | t
SELECT json_object('{k,5,j,NULL}'), jsonb_object('{k}', '{5}'), json_strip_nulls('{"k": null, "j": [null, 1.0]}');
> json_object: json | jsonb_object: jsonb | json_strip_nulls: json
> {"k" : "5", "j" : null} | {"k": "5"} | {"j":[null,1.0]}
SELECT replace(jsonb_pretty('{"k": [5, {}], "j": []}'), E'\n', '/');
> replace: text
> {/    "j": [/    ],/    "k": [/        5,/        {/        }/    ]/}
CREATE TABLE notes (id int PRIMARY KEY, body jsonb);
> CREATE TABLE
INSERT INTO notes VALUES (1, NULL), (2, '{"tags": ["old"]}');
> INSERT 0 2
UPDATE notes SET body['tags'][2]['by'] = '"me"';
> UPDATE 2
UPDATE notes SET body['tags'][-3] = to_jsonb(id);
> UPDATE 2
SELECT * FROM notes ORDER BY id;
> id: integer | body: jsonb
> 1 | {"tags": [1, null, {"by": "me"}]}
> 2 | {"tags": [2, null, {"by": "me"}]}
UPDATE notes SET body['tags'][-4] = '0';
> ERROR 22023
UPDATE notes SET body['tags'][0]['k'] = '0';
> ERROR 22023
-- Patterns of numbers.
SELECT n, to_char(n, '[S990.0]'), to_char(n, '[FM$9,999.99PR]'), to_char(n, '[9999MI "cups"]'), to_char(n, 'FM9999th') FROM unnest(ARRAY[0, -0.5, 22, 1311.257]) n;
> n: numeric | to_char: text | to_char: text | to_char: text | to_char: text
> -0.5 | [  -0.5] | [$<.5>] | [   1- cups] | -1
> 0 | [  +0.0] | [$0.] | [   0  cups] | 0th
> 1311.257 | [+###.#] | [$1,311.26] | [1311  cups] | 1311th
> 22 | [ +22.0] | [$22.] | [  22  cups] | 22nd
SELECT to_number('7,250.75', '9G999D9'), to_number('18-', '99S'), to_number('<3>', '9PR'), to_number('€5', 'L9');
> to_number: numeric | to_number: numeric | to_number: numeric | to_number: numeric
> 7250.7 | -18 | -3 | 5
SELECT to_number('none', '999');
> ERROR 22P02
SELECT to_char(1, '9.9.9');
> ERROR 42601
-- Degrees, bounds and ranks.
SELECT sind(-390), cosd(240), tand(135), cotd(90), asind(-0.5), acosd(-1), atand(1), atan2d(-2, 0);
> sind: double precision | cosd: double precision | tand: double precision | cotd: double precision | asind: double precision | acosd: double precision | atand: double precision | atan2d: double precision
> -0.5 | -0.5 | -1 | 0 | -30 | 180 | 45 | -90
SELECT asind(2);
> ERROR 22003
SELECT array_dims(ARRAY[5, 6]), array_dims('{}'::text[]);
> array_dims: text | array_dims: text
> [1:2] | NULL
SELECT rank(6.5) WITHIN GROUP (ORDER BY n), dense_rank(4) WITHIN GROUP (ORDER BY n DESC), percent_rank(NULL) WITHIN GROUP (ORDER BY n), cume_dist(5) WITHIN GROUP (ORDER BY n) FROM unnest(ARRAY[5, NULL, 5, 8]) n;
> rank: bigint | dense_rank: bigint | percent_rank: double precision | cume_dist: double precision
> 3 | 4 | 0.75 | 0.6
SELECT rank(1) WITHIN GROUP (ORDER BY id), cume_dist(1) WITHIN GROUP (ORDER BY id) FROM notes WHERE id < 0;
> rank: bigint | cume_dist: double precision
> 1 | 1
SET jit_above_cost = -1;
> SET
SHOW jit_above_cost;
> jit_above_cost: text
> -1
> SHOW
