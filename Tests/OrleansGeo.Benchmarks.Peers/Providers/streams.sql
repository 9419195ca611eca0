-- The statements that AddAdoNetStreams of Orleans reads from orleansquery, for './geo bench orleans'. An event is inserted, hidden while a
-- silo delivers it, and deleted. An event that is not confirmed appears again after its timeout. There are no dead letters and no expiry,
-- so do not use this script for an application.

CREATE TABLE bench_events
(
    service       text        NOT NULL,
    provider      text        NOT NULL,
    queue         text        NOT NULL,
    id            bigint      GENERATED ALWAYS AS IDENTITY,
    attempts      integer     NOT NULL DEFAULT 0,
    hidden_until  timestamptz NOT NULL DEFAULT now(),
    created_at    timestamptz NOT NULL DEFAULT now(),
    payload       bytea       NOT NULL,
    PRIMARY KEY (service, provider, queue, id)
);

INSERT INTO orleansquery (querykey, querytext)
VALUES
(
    'QueueStreamMessageKey',
    $statement$
    INSERT INTO bench_events (service, provider, queue, payload) VALUES (@ServiceId, @ProviderId, @QueueId, @Payload)
    RETURNING service AS ServiceId, provider AS ProviderId, queue AS QueueId, id AS MessageId
    $statement$
),
(
    -- Rows are found again by their position. A plan that was prepared while the table was empty then reads no more rows than it needs.
    'GetStreamMessagesKey',
    $statement$
    UPDATE bench_events
    SET attempts = attempts + 1, hidden_until = now() + make_interval(secs => @VisibilityTimeout)
    WHERE ctid = ANY (ARRAY(
        SELECT ctid FROM bench_events
        WHERE (service, provider, queue) = (@ServiceId, @ProviderId, @QueueId) AND hidden_until <= now()
        ORDER BY id LIMIT @MaxCount FOR UPDATE))
    RETURNING service AS ServiceId, provider AS ProviderId, queue AS QueueId, id AS MessageId, attempts AS Dequeued,
              hidden_until AS VisibleOn, created_at + interval '1 day' AS ExpiresOn, created_at AS CreatedOn, now() AS ModifiedOn,
              payload AS Payload
    $statement$
),
(
    -- The items are ID:ATTEMPTS, joined by bars. A silo that stops gives events back with negative attempts, and those are kept.
    'ConfirmStreamMessagesKey',
    $statement$
    DELETE FROM bench_events
    WHERE (service, provider, queue) = (@ServiceId, @ProviderId, @QueueId) AND id = ANY (ARRAY(
        SELECT split_part(item, ':', 1)::bigint FROM unnest(string_to_array(@Items, '|')) AS item WHERE item NOT LIKE '%:-%'))
    RETURNING service AS ServiceId, provider AS ProviderId, queue AS QueueId, id AS MessageId
    $statement$
),
('FailStreamMessageKey', 'SELECT'),
('EvictStreamMessagesKey', 'SELECT'),
('EvictStreamDeadLettersKey', 'SELECT');
