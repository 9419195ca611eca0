-- A DO that only changes settings, as DistributedLock sends it before a lock.
DO $$BEGIN PERFORM pg_catalog.set_config('statement_timeout', '0', true); PERFORM pg_catalog.set_config('lock_timeout', '50', true); END$$;
> DO
SHOW lock_timeout;
> lock_timeout: text
> 0
> SHOW
DO $$ BEGIN PERFORM set_config('Lock_Timeout', '50', true); END $$; SELECT current_setting('lock_timeout');
> DO
> current_setting: text
> 50ms
DO $$ BEGIN PERFORM set_config('app.a', 'kept', false); PERFORM set_config('app.a', 'local', true); END $$; SHOW app.a;
> DO
> app.a: text
> local
> SHOW
SHOW app.a;
> app.a: text
> kept
> SHOW
DO $$ BEGIN PERFORM set_config('app.a', 'lost', false); PERFORM set_config('lock_timeout', 'soon', false); END $$;
> ERROR 22023
SHOW app.a;
> app.a: text
> kept
> SHOW
BEGIN READ ONLY;
SAVEPOINT s;
DO $$ BEGIN PERFORM set_config('TimeZone', 'Asia/Tokyo', true); NULL; PERFORM set_config('search_path', 'a, public', true); END $$;
SELECT timestamptz '2024-01-01 00:00+00'::text, current_setting('search_path');
ROLLBACK TO s;
SELECT current_setting('search_path');
COMMIT;
> BEGIN
> SAVEPOINT
> DO
> text: text | current_setting: text
> 2024-01-01 09:00:00+09 | a, public
> ROLLBACK
> current_setting: text
> "$user", public
> COMMIT
DO $$ BEGIN PERFORM set_config('app.a', 'b', true); PERFORM 1; END $$;
> DO
DO $$ BEGIN PERFORM set_config('app.a', 'b', true) WHERE true; END $$;
> DO
-- refused: 0A000
DO $$ BEGIN PERFORM set_config('transaction_read_only', 'on', true); END $$;
> DO
