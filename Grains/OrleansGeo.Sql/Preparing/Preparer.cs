using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

/// <summary>
/// Parses and plans for the requests of a node, beside its thread. It keeps the results for short texts, and drops all plans when any table
/// changes.
/// </summary>
internal sealed class Preparer(GatewayServices core, CatalogReader catalog)
{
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
    public async ValueTask<PreparedPart> PrepareAsync(PartRequest request)
    {
        if (await catalog.DatabaseAsync(request.Scope, request.Whole.Database) is (_, { } missing))
        {
            throw new StoreFailedException(missing);
        }

        var known = core.View;
        try
        {
            return await BindAsync(request);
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

            return await BindAsync(request);
        }
    }

    // A read of the past may use fewer indexes, and EXPLAIN shows the values.
    private static bool MayKeepPlan(PartRequest request) => request.Whole is
    {
        Bound: ReadBound.StrongRead or ReadBound.Bounded, Sql: { Text.Length: <= KeptCharsMax, Parameters.Length: <= KeptCharsMax },
    } && request.Part.Queries.All(static statement => statement is QueryStatement { AsOfSystemTime: null });

    private async ValueTask<PreparedPart> BindAsync(PartRequest request)
    {
        var (scope, whole, part, _) = request;
        var called = (scope.ForwardedAs is null ? null : whole.Sql.GatewayRegion) ?? core.Host.Self.Region;
        var node = new NodeFacts(
            core.View, core.Host.WallTime, core.Host.Prng.Fork(0), [.. core.RandomId(), .. core.Host.TokenSecret.Span], called,
            scope.Region ?? called);
        var binding = new PartBinding(whole, part, node);
        if (!MayKeepPlan(request))
        {
            return await core.Host.ScanBesideAsync(binding.Bind);
        }

        var types = string.Create(binding.ParameterTypes.Length, binding.ParameterTypes, static (text, all) =>
        {
            for (var i = 0; i < text.Length; i++)
            {
                text[i] = (char)all[i].Kind;
            }
        });
        var key = new PlanKey(part.Statements, whole.Database, node.CallerRegion, types);
        var plans = PlansFor(node.View);
        if (plans.TryGet(key, out var plan))
        {
            return (IsSmall(whole.Sql) && plan?.Casts!.AreCheap(whole.Sql.Parameters) == true ? binding.TryUse(plan) : null)
                ?? await core.Host.ScanBesideAsync(Use);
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
    private readonly record struct PlanKey(ImmutableArray<SqlStatement> Statements, string Database, string CallerRegion, string Types);
}
