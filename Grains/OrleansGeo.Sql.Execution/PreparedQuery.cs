using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Explaining;
using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Execution;

internal sealed record QueryOptions
{
    public QueryLimits Limits { get; init; } = new();

    /// <summary>Whether the optimiser runs. Tests turn it off to get a second opinion.</summary>
    public bool Optimizes { get; init; } = true;

    /// <summary>Whether reads carry fragments. Tests turn it off to get a second opinion.</summary>
    public bool PushesDown { get; init; } = true;

    /// <summary>Tells if the replicas of a scan can evaluate a fragment. It also learns if the statement writes or locks rows.</summary>
    public Func<ScanNode, bool, bool> TakesFragments { get; init; } = static (_, _) => true;

    public IPlanFacts Facts { get; init; } = new NoPlanFacts();

    /// <summary>The values for estimates. If it is null, they know neither parameters nor the time.</summary>
    public KnownValues? Values { get; init; }

    /// <summary>Returns a line that EXPLAIN adds to the read of a table, such as its regions, or null.</summary>
    public Func<ScanNode, string?>? DescribeScan { get; init; }
}

/// <summary>A query, write or EXPLAIN that is bound and planned. See <see cref="ParameterCasts"/> for its parameters.</summary>
internal sealed class PreparedQuery
{
    private readonly Func<ScanNode, string?>? _describeScan;
    private readonly ExplainStatement? _explain;
    private readonly Explanation? _explanation;
    private readonly QuerySyntax _syntax;
    private readonly Dictionary<PlanNode, PushedWork>? _pushed;
    private readonly CompiledPlans _compiled;
    private readonly SettingsUsed? _settings;
    private EvaluationContext _context;

    /// <summary>Binds and plans a statement. It reads no rows.</summary>
    /// <exception cref="SqlException">The statement is wrong, unsupported or too complex.</exception>
    public PreparedQuery(
        SqlStatement statement, ISqlCatalog catalog, IReadOnlyList<SqlType> parameterTypes, EvaluationContext context, QueryOptions options)
    {
        // A kept plan must not hold the options, because they lead to all samples of its node.
        (_context, _explain) = (context, statement as ExplainStatement);
        _describeScan = _explain is null ? null : options.DescribeScan;
        var query = _explain?.Statement ?? (QueryStatement)statement;
        var bound = Binder.Bind(query, catalog, parameterTypes, context);
        var nodes = bound.Root.Descendants().ToList();
        var written = nodes.OfType<WriteNode>().Select(write => write.Table).DistinctBy(table => table.Name).ToList();
        var read = nodes.OfType<ScanNode>().Select(scan => scan.Table);
        Tables = [.. read.Concat(written).Concat(bound.SequenceTables).DistinctBy(table => table.Name)];
        (_syntax, WrittenTables) = (query.Query, Executes ? [.. written] : []);
        (UsesSequences, LocksRows) = (Executes && !bound.SequenceTables.IsEmpty, Executes && bound.LocksRows);
        (SetsSequences, SequenceTables) = (Executes && bound.SetsSequences, bound.SequenceTables);
        ReadsChangedValue = bound.ReadsChangedValue;
        Columns = _explain is null ? bound.Columns : [new(0, _explain.Options.IsJson ? SqlType.Json : SqlType.Text, "QUERY PLAN")];
        (Sources, ChangesSequences) = (_explain is null ? bound.Sources : [null], Executes && bound.ChangesSequences);
        (Routines, ViewWrites) = Executes ? (bound.Routines, bound.ViewWrites) : ([], []);
        InsertsByMerge = Executes && MergeNode.Expand(nodes).Any(static node => node is InsertNode { IsOfMerge: true });
        MayWait = nodes.Any(static node => node.Expressions().Any(static one => one.Contains(IsWait)));
        Needs = Executes ? PlanNeeds.Of(nodes) : StatementNeeds.None;
        _settings = query.Cursor is null && Needs == StatementNeeds.None && Routines.IsEmpty ? null : SettingsUsed.By(nodes);
        IsOneCall = _settings is not null && _syntax is { Procedure: not null } or SelectSyntax { From: null, Items.Length: 1 }
            && WaitsOnlyLast(nodes);
        Copy = query.Copy is not { } copy ? null
            : copy.IsFrom ? nodes.OfType<CopyNode>().Single().Layout : CopyBinder.LayoutOf(copy, Columns);
        var values = options.Values ?? new(new() { Times = context.Times }, ParameterKnowledge.None);
        Plan = options.Optimizes ? Optimizer.Optimize(bound, context.Times, options.Facts, values) : Optimizer.AddResultProjection(bound);
        _explanation = _explain is null ? null : new(Plan, _explain.Options, new(Plan, options.Facts, values));
        WritesOnce = ViewWrites.IsEmpty && (_syntax, nodes.OfType<WriteNode>().ToList())
            is (InsertSyntax, [InsertNode { Arbiters.IsEmpty: true }])
                or (UpdateSyntax { From: null } or DeleteSyntax { Using: null }, [_]);
        WriteCount = query.Writes.Length;
        ReadsDefinitions = bound.ReadsDefinitions || (nodes.Exists(node => node is SystemScanNode)
            && SystemTable.NeedDefinitions([.. Plan.Descendants().OfType<SystemScanNode>().Select(scan => scan.Table)]));
        _pushed = options is { Optimizes: true, PushesDown: true }
            ? Pushdown.Find(Plan, context.Times, scan => options.TakesFragments(scan, written.Count > 0 || bound.LocksRows))
            : null;
        _compiled = new(ReturnsRows ? Plan : WithoutProjections(Plan), _pushed, options.Limits);
    }

    /// <summary>The names and types of the result. A write without RETURNING has none.</summary>
    public ImmutableArray<PlanColumn> Columns { get; }

    /// <inheritdoc cref="BoundQuery.Sources"/>
    public ImmutableArray<ShownColumn?> Sources { get; }

    /// <summary>False for a write without RETURNING. Other statements may return rows without columns.</summary>
    public bool ReturnsRows => _syntax.Procedure is not null ? !Columns.IsEmpty
        : _explain is not null || _syntax is not (WriteSyntax { Returning.IsEmpty: true } or SetConstraintsSyntax);

    /// <summary>The form of the data that a COPY reads or returns; null for other statements.</summary>
    public CopyLayout? Copy { get; }

    /// <summary>The tables whose rows or sequences the bound statement uses, also where the optimiser found that it needs none.</summary>
    public ImmutableArray<SqlTable> Tables { get; }

    /// <summary>The routines that a run may call. That of a CALL is the last.</summary>
    public ImmutableArray<BoundRoutine> Routines { get; }

    /// <summary>The tables whose rows a run may change.</summary>
    public ImmutableArray<SqlTable> WrittenTables { get; }

    /// <inheritdoc cref="BoundQuery.ViewWrites"/>
    public ImmutableArray<TriggeredWrite> ViewWrites { get; }

    /// <summary>True if it is one write that cannot meet a row twice, so that it need not remember the rows that it has changed.</summary>
    public bool WritesOnce { get; }

    /// <summary>The number of its parts that write, also in WITH.</summary>
    public int WriteCount { get; }

    /// <summary>True if a run may insert a row for which a MERGE has found no match.</summary>
    public bool InsertsByMerge { get; }

    /// <summary>The session state that this query's expressions use. It excludes the statements of called routines.</summary>
    public StatementNeeds Needs { get; }

    /// <summary>The settings on which its rows may depend.</summary>
    public SettingsUsed Settings => _settings ?? SettingsUsed.By(Plan.Descendants());

    /// <summary>True if it only calls one routine or set_config, so that all its other expressions are computed before that call.</summary>
    public bool IsOneCall { get; }

    /// <summary>The tables whose sequences the statement uses.</summary>
    public ImmutableArray<SqlTable> SequenceTables { get; }

    /// <summary>Whether a run may read a sequence, take values from one, or set one.</summary>
    public bool UsesSequences { get; }

    /// <summary>Whether a run may do more than read one.</summary>
    public bool ChangesSequences { get; }

    /// <summary>Whether the statement may sleep, or wait for an advisory lock.</summary>
    public bool MayWait { get; }

    /// <summary>Whether the statement calls setval.</summary>
    public bool SetsSequences { get; }

    /// <inheritdoc cref="BoundQuery.ReadsChangedValue"/>
    public bool ReadsChangedValue { get; }

    /// <summary>Whether the statement has FOR UPDATE or FOR SHARE.</summary>
    public bool LocksRows { get; }

    public bool Truncates => Executes && _syntax is TruncateSyntax;

    /// <summary>Null unless the statement is SET CONSTRAINTS, which the caller executes itself.</summary>
    public SetConstraintsSyntax? ConstraintModes => _syntax as SetConstraintsSyntax;

    /// <summary>Whether the result depends on tables or databases that the statement does not name as its own.</summary>
    public bool ReadsDefinitions { get; }

    /// <summary>The words of PostgreSQL's command tag.</summary>
    public string Command => _explain is not null ? "EXPLAIN" : Copy is not null ? "COPY" : _syntax switch
    {
        InsertSyntax => "INSERT",
        UpdateSyntax => "UPDATE",
        DeleteSyntax => "DELETE",
        MergeSyntax => "MERGE",
        TruncateSyntax => "TRUNCATE TABLE",
        SetConstraintsSyntax => "SET CONSTRAINTS",
        { Procedure: not null } => "CALL",
        _ => "SELECT",
    };

    /// <summary>After a run of INSERT, UPDATE, DELETE, MERGE or COPY, the number of PostgreSQL's command tag; else null.</summary>
    public long? ChangedRows { get; private set; }

    /// <summary>After a run of EXPLAIN (FORMAT JSON), its steps; else null. The caller adds the cost, and makes the only row.</summary>
    public IReadOnlyList<PlanStep>? StepsForJson { get; private set; }

    public PlanNode Plan { get; }

    /// <summary>Tells if a run opens at most one cursor.</summary>
    public bool ReadsAtMostOnce =>
        Plan.Descendants().OfType<ScanNode>().ToList() switch
        {
            [] => true,
            [var scan] => !scan.Access.MovesNulls && RunsOnce(Plan, scan),
            _ => false,
        };

    /// <summary>False for EXPLAIN without ANALYZE.</summary>
    public bool Executes => _explain is not { Analyze: false };

    /// <summary>Returns the same plan for another execution, which may run at the same time as this one.</summary>
    public PreparedQuery With(EvaluationContext context)
    {
        var copy = (PreparedQuery)MemberwiseClone();
        copy._context = context;
        return copy;
    }

    /// <summary>
    /// Returns the result in batches. The sink gets the changes after the last batch of rows, so the caller must read to the end. It can
    /// run again, with another source and sink, after a run has ended.
    /// </summary>
    /// <exception cref="SqlException">The statement fails. Rows may have been returned before.</exception>
    public async IAsyncEnumerable<IReadOnlyList<SqlValue[]>> RunAsync(IRowSource source, IRowSink sink, IQueryHost host)
    {
        ChangedRows = null;
        var meters = _explain is { Analyze: true } ? new Dictionary<PlanNode, StepMeter>(ReferenceEqualityComparer.Instance) : null;
        if (Executes)
        {
            var (compiled, rows) = (_compiled.Take(meters), 0L);
            var (root, run) = compiled;
            run.Begin(_context, source, sink, host);
            run.WritesOnce = WritesOnce;
            await using (run)
            {
                await foreach (var batch in root.RunAsync(run.Root, Operator.AllRows))
                {
                    rows += batch.Count;
                    await run.SpendAsync(batch.Count * StatementRun.RowWorkBytes);
                    if (_explain is null && ReturnsRows)
                    {
                        yield return batch;
                    }
                }
            }

            var changes = run.End();
            if (meters is null)
            {
                _compiled.Return(compiled, _context);
            }

            await (changes?.ApplyAsync(sink) ?? default);
            ChangedRows = _explain is null && (Copy is not null || _syntax is WriteSyntax and not TruncateSyntax) ? rows : null;
        }

        var steps = _explanation is null ? null : Explain(meters);
        if (_explain is { Options.IsJson: true })
        {
            StepsForJson = steps;
        }
        else if (steps is not null)
        {
            yield return PlanStep.LinesOf(steps).ConvertAll(line => new[] { SqlValue.Text(line) });
        }
    }

    /// <summary>Begins a run of a query by key with small parameters. Returns null if it needs other operators.</summary>
    /// <exception cref="SqlException">Its key cannot be computed.</exception>
    public FlatRun? TryBeginFlat()
    {
        var compiled = _compiled.Take(meters: null);
        if (compiled.Root is not FlatOperator flat)
        {
            _compiled.Return(compiled, _context);
            return null;
        }

        compiled.Run.BeginWithoutPauses(_context);
        return new(_compiled, compiled, flat);
    }

    private static bool WaitsOnlyLast(List<PlanNode> nodes)
    {
        static bool Waits(Expression tree) => tree.Contains(static node => node is WaitingCall);
        return nodes.SelectMany(static node => node.Expressions()).Where(Waits).ToList() is [WaitingCall only] && !only.Children.Any(Waits)
            && nodes.Count(static node => node is ProjectNode) <= 1;
    }

    private static bool IsWait(Expression expression) =>
        expression is GatewayCall { Function: AdvisoryFunction { Unlocks: false } or { Name: GatewayFunction.Sleep } };

    private List<PlanStep> Explain(Dictionary<PlanNode, StepMeter>? meters) =>
        _explanation!.Describe(Describe, node => meters?.GetValueOrDefault(node)?.Result);

    private IEnumerable<PlanDetail> Describe(ScanNode scan)
    {
        if (_describeScan?.Invoke(scan) is { } line)
        {
            yield return new(null, line);
        }

        if (_pushed?.GetValueOrDefault(scan) is { } pushed)
        {
            yield return new("At replicas", pushed.Describe());
        }
    }

    // The rows of a write without RETURNING are only counted.
    private static PlanNode WithoutProjections(PlanNode plan) => plan is ProjectNode project ? WithoutProjections(project.Input) : plan;

    private static bool RunsOnce(PlanNode node, ScanNode scan) => ReferenceEquals(node, scan)
        || node.Inputs.Take(node is ApplyNode or LookupJoinNode or RecursiveUnionNode ? 1 : 2).Any(input => RunsOnce(input, scan));
}
