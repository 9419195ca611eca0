using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Parses and plans for the requests of a node, beside its thread. It keeps the results for short texts, and drops all plans when any table
/// changes.
/// </summary>
internal sealed class Preparer(GatewayServices core, CatalogReader catalog, FixedTimestampReads fixedReads)
{
    /// <summary>Planted bug: the system tables show the node's view as it is.</summary>
    public const string BugTrustsOldView = "sql.system-tables-trust-old-view";

    private const int KeptCharsMax = 4 << 10;
    private const int GenerationSize = 256;

    // Larger parameters are converted beside the node's thread.
    private const long ParameterBytesOnThreadMax = 4 << 10;

    private readonly RecentItems<(string Text, bool IsPart), ImmutableArray<ScriptPart>> _scripts = new(GenerationSize);

    // Null stands for statements that are planned for each request.
    private readonly RecentItems<PlanKey, PartPlan?> _plans = new(GenerationSize);
    private (object? Tables, ClusterVersion Version) _planned;

    /// <summary>True if a text and its parameters are so small that reading them costs less than a change of threads.</summary>
    public static bool IsSmall(SqlText sql) => sql.Text.Length <= KeptCharsMax && HeapSize.Of(sql.Parameters) <= ParameterBytesOnThreadMax;

    /// <summary>Returns the parts of a text, or of one that another node has cut from its own.</summary>
    /// <exception cref="SqlException">The text has a mistake.</exception>
    public async ValueTask<ImmutableArray<ScriptPart>> ParseAsync(string text, bool isPart)
    {
        var isKept = text.Length <= KeptCharsMax;
        if (!isKept || !_scripts.TryGet((text, isPart), out var parts))
        {
            parts = await core.Host.ScanBesideAsync(() => isPart ? Script.ParsePart(text) : Script.Parse(text));
            if (isKept)
            {
                _scripts.Set((text, isPart), parts);
            }
        }

        return parts;
    }

    /// <summary>Returns the plans of a transaction, with its parameters.</summary>
    /// <exception cref="SqlException">A statement or a parameter is wrong.</exception>
    /// <exception cref="StoreFailedException">The database does not exist, or the catalog could not be read.</exception>
    public ValueTask<PreparedPart> PrepareAsync(PartRequest request) =>
        WithCatalogAsync(request, static (preparer, part) => preparer.BindWithDefinitionsAsync(part));

    /// <summary>Returns the types of the parameters and of the result of one statement. It fails like <see cref="PrepareAsync"/>.</summary>
    public ValueTask<SqlDescription> DescribeAsync(PartRequest request) => WithCatalogAsync(
        request, (preparer, part) => new ValueTask<SqlDescription>(core.Host.ScanBesideAsync(preparer.BindingOf(part).Binding.Describe)));

    /// <summary>Returns null if statements can be executed in a database.</summary>
    public async ValueTask<GeoError?> RefusalOfDatabaseAsync(RequestState scope, string database) =>
        database == CatalogSnapshot.DefaultDatabase ? null : (await catalog.DatabaseAsync(scope, database)).Error;

    private async ValueTask<T> WithCatalogAsync<T>(PartRequest request, Func<Preparer, PartRequest, ValueTask<T>> bind)
    {
        if (await RefusalOfDatabaseAsync(request.Scope, request.Whole.Database) is { } missing)
        {
            throw new StoreFailedException(missing);
        }

        var known = core.View;
        try
        {
            return await bind(this, request);
        }
        catch (SqlException unknown) when (!FixedTimestampReads.IsLocalOnly(request.Whole.Bound)
            && unknown.State is SqlStates.UndefinedTable or SqlStates.UndefinedColumn or SqlStates.InvalidColumnReference)
        {
            // Other nodes may know a table, a column or a unique index already.
            if (await core.RefreshSystemAsync(request.Scope) is { } late)
            {
                throw new StoreFailedException(late);
            }

            if (ReferenceEquals(known.Tables, core.View.Tables))
            {
                throw;
            }

            return await bind(this, request);
        }
    }

    // A read of the past may use fewer indexes, and EXPLAIN shows the values.
    private static bool MayKeepPlan(PartRequest request) => request.Whole is
    {
        Bound: ReadBound.StrongRead or ReadBound.Bounded, Sql: { Text.Length: <= KeptCharsMax, Parameters.Length: <= KeptCharsMax },
    } && request.Part.Queries.All(static statement => statement is QueryStatement { AsOfSystemTime: null });

    // No range checks the schema version for a system table, so the node must first learn of all changes that have returned.
    private async ValueTask<PreparedPart> BindWithDefinitionsAsync(PartRequest request)
    {
        var known = core.View;
        var prepared = await BindAsync(request);
        if (!prepared.Plan.ReadsDefinitions || FixedTimestampReads.IsLocalOnly(prepared.Bound) || PlantedBug.Is(BugTrustsOldView))
        {
            return prepared;
        }

        return await core.RefreshSystemAsync(request.Scope) is { } late ? throw new StoreFailedException(late)
            : ReferenceEquals(known.Tables, core.View.Tables) && ReferenceEquals(known.Databases, core.View.Databases) ? prepared
            : await BindAsync(request);
    }

    private (PartBinding Binding, NodeFacts Node) BindingOf(PartRequest request)
    {
        var (scope, whole, part, _) = request;
        var called = (scope.ForwardedAs is null && whole.Sql.Connection is null ? null : whole.Sql.GatewayRegion) ?? core.Host.Self.Region;
        var node = new NodeFacts(
            core.View, core.Host.WallTime, core.Host.Prng.Fork(0), [.. core.RandomId(), .. core.Host.TokenSecret.Span], called,
            scope.Region ?? called)
        {
            IsInBlock = request.IsInBlock,
        };
        return (new(whole, part, node), node);
    }

    private async ValueTask<PreparedPart> BindAsync(PartRequest request)
    {
        var ((_, whole, part, _), (binding, node)) = (request, BindingOf(request));
        if (!MayKeepPlan(request))
        {
            return await BindAloneAsync(request, binding);
        }

        var types = string.Create(binding.ParameterTypes.Length, binding.ParameterTypes, static (text, all) =>
        {
            for (var i = 0; i < text.Length; i++)
            {
                text[i] = (char)TypeNames.Oid(all[i]);
            }
        });
        var key = new PlanKey(part.Statements, whole.Database, node.CallerRegion, types, IsOfConnection: whole.Sql.Connection is not null);
        var plans = PlansFor(node.View);
        if (plans.TryGet(key, out var plan))
        {
            var isCheap = IsSmall(whole.Sql) && plan?.Casts!.AreCheap(whole.Sql.Parameters) == true
                && StatementParameters.AreCheap(whole.Sql, binding.ParameterTypes);
            return (isCheap ? binding.TryUse(plan!) : null) ?? await core.Host.ScanBesideAsync(Use);
        }

        var prepared = await core.Host.ScanBesideAsync(() =>
        {
            plan = binding.TryBindForAll();
            return Use();
        });
        if (ReferenceEquals(node.View.Tables, core.View.Tables) && node.View.Version == core.View.Version)
        {
            PlansFor(node.View).Set(key, plan);
        }

        return prepared;

        PreparedPart Use() => (plan is null ? null : binding.TryUse(plan)) ?? binding.Bind();
    }

    private async Task<PreparedPart> BindAloneAsync(PartRequest request, PartBinding binding)
    {
        PastDefinitions? past = null;
        while (true)
        {
            try
            {
                return await core.Host.ScanBesideAsync(() => binding.Bind(past));
            }
            catch (PastDefinitionNeededException needed)
            {
                past ??= Pin(request.Scope, needed.Bound);
                request.Scope.SetSubject(needed.Table);
                var (then, error) = await new PastCatalog(core, fixedReads).FindAsync(
                    request.Scope, new(request.Whole.Database, needed.Name), needed.Table, (ReadBound.At)past.Bound);
                past.Add(needed.Name, then ?? throw new StoreFailedException(error!));
            }
        }
    }

    // The definitions and the rows must be of one moment, so an exact staleness gets its timestamp now.
    private PastDefinitions Pin(RequestState scope, ReadBound bound)
    {
        var (pin, error) = fixedReads.Named(bound, scope);
        return error is null ? new(new ReadBound.At(pin.At, pin.LocalOnly), pin.At) : throw new StoreFailedException(error);
    }

    private RecentItems<PlanKey, PartPlan?> PlansFor(SystemView view)
    {
        if (!ReferenceEquals(_planned.Tables, view.Tables) || _planned.Version != view.Version)
        {
            _plans.Clear();
            _planned = (view.Tables, view.Version);
        }

        return _plans;
    }

    // The statements are compared by reference. The types are one character for each parameter.
    private readonly record struct PlanKey(
        ImmutableArray<SqlStatement> Statements, string Database, string CallerRegion, string Types, bool IsOfConnection);
}
