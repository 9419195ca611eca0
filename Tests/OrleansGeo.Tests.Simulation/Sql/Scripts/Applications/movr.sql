-- The requests of MovR, a service for shared vehicles. Each row is at home in the region of its city, and promo codes are global.
-- The requests are for Amsterdam, whose region is not the primary one.
-- home: europe-west1
CREATE TABLE users (
    city text, id uuid DEFAULT gen_random_uuid(), name text NOT NULL, credit_card text,
    region text NOT NULL GENERATED ALWAYS AS (
        CASE WHEN city IN ('amsterdam', 'paris') THEN 'europe-west1' WHEN city = 'seattle' THEN 'us-west1'
            WHEN city IN ('new york', 'boston') THEN 'us-east1' END) STORED,
    PRIMARY KEY (city, id)
) LOCALITY REGIONAL BY ROW AS region;
> CREATE TABLE
CREATE TABLE vehicles (
    city text, id uuid DEFAULT gen_random_uuid(), type text NOT NULL, owner_id uuid NOT NULL, status text NOT NULL DEFAULT 'available',
    creation_time timestamptz NOT NULL DEFAULT now(), ext jsonb,
    region text NOT NULL GENERATED ALWAYS AS (
        CASE WHEN city IN ('amsterdam', 'paris') THEN 'europe-west1' WHEN city = 'seattle' THEN 'us-west1'
            WHEN city IN ('new york', 'boston') THEN 'us-east1' END) STORED,
    PRIMARY KEY (city, id)
) LOCALITY REGIONAL BY ROW AS region;
> CREATE TABLE
CREATE INDEX vehicles_of_owner ON vehicles (city, owner_id);
> CREATE INDEX
CREATE TABLE rides (
    city text, id uuid DEFAULT gen_random_uuid(), rider_id uuid NOT NULL, vehicle_id uuid NOT NULL, start_address text, end_address text,
    start_time timestamptz NOT NULL DEFAULT now(), end_time timestamptz, revenue numeric(10,2),
    region text NOT NULL GENERATED ALWAYS AS (
        CASE WHEN city IN ('amsterdam', 'paris') THEN 'europe-west1' WHEN city = 'seattle' THEN 'us-west1'
            WHEN city IN ('new york', 'boston') THEN 'us-east1' END) STORED,
    PRIMARY KEY (city, id)
) LOCALITY REGIONAL BY ROW AS region;
> CREATE TABLE
CREATE INDEX rides_of_rider ON rides (city, rider_id);
> CREATE INDEX
CREATE TABLE vehicle_locations (
    city text, ride_id uuid, at timestamptz DEFAULT now(), lat double precision, long double precision,
    region text NOT NULL GENERATED ALWAYS AS (
        CASE WHEN city IN ('amsterdam', 'paris') THEN 'europe-west1' WHEN city = 'seattle' THEN 'us-west1'
            WHEN city IN ('new york', 'boston') THEN 'us-east1' END) STORED,
    PRIMARY KEY (city, ride_id, at)
) LOCALITY REGIONAL BY ROW AS region;
> CREATE TABLE
CREATE TABLE promo_codes (code text PRIMARY KEY, expiration_time timestamptz, rules jsonb NOT NULL) LOCALITY GLOBAL;
> CREATE TABLE
CREATE TABLE user_promo_codes (
    city text, user_id uuid, code text, added timestamptz NOT NULL DEFAULT now(), usage_count integer NOT NULL DEFAULT 0,
    region text NOT NULL GENERATED ALWAYS AS (
        CASE WHEN city IN ('amsterdam', 'paris') THEN 'europe-west1' WHEN city = 'seattle' THEN 'us-west1'
            WHEN city IN ('new york', 'boston') THEN 'us-east1' END) STORED,
    PRIMARY KEY (city, user_id, code)
) LOCALITY REGIONAL BY ROW AS region;
> CREATE TABLE

INSERT INTO promo_codes VALUES ('spring', '9000-01-01', '{"percent": 10}'), ('winter', '2001-01-01', '{"percent": 50}');
> INSERT 0 2
INSERT INTO users (city, id, name)
SELECT city, ('00000000-0000-4000-8000-0000000000' || c || n)::uuid, 'User ' || c || n
FROM unnest(ARRAY['amsterdam', 'paris', 'new york', 'seattle']) WITH ORDINALITY AS cities (city, c), generate_series(1, 3) n;
> INSERT 0 12
INSERT INTO vehicles (city, id, type, owner_id) SELECT city, id, 'bike', id FROM users;
> INSERT 0 12

-- request: add a user
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000100", "Fleur", "4111"]
INSERT INTO users (city, id, name, credit_card) VALUES ($1, $2, $3, $4) RETURNING region;
> region: text
> europe-west1
> INSERT 0 1

-- request: add a user with a generated id
-- parameters: ["amsterdam", "Daan"]
INSERT INTO users (city, name) VALUES ($1, $2) RETURNING name, region;
> name: text | region: text
> Daan | europe-west1
> INSERT 0 1

-- request: next user
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000012"]
SELECT id, name FROM users WHERE city = $1 AND id > $2 ORDER BY id LIMIT 1;
> id: uuid | name: text
> 00000000-0000-4000-8000-000000000013 | User 13

-- request: add a vehicle
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000200", "scooter", "00000000-0000-4000-8000-000000000100", {"color": "red"}]
INSERT INTO vehicles (city, id, type, owner_id, ext) SELECT city, $2, $3, id, $5 FROM users WHERE city = $1 AND id = $4
RETURNING type, status, ext, region;
> type: text | status: text | ext: jsonb | region: text
> scooter | available | {"color": "red"} | europe-west1
> INSERT 0 1

-- request: vehicles of a city
-- parameters: ["amsterdam", 25]
SELECT id, type, status FROM vehicles WHERE city = $1 ORDER BY id LIMIT $2;
> id: uuid | type: text | status: text
> 00000000-0000-4000-8000-000000000011 | bike | available
> 00000000-0000-4000-8000-000000000012 | bike | available
> 00000000-0000-4000-8000-000000000013 | bike | available
> 00000000-0000-4000-8000-000000000200 | scooter | available

-- request: vehicles of a city with their owners
-- parameters: ["amsterdam"]
SELECT v.type, u.name FROM vehicles v JOIN users u ON u.city = v.city AND u.id = v.owner_id WHERE v.city = $1;
> type: text | name: text
> bike | User 11
> bike | User 12
> bike | User 13
> scooter | Fleur

-- request: add a promo code to a user
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000100", "spring"]
INSERT INTO user_promo_codes (city, user_id, code) SELECT $1, $2, code FROM promo_codes WHERE code = $3 AND expiration_time > now()
ON CONFLICT DO NOTHING RETURNING code, usage_count;
> code: text | usage_count: integer
> spring | 0
> INSERT 0 1

-- request: start a ride
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000300", "00000000-0000-4000-8000-000000000100", "00000000-0000-4000-8000-000000000011", "Dam 1"]
WITH vehicle AS (UPDATE vehicles SET status = 'in use' WHERE city = $1 AND id = $4 AND status = 'available' RETURNING id),
    codes AS (
        UPDATE user_promo_codes u SET usage_count = usage_count + 1 FROM promo_codes p
        WHERE u.city = $1 AND u.user_id = $3 AND p.code = u.code AND p.expiration_time > now() RETURNING p.rules)
INSERT INTO rides (city, id, rider_id, vehicle_id, start_address, revenue)
SELECT u.city, $2, u.id, vehicle.id, $5, 20 - 0.2 * coalesce((SELECT max((rules ->> 'percent')::int) FROM codes), 0)
FROM users u, vehicle WHERE u.city = $1 AND u.id = $3 RETURNING start_address, revenue, region;
> start_address: text | revenue: numeric | region: text
> Dam 1 | 18.00 | europe-west1
> INSERT 0 1

-- request: add a location
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000300", 52.373, 4.893]
INSERT INTO vehicle_locations (city, ride_id, lat, long) VALUES ($1, $2, $3, $4)
ON CONFLICT (city, ride_id, at) DO UPDATE SET lat = excluded.lat, long = excluded.long RETURNING lat, long;
> lat: double precision | long: double precision
> 52.373 | 4.893
> INSERT 0 1

-- request: end a ride
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000300", "Singel 7"]
WITH ride AS (UPDATE rides SET end_address = $3, end_time = now() WHERE city = $1 AND id = $2 AND end_time IS NULL RETURNING *)
UPDATE vehicles v SET status = 'available' FROM ride WHERE v.city = ride.city AND v.id = ride.vehicle_id RETURNING v.id, v.status;
> id: uuid | status: text
> 00000000-0000-4000-8000-000000000011 | available
> UPDATE 1

-- request: rides of a user
-- parameters: ["amsterdam", "00000000-0000-4000-8000-000000000100"]
SELECT start_address, end_address, end_time > start_time AS has_ended, revenue FROM rides WHERE city = $1 AND rider_id = $2;
> start_address: text | end_address: text | has_ended: boolean | revenue: numeric
> Dam 1 | Singel 7 | t | 18.00

SELECT region, count(*) FROM users GROUP BY region;
> region: text | count: bigint
> europe-west1 | 8
> us-east1 | 3
> us-west1 | 3
