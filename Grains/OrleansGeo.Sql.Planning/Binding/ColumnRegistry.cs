using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Binding;

internal enum ColumnRole
{
    /// <summary>A column of an item of FROM, or of a query's result.</summary>
    Input,
    Aggregate,
    Window,

    /// <summary>The result of a table function in a select list.</summary>
    SetFunction,
}

/// <summary>The place that a column comes from.</summary>
/// <param name="Level">The query to which the column belongs. The result of a query in FROM moves to the enclosing query.</param>
internal sealed record ColumnOrigin(PlanColumn Column, QueryLevel Level, ColumnRole Role)
{
    /// <summary>The name for messages.</summary>
    public string Label { get; init; } = Column.Name;

    /// <summary>The ids of the primary key of the column's table, if the column comes directly from one.</summary>
    public ImmutableArray<int> PrimaryKey { get; init; } = [];

    /// <summary>False if two stored values of that key can be equal in SQL, such as times that differ only in their nanoseconds.</summary>
    public bool HasUniqueKey { get; init; }
}

/// <summary>Gives the columns of a statement their ids, and knows where each comes from.</summary>
internal sealed class ColumnRegistry
{
    public const int ColumnsMax = 100_000;

    private readonly List<ColumnOrigin> _origins = [];

    // Equal references are the same expression, so only the object can have a place in the text.
    private readonly Dictionary<ColumnRef, int> _offsets = new(ReferenceEqualityComparer.Instance);

    private readonly Dictionary<int, ShownColumn> _sources = [];

    public int Count => _origins.Count;

    public ColumnOrigin this[int id]
    {
        get => _origins[id];
        set => _origins[id] = value;
    }

    public PlanColumn Add(string name, SqlType type, QueryLevel level, ColumnRole role = ColumnRole.Input)
    {
        if (Count == ColumnsMax)
            throw new SqlException(SqlStates.TooComplex, $"the tables and queries of the statement have more than {ColumnsMax} columns");
        var column = new PlanColumn(Count, type, name);
        _origins.Add(new(column, level, role));
        return column;
    }

    /// <summary>Returns the column of a table whose value an expression is, unchanged; otherwise null.</summary>
    public ShownColumn? SourceOf(Expression value) => value is ColumnRef column ? _sources.GetValueOrDefault(column.Column) : null;

    /// <summary>Records <see cref="SourceOf"/> for a column, and returns that column.</summary>
    public PlanColumn WithSource(PlanColumn column, ShownColumn? source)
    {
        if (source is not null)
            _sources[column.Id] = source;
        return column;
    }

    /// <summary>Returns an equal expression whose columns remember this place in the text.</summary>
    public Expression Place(Expression value, int offset) => value.Rewrite(node =>
    {
        if (node is not ColumnRef column)
            return null;
        var placed = new ColumnRef(column.Column, column.Type);
        _offsets.Add(placed, offset);
        return placed;
    });

    public int? OffsetOf(ColumnRef column) => _offsets.TryGetValue(column, out var offset) ? offset : null;

    /// <summary>Returns the first column of the expression that the query computes in this role, or null.</summary>
    public ColumnRef? Find(Expression value, QueryLevel level, ColumnRole role) =>
        value.FindColumns().Find(column => _origins[column.Column].Level == level && _origins[column.Column].Role == role);
}
