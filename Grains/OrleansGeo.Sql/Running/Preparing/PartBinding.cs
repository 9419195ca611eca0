using System.Buffers;
using OrleansGeo.Requests;
using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;
using OrleansGeo.Sql.Reading;

namespace OrleansGeo.Sql.Running;

/// <summary>The state of the node that a request uses. It is captured on the gateway's thread, and read on another thread.</summary>
/// <param name="View">The catalog.</param>
/// <param name="Now">The result of now(); see <see cref="WallTimes"/>.</param>
/// <param name="Random">The source of random().</param>
/// <param name="UuidSecret">See <see cref="EvaluationContext.UuidSecret"/>.</param>
/// <param name="GatewayRegion">The region of the called node.</param>
/// <param name="CallerRegion">The region of new rows that name none.</param>
internal readonly record struct NodeFacts(
    SystemView View, HlcTimestamp Now, Prng Random, ImmutableArray<byte> UuidSecret, string GatewayRegion, string CallerRegion)
{
    /// <summary>The source of clock_timestamp().</summary>
    public required TimeProvider Clock { get; init; }

    /// <summary>The region of this node.</summary>
    public required string Region { get; init; }

    /// <inheritdoc cref="KeptSamples.Current"/>
    public required ImmutableDictionary<long, TableSample> Samples { get; init; }

    /// <summary>The source of hidden keys, with the node's hybrid clock and id. Null for a request that cannot write.</summary>
    public (RowIds Source, HlcTimestamp Clock, NodeId Node)? RowIds { get; init; }

    /// <inheritdoc cref="PartRequest.Block"/>
    public BlockKind Block { get; init; }

    /// <inheritdoc cref="PartRequest.Now"/>
    public HlcTimestamp? BlockBegan { get; init; }

    /// <inheritdoc cref="PartRequest.StatementBegan"/>
    public HlcTimestamp? StatementBegan { get; init; }

    /// <inheritdoc cref="PartRequest.IndexedAt"/>
    public HlcTimestamp? IndexedAt { get; init; }

    /// <inheritdoc cref="PartRequest.Settings"/>
    public ImmutableSortedDictionary<string, string>? Settings { get; init; }

    /// <inheritdoc cref="RequestOptions.SignedIn"/>
    public string? SignedIn { get; init; }
}

/// <summary>Binds the statements of a transaction to the tables and the parameters of one request. Pure.</summary>
internal sealed class PartBinding(ExecuteSql request, ScriptPart part, NodeFacts node) : ISessionFacts, IRowIdSource, ITransitionSource
{
    private (string? Setting, SearchPath? Path) _path;

    /// <summary>The types of the parameters of the request, or of those that stand for its literals.</summary>
    public SqlType[] ParameterTypes { get; } =
        part.Inner?.Types ?? part.Template?.ToArray(static one => one.Type)
        ?? StatementParameters.TypesOf(request.Sql, node.View, request.Database);

    /// <summary>After <see cref="TryBindForAll"/>, the parameters whose values decide whether an index serves.</summary>
    public ImmutableArray<int> NeededByIndexes { get; private set; } = [];

    public SystemView View => node.View;

    /// <summary>Set while the statements run, if they or their code may change settings.</summary>
    public SessionContext? Session { get; set; } = part.Inner?.Caller.Site.Stack.Session;

    /// <summary>The result of pg_export_snapshot; null until the transaction has exported its snapshot.</summary>
    public HlcTimestamp? ExportedAt { get; set; }

    public PlanKey Key =>
        new(part.Statements, request.Database, node.CallerRegion, ParameterTypes, request.Sql.Connection is not null, PathKey, Times)
        {
            Transitions = Transitions?.Names,
        };

    public ISystemCatalog Catalog => ReferenceEquals(field?.Path, Path) ? field
        : field = new CatalogSnapshot(node.View, request.Database, request.Sql.Rights)
        {
            Path = Path,
            IsForDump = DumpCatalog.IsWantedBy(request.Sql.Connection),
            QuotesAll = Settings.GetValueOrDefault(SessionSettings.QuotesAll) == "on",
        };

    public long? ClockUnixMicroseconds => (node.Clock.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    public int TriggerDepth => part.Inner?.Caller.TriggerDepth ?? 0;

    public TransitionTables? Transitions => part.Inner?.Caller.Transitions;

    private ImmutableSortedDictionary<string, string> Settings => Session?.Settings ?? node.Settings ?? SqlSession.NoSettings;

    private SearchPath Path
    {
        get
        {
            var setting = Settings.GetValueOrDefault(SearchPath.Setting);
            if (_path.Path is null || _path.Setting != setting)
            {
                var connection = Session is null ? request.Sql.Connection : Session.Connection;
                _path = (setting, SessionSettings.PathOf(connection, DatabaseSchemas.In(node.View, request.Database)));
            }

            return _path.Path;
        }
    }

    // A connection of a pool shares the plans of all others again, once its temporary tables are gone.
    private string PathKey =>
        Path.Temporary is { } schema && TemporaryTables.In(node.View, request.Database, schema).Any() ? Path.KeyWithTemporary : Path.Key;

    private TimeSettings Times => SessionTimes.Of(request.Sql.Connection);

    private string User => node.SignedIn ?? request.Sql.Connection?.User ?? EvaluationContext.DefaultUser;

    public UInt128? NextRowId() => node.RowIds is var (source, clock, id) ? source.Next(clock, id, node.Random) : null;

    public string? SettingOf(string name) => name switch
    {
        SessionSettings.SystemTime when ExportedAt is { } at => at.ToString(),

        // A session of the previous release cannot restart a statement. It sends the setting only if it has cursors.
        CursorTable.Setting when request.Sql.Connection?.Settings.ContainsKey(name) == false && View.Version >= ClusterVersion.Fourth =>
            throw SessionFacts.Restart(),
        _ => SessionSettings.InQuery(Settings, User, name.ToLowerInvariant()),
    };

    /// <summary>Makes plans for this request alone.</summary>
    /// <exception cref="SqlException">A statement or a parameter is wrong.</exception>
    /// <exception cref="PastDefinitionNeededException">They read a table at a time when it may have had other names.</exception>
    public PreparedPart Bind() => Bind(past: null);

    /// <summary>Evaluates the AS OF SYSTEM TIME of one of its statements.</summary>
    /// <exception cref="SqlException">The clause is invalid.</exception>
    public ReadBound BoundOf(SqlStatement statement) =>
        SystemTimeClause.BoundOf([statement], ReadBound.Strong, ParameterTypes, CreateContext(deducedTypes: []));

    /// <summary>Evaluates the arguments of an EXECUTE, and returns them in the binary format of their types.</summary>
    /// <exception cref="SqlException">An argument is wrong.</exception>
    public ImmutableArray<Datum> ValuesOf(SessionStatement.Execute execute, ImmutableArray<int> oids)
    {
        var context = CreateContext(deducedTypes: []);
        context.RefusesDefaultCase = DatabaseCollations.HasAsciiCase(node.View, request.Database);
        return [.. execute.Arguments.Zip(oids, (argument, oid) =>
        {
            var (type, bytes) = (StatementParameters.TypeOf(oid, node.View, request.Database), new ArrayBufferWriter<byte>());
            var value = ExpressionCompiler.Evaluate(Binder.BindArgument(argument, type, ParameterTypes, context), context);
            if (value.IsNull)
            {
                return Datum.Null;
            }

            // Its bytes would be read in the encoding of the client.
            if (Recoder.HasText(type) && Recoder.Of(context, isInput: true) is not null)
            {
                return Datum.FromString(type.Format(value, context));
            }

            type.Behavior.WriteBinary(bytes, value);
            return Datum.FromBytes(bytes.WrittenSpan.ToArray());
        })];
    }

    /// <summary>Does the same as <see cref="Bind()"/> at the timestamp of the earlier definitions that were needed so far.</summary>
    public PreparedPart Bind(PastDefinitions? past)
    {
        var context = CreateContext(FindSharedTypes());
        var bound = SystemTimeClause.BoundOf(part.Statements, request.Bound, ParameterTypes, context);
        bound = past?.Bound ?? bound;
        past ??= OldestOf(bound) is { } oldest ? new(bound, oldest) : null;
        var facts = FactsOf(CatalogAt(bound, past), context.Parameters, ParameterKnowledge.Exact);
        var plan = new PartPlan(part, facts, ParameterTypes, context, node.Block);
        var prepared = Prepared(plan, context, bound);
        past?.Check(plan.Queries, node.View, request.Database);
        return prepared;
    }

    /// <summary>
    /// Makes plans that hold for all values of the parameters and at any time. Returns null if there are none, or if the values of texts
    /// could give better ones: a pattern, or a condition that holds only if a parameter is null, decides whether an index serves.
    /// </summary>
    /// <param name="typical">The parameters, with their casts, for which the plans should be best; null if none are known.</param>
    public PartPlan? TryBindForAll(IReadOnlyList<SqlValue>? typical = null)
    {
        var context = new EvaluationContext
        {
            Times = Times,
            ParameterCasts = new(ParameterTypes.Length),
            DeducedTypes = FindSharedTypes(),
        };
        PartPlan plan;
        try
        {
            var knowledge = typical is null ? ParameterKnowledge.None : ParameterKnowledge.Typical;
            var facts = FactsOf(CatalogAt(ReadBound.Strong), typical ?? [], knowledge);

            // The plan serves in and outside of blocks. A block that cannot send its fragments ignores them.
            plan = new(part, facts, ParameterTypes, context, BlockKind.None);
        }
        catch (SqlException)
        {
            return null;
        }

        var nodes = plan.Queries.SelectMany(static query => query.Plan.Descendants()).ToList();
        NeededByIndexes = [.. IndexLiterals.Find(nodes).Select(context.ParameterCasts.OriginOf).Distinct()];
        var needsValues = !NeededByIndexes.IsEmpty || (part.Template is null
            ? ParameterTypes.Contains(SqlType.Unknown) && nodes.Exists(MayGainFromValues)
            : nodes.Exists(MayGainFromValues) || MayMatchVolatileExpressions(nodes));
        return context.HasReadTime || plan.Parts > PlanWeight.KeptPartsMax || (needsValues && typical is null) ? null : plan;
    }

    /// <summary>Uses a result of <see cref="TryBindForAll"/>. Returns null after a mistake, which <see cref="Bind()"/> reports.</summary>
    /// <param name="plan">The plans.</param>
    /// <param name="onlyIfCheap">True to return null also if reading the parameters is much work.</param>
    public PreparedPart? TryUse(PartPlan plan, bool onlyIfCheap = false)
    {
        if (onlyIfCheap && !StatementParameters.AreCheap(request.Sql, ParameterTypes))
        {
            return null;
        }

        try
        {
            var context = CreateContext(deducedTypes: []);
            if (onlyIfCheap && !plan.Casts!.AreCheap(context.Parameters))
            {
                return null;
            }

            plan.Casts!.Apply(context);
            return Prepared(plan, context, request.Bound);
        }
        catch (SqlException)
        {
            return null;
        }
    }

    /// <summary>Binds the only statement without the values of its parameters, and returns their types and those of its result.</summary>
    /// <exception cref="SqlException">The statement is wrong.</exception>
    public SqlDescription Describe()
    {
        var types = ParameterTypes;
        if (types.Contains(SqlType.Unknown))
        {
            types = [.. types.Zip(Deduce().Types, static (given, found) => given == SqlType.Unknown ? found ?? SqlType.Text : given)];
        }

        var query = BindWithoutValues(types, deduction: null);
        return new(
            [.. request.Sql.Connection!.ParameterTypes.Select((oid, i) => ParameterTypes[i] == types[i] ? oid : TypeNames.Oid(types[i]))],
            query.Copy is null ? ResultShape.Of(query).ForConnections : [],
            ReturnsRows: query is { ReturnsRows: true, Copy: null })
        {
            Copy = query.Copy is { } copy ? CopyRows.FormOf(copy) : null,
        };
    }

    private static bool MayGainFromValues(PlanNode node) =>
        node is ScanNode { Access: var access } && (access.IsFullScan || access.Bounds.Any(static bound => bound.Form == KeyForm.Pattern));

    // GROUP BY and ORDER BY evaluate an expression only once if it equals a result. A parameter in only one of the two would hide that.
    private static bool MayMatchVolatileExpressions(List<PlanNode> nodes) =>
        nodes.Exists(static node => node is AggregateNode or SortNode or DistinctNode or WindowNode)
        && nodes.SelectMany(static node => node.Expressions()).Any(static expression => expression.IsVolatile);

    private ParameterDeduction Deduce()
    {
        var deduction = new ParameterDeduction(ParameterTypes.Length);
        BindWithoutValues(ParameterTypes, deduction);
        return deduction;
    }

    // On a connection, a statement that PostgreSQL accepts has its types. In any other, each use of a parameter gets its own.
    private IReadOnlyList<SqlType?> FindSharedTypes()
    {
        if (request.Sql.Connection is null || part is not { Queries.Length: 1, Template: null }
            || !StatementParameters.MayRepeat(request.Sql, ParameterTypes))
        {
            return [];
        }

        try
        {
            return Deduce() is { HasConflict: false } deduction ? deduction.Types : [];
        }
        catch (SqlException)
        {
            return [];
        }
    }

    private PreparedQuery BindWithoutValues(SqlType[] types, ParameterDeduction? deduction)
    {
        var context = new EvaluationContext
        {
            Times = Times,
            ParameterCasts = new(types.Length),
            Deduction = deduction,
            Session = this,
        };
        return new(part.Queries[0], CatalogAt(ReadBound.Strong), types, context, new() { Optimizes = false });
    }

    private PreparedPart Prepared(PartPlan plan, EvaluationContext context, ReadBound bound)
    {
        if (bound is not ReadBound.StrongRead && (part.FirstWritten is not null || plan.UsesSequences || plan.LocksRows))
        {
            throw SqlErrors.StaleWrite(part.FirstWritten?.Offset ?? part.Offset);
        }

        if (bound is not ReadBound.StrongRead && plan.Tables.Any(static table => TemporaryTables.HasId(table.Id)))
        {
            throw SqlException.Unsupported("a temporary table in a query of stale rows or of the past", part.Offset);
        }

        return new(plan, context, bound);
    }

    private EvaluationContext CreateContext(IReadOnlyList<SqlType?> deducedTypes)
    {
        var context = new EvaluationContext
        {
            NowUnixMicroseconds = request.Sql.Connection?.NowUnixMicros ?? WallTimes.UnixMicrosOf(node.BlockBegan ?? node.Now),
            StatementUnixMicroseconds = node.Block == BlockKind.None ? null : WallTimes.UnixMicrosOf(node.StatementBegan ?? node.Now),
            Random = node.Random,
            UuidSecret = node.UuidSecret,
            Times = Times,
            GatewayRegion = node.GatewayRegion,
            DeducedTypes = deducedTypes,
            ArrayParameters = request.Sql.Arrays,
            CopyInput = request.Sql.Connection?.CopyData is { } data ? new(data.Bytes.AsMemory()) : null,
            Database = QualifiedNames.NameOf(request.Database),
            User = User,
            Session = this,
        };
        context.Parameters = part.Inner?.Values ?? part.Template?.ToArray(static one => one.Value)
            ?? StatementParameters.ValuesOf(request, ParameterTypes, node.View, context);
        return context;
    }

    // Estimates have a context of their own, so that they neither tie the plan to its time nor count as work of the statement.
    private StoreFacts FactsOf(StoreCatalog catalog, IReadOnlyList<SqlValue> parameters, ParameterKnowledge knowledge)
    {
        var now = node.Now.WallMillis * 1_000;
        var context = new EvaluationContext { NowUnixMicroseconds = now, Times = Times, Parameters = parameters };
        return new(catalog, node.Samples, node.Region, new(context, knowledge)) { IsOfConnection = request.Sql.Connection is not null };
    }

    // The other bounds move up to the first timestamp of the indexes and of the names.
    private HlcTimestamp? OldestOf(ReadBound bound) => bound switch
    {
        ReadBound.At at => at.Timestamp,
        ReadBound.Exact exact => HlcTimestamp.FromMillis(node.Now.WallMillis - Math.Clamp(exact.StalenessMs, 0, node.Now.WallMillis)),
        _ => null,
    };

    private StoreCatalog CatalogAt(ReadBound bound, PastDefinitions? past = null) =>
        new(node.View, request.Database, OldestOf(bound) ?? node.IndexedAt ?? HlcTimestamp.Max, node.CallerRegion, Path)
        {
            Past = past,
            Held = part.Source?.AsTable(),
            Transitions = Transitions?.Names,
        };
}
