-- The types inet and cidr: their texts.
SELECT t, t::inet AS a, t::inet::text AS b, t::inet::cidr AS c FROM unnest('{10/8, 10.1/17, 010.1.2.0003, 1.2.3.4., 1.2.3.4/032, 0.0.0.0/0,
    ::, ::1, ::2, ::1:0, ::1.2.3, ::FFFF:102:304, ::ffff:0:0, 1::, 1::2:3:4:5:6:7, 1:0:0:2:0:0:3:4, 1:0:0:2:0:0:0:4/70}'::text[]) t;
> t: text | a: inet | b: text | c: cidr
> 0.0.0.0/0 | 0.0.0.0/0 | 0.0.0.0/0 | 0.0.0.0/0
> 010.1.2.0003 | 10.1.2.3 | 10.1.2.3/32 | 10.1.2.3/32
> 1.2.3.4. | 1.2.3.4 | 1.2.3.4/32 | 1.2.3.4/32
> 1.2.3.4/032 | 1.2.3.4 | 1.2.3.4/32 | 1.2.3.4/32
> 10.1/17 | 10.1.0.0/17 | 10.1.0.0/17 | 10.1.0.0/17
> 10/8 | 10.0.0.0/8 | 10.0.0.0/8 | 10.0.0.0/8
> 1:0:0:2:0:0:0:4/70 | 1:0:0:2::4/70 | 1:0:0:2::4/70 | 1:0:0:2::/70
> 1:0:0:2:0:0:3:4 | 1::2:0:0:3:4 | 1::2:0:0:3:4/128 | 1::2:0:0:3:4/128
> 1:: | 1:: | 1::/128 | 1::/128
> 1::2:3:4:5:6:7 | 1:0:2:3:4:5:6:7 | 1:0:2:3:4:5:6:7/128 | 1:0:2:3:4:5:6:7/128
> :: | :: | ::/128 | ::/128
> ::1 | ::1 | ::1/128 | ::1/128
> ::1.2.3 | ::1.2.3.0 | ::1.2.3.0/128 | ::1.2.3.0/128
> ::1:0 | ::0.1.0.0 | ::0.1.0.0/128 | ::0.1.0.0/128
> ::2 | ::2 | ::2/128 | ::2/128
> ::FFFF:102:304 | ::ffff:1.2.3.4 | ::ffff:1.2.3.4/128 | ::ffff:1.2.3.4/128
> ::ffff:0:0 | ::ffff:0.0.0.0 | ::ffff:0.0.0.0/128 | ::ffff:0.0.0.0/128
SELECT t, t::cidr AS a, abbrev(t::cidr) FROM unnest('{10, 10.1, 128, 192, 224, 225, 224.1, 240, 0/0, 10.128/9, 1.2.3.4}'::text[]) t;
> t: text | a: cidr | abbrev: text
> 0/0 | 0.0.0.0/0 | 0/0
> 1.2.3.4 | 1.2.3.4/32 | 1.2.3.4/32
> 10 | 10.0.0.0/8 | 10/8
> 10.1 | 10.1.0.0/16 | 10.1/16
> 10.128/9 | 10.128.0.0/9 | 10.128/9
> 128 | 128.0.0.0/16 | 128.0/16
> 192 | 192.0.0.0/24 | 192.0.0/24
> 224 | 224.0.0.0/4 | 224/4
> 224.1 | 224.1.0.0/16 | 224.1/16
> 225 | 225.0.0.0/8 | 225/8
> 240 | 240.0.0.0/32 | 240.0.0.0/32
SELECT ''::inet;
> ERROR 22P02
SELECT '10.1'::inet;
> ERROR 22P02
SELECT '10.1/24'::inet;
> ERROR 22P02
SELECT '1.2.3.256'::inet;
> ERROR 22P02
SELECT '1.2.3.4.5'::inet;
> ERROR 22P02
SELECT '1.2.3.4/33'::inet;
> ERROR 22P02
SELECT ' 1.2.3.4'::inet;
> ERROR 22P02
SELECT '::1/064'::inet;
> ERROR 22P02
SELECT '1::2::3'::inet;
> ERROR 22P02
SELECT '1:2/32'::inet;
> ERROR 22P02
SELECT '1::2:3:4:5:6:7:8'::inet;
> ERROR 22P02
SELECT 'fe80::1%1'::inet;
> ERROR 22P02
SELECT ':::'::inet;
> ERROR 22P02
SELECT '10.1/8'::cidr;
> ERROR 22P02
-- refused: 0A000
SELECT '0x0a'::cidr;
> cidr: cidr
> 10.0.0.0/8
-- refused: 0A000
SELECT abbrev('1:2::/32'::cidr);
> abbrev: text
> 1:2/32

-- Keys, indexes and order.
CREATE TABLE hosts (a inet PRIMARY KEY, net cidr DEFAULT '10/8', via inet REFERENCES hosts, others inet[], CHECK (NOT a << '127/8'));
> CREATE TABLE
CREATE INDEX ON hosts (net, via DESC);
> CREATE INDEX
INSERT INTO hosts (a) SELECT unnest('{10.0.0.10, 10.0.0.9, 9.0.0.1, 10.0.0.9/8, 10.0.0.1/24, ::1, 2001:db8::1/64, 1.1.1.1/0}'::inet[]);
> INSERT 0 8
INSERT INTO hosts VALUES ('0:0::01/128');
> ERROR 23505
INSERT INTO hosts VALUES ('127.0.0.1');
> ERROR 23514
INSERT INTO hosts VALUES ('1.0.0.1', NULL, '1.0.0.2');
> ERROR 23503
INSERT INTO hosts VALUES ('10.0.0.9/32') ON CONFLICT (a) DO UPDATE SET others = ARRAY[excluded.a, NULL] RETURNING *;
> a: inet | net: cidr | via: inet | others: inet[]
> 10.0.0.9 | 10.0.0.0/8 | NULL | {10.0.0.9,NULL}
> INSERT 0 1
UPDATE hosts SET net = a, via = a WHERE a <> '9.0.0.1';
> UPDATE 7
SELECT * FROM hosts ORDER BY a;
> a: inet | net: cidr | via: inet | others: inet[]
> 1.1.1.1/0 | 0.0.0.0/0 | 1.1.1.1/0 | NULL
> 9.0.0.1 | 10.0.0.0/8 | NULL | NULL
> 10.0.0.9/8 | 10.0.0.0/8 | 10.0.0.9/8 | NULL
> 10.0.0.1/24 | 10.0.0.0/24 | 10.0.0.1/24 | NULL
> 10.0.0.9 | 10.0.0.9/32 | 10.0.0.9 | {10.0.0.9,NULL}
> 10.0.0.10 | 10.0.0.10/32 | 10.0.0.10 | NULL
> ::1 | ::1/128 | ::1 | NULL
> 2001:db8::1/64 | 2001:db8::/64 | 2001:db8::1/64 | NULL
SELECT a FROM hosts ORDER BY a DESC LIMIT 3;
> a: inet
> 2001:db8::1/64
> ::1
> 10.0.0.10
SELECT min(a), max(a), min(net) AS net FROM hosts;
> min: inet | max: inet | net: inet
> 1.1.1.1/0 | 2001:db8::1/64 | 0.0.0.0/0
SELECT a FROM hosts WHERE a > '9.0.0.1' AND a <= '10.0.0.9';
> a: inet
> 10.0.0.1/24
> 10.0.0.9
> 10.0.0.9/8
SELECT a FROM hosts WHERE a IN ('10.0.0.10', '9.0.0.1', '10.0.0.9') ORDER BY a LIMIT 2;
> a: inet
> 9.0.0.1
> 10.0.0.9
SELECT via FROM hosts WHERE net IN ('10.0.0.10', '10.0.0.9', '10/8') ORDER BY via LIMIT 3;
> via: inet
> 10.0.0.9/8
> 10.0.0.9
> 10.0.0.10
SELECT a FROM hosts WHERE (net, via) > ('10.0.0.9', '1.0.0.0');
> a: inet
> 10.0.0.10
> 10.0.0.9
> 2001:db8::1/64
> ::1
SELECT a FROM hosts WHERE net = '10.0.0.9/8';
> a: inet
-- parameters: ["10.0.0.9/32"]
SELECT a FROM hosts WHERE a = $1 AND $1 = ANY (others);
> a: inet
> 10.0.0.9
SELECT x.a FROM hosts x JOIN hosts y ON x.a = y.net;
> a: inet
> 10.0.0.10
> 10.0.0.9
> ::1
SELECT net, count(*) FROM hosts GROUP BY net ORDER BY net;
> net: cidr | count: bigint
> 0.0.0.0/0 | 1
> 10.0.0.0/8 | 2
> 10.0.0.0/24 | 1
> 10.0.0.9/32 | 1
> 10.0.0.10/32 | 1
> ::1/128 | 1
> 2001:db8::/64 | 1

-- Operators and functions.
SELECT a, a << n AS lt, a <<= n AS le, a >> n AS gt, a >>= n AS ge, a && n AS both FROM hosts, CAST('10.0.0/24' AS cidr) n;
> a: inet | lt: boolean | le: boolean | gt: boolean | ge: boolean | both: boolean
> 1.1.1.1/0 | f | f | t | t | t
> 10.0.0.1/24 | f | t | f | t | t
> 10.0.0.10 | t | t | f | f | t
> 10.0.0.9 | t | t | f | f | t
> 10.0.0.9/8 | f | f | t | t | t
> 2001:db8::1/64 | f | f | f | f | f
> 9.0.0.1 | f | f | f | f | f
> ::1 | f | f | f | f | f
SELECT host(a), text(a), abbrev(a), family(a), masklen(a), network(a), broadcast(a), netmask(a), hostmask(a) FROM hosts;
> host: text | text: text | abbrev: text | family: integer | masklen: integer | network: cidr | broadcast: inet | netmask: inet | hostmask: inet
> 1.1.1.1 | 1.1.1.1/0 | 1.1.1.1/0 | 4 | 0 | 0.0.0.0/0 | 255.255.255.255/0 | 0.0.0.0 | 255.255.255.255
> 10.0.0.1 | 10.0.0.1/24 | 10.0.0.1/24 | 4 | 24 | 10.0.0.0/24 | 10.0.0.255/24 | 255.255.255.0 | 0.0.0.255
> 10.0.0.10 | 10.0.0.10/32 | 10.0.0.10 | 4 | 32 | 10.0.0.10/32 | 10.0.0.10 | 255.255.255.255 | 0.0.0.0
> 10.0.0.9 | 10.0.0.9/32 | 10.0.0.9 | 4 | 32 | 10.0.0.9/32 | 10.0.0.9 | 255.255.255.255 | 0.0.0.0
> 10.0.0.9 | 10.0.0.9/8 | 10.0.0.9/8 | 4 | 8 | 10.0.0.0/8 | 10.255.255.255/8 | 255.0.0.0 | 0.255.255.255
> 2001:db8::1 | 2001:db8::1/64 | 2001:db8::1/64 | 6 | 64 | 2001:db8::/64 | 2001:db8::ffff:ffff:ffff:ffff/64 | ffff:ffff:ffff:ffff:: | ::ffff:ffff:ffff:ffff
> 9.0.0.1 | 9.0.0.1/32 | 9.0.0.1 | 4 | 32 | 9.0.0.1/32 | 9.0.0.1 | 255.255.255.255 | 0.0.0.0
> ::1 | ::1/128 | ::1 | 6 | 128 | ::1/128 | ::1 | ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff | ::
SELECT ~a, a + 300, 1 + a, a - 1, a - net, a & netmask(a), a | net, set_masklen(a, -1), set_masklen(net, 5) FROM hosts;
> ?column?: inet | ?column?: inet | ?column?: inet | ?column?: inet | ?column?: bigint | ?column?: inet | ?column?: inet | set_masklen: inet | set_masklen: cidr
> 245.255.255.245 | 10.0.1.54 | 10.0.0.11 | 10.0.0.9 | 0 | 10.0.0.10 | 10.0.0.10 | 10.0.0.10 | 8.0.0.0/5
> 245.255.255.246 | 10.0.1.53 | 10.0.0.10 | 10.0.0.8 | 0 | 10.0.0.9 | 10.0.0.9 | 10.0.0.9 | 8.0.0.0/5
> 245.255.255.246/8 | 10.0.1.53/8 | 10.0.0.10/8 | 10.0.0.8/8 | 9 | 10.0.0.0 | 10.0.0.9/8 | 10.0.0.9 | 8.0.0.0/5
> 245.255.255.254/24 | 10.0.1.45/24 | 10.0.0.2/24 | 10.0.0.0/24 | 1 | 10.0.0.0 | 10.0.0.1/24 | 10.0.0.1 | 8.0.0.0/5
> 246.255.255.254 | 9.0.1.45 | 9.0.0.2 | 9.0.0.0 | -16777215 | 9.0.0.1 | 11.0.0.1 | 9.0.0.1 | 8.0.0.0/5
> 254.254.254.254/0 | 1.1.2.45/0 | 1.1.1.2/0 | 1.1.1.0/0 | 16843009 | 0.0.0.0 | 1.1.1.1/0 | 1.1.1.1 | 0.0.0.0/5
> dffe:f247:ffff:ffff:ffff:ffff:ffff:fffe/64 | 2001:db8::12d/64 | 2001:db8::2/64 | 2001:db8::/64 | 1 | 2001:db8:: | 2001:db8::1/64 | 2001:db8::1 | 2000::/5
> ffff:ffff:ffff:ffff:ffff:ffff:ffff:fffe | ::12d | ::2 | :: | 0 | ::1 | ::1 | ::1 | ::/5
SELECT inet_merge('10.1.0.1', '10.2.0.0/24'), inet_same_family('::1', '1.1.1.1'), to_jsonb(inet '::1'), inet '::1' || '', concat(inet '::1');
> inet_merge: cidr | inet_same_family: boolean | to_jsonb: jsonb | ?column?: text | concat: text
> 10.0.0.0/14 | f | "::1" | ::1/128 | ::1
SELECT inet '255.255.255.255' + 1;
> ERROR 22003
SELECT inet '::' - 1;
> ERROR 22003
SELECT inet '1::' - inet '::';
> ERROR 22003
SELECT inet '::1' & inet '1.1.1.1';
> ERROR 22023
SELECT set_masklen(inet '1.1.1.1', 33);
> ERROR 22023

-- Changes of types.
CREATE TABLE visits (id int PRIMARY KEY, a text UNIQUE);
> CREATE TABLE
INSERT INTO visits VALUES (1, '010.0.0.1'), (2, '9.1.1.1/8');
> INSERT 0 2
ALTER TABLE visits ALTER a TYPE inet;
> ERROR 42804
ALTER TABLE visits ALTER a TYPE inet USING a::inet;
> ALTER TABLE
CREATE INDEX ON visits (network(a));
> CREATE INDEX
SELECT * FROM visits WHERE network(a) = '9/8' OR network(a) > '9.255/16' ORDER BY network(a);
> id: integer | a: inet
> 2 | 9.1.1.1/8
> 1 | 10.0.0.1
DROP INDEX visits_network_idx;
> DROP INDEX
ALTER TABLE visits ALTER a TYPE cidr;
> ALTER TABLE
SELECT * FROM visits WHERE a IN ('10.0.0.1', '9/8');
> id: integer | a: cidr
> 1 | 10.0.0.1/32
> 2 | 9.0.0.0/8
-- refused: 0A000
ALTER TABLE visits ADD FOREIGN KEY (a) REFERENCES hosts NOT VALID;
> ALTER TABLE
SELECT data_type::text, udt_name::text, column_default::text FROM information_schema.columns WHERE table_name = 'hosts';
> data_type: text | udt_name: text | column_default: text
> ARRAY | _inet | NULL
> cidr | cidr | ''10.0.0.0/8'::cidr'
> inet | inet | NULL
> inet | inet | NULL
