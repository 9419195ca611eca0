using System.Runtime.InteropServices;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>Binds and plans for the requests of a node, beside its thread, unless it has a plan that holds.</summary>
internal sealed class Preparer(
    GatewayServices core, PlanningThreads threads, KeptScripts scripts, KeptSamples samples, CatalogReader catalog,
    FixedTimestampReads fixedReads)
{
    /// <summary>Planted bug: the system tables show the node's view as it is.</summary>
    public const string BugTrustsOldView = "sql.system-tables-trust-old-view";

    /// <summary>Planted bug: a table is missing although the rows of the transaction that creates it have committed.</summary>
    public const string BugIgnoresAnnouncement = "drafts.names-ignore-announcement";

    /// <summary>Planted bug: one kept plan serves all values of its parameters.</summary>
    public const string BugIgnoresParameters = "statistics.ignores-parameters";

    private const int KeptParametersMax = 4 << 10;
    private const int RandomBytes = 16;

    private readonly KeptPlans _plans = new(samples);
    private readonly RowIds _rowIds = new();

    /// <summary>Returns the plans of a transaction, with its parameters.</summary>
    /// <exception cref="SqlException">A statement or a parameter is wrong.</exception>
    /// <exception cref="StoreFailedException">The database does not exist, or the catalog could not be read.</exception>
    public ValueTask<PreparedPart> PrepareAsync(PartRequest request) =>
        WithCatalogAsync(request, static (preparer, part) => preparer.BindWithDefinitionsAsync(part));

    /// <summary>Returns the types of the parameters and of the result of one statement. It fails like <see cref="PrepareAsync"/>.</summary>
    public ValueTask<SqlDescription> DescribeAsync(PartRequest request) => WithCatalogAsync(
        request, (preparer, part) => new ValueTask<SqlDescription>(RunBesideAsync(part, preparer.BindingOf(part).Describe)));

    /// <summary>Returns the needs of a statement by the catalog that this node has now; null if it cannot bind the statement.</summary>
    public async ValueTask<StatementNeeds?> TryFindNeedsAsync(PartRequest request)
    {
        try
        {
            return (await BindAsync(request)).Plan.Needs;
        }
        catch (Exception failure) when (failure is SqlException or StoreFailedException)
        {
            return null;
        }
    }

    /// <summary>Returns the timestamp that a statement gives to its whole block. It fails like <see cref="PrepareAsync"/>.</summary>
    public async Task<HlcTimestamp> FindSystemTimeAsync(PartRequest request, SqlStatement statement)
    {
        var binding = BindingOf(request);
        var bound = await RunBesideAsync(request, () => binding.BoundOf(statement));

        // It depends on the ranges that are read, and those of later statements are not known.
        if (bound is ReadBound.Bounded)
        {
            throw SqlException.Unsupported("with_max_staleness for a block", SystemTimeClause.Of(statement)!.Offset);
        }

        return ((ReadBound.At)Pin(request.Scope, bound).Bound).Timestamp;
    }

    /// <inheritdoc cref="PartBinding.ValuesOf"/>
    public async Task<ImmutableArray<Datum>> ValuesOfAsync(PartRequest request, SessionStatement.Execute execute, ImmutableArray<int> oids)
    {
        var binding = BindingOf(request);
        return await RunBesideAsync(request, () => binding.ValuesOf(execute, oids));
    }

    /// <summary>Returns no error if statements can be executed in a database. The default one needs no record.</summary>
    public ValueTask<(DatabaseRecord? Database, GeoError? Error)> FindDatabaseAsync(RequestState scope, string database) =>
        database == CatalogSnapshot.DefaultDatabase
            ? new((core.View.Databases.GetValueOrDefault(database), null))
            : catalog.DatabaseAsync(scope, database);

    // Describe and the steps of a batch that execute nothing have only the deadline of their request.
    private Task<T> RunBesideAsync<T>(PartRequest request, Func<T> work) => threads.RunAsync(
        request.Scope, work, SessionSettings.StatementTimeoutOf(request.Settings), request.Part.Length);

    private async ValueTask<T> WithCatalogAsync<T>(PartRequest request, Func<Preparer, PartRequest, ValueTask<T>> bind)
    {
        SqlErrors.ThrowIf((await FindDatabaseAsync(request.Scope, request.Whole.Database)).Error);
        if (MayMissHidingTable(request))
        {
            SqlErrors.ThrowIf(await TableWait.AwaitPublicationAsync(core, request.Scope, request.Whole.Database));
        }

        var known = core.View;
        try
        {
            return await bind(this, request);
        }
        catch (SqlException unknown) when (!FixedTimestampReads.IsLocalOnly(request.Whole.Bound) && MayBeOutdated(unknown, request))
        {
            await RefreshAsync(request);

            if (ReferenceEquals(known.Tables, core.View.Tables) && ReferenceEquals(known.Databases, core.View.Databases))
            {
                throw;
            }

            return await bind(this, request);
        }
    }

    // Other nodes may know a table, a column, a unique index, a type or a label already.
    private bool MayBeOutdated(SqlException error, PartRequest request) =>
        error.State is SqlStates.UndefinedTable or SqlStates.UndefinedColumn or SqlStates.InvalidColumnReference
            or SqlStates.UndefinedFunction or SqlStates.UndefinedSchema or SqlStates.WrongObjectState or SqlStates.UndefinedObject
        || (error.State == SqlStates.InvalidTextRepresentation && TypeRecords.AnyIn(core.View, request.Whole.Database));

    // A table that is committed and not yet published may hide one that is later on the path.
    private bool MayMissHidingTable(PartRequest request) =>
        core.View.AnnouncedDraftIn(request.Whole.Database) is not null && !FixedTimestampReads.IsLocalOnly(request.Whole.Bound)
        && SessionSettings.PathOf(request.Whole.Sql.Connection, DatabaseSchemas.In(core.View, request.Whole.Database)).Listed.Length > 1;

    // A read of the past may use fewer indexes, and EXPLAIN shows the values.
    private static bool MayKeepPlan(PartRequest request) => request.Whole is
    {
        Bound: ReadBound.StrongRead or ReadBound.Bounded,
        Sql: { Text.Length: <= KeptScripts.CharsMax, Parameters.Length: <= KeptParametersMax },
    } && request is { Scope.Schema.Draft: null, IndexedAt: null }
        && request.Part.Statements.All(static one => one is not ExplainStatement && SystemTimeClause.Of(one) is null);

    // No range checks the schema version for a system table, so the node must first learn of all changes that have returned.
    private async ValueTask<PreparedPart> BindWithDefinitionsAsync(PartRequest request)
    {
        var known = core.View;
        var prepared = await BindAsync(request);
        if (!prepared.Plan.Samples.IsEmpty && !RunsElsewhere(request, prepared))
        {
            prepared = await ImproveAsync(request, prepared);
        }

        if (!prepared.Plan.ReadsDefinitions || FixedTimestampReads.IsLocalOnly(prepared.Bound) || PlantedBug.Is(BugTrustsOldView))
        {
            return prepared;
        }

        await RefreshAsync(request);
        if (ReferenceEquals(known.Tables, core.View.Tables) && ReferenceEquals(known.Databases, core.View.Databases))
        {
            return prepared;
        }

        return await BindAsync(request);
    }

    private bool RunsElsewhere(PartRequest request, PreparedPart prepared) =>
        request is { Scope.ForwardedAs: null, Block: BlockKind.None, Part.Inner: null }
        && prepared is { Bound: ReadBound.StrongRead, Plan.ReadsRows: true } && core.Homes.OfTables(prepared.Plan.Tables) is not null;

    // Only planning shows which statistics are needed, so the first statement on a table is planned twice.
    private async ValueTask<PreparedPart> ImproveAsync(PartRequest request, PreparedPart prepared)
    {
        await samples.RefreshAsync(request.Scope, prepared.Plan.Samples);
        if (!samples.AreCurrent(prepared.Plan.Samples))
        {
            prepared = await BindAsync(request);
        }

        if (prepared.Plan is not { Casts: not null, Probes: { } probes } || PlantedBug.Is(BugIgnoresParameters))
        {
            return prepared;
        }

        // After a change of a table, the parameters may have other casts.
        var binding = BindingOf(request);
        if (!_plans.TryGet(binding.Key, binding.View, out var general) || !ReferenceEquals(general, prepared.Plan))
        {
            return prepared;
        }

        var key = binding.Key with { ParameterClass = probes.ClassOf(prepared.Context) };
        if (!_plans.TryGet(key, binding.View, out var plan))
        {
            plan = await RunBesideAsync(request, () => binding.TryBindForAll(prepared.Context.Parameters));
            Keep(request, key, binding, plan);
        }

        return plan is null ? prepared : new(plan, prepared.Context, prepared.Bound);
    }

    private void Keep(PartRequest request, PlanKey key, PartBinding binding, PartPlan? plan)
    {
        samples.Swept ??= _plans.DropOutdated;
        _plans.Set(key, binding.View, plan, request.Part.Statements.Sum(static one => one.Length));
    }

    private async Task RefreshAsync(PartRequest request)
    {
        var (scope, database) = (request.Scope, request.Whole.Database);
        SqlErrors.ThrowIf(await core.RefreshSystemAsync(scope));
        if (!PlantedBug.Is(BugIgnoresAnnouncement))
        {
            SqlErrors.ThrowIf(await TableWait.AwaitPublicationAsync(core, scope, database));
        }
    }

    private PartBinding BindingOf(PartRequest request)
    {
        var (scope, whole, part, _) = request;
        TemporarySchema.CheckKept(scope, whole.Database, whole.Sql.Connection);
        scope.Whole.Names.OfAttempt ??= core.View.Tables;
        var (called, now) = (whole.Sql.GatewayRegion ?? core.Host.Self.Region, core.Defaults.Clock.Read());
        var node = new NodeFacts(scope.View, now, core.Host.Prng.Fork(0), DrawUuidSecret(), called, scope.Options.Region ?? called)
        {
            Clock = core.Host.Time,
            Region = core.Host.Self.Region,
            Samples = samples.Current,
            RowIds = (_rowIds, HlcTimestamp.Later(core.Host.Clock, scope.Whole.Session), core.Host.Self.Id),
            Block = request.Block,
            BlockBegan = request.Now,
            StatementBegan = request.StatementBegan,
            IndexedAt = request.IndexedAt,
            Settings = request.Settings,
            SignedIn = scope.Options.SignedIn,
        };
        return new(whole, part, node);
    }

    private ImmutableArray<byte> DrawUuidSecret()
    {
        var secret = new byte[RandomBytes + core.Host.TokenSecret.Length];
        core.Host.Prng.Fill(secret.AsSpan(..RandomBytes));
        core.Host.TokenSecret.CopyTo(secret.AsMemory(RandomBytes));
        return ImmutableCollectionsMarshal.AsImmutableArray(secret);
    }

    private async ValueTask<PreparedPart> BindAsync(PartRequest request)
    {
        var (sql, isTemplate) = (request.Whole.Sql, request.Part.Template is not null);
        if (MayKeepPlan(request) && !(isTemplate && !sql.Parameters.IsEmpty))
        {
            var binding = BindingOf(request);
            var isKnown = _plans.TryGet(binding.Key, binding.View, out var plan);
            var prepared = plan is null ? null : binding.TryUse(plan, onlyIfCheap: true);
            var needsLiterals = isTemplate && isKnown && plan is null;
            if (!needsLiterals && (prepared ?? await BindBesideAsync(request, binding, isKnown, plan)) is { } bound)
            {
                return bound;
            }
        }

        // The literals may give a better plan, and a mistake has its position only in the original text.
        if (isTemplate)
        {
            return await BindAsync(request with { Part = await WithLiteralsAsync(request) });
        }

        return await BindAloneAsync(request, BindingOf(request));
    }

    private async ValueTask<ScriptPart> WithLiteralsAsync(PartRequest request)
    {
        var isPart = request.Whole.Sql.Connection is not null || request.Scope.ForwardedAs is not null;
        return (await scripts.ParseWithLiteralsAsync(request.Scope, request.Whole.Sql.Text, isPart))[0];
    }

    // Returns null only for a template.
    private async ValueTask<PreparedPart?> BindBesideAsync(PartRequest request, PartBinding binding, bool isKnown, PartPlan? plan)
    {
        var isTried = isKnown;
        var prepared = await RunBesideAsync(request, () =>
        {
            // After a restart, the first half may be done.
            (plan, isTried) = (isTried ? plan : binding.TryBindForAll(), true);
            return (plan is null ? null : binding.TryUse(plan)) ?? (request.Part.Template is null ? binding.Bind() : null);
        });
        if (!isKnown)
        {
            Keep(request, binding.Key, binding, plan);
            scripts.KeepLiterals(request.Part, binding.NeededByIndexes);
        }

        return prepared;
    }

    private async Task<PreparedPart> BindAloneAsync(PartRequest request, PartBinding binding)
    {
        PastDefinitions? past = null;
        while (true)
        {
            try
            {
                return await RunBesideAsync(request, () => binding.Bind(past));
            }
            catch (PastDefinitionNeededException needed)
            {
                past ??= Pin(request.Scope, needed.Bound);
                request.Scope.Whole.SetSubject(needed.Table.Info);
                var (table, error) = catalog.AsOf(request.Scope, needed.Table, ((ReadBound.At)past.Bound).Timestamp);
                if (table is null)
                {
                    throw new StoreFailedException(error!);
                }

                (var then, error) = await new PastCatalog(core, fixedReads).FindAsync(
                    request.Scope, new(request.Whole.Database, needed.Name), table.Info, (ReadBound.At)past.Bound);
                past.Add(needed.Name, needed.Table, table, then ?? throw new StoreFailedException(error!));
            }
        }
    }

    // The definitions and the rows must be of one moment, so an exact staleness gets its timestamp now.
    private PastDefinitions Pin(RequestState scope, ReadBound bound)
    {
        var (pin, error) = fixedReads.Named(bound, scope);
        SqlErrors.ThrowIf(error);
        return new(new ReadBound.At(pin.At, pin.LocalOnly), pin.At);
    }
}
