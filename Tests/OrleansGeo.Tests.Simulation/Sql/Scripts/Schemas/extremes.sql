-- Infinite dates and times, numbers with many digits, and identities that begin again.
create table spans (day date primary key, at timestamptz not null default '-infinity', local timestamp(0) unique, days date[]);
> CREATE TABLE
create index spans_at on spans (at);
> CREATE INDEX
insert into spans values ('infinity', 'infinity', 'infinity', '{infinity,-infinity}'), ('-infinity', default, '-infinity', null),
    ('9999-12-31', '9999-12-31 23:59:59.999999', '9999-12-31 23:59:59', '{9999-12-31}'), ('0001-01-01', '0001-01-01', '0001-01-01', '{}'),
    ('2024-02-29', '2024-02-29', null, null);
> INSERT 0 5
select *, isfinite(day) from spans order by day;
> day: date | at: timestamp with time zone | local: timestamp without time zone | days: date[] | isfinite: boolean
> -infinity | -infinity | -infinity | NULL | f
> 0001-01-01 | 0001-01-01 00:00:00+00 | 0001-01-01 00:00:00 | {} | t
> 2024-02-29 | 2024-02-29 00:00:00+00 | NULL | NULL | t
> 9999-12-31 | 9999-12-31 23:59:59.999999+00 | 9999-12-31 23:59:59 | {9999-12-31} | t
> infinity | infinity | infinity | {infinity,-infinity} | f
select at from spans order by at desc;
> at: timestamp with time zone
> infinity
> 9999-12-31 23:59:59.999999+00
> 2024-02-29 00:00:00+00
> 0001-01-01 00:00:00+00
> -infinity
select local from spans order by local;
> local: timestamp without time zone
> -infinity
> 0001-01-01 00:00:00
> 9999-12-31 23:59:59
> infinity
> NULL
select day from spans where day = 'infinity' or day = '0001-01-01' order by day;
> day: date
> 0001-01-01
> infinity
select day from spans where at > '9999-12-31 23:59:59.999999';
> day: date
> infinity
select day from spans where at < '0001-01-01';
> day: date
> -infinity
select day from spans where local > '-infinity' and local < 'infinity' order by local;
> day: date
> 0001-01-01
> 9999-12-31
select day from spans where local is not null and local <= '-infinity';
> day: date
> -infinity
select min(day), max(day), min(at), max(at), min(local), max(local), count(*) filter (where isfinite(at)) from spans;
> min: date | max: date | min: timestamp with time zone | max: timestamp with time zone | min: timestamp without time zone | max: timestamp without time zone | count: bigint
> -infinity | infinity | -infinity | infinity | -infinity | infinity | 3
insert into spans (day) values ('-infinity');
> ERROR 23505
insert into spans (day, local) values ('2000-01-01', '-infinity');
> ERROR 23505
update spans set at = at + interval '1 day', local = null where not isfinite(day) returning day = 'infinity' as is_last, at;
> is_last: boolean | at: timestamp with time zone
> f | -infinity
> t | infinity
> UPDATE 2
alter table spans add until timestamptz(3) not null default 'infinity' check (until >= at);
> ALTER TABLE
select distinct until from spans;
> until: timestamp with time zone
> infinity
delete from spans where day = '-infinity' returning day;
> day: date
> -infinity
> DELETE 1
create table amounts (id numeric primary key, exact numeric(38,10), free numeric, list numeric[]);
> CREATE TABLE
create index amounts_exact on amounts (exact);
> CREATE INDEX
create unique index amounts_free on amounts (free);
> CREATE INDEX
insert into amounts values (1e30, 9999999999999999999999999999.9999999999, (1 / 3.0) * (2 / 7.0), '{1e35,0.5}'),
    (-1e30, -1234567890123456789012345678.5, 1.000000000000000000000000000010, null), (1, 1.5, 1, null),
    (79228162514264337593543950336, 123456789012345678901.123456789049, -1e-40, null), (79228162514264337593543950335, 0, 1e100, null);
> INSERT 0 5
select * from amounts order by id;
> id: numeric | exact: numeric | free: numeric | list: numeric[]
> -1000000000000000000000000000000 | -1234567890123456789012345678.5000000000 | 1.000000000000000000000000000010 | NULL
> 1 | 1.5000000000 | 1 | NULL
> 79228162514264337593543950335 | 0.0000000000 | 10000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000 | NULL
> 79228162514264337593543950336 | 123456789012345678901.1234567890 | -0.0000000000000000000000000000000000000001 | NULL
> 1000000000000000000000000000000 | 9999999999999999999999999999.9999999999 | 0.0952380952380952380957142857142857142857 | {100000000000000000000000000000000000,0.5}
select exact from amounts where exact > 1.5 order by exact desc;
> exact: numeric
> 9999999999999999999999999999.9999999999
> 123456789012345678901.1234567890
select free from amounts where free between -1 and 2 order by free;
> free: numeric
> -0.0000000000000000000000000000000000000001
> 0.0952380952380952380957142857142857142857
> 1
> 1.000000000000000000000000000010
select id from amounts where id = 1e30 or id = 79228162514264337593543950336.0 order by id;
> id: numeric
> 79228162514264337593543950336
> 1000000000000000000000000000000
select sum(exact), avg(exact), max(free), min(id) from amounts;
> sum: numeric | avg: numeric | max: numeric | min: numeric
> 8765432233333332223333333224.1234567889 | 1753086446666666444666666644.8246913578 | 10000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000 | -1000000000000000000000000000000
insert into amounts (id, free) values (2, 1.00000000000000000000000000001);
> ERROR 23505
update amounts set exact = exact + 1 where id = 1e30;
> ERROR 22003
update amounts set exact = exact * 10000000000000000000000000 where id = 1 returning exact;
> exact: numeric
> 15000000000000000000000000.0000000000
> UPDATE 1
insert into amounts (id, free) select 3, avg(exact) from amounts returning free;
> free: numeric
> 1756086446666666444666666644.5246913578
> INSERT 0 1
-- refused: 22003
insert into amounts (id) values (1e400) returning length(id::text);
> length: integer
> 401
> INSERT 0 1
alter table amounts alter exact type numeric(28,10);
> ERROR 22003
alter table amounts alter exact type numeric(50,12);
> ALTER TABLE
select exact from amounts where id = -1e30;
> exact: numeric
> -1234567890123456789012345678.500000000000
create table notes (id smallint generated always as identity (start 10 increment 5), down int generated by default as identity
    (increment -1), other serial, body text);
> CREATE TABLE
insert into notes (body) values ('a'), ('b') returning id, down;
> id: smallint | down: integer
> 10 | -1
> 15 | -2
> INSERT 0 2
alter table notes alter column id restart with 100, alter down restart -7;
> ALTER TABLE
insert into notes (body) values ('c'), ('d') returning id, down;
> id: smallint | down: integer
> 100 | -7
> 105 | -8
> INSERT 0 2
alter table notes alter id restart;
> ALTER TABLE
alter table notes alter id set generated by default;
> ALTER TABLE
insert into notes (body) values ('e') returning id, down;
> id: smallint | down: integer
> 10 | -9
> INSERT 0 1
alter table notes alter id restart with 0;
> ERROR 22023
alter table notes alter id restart with 32768;
> ERROR 22023
alter table notes alter down restart 1;
> ERROR 22023
alter table notes alter other restart;
> ERROR 55000
alter table notes alter missing restart;
> ERROR 42703
alter table notes alter id restart with;
> ERROR 42601
alter table notes alter id restart with 500, add check (body = 'a');
> ERROR 23514
insert into notes (body) values ('f') returning id;
> id: smallint
> 15
> INSERT 0 1
alter table notes alter id restart with 200;
> ALTER TABLE
truncate notes restart identity;
> TRUNCATE TABLE
insert into notes (body) values ('g') returning id, down;
> id: smallint | down: integer
> 10 | -1
> INSERT 0 1
alter table notes alter id drop identity;
> ALTER TABLE
alter table notes alter id add generated always as identity;
> ALTER TABLE
insert into notes (body) values ('h') returning id;
> id: smallint
> 1
> INSERT 0 1
