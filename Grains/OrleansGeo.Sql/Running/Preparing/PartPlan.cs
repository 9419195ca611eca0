using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>The statements of a transaction, bound and planned. It is created beside the gateway's thread, and never changes.</summary>
internal sealed class PartPlan
{
    /// <summary>Binds and plans.</summary>
    /// <exception cref="SqlException">A statement is wrong.</exception>
    public PartPlan(ScriptPart part, StoreFacts facts, SqlType[] parameterTypes, EvaluationContext context, BlockKind block)
    {
        var catalog = facts.Catalog;
        var isTransaction = block != BlockKind.None || part is not { FirstWritten: null, Inner: null };
        var options = new QueryOptions
        {
            Facts = facts,
            Values = facts.Values,
            DescribeScan = scan => ScanRegions.Describe(scan, context),
            PushesDown = block != BlockKind.Optimistic,
            TakesFragments = (scan, writesOrLocks) => PastDefinitions.DroppedIn(scan) is null && StoreFragments.AreTakenBy(scan)
                && (!(isTransaction || writesOrLocks) || StoreFragments.AreSentInTransaction(scan)),
        };
        Queries = [.. part.Queries.Select(statement => new PreparedQuery(statement, catalog, parameterTypes, context, options))];
        (Casts, CallerRegion, DatabaseRegions) = (context.ParameterCasts, catalog.CallerRegion, catalog.Regions);
        (var triggered, TriggersPrecedeRows, ActionsFireTriggers) = ReachedTriggers.FunctionsOf(Queries, catalog);
        var called = Queries.SelectMany(static query => query.Routines).Select(static call => call.Routine);
        (Routines, FiresTriggers) = (CalledRoutines.Of(called.Concat(triggered), catalog), triggered.Count > 0);
        Fences = Routines is null ? null : RoutineFences.Of(called, catalog);
        Needs = Queries.Aggregate(CodeNeeds.Of(called, Routines, catalog), static (all, query) => all | query.Needs);
        Tables = [.. TablesOf(Queries).UnionBy(Routines?.Tables ?? [], static table => table.Id)];
        (UsedTables, Parents) = (PlanTables.Of(catalog.View, Queries), PlanParents.Of(catalog.View, Queries, Tables));
        Results = [.. Queries.Select(static query => ResultShape.Of(query))];
        FirstWritten = part.FirstWritten is { } first ? StoreCatalog.InfoOf(TableResolution.FindWritten(first, catalog))
            : Queries.FirstOrDefault(static query => query.SetsSequences) is { } setting ? StoreCatalog.InfoOf(setting.SequenceTables[0])
            : Routines?.AnchorFor(facts.IsOfConnection);
        ReadsRows = !Tables.IsEmpty && !part.Queries.All(static one => one is ExplainStatement { Analyze: false });
        ReadsAtMostOnce = !CallsUseRows
            && Queries.Where(static query => !query.Tables.IsEmpty).ToArray() is [] or [{ ReadsAtMostOnce: true }];
        UsesSequences = Queries.Any(static query => query.UsesSequences);
        ChangesSequences = Queries.Any(static query => query.ChangesSequences);
        SetsSequences = Queries.Any(static query => query.SetsSequences);
        LocksRows = Queries.Any(static query => query.LocksRows);
        InsertsByMerge = Queries.Any(static query => query.InsertsByMerge);
        Truncated = TablesOf(Queries.Where(static query => query.Truncates));
        FilledAt = Tables.IsEmpty ? HlcTimestamp.Zero : Tables.Max(static table => table.FilledAt);
        NeedsPresent = FirstWritten is not null || UsesSequences || LocksRows || CallsUseRows;
        ReadsDefinitions = Queries.Any(static query => query.ReadsDefinitions)
            || StoredViews.NeedPresentCatalog(catalog, Queries, Routines);
        IsLight = !ReadsDefinitions && !FiresTriggers && PlanWeight.AreLight(Queries);
        BeginsOnNode = IsLight || (!ReadsDefinitions && PlanWeight.AreProbablyShort(Queries));
        IsBlindUpdate = IsLight && BlindUpdate.Fits(Queries)
            && !Tables.Any(table => RowLayout.Of(table).Constraints.DependOn(context.Times));
        IsLookup = IsLight && Casts is not null && Tables is [{ Spec.Locality: not TableLocality.RegionalByRow }]
            && Routines is null && LookupShape.Fits(Queries);
        IsOfTemplate = part.Template is not null;
        LocksFirst = IsLight && !IsBlindUpdate && Queries is [{ Command: "UPDATE" }]
            && Tables is [{ Spec.Locality: TableLocality.Regional }];
        UpdatesOneRow = IsLight && PipelinedWrites.UpdateOneRow(Queries);
        ShowsOnlyCount = (UpdatesOneRow || (IsLight && PipelinedWrites.InsertValues(Queries))) && !Queries[0].ReturnsRows;
        NamedTables = ReadsDefinitions || !Truncated.IsEmpty || catalog.MissesSequence ? null : catalog.Named;
        (NamedCollations, HasAsciiCase) = (catalog.NamedCollations, catalog.HasAsciiCase);
        HasRegionalTable = Tables.Any(static table => table.Spec.Locality is TableLocality.Regional);
        Samples = facts.Used;
        Probes = Samples.IsEmpty || facts.Values.Probes.IsEmpty ? null : facts.Values.Probes;
        Parts = Casts is null ? 0 : PlanWeight.PartsOf(Queries);
    }

    public ImmutableArray<PreparedQuery> Queries { get; }

    /// <summary>What the statements need from their session, and what their routines and triggers are predicted to need.</summary>
    public StatementNeeds Needs { get; }

    /// <summary>The columns of each query.</summary>
    public ImmutableArray<ResultShape> Results { get; }

    /// <summary>Null if the plans hold only for the parameters with which they were bound.</summary>
    public ParameterCasts? Casts { get; }

    /// <summary>The statistics by which they were chosen. It is empty if there was no choice.</summary>
    public ImmutableArray<SampleUse> Samples { get; }

    /// <summary>Null unless other plans may be better for some values of the parameters.</summary>
    public ParameterProbes? Probes { get; }

    /// <summary>The region of new rows that name none.</summary>
    public string CallerRegion { get; }

    public ImmutableArray<string> DatabaseRegions { get; }

    public ImmutableArray<TableDescriptor> Tables { get; }

    public UsedTables UsedTables { get; }

    public PlanParents Parents { get; }

    /// <summary>Null unless the statements call routines. <see cref="Tables"/> has their tables too.</summary>
    public CalledRoutines? Routines { get; }

    /// <summary>The fences of the routines that the statements name themselves; null if <see cref="Routines"/> is.</summary>
    public Dictionary<SqlRoutine, RoutineFences>? Fences { get; }

    /// <summary>True if some of these routines are those of triggers.</summary>
    public bool FiresTriggers { get; }

    /// <summary>False if one of the triggers is not BEFORE a row.</summary>
    public bool TriggersPrecedeRows { get; }

    /// <summary>True if a foreign key fires one of the triggers.</summary>
    public bool ActionsFireTriggers { get; }

    /// <summary>True if these routines are predicted to use tables.</summary>
    public bool CallsUseRows => Routines is { UsesRows: true };

    /// <summary>See <see cref="ScriptPart.FirstWritten"/>. For statements that only set sequences, the table of the first.</summary>
    public TableDescriptor? FirstWritten { get; }

    /// <summary>The names that the plans have looked up, each with its table or null. Null if they depend on other tables too.</summary>
    public IReadOnlyDictionary<string, TableDescriptor?>? NamedTables { get; }

    /// <inheritdoc cref="StoreCatalog.NamedCollations"/>
    public ImmutableArray<CollationSpec>? NamedCollations { get; }

    /// <summary>That of its database, which may be dropped and created again.</summary>
    public bool HasAsciiCase { get; }

    /// <summary>True if one of its tables has a home region.</summary>
    public bool HasRegionalTable { get; }

    /// <summary>See <see cref="PlanWeight.PartsOf(IEnumerable{PreparedQuery})"/>. Zero for plans that cannot be kept.</summary>
    public int Parts { get; }

    public bool ReadsRows { get; }

    /// <summary>True if all statements together open at most one cursor.</summary>
    public bool ReadsAtMostOnce { get; }

    public bool UsesSequences { get; }

    /// <summary>False if the statements only read the state of their sequences.</summary>
    public bool ChangesSequences { get; }

    /// <summary>True if a statement calls setval.</summary>
    public bool SetsSequences { get; }

    /// <summary>True if a statement has FOR UPDATE or FOR SHARE.</summary>
    public bool LocksRows { get; }

    /// <inheritdoc cref="PreparedQuery.InsertsByMerge"/>
    public bool InsertsByMerge { get; }

    public ImmutableArray<TableDescriptor> Truncated { get; }

    /// <summary>The latest <see cref="TableDescriptor.FilledAt"/> of its tables.</summary>
    public HlcTimestamp FilledAt { get; }

    /// <summary>False if the statements can run on an older snapshot than their transaction would read.</summary>
    public bool NeedsPresent { get; }

    /// <summary>See <see cref="PreparedQuery.ReadsDefinitions"/>.</summary>
    public bool ReadsDefinitions { get; }

    /// <summary>See <see cref="PlanWeight.AreLight"/>.</summary>
    public bool IsLight { get; }

    /// <summary>True if it is light, or <see cref="PlanWeight.AreProbablyShort"/>.</summary>
    public bool BeginsOnNode { get; }

    /// <summary>
    /// True for an update that reads one row in its home region. Its read also locks the row, in the same call. Without the lock,
    /// concurrent updates would all read the same version, and all but one would begin again.
    /// </summary>
    public bool LocksFirst { get; }

    /// <inheritdoc cref="PipelinedWrites.UpdateOneRow"/>
    public bool UpdatesOneRow { get; }

    /// <summary>True for such an update, or an insert of values, without RETURNING. It need not wait for a followed commit.</summary>
    public bool ShowsOnlyCount { get; }

    /// <summary>See <see cref="LookupShape"/>. It holds for all values of the parameters.</summary>
    public bool IsLookup { get; }

    /// <summary>True if it takes the literals of its text as parameters.</summary>
    public bool IsOfTemplate { get; }

    /// <summary>See <see cref="BlindUpdate"/>.</summary>
    public bool IsBlindUpdate { get; }

    /// <summary>True if its only statement is SET CONSTRAINTS, which may read the tables of the deferred checks.</summary>
    public bool SetsConstraints => Queries is [{ ConstraintModes: not null }];

    public static ImmutableArray<TableDescriptor> TablesOf(IEnumerable<PreparedQuery> queries) =>
        [.. queries.SelectMany(static query => query.Tables).Select(StoreCatalog.InfoOf).DistinctBy(static table => table.Id)];
}
