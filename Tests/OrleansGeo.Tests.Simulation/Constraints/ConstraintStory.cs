using OrleansGeo.Simulation.Scenarios;
using OrleansGeo.Tests.Simulation.Backups;

namespace OrleansGeo.Tests.Simulation.Constraints;

/// <summary>A cluster, and short ways to define tables with constraints and to write to them.</summary>
internal sealed class ConstraintStory(ulong seed)
{
    public static RequestOptions Patient { get; } = new(TimeSpan.FromSeconds(30));

    public BackupStory Cluster { get; } = new(seed);

    public ScenarioHost Host => Cluster.Host;

    public static ColumnSpec Column(string name, DatumType type, string? sqlType = null) => new(name, type) { SqlType = sqlType };

    /// <summary>Returns a regional table whose first column is its key.</summary>
    public static TableSpec Table(string name, params ImmutableArray<ColumnSpec> columns) =>
        new(name, columns, [columns[0].Name], new TableLocality.Regional());

    public static Datum Value(object? value) => value switch
    {
        null => Datum.Null,
        int number => Datum.FromInt64(number),
        long number => Datum.FromInt64(number),
        decimal number => Datum.FromDecimal(number),
        double number => Datum.FromFloat64(number),
        string text => Datum.FromString(text),
        _ => (Datum)value,
    };

    public static RowWrite Write(WriteKind kind, object? key, params (string Column, object? Value)[] values) =>
        new(kind, [Value(key)], [.. values.Select(static one => KeyValuePair.Create(one.Column, Value(one.Value)))], Precondition.None);

    /// <summary>Returns the SQLSTATE of an error, and the constraint or else the column that it names.</summary>
    public static string Describe(GeoError? error) => error is null ? "ok"
        : error.Facts is not { } facts ? error.Code
        : $"{facts.GetValueOrDefault("sqlstate")} {facts.GetValueOrDefault("constraint") ?? facts.GetValueOrDefault("column")}".Trim();

    public TableRef Create(TableSpec spec)
    {
        Cluster.Do((store, options) => store.CreateTableAsync(BackupStory.Database, spec, options, default));
        return new(BackupStory.Database, spec.Name);
    }

    public GeoResult<WriteResult> Send(TableRef table, RowWrite write, int node = 1, string? key = null) =>
        Host.Ask(node, store => store.WriteRowAsync(table, write, Patient with { IdempotencyKey = key }, default));

    public GeoResult<TableInfo> Alter(TableRef table, TableAlteration alteration) =>
        Cluster.Try((store, options) => store.AlterTableAsync(table, alteration, options, default));

    public TableSpec SpecOf(TableRef table) =>
        Cluster.Do((store, options) => store.GetTableAsync(table, ReadBound.Strong, options, default)).Spec;

    /// <summary>Begins an operation and waits for its end. Returns "ok", or the SQLSTATE of its refusal or failure.</summary>
    public string Run(Func<IGeoStore, RequestOptions, Task<GeoResult<OperationInfo>>> begin)
    {
        var begun = Cluster.Try(begin);
        if (begun.Value is not { } operation)
        {
            return $"refused: {Describe(begun.Error)}";
        }

        Host.RunUntil(() => (operation = Cluster.Get(operation)).Ended is not null, 120_000, "the operation did not end");
        return operation.State == OperationState.Done ? "ok" : $"failed: {operation.FailureSqlState}";
    }

    public string AddCheck(TableRef table, string name, string expression) =>
        Run((store, options) => store.AddCheckAsync(table, new(name, expression), options, default));

    public string SetType(TableRef table, string column, string type) =>
        Run((store, options) => store.SetSqlTypeAsync(table, column, type, options, default));
}
