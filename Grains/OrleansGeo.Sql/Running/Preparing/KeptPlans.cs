using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>Identifies the plans that hold for all values of their parameters. The statements are compared by reference.</summary>
internal readonly record struct PlanKey(
    ImmutableArray<SqlStatement> Statements, string Database, string CallerRegion, SqlType[] Types, bool IsOfConnection, string Path,
    TimeSettings Times)
{
    /// <summary>The class of the parameters for which the plans are best; zero for those that know no values.</summary>
    public long ParameterClass { get; init; }

    /// <inheritdoc cref="StoreCatalog.Transitions"/>
    public TransitionNames? Transitions { get; init; }

    public bool Equals(PlanKey other) =>
        (Statements, Database, CallerRegion, IsOfConnection) == (other.Statements, other.Database, other.CallerRegion, other.IsOfConnection)
        && ParameterClass == other.ParameterClass && Path == other.Path && Times == other.Times && Transitions == other.Transitions
        && Types.AsSpan().SequenceEqual(other.Types);

    public override int GetHashCode() => HashCode.Combine(Statements, Database, CallerRegion, Path, Times.Zone, ParameterClass);
}

/// <summary>
/// The recent plans of a node. A plan holds while the tables that it names, and the samples by which it was chosen, are unchanged. Used on
/// the gateway's thread.
/// </summary>
internal sealed class KeptPlans(KeptSamples samples)
{
    /// <summary>Test builds only: a plan is used although one of its tables has changed.</summary>
    public const string BugKeepsOldPlan = "sql.keeps-old-plan";

    private readonly RecentItems<PlanKey, Entry> _entries = new(KeptScripts.GenerationChars);

    /// <summary>Finds the plan that holds in a view. It is null for statements that must be planned for each request.</summary>
    public bool TryGet(PlanKey key, SystemView view, out PartPlan? plan)
    {
        var holds = _entries.TryGet(key, out var entry) && entry.HoldsIn(view, key.Database) && !IsOutdated(entry);
        plan = holds ? entry.Plan : null;
        return holds;
    }

    /// <summary>Keeps the result of planning in a view.</summary>
    public void Set(PlanKey key, SystemView view, PartPlan? plan, int textLength) =>
        _entries.Set(key, new(plan, view), KeptScripts.WeightOf(textLength) + (plan?.Parts ?? 0));

    /// <summary>Drops the plans whose samples are gone, because they hold values of those.</summary>
    public void DropOutdated() => _entries.RemoveAll(IsOutdated);

    private bool IsOutdated(Entry entry) => entry.Plan is { } plan && !samples.AreCurrent(plan.Samples);

    private sealed class Entry(PartPlan? plan, SystemView planned)
    {
        private readonly ClusterVersion _version = planned.Version;

        // The tables of the last view in which it has held. The reference is weak, so that rarely used plans keep no old catalogs.
        private readonly WeakReference<object> _checked = new(planned.Tables);

        public PartPlan? Plan => plan;

        public bool HoldsIn(SystemView view, string database)
        {
            if (view.Version != _version || plan?.NamedCollations?.SequenceEqual(DatabaseCollations.In(view, database)) == false
                || plan?.HasAsciiCase == !DatabaseCollations.HasAsciiCase(view, database))
            {
                return false;
            }

            if (_checked.TryGetTarget(out var tables) && ReferenceEquals(tables, view.Tables))
            {
                return true;
            }

            if (plan?.NamedTables is not { } named || !(AreUnchanged(named, view, database) || PlantedBug.Is(BugKeepsOldPlan)))
            {
                return false;
            }

            _checked.SetTarget(view.Tables);
            return true;
        }

        private static bool AreUnchanged(IReadOnlyDictionary<string, TableDescriptor?> named, SystemView view, string database) =>
            named.All(one => ReferenceEquals(view.FindTable(new(database, one.Key))?.Info, one.Value));
    }
}
