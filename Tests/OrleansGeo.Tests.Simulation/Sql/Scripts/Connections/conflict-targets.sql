-- If a target matches several indexes, the first one with a conflict decides which row is updated.
CREATE TABLE offers (id int PRIMARY KEY, code int, shop int, web int);
> CREATE TABLE
CREATE UNIQUE INDEX in_shop ON offers (code) WHERE shop > 0;
> CREATE INDEX
CREATE UNIQUE INDEX in_web ON offers (code) WHERE web > 0;
> CREATE INDEX
INSERT INTO offers VALUES (1, 1, 1, 0), (2, 1, 0, 1), (3, 2, 0, 1);
> INSERT 0 3
INSERT INTO offers VALUES (11, 1, 5, 5), (12, 2, 5, 5), (13, 3, 5, 5) ON CONFLICT (code) WHERE shop > 0 AND web > 0
    DO UPDATE SET shop = offers.shop * 10, web = offers.web * excluded.id RETURNING *;
> id: integer | code: integer | shop: integer | web: integer
> 1 | 1 | 10 | 0
> 13 | 3 | 5 | 5
> 3 | 2 | 0 | 12
> INSERT 0 3
INSERT INTO offers VALUES (14, 1, 0, 5) ON CONFLICT (code) WHERE shop > 0 AND web > 0 DO UPDATE SET web = 7 RETURNING *;
> id: integer | code: integer | shop: integer | web: integer
> 2 | 1 | 0 | 7
> INSERT 0 1
INSERT INTO offers VALUES (15, 1, 5, 5) ON CONFLICT (code) WHERE shop > 0 AND web > 0 DO UPDATE SET web = 8 WHERE offers.id = 2 RETURNING *;
> id: integer | code: integer | shop: integer | web: integer
> INSERT 0 0
INSERT INTO offers VALUES (16, 4, 0, 5), (17, 4, 5, 5) ON CONFLICT (code) WHERE shop > 0 AND web > 0 DO UPDATE SET web = 9;
> ERROR 21000
INSERT INTO offers VALUES (18, 1, 5, 0), (19, 1, 5, 5) ON CONFLICT (code) WHERE shop > 0 AND web > 0 DO UPDATE SET shop = 2;
> ERROR 21000

-- A row that the statement has written conflicts only in a later index, or has left the first one.
INSERT INTO offers VALUES (20, 1, 0, 5), (21, 1, 5, 5) ON CONFLICT (code) WHERE shop > 0 AND web > 0 DO UPDATE SET code = 1 RETURNING *;
> id: integer | code: integer | shop: integer | web: integer
> 1 | 1 | 10 | 0
> 2 | 1 | 0 | 7
> INSERT 0 2
CREATE FUNCTION shown() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.code := OLD.id * 100; RETURN NEW; END$$;
> CREATE FUNCTION
CREATE TRIGGER shown BEFORE UPDATE ON offers FOR EACH ROW EXECUTE FUNCTION shown();
> CREATE TRIGGER
INSERT INTO offers VALUES (22, 1, 5, 5), (23, 1, 5, 5), (24, 1, 5, 5) ON CONFLICT (code) WHERE shop > 0 AND web > 0
    DO UPDATE SET shop = 0 RETURNING *;
> id: integer | code: integer | shop: integer | web: integer
> 1 | 100 | 0 | 0
> 2 | 200 | 0 | 7
> 24 | 1 | 5 | 5
> INSERT 0 3
TABLE offers;
> id: integer | code: integer | shop: integer | web: integer
> 1 | 100 | 0 | 0
> 13 | 3 | 5 | 5
> 2 | 200 | 0 | 7
> 24 | 1 | 5 | 5
> 3 | 2 | 0 | 12
