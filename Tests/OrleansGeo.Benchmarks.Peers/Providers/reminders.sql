-- The statements that UseAdoNetReminderService of Orleans reads from orleansquery, for './geo bench orleans'. Orleans depends only on their
-- keys, parameters and result columns. The table has no index of hashes, because the only silo reads all of them.

CREATE TABLE bench_reminders
(
    service    text        NOT NULL,
    grain      text        NOT NULL,
    name       text        NOT NULL,
    hash       integer     NOT NULL,
    start_at   timestamptz NOT NULL,
    period_ms  bigint      NOT NULL,
    version    integer     NOT NULL,
    PRIMARY KEY (service, grain, name)
);

INSERT INTO orleansquery (querykey, querytext)
SELECT key,
       'SELECT grain AS GrainId, name AS ReminderName, start_at AS StartTime, period_ms AS Period, version AS Version '
       || 'FROM bench_reminders WHERE service = @ServiceId AND ' || condition
FROM
(
    VALUES ('ReadReminderRowsKey', 'grain = @GrainId'),
           ('ReadReminderRowKey', 'grain = @GrainId AND name = @ReminderName'),
           ('ReadRangeRows1Key', 'hash > @BeginHash AND hash <= @EndHash'),
           ('ReadRangeRows2Key', '(hash > @BeginHash OR hash <= @EndHash)')
) AS reads (key, condition);

INSERT INTO orleansquery (querykey, querytext)
VALUES
(
    'UpsertReminderRowKey',
    $statement$
    INSERT INTO bench_reminders AS old VALUES (@ServiceId, @GrainId, @ReminderName, @GrainHash, @StartTime, @Period, 1)
    ON CONFLICT (service, grain, name) DO UPDATE SET (start_at, period_ms, version) = (@StartTime, @Period, old.version + 1)
    RETURNING version AS Version
    $statement$
),
(
    'DeleteReminderRowKey',
    $statement$
    WITH removed AS
        (DELETE FROM bench_reminders WHERE (service, grain, name, version) = (@ServiceId, @GrainId, @ReminderName, @Version) RETURNING 1)
    SELECT EXISTS (SELECT FROM removed)
    $statement$
),
('DeleteReminderRowsKey', 'DELETE FROM bench_reminders WHERE service = @ServiceId');
