-- The system tables, their types, and the functions that describe objects.
DROP TABLE IF EXISTS regional, zonal;
> DROP TABLE
CREATE TABLE rooms (
    id serial PRIMARY KEY, label varchar(12) NOT NULL DEFAULT 'new', code char(3) DEFAULT 'a', floor smallint DEFAULT -1,
    area numeric(6,2) DEFAULT 0 CHECK (area >= 0), rate numeric DEFAULT 1.50, "user" text UNIQUE, tags text[] DEFAULT '{}',
    opened timestamp(3) DEFAULT CURRENT_TIMESTAMP, seen timestamptz DEFAULT now(), free boolean NOT NULL DEFAULT true,
    CONSTRAINT plausible CHECK (floor >= -2 AND floor <= 90 AND (length("user") > 2 OR label <> '') AND code IS NOT NULL),
    CONSTRAINT known CHECK (label IN ('new', 'old') OR "user" NOT IN ('a', 'b') OR NOT free OR (id + 1) * 2 > id - (3 - id))
);
> CREATE TABLE
CREATE TABLE "Stays" (
    "Id" bigint GENERATED ALWAYS AS IDENTITY (START WITH 5), room int NOT NULL, gone int, token uuid DEFAULT gen_random_uuid(),
    day date DEFAULT '2024-02-29', span interval(2), extra jsonb, share real, CONSTRAINT "PK_Stays" PRIMARY KEY (room, "Id")
);
> CREATE TABLE
CREATE TABLE notes (line text);
> CREATE TABLE
CREATE INDEX by_day ON "Stays" (day, room) INCLUDE (token);
> CREATE INDEX
CREATE UNIQUE INDEX by_label ON rooms (lower(label), floor);
> CREATE INDEX
ALTER TABLE "Stays" DROP gone;
> ALTER TABLE
ALTER TABLE notes ADD at time DEFAULT '08:00';
> ALTER TABLE
SELECT relname, relkind, relhasindex, relchecks, relpersistence, amname, pg_table_is_visible(c.oid), c.oid::regclass
FROM pg_catalog.pg_class c LEFT JOIN pg_am a ON a.oid = relam WHERE relnamespace = 'public'::regnamespace ORDER BY 1;
> relname: name | relkind: "char" | relhasindex: boolean | relchecks: smallint | relpersistence: "char" | amname: name | pg_table_is_visible: boolean | oid: regclass
> PK_Stays | i | f | 0 | p | btree | t | "PK_Stays"
> Stays | r | t | 0 | p | heap | t | "Stays"
> Stays_Id_seq | S | f | 0 | p | NULL | t | "Stays_Id_seq"
> by_day | i | f | 0 | p | btree | t | by_day
> by_label | i | f | 0 | p | btree | t | by_label
> notes | r | f | 0 | p | heap | t | notes
> rooms | r | t | 3 | p | heap | t | rooms
> rooms_id_seq | S | f | 0 | p | NULL | t | rooms_id_seq
> rooms_pkey | i | f | 0 | p | btree | t | rooms_pkey
> rooms_user_key | i | f | 0 | p | btree | t | rooms_user_key
SELECT attrelid::regclass::text, attnum, attname, format_type(atttypid, atttypmod), atttypid::regtype, atttypmod, attlen, attnotnull,
    attidentity, attstorage, attalign, attcollation, pg_get_expr(adbin, adrelid, true)
FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
WHERE attrelid IN ('rooms'::regclass, '"Stays"'::regclass, 'public.NOTES'::regclass, 'by_label'::regclass) AND attnum > 0 AND NOT attisdropped
ORDER BY 1, 2;
> attrelid: text | attnum: smallint | attname: name | format_type: text | atttypid: regtype | atttypmod: integer | attlen: smallint | attnotnull: boolean | attidentity: "char" | attstorage: "char" | attalign: "char" | attcollation: oid | pg_get_expr: text
> "Stays" | 1 | Id | bigint | bigint | -1 | 8 | t | a | p | d | 0 | NULL
> "Stays" | 2 | room | integer | integer | -1 | 4 | t | '' | p | i | 0 | NULL
> "Stays" | 4 | token | uuid | uuid | -1 | 16 | f | '' | p | c | 0 | gen_random_uuid()
> "Stays" | 5 | day | date | date | -1 | 4 | f | '' | p | i | 0 | ''2024-02-29'::date'
> "Stays" | 6 | span | interval(2) | interval | 2147418114 | 16 | f | '' | p | d | 0 | NULL
> "Stays" | 7 | extra | jsonb | jsonb | -1 | -1 | f | '' | x | i | 0 | NULL
> "Stays" | 8 | share | real | real | -1 | 4 | f | '' | p | i | 0 | NULL
> by_label | 1 | lower | text | text | -1 | -1 | f | '' | x | i | 100 | NULL
> by_label | 2 | floor | smallint | smallint | -1 | 2 | f | '' | p | s | 0 | NULL
> notes | 1 | line | text | text | -1 | -1 | f | '' | x | i | 100 | NULL
> notes | 2 | at | time without time zone | time without time zone | -1 | 8 | f | '' | p | d | 0 | ''08:00:00'::time without time zone'
> rooms | 1 | id | integer | integer | -1 | 4 | t | '' | p | i | 0 | nextval('rooms_id_seq'::regclass)
> rooms | 2 | label | character varying(12) | character varying | 16 | -1 | t | '' | x | i | 100 | ''new'::character varying'
> rooms | 3 | code | character(3) | character | 7 | -1 | f | '' | x | i | 100 | ''a'::bpchar'
> rooms | 4 | floor | smallint | smallint | -1 | 2 | f | '' | p | s | 0 | ''-1'::integer'
> rooms | 5 | area | numeric(6,2) | numeric | 393222 | -1 | f | '' | m | i | 0 | 0
> rooms | 6 | rate | numeric | numeric | -1 | -1 | f | '' | m | i | 0 | 1.50
> rooms | 7 | user | text | text | -1 | -1 | f | '' | x | i | 100 | NULL
> rooms | 8 | tags | text[] | text[] | -1 | -1 | f | '' | x | i | 100 | ''{}'::text[]'
> rooms | 9 | opened | timestamp(3) without time zone | timestamp without time zone | 3 | 8 | f | '' | p | d | 0 | CURRENT_TIMESTAMP
> rooms | 10 | seen | timestamp with time zone | timestamp with time zone | -1 | 8 | f | '' | p | d | 0 | now()
> rooms | 11 | free | boolean | boolean | -1 | 1 | t | '' | p | c | 0 | true
SELECT indexrelid::regclass::text, indisunique, indisprimary, indnatts, indnkeyatts, indkey, indkey[0], array_upper(indkey, 1),
    pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_indexdef(indexrelid, 1, true)
FROM pg_index WHERE indrelid IN (SELECT oid FROM pg_class WHERE relnamespace = 2200) ORDER BY 1;
> indexrelid: text | indisunique: boolean | indisprimary: boolean | indnatts: smallint | indnkeyatts: smallint | indkey: int2vector | indkey: smallint | array_upper: integer | pg_get_indexdef: text | pg_get_indexdef: text | pg_get_indexdef: text
> "PK_Stays" | t | t | 2 | 2 | 2 1 | 2 | 1 | CREATE UNIQUE INDEX "PK_Stays" ON public."Stays" USING btree (room, "Id") | CREATE UNIQUE INDEX "PK_Stays" ON "Stays" USING btree (room, "Id") | room
> by_day | f | f | 3 | 2 | 5 2 4 | 5 | 2 | CREATE INDEX by_day ON public."Stays" USING btree (day, room) INCLUDE (token) | CREATE INDEX by_day ON "Stays" USING btree (day, room) INCLUDE (token) | day
> by_label | t | f | 2 | 2 | 0 4 | 0 | 1 | CREATE UNIQUE INDEX by_label ON public.rooms USING btree (lower((label)::text), floor) | CREATE UNIQUE INDEX by_label ON rooms USING btree (lower(label::text), floor) | lower(label::text)
> rooms_pkey | t | t | 1 | 1 | 1 | 1 | 0 | CREATE UNIQUE INDEX rooms_pkey ON public.rooms USING btree (id) | CREATE UNIQUE INDEX rooms_pkey ON rooms USING btree (id) | id
> rooms_user_key | t | f | 1 | 1 | 7 | 7 | 0 | CREATE UNIQUE INDEX rooms_user_key ON public.rooms USING btree ("user") | CREATE UNIQUE INDEX rooms_user_key ON rooms USING btree ("user") | "user"
SELECT attname, array_position(indkey, attnum) FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey)
WHERE indexrelid = 'by_day'::regclass ORDER BY 2;
> attname: name | array_position: integer
> day | 0
> room | 1
> token | 2
SELECT k.*, (indkey[1:2])::text FROM pg_index, unnest(indkey) WITH ORDINALITY k (number, place) WHERE indexrelid = 'by_day'::regclass;
> number: smallint | place: bigint | indkey: text
> 2 | 2 | {2,4}
> 4 | 3 | {2,4}
> 5 | 1 | {2,4}
SELECT (indkey::int2[])[0] AS first, (indkey::int2[])[0:indnkeyatts - 1] AS keys, array_upper(indkey::int2[], 1),
    array_position(indkey::int2[], 2::int2), 2 = ANY (indkey::int[]) AS has
FROM pg_index WHERE indexrelid = 'by_day'::regclass;
> first: smallint | keys: smallint[] | array_upper: integer | array_position: integer | has: boolean
> 5 | {5,2} | 2 | 1 | t
SELECT conname, contype, conindid::regclass, conkey, pg_get_constraintdef(oid, true), pg_get_constraintdef(oid)
FROM pg_constraint WHERE connamespace = 2200 ORDER BY 1;
> conname: name | contype: "char" | conindid: regclass | conkey: smallint[] | pg_get_constraintdef: text | pg_get_constraintdef: text
> PK_Stays | p | "PK_Stays" | {2,1} | PRIMARY KEY (room, "Id") | PRIMARY KEY (room, "Id")
> known | c | - | {2,7,11,1} | CHECK ((label::text = ANY (ARRAY['new'::character varying, 'old'::character varying]::text[])) OR ("user" <> ALL (ARRAY['a'::text, 'b'::text])) OR NOT free OR ((id + 1) * 2) > (id - (3 - id))) | CHECK ((((label)::text = ANY ((ARRAY['new'::character varying, 'old'::character varying])::text[])) OR ("user" <> ALL (ARRAY['a'::text, 'b'::text])) OR (NOT free) OR (((id + 1) * 2) > (id - (3 - id)))))
> plausible | c | - | {4,7,2,3} | CHECK (floor >= '-2'::integer AND floor <= 90 AND (length("user") > 2 OR label::text <> ''::text) AND code IS NOT NULL) | CHECK (((floor >= '-2'::integer) AND (floor <= 90) AND ((length("user") > 2) OR ((label)::text <> ''::text)) AND (code IS NOT NULL)))
> rooms_area_check | c | - | {5} | CHECK (area >= 0::numeric) | CHECK ((area >= (0)::numeric))
> rooms_pkey | p | rooms_pkey | {1} | PRIMARY KEY (id) | PRIMARY KEY (id)
> rooms_user_key | u | rooms_user_key | {7} | UNIQUE ("user") | UNIQUE ("user")
SELECT seqrelid::regclass, seqtypid::regtype, seqstart, seqmin, seqmax, seqcache, refobjid::regclass, refobjsubid, deptype
FROM pg_sequence JOIN pg_depend ON objid = seqrelid AND refclassid = 'pg_class'::regclass;
> seqrelid: regclass | seqtypid: regtype | seqstart: bigint | seqmin: bigint | seqmax: bigint | seqcache: bigint | refobjid: regclass | refobjsubid: integer | deptype: "char"
> "Stays_Id_seq" | bigint | 5 | 1 | 9223372036854775807 | 1 | "Stays" | 1 | i
> rooms_id_seq | integer | 1 | 1 | 2147483647 | 1 | rooms | 1 | a
SELECT oid, typname, typlen, typbyval, typtype, typcategory, typispreferred, typarray, typreceive, typreceive::oid, typalign, typstorage,
    typcollation, format_type(oid, NULL), format_type(oid, -1)
FROM pg_type WHERE oid IN (16, 17, 18, 19, 20, 21, 23, 24, 25, 26, 28, 114, 199, 700, 701, 1003, 1014, 1016, 1042, 1043, 1082, 1083, 1114,
    1184, 1186, 1700, 2205, 2206, 2249, 2278, 2287, 2950, 3802, 4089) ORDER BY 1;
> oid: oid | typname: name | typlen: smallint | typbyval: boolean | typtype: "char" | typcategory: "char" | typispreferred: boolean | typarray: oid | typreceive: regproc | typreceive: oid | typalign: "char" | typstorage: "char" | typcollation: oid | format_type: text | format_type: text
> 16 | bool | 1 | t | b | B | t | 1000 | boolrecv | 2436 | c | p | 0 | boolean | boolean
> 17 | bytea | -1 | f | b | U | f | 1001 | bytearecv | 2412 | i | x | 0 | bytea | bytea
> 18 | char | 1 | t | b | Z | f | 1002 | charrecv | 2434 | c | p | 0 | "char" | "char"
> 19 | name | 64 | f | b | S | f | 1003 | namerecv | 2422 | c | p | 950 | name | name
> 20 | int8 | 8 | t | b | N | f | 1016 | int8recv | 2408 | d | p | 0 | bigint | bigint
> 21 | int2 | 2 | t | b | N | f | 1005 | int2recv | 2404 | s | p | 0 | smallint | smallint
> 23 | int4 | 4 | t | b | N | f | 1007 | int4recv | 2406 | i | p | 0 | integer | integer
> 24 | regproc | 4 | t | b | N | f | 1008 | regprocrecv | 2444 | i | p | 0 | regproc | regproc
> 25 | text | -1 | f | b | S | t | 1009 | textrecv | 2414 | i | x | 100 | text | text
> 26 | oid | 4 | t | b | N | t | 1028 | oidrecv | 2418 | i | p | 0 | oid | oid
> 28 | xid | 4 | t | b | U | f | 1011 | xidrecv | 2440 | i | p | 0 | xid | xid
> 114 | json | -1 | f | b | U | f | 199 | json_recv | 323 | i | x | 0 | json | json
> 199 | _json | -1 | f | b | A | f | 0 | array_recv | 2400 | i | x | 0 | json[] | json[]
> 700 | float4 | 4 | t | b | N | f | 1021 | float4recv | 2424 | i | p | 0 | real | real
> 701 | float8 | 8 | t | b | N | t | 1022 | float8recv | 2426 | d | p | 0 | double precision | double precision
> 1003 | _name | -1 | f | b | A | f | 0 | array_recv | 2400 | i | x | 950 | name[] | name[]
> 1014 | _bpchar | -1 | f | b | A | f | 0 | array_recv | 2400 | i | x | 100 | character[] | bpchar[]
> 1016 | _int8 | -1 | f | b | A | f | 0 | array_recv | 2400 | d | x | 0 | bigint[] | bigint[]
> 1042 | bpchar | -1 | f | b | S | f | 1014 | bpcharrecv | 2430 | i | x | 100 | character | bpchar
> 1043 | varchar | -1 | f | b | S | f | 1015 | varcharrecv | 2432 | i | x | 100 | character varying | character varying
> 1082 | date | 4 | t | b | D | f | 1182 | date_recv | 2468 | i | p | 0 | date | date
> 1083 | time | 8 | t | b | D | f | 1183 | time_recv | 2470 | d | p | 0 | time without time zone | time without time zone
> 1114 | timestamp | 8 | t | b | D | f | 1115 | timestamp_recv | 2474 | d | p | 0 | timestamp without time zone | timestamp without time zone
> 1184 | timestamptz | 8 | t | b | D | t | 1185 | timestamptz_recv | 2476 | d | p | 0 | timestamp with time zone | timestamp with time zone
> 1186 | interval | 16 | f | b | T | t | 1187 | interval_recv | 2478 | d | p | 0 | interval | interval
> 1700 | numeric | -1 | f | b | N | f | 1231 | numeric_recv | 2460 | i | m | 0 | numeric | numeric
> 2205 | regclass | 4 | t | b | N | f | 2210 | regclassrecv | 2452 | i | p | 0 | regclass | regclass
> 2206 | regtype | 4 | t | b | N | f | 2211 | regtyperecv | 2454 | i | p | 0 | regtype | regtype
> 2249 | record | -1 | f | p | P | f | 2287 | record_recv | 2402 | d | x | 0 | record | record
> 2278 | void | 4 | t | p | P | f | 0 | void_recv | 3120 | i | p | 0 | void | void
> 2287 | _record | -1 | f | p | P | f | 0 | array_recv | 2400 | d | x | 0 | record[] | record[]
> 2950 | uuid | 16 | f | b | U | f | 2951 | uuid_recv | 2961 | c | p | 0 | uuid | uuid
> 3802 | jsonb | -1 | f | b | U | f | 3807 | jsonb_recv | 3805 | i | x | 0 | jsonb | jsonb
> 4089 | regnamespace | 4 | t | b | N | f | 4090 | regnamespacerecv | 4087 | i | p | 0 | regnamespace | regnamespace
SELECT tablename, hasindexes, (SELECT count(*) FROM pg_indexes i WHERE i.tablename = t.tablename) FROM pg_tables t WHERE schemaname = 'public';
> tablename: name | hasindexes: boolean | count: bigint
> Stays | t | 2
> notes | f | 0
> rooms | t | 3
SELECT relname FROM pg_class WHERE relname OPERATOR(pg_catalog.~) '^no' COLLATE pg_catalog.default AND pg_catalog.pg_class.relkind = 'r';
> relname: name
> notes
SELECT count(*) FROM pg_trigger, pg_partition_ancestors('rooms') WHERE tgname = 'none';
> count: bigint
> 0
SELECT table_name::text, table_type::text FROM information_schema.tables WHERE table_schema = current_schema;
> table_name: text | table_type: text
> Stays | BASE TABLE
> notes | BASE TABLE
> rooms | BASE TABLE
SELECT concat_ws(' ', table_name, ordinal_position, column_name, column_default, is_nullable, data_type, udt_name, character_maximum_length,
    character_octet_length, numeric_precision, numeric_precision_radix, numeric_scale, datetime_precision, identity_generation,
    identity_start, identity_maximum, is_generated)
FROM information_schema.columns WHERE table_schema = 'public' AND table_catalog = current_database();
> concat_ws: text
> Stays 1 Id NO bigint int8 64 2 0 ALWAYS 5 9223372036854775807 NEVER
> Stays 2 room NO integer int4 32 2 0 NEVER
> Stays 4 token gen_random_uuid() YES uuid uuid NEVER
> Stays 5 day '2024-02-29'::date YES date date 0 NEVER
> Stays 6 span YES interval interval 2 NEVER
> Stays 7 extra YES jsonb jsonb NEVER
> Stays 8 share YES real float4 24 2 NEVER
> notes 1 line YES text text 1073741824 NEVER
> notes 2 at '08:00:00'::time without time zone YES time without time zone time 6 NEVER
> rooms 1 id nextval('rooms_id_seq'::regclass) NO integer int4 32 2 0 NEVER
> rooms 10 seen now() YES timestamp with time zone timestamptz 6 NEVER
> rooms 11 free true NO boolean bool NEVER
> rooms 2 label 'new'::character varying NO character varying varchar 12 48 NEVER
> rooms 3 code 'a'::bpchar YES character bpchar 3 12 NEVER
> rooms 4 floor '-1'::integer YES smallint int2 16 2 0 NEVER
> rooms 5 area 0 YES numeric numeric 6 10 2 NEVER
> rooms 6 rate 1.50 YES numeric numeric 10 NEVER
> rooms 7 user YES text text 1073741824 NEVER
> rooms 8 tags '{}'::text[] YES ARRAY _text NEVER
> rooms 9 opened CURRENT_TIMESTAMP YES timestamp without time zone timestamp 3 NEVER
SELECT concat_ws(' ', t.table_name, constraint_name, constraint_type, column_name, ordinal_position, position_in_unique_constraint)
FROM information_schema.table_constraints t JOIN information_schema.key_column_usage USING (constraint_name) WHERE t.table_schema = 'public';
> concat_ws: text
> Stays PK_Stays PRIMARY KEY Id 2
> Stays PK_Stays PRIMARY KEY room 1
> rooms rooms_pkey PRIMARY KEY id 1
> rooms rooms_user_key UNIQUE user 1
SELECT concat_ws(' ', constraint_name, table_name, column_name) FROM information_schema.constraint_column_usage WHERE table_schema = 'public';
> concat_ws: text
> PK_Stays Stays Id
> PK_Stays Stays room
> known rooms free
> known rooms id
> known rooms label
> known rooms user
> plausible rooms code
> plausible rooms floor
> plausible rooms label
> plausible rooms user
> rooms_area_check rooms area
> rooms_pkey rooms id
> rooms_user_key rooms user
SELECT check_clause::text FROM information_schema.check_constraints WHERE constraint_name = 'rooms_area_check';
> check_clause: text
> ((area >= (0)::numeric))
-- Foreign keys follow the names of their tables and columns.
CREATE TABLE bills (
    id int PRIMARY KEY, stay bigint, room int REFERENCES rooms ON DELETE SET NULL ON UPDATE CASCADE, former int REFERENCES bills,
    label text, FOREIGN KEY (stay, room) REFERENCES "Stays" ("Id", room) ON DELETE RESTRICT
);
> CREATE TABLE
ALTER TABLE bills ADD CONSTRAINT by_user FOREIGN KEY (label) REFERENCES rooms ("user") NOT VALID;
> ALTER TABLE
ALTER TABLE "Stays" RENAME "Id" TO number;
> ALTER TABLE
SELECT conname, confrelid::regclass, conindid::regclass, conkey, confkey, confupdtype, confdeltype, confmatchtype, convalidated,
    pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f';
> conname: name | confrelid: regclass | conindid: regclass | conkey: smallint[] | confkey: smallint[] | confupdtype: "char" | confdeltype: "char" | confmatchtype: "char" | convalidated: boolean | pg_get_constraintdef: text
> bills_former_fkey | bills | bills_pkey | {4} | {1} | a | a | s | t | FOREIGN KEY (former) REFERENCES bills(id)
> bills_room_fkey | rooms | rooms_pkey | {3} | {1} | c | n | s | t | FOREIGN KEY (room) REFERENCES rooms(id) ON UPDATE CASCADE ON DELETE SET NULL
> bills_stay_room_fkey | "Stays" | "PK_Stays" | {2,3} | {1,2} | a | r | s | t | FOREIGN KEY (stay, room) REFERENCES "Stays"(number, room) ON DELETE RESTRICT
> by_user | rooms | rooms_user_key | {5} | {7} | a | a | s | f | FOREIGN KEY (label) REFERENCES rooms("user") NOT VALID
SELECT relname, relhastriggers FROM pg_class WHERE relnamespace = 2200 AND relkind = 'r';
> relname: name | relhastriggers: boolean
> Stays | t
> bills | t
> notes | f
> rooms | t
SELECT concat_ws(' ', constraint_name, unique_constraint_name, match_option, update_rule, delete_rule, column_name, ordinal_position,
    position_in_unique_constraint)
FROM information_schema.referential_constraints JOIN information_schema.key_column_usage USING (constraint_name);
> concat_ws: text
> bills_former_fkey bills_pkey NONE NO ACTION NO ACTION former 1 1
> bills_room_fkey rooms_pkey NONE CASCADE SET NULL room 1 1
> bills_stay_room_fkey PK_Stays NONE NO ACTION RESTRICT room 2 1
> bills_stay_room_fkey PK_Stays NONE NO ACTION RESTRICT stay 1 2
> by_user rooms_user_key NONE NO ACTION NO ACTION label 1 1
SELECT concat_ws(' ', constraint_name, u.table_name, column_name) FROM information_schema.constraint_column_usage u
JOIN information_schema.table_constraints USING (constraint_name) WHERE constraint_type = 'FOREIGN KEY';
> concat_ws: text
> bills_former_fkey bills id
> bills_room_fkey rooms id
> bills_stay_room_fkey Stays number
> bills_stay_room_fkey Stays room
> by_user rooms user
-- The types.
SELECT 7::oid, (-1)::oid, '4294967295'::oid::int, 'abc'::"char", length(repeat('é', 40)::name), 0::regclass, 1::regclass, 1::regtype,
    'information_schema.tables'::regclass, 11::regnamespace, 'array_recv'::regproc::oid, '12'::xid = 12, '1  2'::int2vector;
> oid: oid | oid: oid | int4: integer | char: "char" | length: integer | regclass: regclass | regclass: regclass | regtype: regtype | regclass: regclass | regnamespace: regnamespace | oid: oid | ?column?: boolean | int2vector: int2vector
> 7 | 4294967295 | -1 | a | 31 | - | 1 | 1 | information_schema.tables | pg_catalog | 2400 | t | 1 2
SELECT pg_typeof(current_user), pg_typeof(current_schemas(true)), current_schemas(true)::text, pg_advisory_unlock_all(), max(oid) > 0
FROM pg_namespace;
> pg_typeof: regtype | pg_typeof: regtype | current_schemas: text | pg_advisory_unlock_all: void | ?column?: boolean
> name | name[] | {pg_catalog,public} | '' | t
SELECT to_regclass('rooms'), to_regclass('none'), to_regclass('none.rooms'), ('"St' || 'ays"')::regclass, obj_description(1259, 'pg_am');
> to_regclass: regclass | to_regclass: regclass | to_regclass: regclass | regclass: regclass | obj_description: text
> rooms | NULL | NULL | "Stays" | NULL
SELECT quote_ident('a_1'), quote_ident('A'), quote_ident('a"b'), quote_ident('time'), quote_ident(''), pg_encoding_to_char(6);
> quote_ident: text | quote_ident: text | quote_ident: text | quote_ident: text | quote_ident: text | pg_encoding_to_char: name
> a_1 | "A" | "a""b" | "time" | "" | UTF8
SELECT pg_size_pretty(n) FROM unnest(ARRAY[0, 10239, 10240, -10752, 10485247, 10485248, 9223372036854775807]) n;
> pg_size_pretty: text
> -11 kB
> 0 bytes
> 10 MB
> 10 kB
> 10239 bytes
> 10239 kB
> 8192 PB
SELECT n, pg_size_pretty(n) FROM unnest(ARRAY[0.50, 10239.9, 10240, -10752.5, 10485247.9, 10485248, 1e25, 'NaN', '-Infinity']) n;
> n: numeric | pg_size_pretty: text
> -10752.5 | -11 kB
> -Infinity | -Infinity PB
> 0.50 | 0.50 bytes
> 10000000000000000000000000 | 8881784197 PB
> 10239.9 | 10239.9 bytes
> 10240 | 10 kB
> 10485247.9 | 10239 kB
> 10485248 | 10 MB
> NaN | NaN PB
SELECT pg_relation_size(1), pg_table_size(1), pg_indexes_size(1), pg_total_relation_size(NULL), pg_database_size(7::oid);
> pg_relation_size: bigint | pg_table_size: bigint | pg_indexes_size: bigint | pg_total_relation_size: bigint | pg_database_size: bigint
> NULL | NULL | NULL | NULL | NULL
SELECT pg_relation_size('none');
> ERROR 42P01
SELECT pg_database_size('none');
> ERROR 3D000
SELECT pg_size_pretty(1);
> ERROR 42725
SELECT version() LIKE 'PostgreSQL 15.%', current_setting('no.such', true), format_type(1700, 329730), format_type(1, 1);
> ?column?: boolean | current_setting: text | format_type: text | format_type: text
> t | NULL | numeric(5,-2) | ???
SELECT current_setting('no_such');
> ERROR 42704
SELECT 'none'::regclass;
> ERROR 42P01
SELECT 'none'::regnamespace;
> ERROR 3F000
SELECT 4294967296::oid;
> ERROR 22003
SELECT 'x'::text = 1;
> ERROR 42883
SELECT * FROM tables;
> ERROR 42P01
-- A name finds rows by a key of text, and a kept plan shows later changes.
INSERT INTO rooms ("user", floor) VALUES ('public', 1), (current_user, 2);
> INSERT 0 2
SELECT id FROM rooms WHERE "user" = current_schema;
> id: integer
> 1
SELECT id, relname FROM rooms JOIN pg_class ON relname = 'notes' AND "user" = current_user;
> id: integer | relname: name
> 2 | notes
SELECT relname FROM pg_class WHERE oid = to_regclass('notes');
> relname: name
> notes
ALTER TABLE notes RENAME TO lines;
> ALTER TABLE
SELECT relname FROM pg_class WHERE oid = to_regclass('notes');
> relname: name
-- refused: 42501
DELETE FROM pg_enum;
> DELETE 0
-- refused: 0A000
CREATE TABLE ids (id xid);
> CREATE TABLE
ALTER TABLE lines ALTER line SET DEFAULT current_user;
> ALTER TABLE

-- A table that gets its primary key later has no gap in the numbers of its columns.
CREATE TABLE late (a int, b int);
> CREATE TABLE
ALTER TABLE late ADD c int;
> ALTER TABLE
ALTER TABLE late ADD PRIMARY KEY (a);
> ALTER TABLE
ALTER TABLE late DROP b, DROP CONSTRAINT late_pkey;
> ALTER TABLE
ALTER TABLE late ADD d int PRIMARY KEY;
> ALTER TABLE
SELECT attnum, CASE WHEN NOT attisdropped THEN attname END FROM pg_attribute WHERE attrelid = 'late'::regclass AND attnum > 0 ORDER BY 1;
> attnum: smallint | case: name
> 1 | a
> 2 | NULL
> 3 | c
> 4 | d
