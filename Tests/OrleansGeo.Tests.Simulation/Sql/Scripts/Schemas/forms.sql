-- The forms of stored values: letters in an index on lower, and numbers after several changes of their type.
create table words (id int primary key, word text, uses int default 1);
> CREATE TABLE
create unique index on words (lower(word));
> CREATE INDEX
insert into words values (1, 'οδός'), (2, 'ſo'), (3, 'µm');
> INSERT 0 3
insert into words values (4, 'ΟΔΌΣ'), (5, 'SO'), (6, 'Μm'), (7, 'Οδός'), (8, 'οδόσ') on conflict do nothing;
> INSERT 0 3
insert into words values (9, 'ΟΔΌς'), (10, 'οδΌΣ') on conflict (lower(word)) do update set uses = words.uses + excluded.id;
> INSERT 0 2
insert into words values (11, 'sO');
> ERROR 23505
alter table words rename column word to term;
> ALTER TABLE
select * from words;
> id: integer | term: text | uses: integer
> 1 | οδός | 10
> 2 | ſo | 1
> 3 | µm | 1
> 4 | ΟΔΌΣ | 11
> 5 | SO | 1
> 6 | Μm | 1
select id from words where lower(term) = 'οδός';
> id: integer
> 1
select id from words where lower(term) in ('οδός', 'οδόσ', 'SO');
> id: integer
> 1
> 4
select sought, id from (values ('οδός'), ('οδόσ'), ('ΟΔΌΣ'), ('so')) v (sought) join words on lower(term) = sought;
> sought: text | id: integer
> so | 5
> οδός | 1
> οδόσ | 4
select indexdef from pg_indexes where indexname = 'words_lower_idx';
> indexdef: text
> CREATE UNIQUE INDEX words_lower_idx ON public.words USING btree (lower(term))
select 'İzmir' ilike 'izm%' as a, 'izmir' not ilike 'İZMİR' as b, initcap('İZMİR');
> a: boolean | b: boolean | initcap: text
> t | f | İzmir

create table rates (id int primary key, rate numeric(6,2), count int, exact numeric, list numeric(4,1)[]) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
create index on rates (rate);
> CREATE INDEX
insert into rates values (1, 1.5, 5, 1.500, '{1,2.5}'), (2, null, null, 2, null);
> INSERT 0 2
insert into rates select n, n, n, n from generate_series(3, 250) n;
> INSERT 0 248
alter table rates add column added numeric(3,1) default 2;
> ALTER TABLE
alter table rates alter rate type numeric(8,4), alter count type numeric(8,2), alter exact type numeric(5,1),
    alter list type numeric(6,3)[], alter added type numeric(5,3);
> ALTER TABLE
update rates set rate = 7 where id = 3;
> UPDATE 1
alter table rates alter rate type numeric, alter count type numeric, alter exact type numeric, alter list type numeric[],
    alter added type numeric;
> ALTER TABLE
update rates set rate = 7.1 where id = 4;
> UPDATE 1
select * from rates where id < 6 or id = 250;
> id: integer | rate: numeric | count: numeric | exact: numeric | list: numeric[] | added: numeric
> 1 | 1.5000 | 5.00 | 1.5 | {1.000,2.500} | 2.000
> 2 | NULL | NULL | 2.0 | NULL | 2.000
> 250 | 250.0000 | 250.00 | 250.0 | NULL | 2.000
> 3 | 7.0000 | 3.00 | 3.0 | NULL | 2.000
> 4 | 7.1 | 4.00 | 4.0 | NULL | 2.000
> 5 | 5.0000 | 5.00 | 5.0 | NULL | 2.000
select rate from rates where rate = 1.5;
> rate: numeric
> 1.5000
select scale(rate), scale(count), count(*) from rates group by 1, 2;
> scale: integer | scale: integer | count: bigint
> 1 | 2 | 1
> 4 | 2 | 248
> NULL | NULL | 1
