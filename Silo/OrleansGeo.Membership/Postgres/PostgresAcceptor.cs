using Npgsql;

namespace OrleansGeo.Membership;

/// <summary>
/// An acceptor in a PostgreSQL database. Its answers are durable: every session commits synchronously, and a server with fsync off is
/// rejected. A request that the client no longer waits for continues in the server until its own timeout. So the number of running requests
/// is limited. Further requests fail immediately, as if the acceptor did not answer.
/// </summary>
public sealed class PostgresAcceptor : IAcceptor, IAsyncDisposable
{
    private const int RunningMax = 16;
    private const int SchemaTimeoutSeconds = 30;

    private readonly string _settings;
    private readonly NpgsqlDataSource _source;
    private int _running;

    /// <summary>Creates an acceptor for a database. Sends no request.</summary>
    public PostgresAcceptor(AcceptorIdentity identity, string connectionString, TimeSpan timeout)
    {
        Identity = identity;
        var seconds = Math.Max(1, (int)Math.Ceiling(timeout.TotalSeconds));
        var given = new NpgsqlConnectionStringBuilder(connectionString);
        var settings = new NpgsqlConnectionStringBuilder(connectionString)
        {
            ApplicationName = given.ApplicationName ?? "orleansgeo-membership",
            Options = string.Join(' ', new[] { given.Options, "-c synchronous_commit=on" }.Where(option => !string.IsNullOrEmpty(option))),
            MaxPoolSize = Math.Min(given.MaxPoolSize, RunningMax),
            MaxAutoPrepare = 8,
            AutoPrepareMinUsages = 2,
            Timeout = seconds,
            CommandTimeout = seconds,
            CancellationTimeout = -1,
        };
        _settings = settings.ConnectionString;
        _source = NpgsqlDataSource.Create(_settings);
    }

    /// <inheritdoc />
    public AcceptorIdentity Identity { get; }

    /// <inheritdoc />
    public Task<AcceptorReply> AskAsync(AcceptorRequest request, CancellationToken cancellation) =>
        Bounded(() => Ask(request, cancellation), cancellation);

    /// <inheritdoc />
    public Task<bool> SeatAsync(AcceptorState state, CancellationToken cancellation) =>
        Bounded(() => Seat(state, cancellation), cancellation);

    /// <summary>Creates the table if it is missing (infra/sql/membership-register.sql).</summary>
    public async Task ApplySchemaAsync(CancellationToken cancellation)
    {
        using var script = typeof(PostgresAcceptor).Assembly.GetManifestResourceStream("membership-register.sql")!;
        using var text = new StreamReader(script);
        await using var source = NpgsqlDataSource.Create(new NpgsqlConnectionStringBuilder(_settings)
        {
            Timeout = SchemaTimeoutSeconds,
            CommandTimeout = SchemaTimeoutSeconds,
            Pooling = false,
        });
        await using var command = source.CreateCommand(await text.ReadToEndAsync(cancellation));
        await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync() => _source.DisposeAsync();

    // The driver's own cancellation first calls the server, which does not help if the server does not answer. So only the wait is
    // cancelled.
    private async Task<T> Bounded<T>(Func<Task<T>> call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (Interlocked.Increment(ref _running) > RunningMax)
        {
            Interlocked.Decrement(ref _running);
            throw new TimeoutException($"{RunningMax} requests to acceptor '{Identity.Acceptor}' have no answer yet");
        }

        return await Counted(call).WaitAsync(cancellation);
    }

    private async Task<T> Counted<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (NpgsqlException failure) when (failure is not PostgresException)
        {
            // The other pooled connections lead to the same server, which has failed or restarted.
            _source.Clear();
            throw;
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task<AcceptorReply> Ask(AcceptorRequest request, CancellationToken cancellation)
    {
        try
        {
            await using var connection = await _source.OpenConnectionAsync(cancellation);
            await using var command = CommandFor(request, connection);
            var (isDone, row) = await Query(command);
            if (row is null)
            {
                return Unseated();
            }

            if (Refusal(row, request.Floor) is not { } refused)
            {
                var isRepeated = request is AcceptorRequest.Accept accept && row.Report.Accepted == accept.Ballot;
                return new AcceptorReply.Answer(isDone || isRepeated, row.Report);
            }

            if (refused.Kind == RefusalKind.Regressed)
            {
                await using var quarantine = Command(
                    connection, PostgresStatements.Quarantine, Identity.Register, request.Floor, refused.Reason);
                await quarantine.ExecuteNonQueryAsync(CancellationToken.None);
            }

            return refused;
        }
        catch (PostgresException missing) when (missing.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            return Unseated();
        }
        catch (CodecException unreadable)
        {
            return new AcceptorReply.Refused(RefusalKind.Unreadable, unreadable.Message);
        }
    }

    private AcceptorReply.Refused Unseated() => new(RefusalKind.Unseated, $"has no record as {Identity}");

    private AcceptorReply.Refused? Refusal(Row row, long floor) =>
        !row.Identity.Equals(Identity) ? new(RefusalKind.Stranger, $"is {row.Identity}, not {Identity}")
        : !row.IsSynced ? new(RefusalKind.Unsafe, "is on a server with fsync off")
        : row.Refusal is { } refusal ? new(RefusalKind.Quarantined, refusal, row.Report.Writes)
        : !row.IsIntact ? new(RefusalKind.Tampered, "has a record that was copied or edited by hand", row.Report.Writes)
        : row.Report.Writes < floor
            ? new(RefusalKind.Regressed, Acceptor.RegressionText(row.Report.Writes, floor), row.Report.Writes)
        : null;

    private NpgsqlCommand CommandFor(AcceptorRequest request, NpgsqlConnection connection) => request switch
    {
        AcceptorRequest.Prepare prepare => Command(
            connection, PostgresStatements.Prepare,
            Identity.Register, Identity.Acceptor, Identity.Acceptors.ToArray(), request.Floor,
            prepare.Ballot.Counter, prepare.Ballot.Proposer, prepare.Witnessed.ToArray()),
        AcceptorRequest.Accept accept => Command(
            connection, PostgresStatements.Accept,
            Identity.Register, Identity.Acceptor, Identity.Acceptors.ToArray(), request.Floor,
            accept.Ballot.Counter, accept.Ballot.Proposer, accept.Witnessed.ToArray(),
            accept.Next.Counter, accept.Next.Proposer, accept.ExpectedWrites, accept.Value.Version, accept.Value.Encode()),
        _ => Command(connection, PostgresStatements.Inspect, Identity.Register),
    };

    private async Task<bool> Seat(AcceptorState state, CancellationToken cancellation)
    {
        await using var connection = await _source.OpenConnectionAsync(cancellation);
        await using var command = Command(
            connection, PostgresStatements.Seat,
            state.Identity.Register, state.Identity.Acceptor, state.Identity.Acceptors.ToArray(),
            state.Promised.Counter, state.Promised.Proposer, state.Accepted.Counter, state.Accepted.Proposer,
            state.Value.Version, state.Value.Encode(), state.Writes, state.Witnessed.ToArray());
        return await command.ExecuteNonQueryAsync(cancellation) == 1;
    }

    private static NpgsqlCommand Command(NpgsqlConnection connection, string text, params ReadOnlySpan<object> values)
    {
        var command = new NpgsqlCommand(text, connection);
        foreach (var value in values)
        {
            command.Parameters.AddWithValue(value);
        }

        return command;
    }

    private async Task<(bool IsDone, Row? Row)> Query(NpgsqlCommand command)
    {
        // The query itself is not cancelled, only the wait for it.
        await using var reader = await command.ExecuteReaderAsync(CancellationToken.None);
        if (!await reader.ReadAsync(CancellationToken.None))
        {
            return (false, null);
        }

        var identity = new AcceptorIdentity(
            Identity.Register, reader.GetString(1), ImmutableArray.Create(reader.GetFieldValue<string[]>(2)));
        var report = new AcceptorReport(
            new(reader.GetInt64(3), reader.GetInt64(4)),
            new(reader.GetInt64(5), reader.GetInt64(6)),
            RegisterValue.Decode(reader.GetFieldValue<byte[]>(7)),
            reader.GetInt64(8),
            ImmutableArray.Create(reader.GetFieldValue<long[]>(9)),
            reader.GetInt64(13));
        var refusal = reader.GetValue(10) as string;
        return (reader.GetBoolean(0), new(identity, report, refusal, reader.GetBoolean(11), reader.GetBoolean(12)));
    }

    private sealed record Row(AcceptorIdentity Identity, AcceptorReport Report, string? Refusal, bool IsIntact, bool IsSynced);
}
