using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using OrleansGeo.Requests;
using OrleansGeo.Tables.Mapping;

namespace OrleansGeo.Tables;

/// <summary>The options for timeouts and retries of calls.</summary>
public sealed record GeoClientOptions
{
    /// <summary>
    /// The client's home region; null if it is not known. In tables that are regional by row it is the region of new rows that name no
    /// other. Writes of rows in this region need no round trip to another one, because the outcomes of the client's requests are stored
    /// there too.
    /// </summary>
    public string? Region { get; set; }

    /// <summary>The timeout of a call, including all its attempts and pauses.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The timeout of one attempt; at most 60 s. If a node does not answer at all, the client gives up half a second later.
    /// </summary>
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The pause after the first failed attempt. It doubles after each further one.</summary>
    public TimeSpan PauseMin { get; set; } = RetryPolicy.DefaultPauseMin;

    /// <summary>The longest pause, unless the cluster asks for a longer one.</summary>
    public TimeSpan PauseMax { get; set; } = RetryPolicy.DefaultPauseMax;

    /// <summary>The clock for timeouts and pauses.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The random generator that varies the pauses, so that many callers do not retry together.</summary>
    public Random Chance { get; set; } = Random.Shared;

    /// <summary>
    /// Called if a database or table that the program ensures exists already with another placement. Throw here to refuse it. By default a
    /// client of a host logs a warning, and any other client writes a line to the standard error.
    /// </summary>
    public Action<GeoMismatch>? OnMismatch { get; set; }

    /// <summary>
    /// The region of the node in this process, the default of <see cref="Region"/> for generated request ids. It does not apply to ids of
    /// the program, which a silo in another region may repeat.
    /// </summary>
    internal string? NodeRegion { get; init; }

    /// <summary>Runs the work that serves many callers. A simulation replaces it.</summary>
    internal TaskScheduler Scheduler { get; init; } = TaskScheduler.Default;

    internal static TimeSpan AttemptTimeoutMax => TimeSpan.FromSeconds(60);

    internal void Validate()
    {
        if (Timeout <= TimeSpan.Zero || AttemptTimeout <= TimeSpan.Zero || AttemptTimeout > AttemptTimeoutMax)
        {
            throw new ValidationException(
                "Timeout must be greater than zero, and AttemptTimeout must be greater than zero and at most 60 s.");
        }

        if (PauseMin <= TimeSpan.Zero || PauseMax < PauseMin)
        {
            throw new ValidationException("PauseMin must be greater than zero, and PauseMax must not be less than PauseMin.");
        }
    }
}

/// <summary>
/// A client of a cluster for C# programs: <c>client.Database("shop").Table&lt;Order&gt;("orders")</c>. It is safe for concurrent use;
/// create one and keep it. <c>docs/sdk.md</c> describes what calls guarantee and how they fail.
/// </summary>
public sealed class GeoClient : IDisposable
{
    /// <summary>Creates a client of a store, which is embedded, or is called through Orleans or over HTTP.</summary>
    /// <exception cref="ValidationException">The options are invalid.</exception>
    public GeoClient(IGeoStore store, GeoClientOptions? options = null)
    {
        Options = options is null ? new() : options with { };
        Options.Validate();
        Requests = new(store, Options);
    }

    /// <summary>
    /// The store itself, for features that tables do not offer. Each call makes one attempt and returns errors as results.
    /// </summary>
    public IGeoStore Store => Requests.Store;

    internal GeoClientOptions Options { get; }

    internal RequestLoop Requests { get; }

    /// <summary>The tables of <see cref="GeoLocks"/>, which programs may create for each use.</summary>
    internal ConcurrentDictionary<(string Database, string Table), LazyTable<LockRow>> LockTables { get; } = [];

    /// <summary>The connection that belongs to this client alone; null if the client was created for an existing store.</summary>
    internal IDisposable? Connection { get; init; }

    /// <summary>Closes the connection if the client opened it itself. A store that was given to the client stays open.</summary>
    public void Dispose() => Connection?.Dispose();

    /// <summary>Returns a database. Sends no request.</summary>
    public GeoDatabase Database(string name) => new(this, name, null);

    /// <summary>
    /// Creates a database unless one with its name exists. An existing database is not changed; its differences are reported to
    /// <see cref="GeoClientOptions.OnMismatch"/>.
    /// </summary>
    /// <exception cref="GeoException">The database could not be created, or the outcome is unknown.</exception>
    public async Task<GeoDatabase> EnsureDatabaseAsync(DatabaseSpec spec, CancellationToken cancellation = default)
    {
        // Check this first: an existing database can be used even if a new one could not be created now.
        var found = await FindAsync();
        if (found is null
            && !await Requests.TryCreateAsync((store, options, token) => store.CreateDatabaseAsync(spec, options, token), cancellation))
        {
            found = await FindAsync();
        }

        Report(found is null ? [] : Mismatches.Of(spec, found.Spec));
        return Database(spec.Name);

        async Task<DatabaseInfo?> FindAsync() => (await Requests.RunAsync(
            (store, options, token) => store.GetDatabaseAsync(spec.Name, options, token), null, null, cancellation)).Value;
    }

    /// <summary>Returns a client of the same store with another timeout. One attempt may use as much of it as nodes allow.</summary>
    internal GeoClient WithTimeout(TimeSpan timeout) => new(Store, Options with
    {
        Timeout = timeout,
        AttemptTimeout = timeout < GeoClientOptions.AttemptTimeoutMax ? timeout : GeoClientOptions.AttemptTimeoutMax,
    });

    /// <summary>Returns a client whose requests do not wait for those of other work.</summary>
    internal GeoClient For(UrgentWork work) => Store is IReservingStore store ? new(store.ReserveFor(work), Options) : this;

    /// <summary>Starts work that serves many callers. So it must not run on the scheduler of one, or with its ambient values.</summary>
    internal Task RunDetached(Func<Task> work) => Detach(work).Unwrap();

    /// <inheritdoc cref="RunDetached(Func{Task})"/>
    internal Task<T> RunDetached<T>(Func<Task<T>> work) => Detach(work).Unwrap();

    internal void Report(IEnumerable<GeoMismatch> mismatches)
    {
        foreach (var mismatch in mismatches)
        {
            (Options.OnMismatch ?? (static one => Console.Error.WriteLine($"OrleansGeo: {one}")))(mismatch);
        }
    }

    /// <summary>Executes a call, with or without a session. Afterwards the session includes what the call read or wrote.</summary>
    internal async Task<GeoResult<TResult>> RunAsync<TResult>(
        RequestAttempt<TResult> attempt, GeoSession? session, string? requestId, Func<TResult, HlcTimestamp>? writtenAt,
        CancellationToken cancellation)
        where TResult : class
    {
        var sent = session?.Current ?? default;
        var result = await Requests.RunAsync(attempt, requestId, sent.Token, cancellation);
        var seen = writtenAt is not null && result.IsOk ? writtenAt(result.Value) : result.Meta.ReadTimestamp;
        session?.Advance(sent.Seen, result.Meta.Session, seen ?? HlcTimestamp.Zero);
        return result;
    }

    private Task<T> Detach<T>(Func<T> work)
    {
        using var flow = ExecutionContext.SuppressFlow();
        return Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, Options.Scheduler);
    }
}

/// <summary>A database, with or without a session.</summary>
public sealed class GeoDatabase
{
    private readonly GeoSession? _session;

    internal GeoDatabase(GeoClient client, string name, GeoSession? session) => (Client, Name, _session) = (client, name, session);

    /// <summary>The name of the database.</summary>
    public string Name { get; }

    internal GeoClient Client { get; }

    internal GeoSession? Session => _session;

    /// <summary>Returns the same database with a session, to which all its calls belong.</summary>
    public GeoDatabase InSession(GeoSession session) => new(Client, Name, session);

    /// <summary>
    /// Returns a table whose rows are objects of type <typeparamref name="TRow"/>. Sends no request. The first call on the table checks
    /// that the type matches its columns.
    /// </summary>
    /// <exception cref="GeoMappingException">The type cannot be mapped to columns.</exception>
    public GeoTable<TRow> Table<TRow>(string name)
        where TRow : class => new(Client, new(Name, name), RowMap<TRow>.Instance, _session);

    /// <summary>
    /// Creates a table with the columns of <typeparamref name="TRow"/> unless it exists. An existing table must match the type. A property
    /// that is not nullable becomes a column that is not nullable. The key consists of the properties with a <see cref="KeyAttribute"/>, or
    /// else is <c>Id</c>. If an existing table has another locality or goal than is given here, that is reported to
    /// <see cref="GeoClientOptions.OnMismatch"/>.
    /// </summary>
    /// <param name="name">The name of the table.</param>
    /// <param name="locality">The locality of a new table; the primary region by default.</param>
    /// <param name="survive">The survival goal of a new table; that of the database by default.</param>
    /// <param name="indexes">
    /// The secondary indexes of a new table, by names of columns. The indexes of an existing table are not changed.
    /// </param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoMappingException">The type cannot be mapped, has no key, or does not match the existing table.</exception>
    /// <exception cref="GeoException">The table could not be created.</exception>
    public async Task<GeoTable<TRow>> EnsureTableAsync<TRow>(
        string name, TableLocality? locality = null, SurvivalGoal? survive = null, ImmutableArray<IndexSpec> indexes = default,
        CancellationToken cancellation = default)
        where TRow : class
    {
        var table = Table<TRow>(name);
        var found = await table.FindAsync(cancellation);
        if (found is null)
        {
            var spec = RowMap<TRow>.Instance.ToSpec(name, locality ?? new TableLocality.Regional(), survive) with
            {
                Indexes = indexes.IsDefault ? [] : indexes,
            };
            var isCreated = await Client.Requests.TryCreateAsync(
                (store, options, token) => store.CreateTableAsync(Name, spec, options, token), cancellation);
            if (!isCreated)
            {
                found = await table.FindAsync(cancellation);
            }
        }

        Client.Report(found is null ? [] : Mismatches.Of(locality, survive, found));
        await table.CheckAsync(cancellation);
        return table;
    }

    /// <summary>
    /// Reads, checks and writes rows of any tables of the database, atomically and at one timestamp. The cluster retries the transaction
    /// when it conflicts with others. It is executed only once, however often it is sent. Throws <see cref="GeoConditionException"/> if a
    /// condition is false, or a write requires another state of its row. <see cref="GeoError.Field"/> then names the step, as in
    /// <c>conditions[2]</c> or <c>writes[0]</c>, counted from zero.
    /// </summary>
    /// <param name="steps">Adds the steps: <c>t => t.Require(…).Increment(…)</c>. It is called once.</param>
    /// <param name="options">The isolation level and the request id.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The transaction failed, or its outcome is unknown.</exception>
    public async Task<TransactionDone> TransactAsync(
        Action<TransactionSteps> steps, TransactionOptions? options = null, CancellationToken cancellation = default)
    {
        var building = new TransactionSteps(Name);
        steps(building);
        var request = await building.BuildAsync(options?.Isolation ?? TransactionIsolation.Serializable, cancellation);
        var requestId = options?.RequestId ?? (request.Writes.IsEmpty ? null : Client.Requests.NewRequestId());
        var result = await Client.RunAsync<TransactionResult>(
            (store, terms, token) => store.TransactAsync(Name, request, terms, token),
            _session, requestId, done => done.CommitTimestamp, cancellation);
        if (result.Error is not { } error)
        {
            return new(request, result.Value!, result.Meta);
        }

        var refused = GeoException.Of(error, result.Meta, requestId);
        if (refused is GeoRequestException)
        {
            // The table may have been dropped and created again with other columns.
            foreach (var table in building.Tables)
            {
                table.Forget();
            }
        }

        throw refused;
    }

    /// <summary>
    /// Begins an open transaction. The caller must dispose it. If it ends because of a conflict or a failure, the caller must begin a new
    /// one; <see cref="RunAsync"/> does this automatically.
    /// </summary>
    /// <exception cref="GeoException">The transaction could not be started.</exception>
    public async Task<GeoTransaction> BeginAsync(OpenOptions? options = null, CancellationToken cancellation = default)
    {
        var begin = (options ?? new()).ToBegin();
        var result = await Client.RunAsync<TransactionBegun>(
            (store, terms, token) => store.BeginTransactionAsync(Name, begin, terms, token), _session, null, null, cancellation);
        return new(Client, _session, Name, RequestLoop.ValueOf(result, null));
    }

    /// <summary>
    /// Runs a function in an open transaction and commits it. If the transaction ends because of a conflict or a failure, the function runs
    /// again in a new one, until <see cref="GeoClientOptions.Timeout"/> has passed. If the function throws an exception, nothing is
    /// written.
    /// </summary>
    /// <param name="work">The function that reads and writes. It may run several times, so it must have no other effects.</param>
    /// <param name="options">The options of the transaction.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="GeoException">The transaction was not committed, or the outcome is unknown.</exception>
    public async Task<TransactionResult> RunAsync(
        Func<GeoTransaction, Task> work, OpenOptions? options = null, CancellationToken cancellation = default)
    {
        var started = Client.Options.Time.GetTimestamp();
        for (var attempts = 1; ; attempts++)
        {
            await using var transaction = await BeginAsync(options, cancellation);
            try
            {
                await work(transaction);
                return await transaction.CommitAsync(cancellation);
            }
            catch (GeoTransactionOverException) when (Client.Options.Time.GetElapsedTime(started) < Client.Options.Timeout)
            {
                await Client.Requests.Policy.PauseAsync(attempts, cancellation);
            }
        }
    }
}
