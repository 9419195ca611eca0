using OrleansGeo.Protocol;
using OrleansGeo.Simulation;
using OrleansGeo.Sql;
using OrleansGeo.Sql.Execution;
using OrleansGeo.Sql.Planning.Estimating;
using OrleansGeo.Sql.Planning.Explaining;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Tests.Sql.Execution;

/// <summary>The columns of a result, and its rows in their text forms.</summary>
internal sealed record TextResult(List<(string Name, string Type)> Columns, List<string?[]> Rows)
{
    public long? ChangedRows { get; init; }
}

/// <summary>Runs statements over <see cref="MemoryTables"/>.</summary>
internal sealed class MemoryEngine(MemoryTables tables) : IQueryHost
{
    public MemoryTables Tables => tables;

    public MemorySink Sink { get; } = new(tables);

    public QueryOptions Options { get; set; } = new();

    /// <summary>Creates the context of each statement.</summary>
    public Func<EvaluationContext> CreateContext { get; set; } = () => new();

    /// <summary>The arguments of all calls of the gateway so far.</summary>
    public List<SqlValue[]> Calls { get; } = [];

    /// <summary>The yields of the last statement.</summary>
    public int Yields { get; private set; }

    /// <summary>A statement is cancelled after this many yields, as by a deadline.</summary>
    public int YieldsMax { get; set; } = 20_000;

    public SimTemporaryDisk Disk { get; } = new();

    /// <summary>The quota of each statement.</summary>
    public long FileBytesMax { get; set; } = 1L << 30;

    /// <summary>The memory above which statements spill.</summary>
    public long WorkBytesMax { get; set; } = long.MaxValue;

    /// <summary>The most memory that the last statement has reported.</summary>
    public long PeakBytes { get; private set; }

    public PreparedQuery Prepare(string sql, params (SqlType Type, SqlValue Value)[] parameters)
    {
        var context = CreateContext();
        context.Parameters = [.. parameters.Select(parameter => parameter.Value)];
        var statement = SqlParser.Parse(sql).Single();
        if (statement is not (QueryStatement or ExplainStatement))
            throw SqlException.Unsupported("a statement that is not a query or a write, on tables in memory,", statement.Offset);
        var values = new KnownValues(new() { Parameters = context.Parameters, Times = context.Times }, ParameterKnowledge.Exact);
        var options = Options with { Facts = tables, Values = values };
        return new(statement, tables, [.. parameters.Select(parameter => parameter.Type)], context, options);
    }

    /// <summary>Runs one statement. The counts of the tables begin at zero.</summary>
    public async Task<TextResult> RunAsync(string sql, params (SqlType Type, SqlValue Value)[] parameters) =>
        await RunAsync(Prepare(sql, parameters));

    public async Task<TextResult> RunAsync(PreparedQuery query)
    {
        tables.ResetCounts();
        Sink.ResetCounts();
        (Yields, PeakBytes) = (0, 0);
        var result = new TextResult([.. query.Columns.Select(column => (column.Name, column.Type.Name))], []);
        var output = new EvaluationContext { Times = CreateContext().Times };
        try
        {
            await foreach (var batch in query.RunAsync(tables, Sink, this))
            {
                result.Rows.AddRange(batch.Select(row =>
                    row.Select((value, index) => value.IsNull ? null : query.Columns[index].Type.Format(value, output)).ToArray()));
            }
        }
        finally
        {
            Assert.Equal(0, tables.OpenCursors);
            Assert.Empty(Disk.Open);
        }

        Assert.True(!query.ReadsAtMostOnce || tables.Reads.Count <= 1, "The plan promised one read.");
        return result with { ChangedRows = query.ChangedRows };
    }

    public ValueTask<SqlValue> CallAsync(GatewayFunction function, SqlValue[] arguments)
    {
        Calls.Add(arguments);
        return new(GatewayFunction.Void);
    }

    public WorkReading ReadWork() => new(Ms: 0, tables.RowsRead, RoundTrips: 0);

    public ValueTask<ISpillFile> CreateFileAsync() =>
        new(new StatementFile(new(new SpillSettings { Disk = Disk, NodeBytesMax = 2 * FileBytesMax }), metrics: null));

    public ValueTask YieldAsync(long heldBytes)
    {
        PeakBytes = Math.Max(PeakBytes, heldBytes);
        return ++Yields <= YieldsMax ? default : throw new SqlException(SqlStates.QueryCanceled, "the statement yielded too often");
    }
}
