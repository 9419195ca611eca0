-- CREATE TABLE with LIKE.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE SCHEMA s;
> CREATE SCHEMA
CREATE TABLE s.base (
    id int GENERATED ALWAYS AS IDENTITY (START WITH 5 INCREMENT BY 2) CONSTRAINT key PRIMARY KEY, gone int, code varchar(4) NOT NULL UNIQUE,
    n numeric(4,1) DEFAULT 1.5 CONSTRAINT positive CHECK (base.n > 0), at date DEFAULT CURRENT_DATE, up int REFERENCES s.base
);
> CREATE TABLE
ALTER TABLE s.base DROP gone;
> ALTER TABLE
CREATE INDEX by_n ON s.base (n) INCLUDE (at);
> CREATE INDEX
CREATE UNIQUE INDEX by_code ON s.base (lower(code));
> CREATE INDEX
COMMENT ON TABLE s.base IS 'table';
> COMMENT
COMMENT ON COLUMN s.base.n IS 'column';
> COMMENT
COMMENT ON CONSTRAINT positive ON s.base IS 'check';
> COMMENT
COMMENT ON CONSTRAINT key ON s.base IS 'key';
> COMMENT
COMMENT ON CONSTRAINT base_code_key ON s.base IS 'unique';
> COMMENT
COMMENT ON INDEX s.key IS 'index of the key';
> COMMENT
COMMENT ON INDEX s.by_n IS 'index';
> COMMENT
INSERT INTO s.base (code) VALUES ('a'), ('b');
> INSERT 0 2
CREATE TABLE loose (line text) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
CREATE TABLE counted (k serial PRIMARY KEY);
> CREATE TABLE
CREATE TABLE plain (LIKE s.base);
> CREATE TABLE
CREATE TABLE whole (LIKE s.base INCLUDING ALL);
> CREATE TABLE
CREATE TABLE mixed (first int, LIKE s.base INCLUDING ALL EXCLUDING INDEXES EXCLUDING COMMENTS, second int, LIKE loose, PRIMARY KEY (code));
> CREATE TABLE
CREATE TABLE spread (LIKE loose INCLUDING ALL, LIKE counted INCLUDING INDEXES INCLUDING STORAGE) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
SELECT table_name, column_name, ordinal_position, data_type, character_maximum_length, is_nullable, column_default, identity_start
FROM information_schema.columns WHERE table_schema = 'public';
> table_name: name | column_name: name | ordinal_position: integer | data_type: character varying | character_maximum_length: integer | is_nullable: character varying | column_default: character varying | identity_start: character varying
> counted | k | 1 | integer | NULL | NO | nextval('counted_k_seq'::regclass) | NULL
> loose | line | 1 | text | NULL | YES | NULL | NULL
> mixed | at | 5 | date | NULL | YES | CURRENT_DATE | NULL
> mixed | code | 3 | character varying | 4 | NO | NULL | NULL
> mixed | first | 1 | integer | NULL | YES | NULL | NULL
> mixed | id | 2 | integer | NULL | NO | NULL | 5
> mixed | line | 8 | text | NULL | YES | NULL | NULL
> mixed | n | 4 | numeric | NULL | YES | 1.5 | NULL
> mixed | second | 7 | integer | NULL | YES | NULL | NULL
> mixed | up | 6 | integer | NULL | YES | NULL | NULL
> plain | at | 4 | date | NULL | YES | NULL | NULL
> plain | code | 2 | character varying | 4 | NO | NULL | NULL
> plain | id | 1 | integer | NULL | NO | NULL | NULL
> plain | n | 3 | numeric | NULL | YES | NULL | NULL
> plain | up | 5 | integer | NULL | YES | NULL | NULL
> spread | k | 2 | integer | NULL | NO | NULL | NULL
> spread | line | 1 | text | NULL | YES | NULL | NULL
> whole | at | 4 | date | NULL | YES | CURRENT_DATE | NULL
> whole | code | 2 | character varying | 4 | NO | NULL | NULL
> whole | id | 1 | integer | NULL | NO | NULL | 5
> whole | n | 3 | numeric | NULL | YES | 1.5 | NULL
> whole | up | 5 | integer | NULL | YES | NULL | NULL
SELECT indexdef FROM pg_indexes WHERE schemaname = 'public';
> indexdef: text
> CREATE INDEX whole_n_at_idx ON public.whole USING btree (n) INCLUDE (at)
> CREATE UNIQUE INDEX counted_pkey ON public.counted USING btree (k)
> CREATE UNIQUE INDEX mixed_pkey ON public.mixed USING btree (code)
> CREATE UNIQUE INDEX spread_pkey ON public.spread USING btree (k)
> CREATE UNIQUE INDEX whole_code_key ON public.whole USING btree (code)
> CREATE UNIQUE INDEX whole_lower_idx ON public.whole USING btree (lower((code)::text))
> CREATE UNIQUE INDEX whole_pkey ON public.whole USING btree (id)
SELECT conrelid::regclass, conname, contype FROM pg_constraint WHERE connamespace = 'public'::regnamespace;
> conrelid: regclass | conname: name | contype: "char"
> counted | counted_pkey | p
> mixed | mixed_pkey | p
> mixed | positive | c
> spread | spread_pkey | p
> whole | positive | c
> whole | whole_code_key | u
> whole | whole_pkey | p
SELECT classoid::regclass, objsubid, description, count(*) FROM pg_description WHERE objoid >= 16384 GROUP BY 1, 2, 3;
> classoid: regclass | objsubid: integer | description: text | count: bigint
> pg_class | 0 | index of the key | 2
> pg_class | 0 | index | 2
> pg_class | 0 | table | 1
> pg_class | 3 | column | 1
> pg_class | 4 | column | 1
> pg_constraint | 0 | check | 2
> pg_constraint | 0 | key | 1
> pg_constraint | 0 | unique | 1
INSERT INTO whole (code, up) VALUES ('a', 77) RETURNING id, n;
> id: integer | n: numeric
> 5 | 1.5
> INSERT 0 1
INSERT INTO whole (code) VALUES ('A');
> ERROR 23505
INSERT INTO whole (code, n) VALUES ('c', 0);
> ERROR 23514
INSERT INTO plain (id, code, n) VALUES (1, 'a', 0), (1, 'a', NULL) RETURNING *;
> id: integer | code: character varying | n: numeric | at: date | up: integer
> 1 | a | 0.0 | NULL | NULL
> 1 | a | NULL | NULL | NULL
> INSERT 0 2
INSERT INTO plain (code) VALUES ('a');
> ERROR 23502
CREATE TABLE wrong (LIKE missing);
> ERROR 42P01
CREATE TABLE wrong (LIKE missing.base);
> ERROR 3F000
CREATE TABLE wrong (LIKE s.by_n);
> ERROR 42809
CREATE TABLE wrong (n int, LIKE s.base);
> ERROR 42701
CREATE TABLE wrong (k int PRIMARY KEY, LIKE s.base INCLUDING INDEXES);
> ERROR 42P16
CREATE TABLE wrong (k int CONSTRAINT positive CHECK (k > 0), LIKE s.base INCLUDING CONSTRAINTS);
> ERROR 42710
CREATE TABLE wrong (LIKE s.base INCLUDING ROWS);
> ERROR 42601
CREATE TABLE shared (LIKE counted INCLUDING DEFAULTS);
> CREATE TABLE
CREATE TABLE places (region text);
> CREATE TABLE
-- refused: 0A000
CREATE TABLE named (LIKE places) LOCALITY REGIONAL BY ROW AS region;
> CREATE TABLE
-- refused: 0A000
CREATE TABLE hidden (LIKE places) LOCALITY REGIONAL BY ROW;
> CREATE TABLE
