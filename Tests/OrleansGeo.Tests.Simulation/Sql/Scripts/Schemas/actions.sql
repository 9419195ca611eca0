-- The order of the actions and checks of foreign keys within one statement, and keys between char(n) and other texts.
create table lists (id int primary key, name text);
> CREATE TABLE
create table items (id int primary key, list int references lists on delete cascade on update cascade);
> CREATE TABLE
create table pins (id int primary key, list int references lists on delete set null on update set null);
> CREATE TABLE
insert into lists select n from generate_series(1, 9) n;
> INSERT 0 9
insert into items select 10 * n, n from generate_series(2, 9) n;
> INSERT 0 8
insert into pins values (3, 3), (4, 4), (9, 9);
> INSERT 0 3

-- A child that is written before its parent is deleted gets checked first.
with gone as (delete from lists where id = 1) update items set list = 1 where id = 20;
> ERROR 23503
with gone as (delete from lists where id = 1) insert into pins values (1, 1);
> ERROR 23503
with moved as (update lists set id = 11 where id = 1) insert into items values (10, 1);
> ERROR 23503
with gone as (delete from lists where id = 1 returning id) insert into items select 10, id from gone;
> INSERT 0 1
with added as (insert into items values (21, 2)) delete from lists where id = 2;
> DELETE 1
with added as (insert into items values (41, 4) returning list) delete from lists where id in (select list from added);
> ERROR 23503
with gone as (delete from lists where id = 5) update items set id = 51 where id = 50;
> UPDATE 1
select * from items;
> id: integer | list: integer
> 30 | 3
> 40 | 4
> 60 | 6
> 70 | 7
> 80 | 8
> 90 | 9

-- A parent that is deleted and inserted again loses its children.
with old as (delete from lists where id = 3 returning id) insert into lists select id, 'new' from old;
> INSERT 0 1
with old as (update lists set id = 14 where id = 4 returning id) insert into lists select 4 from old;
> INSERT 0 1
with old as (delete from lists where id = 6 returning id) update lists set id = 6 from old where lists.id = 7;
> UPDATE 1
update lists set id = id - 1 where id in (8, 9);
> UPDATE 2
select * from lists;
> id: integer | name: text
> 14 | NULL
> 3 | new
> 4 | NULL
> 6 | NULL
> 7 | NULL
> 8 | NULL
select * from items;
> id: integer | list: integer
> 40 | 14
> 70 | 6
> 80 | 7
> 90 | 8
select * from pins;
> id: integer | list: integer
> 3 | NULL
> 4 | NULL
> 9 | NULL
create table waits (id int primary key, list int references lists);
> CREATE TABLE
create table holds (id int primary key, list int references lists on delete restrict);
> CREATE TABLE
insert into waits values (1, 3);
> INSERT 0 1
insert into holds values (1, 4);
> INSERT 0 1
with old as (delete from lists where id = 3 returning id) insert into lists select id from old;
> INSERT 0 1
with old as (delete from lists where id = 4 returning id) insert into lists select id from old;
> ERROR 23503

-- A check does not wait for the actions of later keys, or of deeper levels.
create table users (id int primary key);
> CREATE TABLE
create table early (id int primary key, a int references users on delete restrict, b int references users on delete cascade);
> CREATE TABLE
create table late (id int primary key, a int references users on delete cascade, b int references users on delete restrict);
> CREATE TABLE
create table projects (id int primary key, owner int references users on delete cascade);
> CREATE TABLE
create table tasks (id int primary key, project int references projects on delete cascade, author int references users);
> CREATE TABLE
create table posts (id int primary key, author int references users on delete cascade, reply int references posts on delete restrict);
> CREATE TABLE
insert into users select generate_series(1, 9);
> INSERT 0 9
insert into early values (1, 1, 1), (2, 6, 5), (3, 7, 8);
> INSERT 0 3
insert into late values (1, 2, 2);
> INSERT 0 1
insert into projects values (3, 3);
> INSERT 0 1
insert into tasks values (3, 3, 3);
> INSERT 0 1
insert into posts values (1, 4, null), (2, 4, 1), (3, 4, 2);
> INSERT 0 3
delete from users where id = 1;
> ERROR 23503
delete from users where id = 2;
> DELETE 1
delete from users where id = 3;
> ERROR 23503
delete from users where id = 4;
> DELETE 1
delete from users where id in (5, 6);
> DELETE 2
delete from users where id in (7, 8);
> ERROR 23503
with first as (delete from early where id = 1) delete from users where id = 1;
> DELETE 1
select * from users;
> id: integer
> 3
> 7
> 8
> 9

-- A parent of the type char(n) ignores the trailing spaces of its children.
create table countries (code char(3) primary key, zone int, unique (code, zone));
> CREATE TABLE
create table towns (id int primary key, country varchar(5) references countries on delete cascade on update cascade);
> CREATE TABLE
create table ports (id int primary key, country text references countries);
> CREATE TABLE
create table roads (country text, zone int, primary key (country, zone),
    foreign key (country, zone) references countries (code, zone) on delete cascade on update cascade);
> CREATE TABLE
create index on towns (country);
> CREATE INDEX
insert into countries values ('DE', 1), ('D', 1), ('D E', 1), ('FR', 2), ('IT', 3);
> INSERT 0 5
insert into towns values (1, 'DE '), (2, 'DE'), (3, 'D    '), (4, 'D E '), (5, 'FR  '), (6, 'D');
> INSERT 0 6
insert into ports values (1, 'IT      ');
> INSERT 0 1
insert into roads values ('DE  ', 1), ('FR ', 2), ('D E ', 1);
> INSERT 0 3
insert into towns values (7, ' DE');
> ERROR 23503
delete from countries where code = 'IT';
> ERROR 23503
update countries set code = 'ES ' where code = 'FR';
> UPDATE 1
update countries set code = code || 'x' where code in ('D', 'DE');
> UPDATE 2
select id, country || '.' from towns;
> id: integer | ?column?: text
> 1 | DEx.
> 2 | DEx.
> 3 | Dx.
> 4 | D E .
> 5 | ES.
> 6 | Dx.
delete from countries where code in ('Dx', 'D E');
> DELETE 2
select id, country || '.' from towns;
> id: integer | ?column?: text
> 1 | DEx.
> 2 | DEx.
> 5 | ES.
select country || '.', zone from roads;
> ?column?: text | zone: integer
> DEx. | 1
> ES. | 2
create table rivers (id int primary key, country varchar);
> CREATE TABLE
insert into rivers values (1, 'ES ');
> INSERT 0 1
alter table rivers add foreign key (country) references countries on delete set null;
> ALTER TABLE
delete from countries where code = 'ES';
> DELETE 1
select * from rivers;
> id: integer | country: character varying
> 1 | NULL
alter table countries alter code type varchar(3);
> ERROR 23503

-- A child of the type char(n) has no trailing spaces for its parent.
create table codes (code text primary key);
> CREATE TABLE
create table uses (id int primary key, code char(4) references codes on delete cascade on update cascade);
> CREATE TABLE
insert into codes values ('a'), ('b '), ('c');
> INSERT 0 3
insert into uses values (1, 'a  '), (3, 'c');
> INSERT 0 2
insert into uses values (2, 'b ');
> ERROR 23503
update codes set code = 'd ' where code = 'a';
> ERROR 23503
update codes set code = 'e' where code = 'a';
> UPDATE 1
delete from codes where code = 'c';
> DELETE 1
select * from uses;
> id: integer | code: character
> 1 | 'e   '
create table kinds (code char(2) primary key);
> CREATE TABLE
create table things (id int primary key, kind char(2) references kinds);
> CREATE TABLE
insert into kinds values ('a');
> INSERT 0 1
insert into things values (1, 'a');
> INSERT 0 1
alter table things alter kind type text;
> ALTER TABLE
alter table kinds alter code type text;
> ALTER TABLE
select convalidated from pg_constraint where conname = 'things_kind_fkey';
> convalidated: boolean
> t

-- A key that is not valid does not check a row whose reference stays.
create table strays (id int primary key, list int);
> CREATE TABLE
insert into strays values (1, 99);
> INSERT 0 1
alter table strays add foreign key (list) references lists not valid;
> ALTER TABLE
update strays set id = 2;
> UPDATE 1
with old as (delete from strays returning *) insert into strays select * from old;
> ERROR 23503

-- A new child needs all its parents, also if an action gives it another key.
create table shares (owner int references users on update cascade, list int references lists, primary key (owner));
> CREATE TABLE
with added as (insert into shares values (9, 99)) update users set id = 19 where id = 9;
> ERROR 23503
