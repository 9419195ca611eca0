-- The hidden columns region and rowid give way to everything else that has their name.
create table customers (id int primary key, name text, region text);
> CREATE TABLE
create table orders (number int primary key, customer int, amount int) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
create table notes (number int, body text) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
create table imported (rowid int primary key, label text);
> CREATE TABLE
create table region (id int primary key, name text) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
insert into customers values (1, 'Ann', 'EMEA'), (2, 'Bob', 'APAC'), (3, 'Cy', 'EMEA');
> INSERT 0 3
insert into orders values (10, 1, 5), (11, 2, 7), (12, 2, 7);
> INSERT 0 3
insert into notes values (10, 'a'), (2, 'b');
> INSERT 0 2
insert into imported values (1, 'x'), (2, 'y');
> INSERT 0 2
insert into region values (1, 'north');
> INSERT 0 1
select name from customers c where exists (select from orders o where o.customer = c.id and region = 'EMEA');
> name: text
> Ann
select label from imported where exists (select from notes where number = rowid);
> label: text
> y
select region, sum(amount) from customers c join orders o on o.customer = c.id group by region;
> region: text | sum: bigint
> APAC | 14
> EMEA | 5
select j.region from (orders join customers on customer = id) j;
> region: text
> APAC
> APAC
> EMEA
select * from (orders join customers c on customer = id) join (values ('EMEA', 1)) v (region, rank) using (region);
> region: text | number: integer | customer: integer | amount: integer | id: integer | name: text | rank: integer
> EMEA | 10 | 1 | 5 | 1 | Ann | 1
select * from (orders join customers c on customer = id) natural join (values ('APAC', 2)) v (region, rank);
> region: text | number: integer | customer: integer | amount: integer | id: integer | name: text | rank: integer
> APAC | 11 | 2 | 7 | 2 | Bob | 2
> APAC | 12 | 2 | 7 | 2 | Bob | 2
select amount as region, count(*) from orders group by region;
> region: integer | count: bigint
> 5 | 1
> 7 | 2
select -amount as region, body as rowid from orders left join notes using (number) order by region, rowid;
> region: integer | rowid: text
> -7 | NULL
> -7 | NULL
> -5 | a
select distinct on (region) amount as region from orders order by region;
> region: integer
> 5
> 7
select region from orders o (region) where o.region > 10;
> region: integer
> 11
> 12
select region from orders, generate_series(1, 2) region where number = 10;
> region: integer
> 1
> 2
select to_jsonb(region) from region;
> to_jsonb: jsonb
> {"id": 1, "name": "north"}
select to_jsonb(rowid) from notes rowid;
> to_jsonb: jsonb
> {"body": "a", "number": 10}
> {"body": "b", "number": 2}
select count(region) from customers c left join orders region on region.customer = c.id and false where c.id = 0;
> count: bigint
> 0
select name, total from customers, lateral (select sum(amount) total from orders where region = 'APAC') s;
> name: text | total: bigint
> Ann | NULL
> Bob | 19
> Cy | NULL
select region, total from orders o right join lateral (select region, 1 total from customers) s on false;
> region: text | total: integer
> APAC | 1
> EMEA | 1
> EMEA | 1
update orders set amount = length(region) from customers where id = customer and region = 'EMEA' returning region, amount;
> region: text | amount: integer
> EMEA | 4
> UPDATE 1
insert into customers values (1, 'Ann', 'x') on conflict (id) do update set name = 'Anna'
    returning (select count(*) from orders where region = 'EMEA');
> count: bigint
> 3
> INSERT 0 1
delete from notes using imported where number = rowid returning rowid, body;
> rowid: integer | body: text
> 2 | b
> DELETE 1
delete from customers where id in (select customer from orders where region <> 'EMEA') returning name;
> name: text
> Bob
> DELETE 1

-- New columns take the names.
alter table orders add column region text default 'none';
> ALTER TABLE
alter table notes add column if not exists rowid int, add column if not exists region int;
> ALTER TABLE
alter table region rename column name to region;
> ALTER TABLE
insert into orders values (13, 3, 1, 'mine');
> INSERT 0 1
insert into notes values (1, 'c', 2, 3);
> INSERT 0 1
update orders set region = 'other' where number = 10;
> UPDATE 1
select * from orders;
> number: integer | customer: integer | amount: integer | region: text
> 10 | 1 | 4 | other
> 11 | 2 | 7 | none
> 12 | 2 | 7 | none
> 13 | 3 | 1 | mine
select * from notes;
> number: integer | body: text | rowid: integer | region: integer
> 1 | c | 2 | 3
> 10 | a | NULL | NULL
select * from region;
> id: integer | region: text
> 1 | north
alter table orders add column crdb_region int;
> ALTER TABLE
alter table orders add column region int;
> ERROR 42701
alter table notes rename column rowid to place;
> ALTER TABLE
alter table notes rename column body to rowid1;
> ALTER TABLE
select * from orders join notes on amount = notes.number;
> number: integer | customer: integer | amount: integer | region: text | crdb_region: integer | number: integer | rowid1: text | place: integer | region: integer
> 13 | 3 | 1 | mine | NULL | 1 | c | 2 | 3

-- A statement that fails leaves the names as they were.
create table plain (a int) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
insert into plain values (1);
> INSERT 0 1
alter table plain drop column if exists region, drop column if exists rowid;
> ALTER TABLE
alter table plain add column rowid int, add column region int not null;
> ERROR 23502
alter table plain add column region int default 4, add column rowid int default 5;
> ALTER TABLE
insert into plain values (2, 3, 4);
> INSERT 0 1
select * from plain;
> a: integer | region: integer | rowid: integer
> 1 | 4 | 5
> 2 | 3 | 4
