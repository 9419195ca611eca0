using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>A window with its expressions bound.</summary>
internal sealed record BoundWindow(ImmutableArray<Expression> Partition, ImmutableArray<SortKey> Order)
{
    public BoundFrame Frame { get; init; } = BoundFrame.Default;

    public bool Equals(BoundWindow? other) =>
        other is not null && Partition.SequenceEqual(other.Partition) && Order.SequenceEqual(other.Order) && Frame == other.Frame;

    public override int GetHashCode() => Partition.Aggregate(Order.Aggregate(0, HashCode.Combine), HashCode.Combine);
}

/// <summary>Specifies how the enclosing statement or expression uses a query.</summary>
internal enum QueryUse
{
    Rows,

    /// <summary>Rows for a set operation or an INSERT, which give their own types to literals and parameters without one.</summary>
    UntypedRows,

    /// <summary>Only whether there is a row.</summary>
    Existence,
}

/// <summary>
/// One query of a statement. It collects the calls that its plan computes in nodes of their own. An expression has a column in their place.
/// </summary>
/// <param name="depth">The number of enclosing queries.</param>
internal sealed class QueryLevel(int depth)
{
    private Dictionary<CallKey, PlanColumn>? _calls;

    public int Depth => depth;

    public QueryUse Use { get; init; }

    public List<AggregateColumn> Aggregates => field ??= [];

    public List<(PlanColumn Column, ImmutableArray<Expression> Keys)> GroupingCalls => field ??= [];

    public List<(BoundWindow Window, WindowColumn Call)> WindowCalls => field ??= [];

    public List<TableFunctionColumn> SetFunctions => field ??= [];

    public Dictionary<string, BoundWindow> NamedWindows => field ??= [];

    /// <summary>The subqueries of the select list, by their text.</summary>
    public Dictionary<(SubqueryForm Form, string Text), Subquery> Subqueries => field ??= [];

    /// <summary>The subqueries that make the calls of stable routines whose arguments have no columns.</summary>
    public Dictionary<RoutineCall, Subquery> StableCalls => field ??= [];

    /// <summary>The offset at which FROM names the recursive query that this one is a part of, or null.</summary>
    public int? SelfReferenceOffset { get; set; }

    /// <summary>The columns of SEARCH and CYCLE, if this is the recursive term of such a query; else null.</summary>
    public TraversedRow? Traversed { get; set; }

    /// <summary>Returns the column of an equal call, so that ORDER BY can find it in the select list; or else adds the call.</summary>
    /// <param name="parts">Everything that defines the call.</param>
    /// <param name="isShared">False for a call that must run each time that it is written.</param>
    public ColumnRef FindOrAdd(ImmutableArray<object?> parts, bool isShared, Func<PlanColumn> add)
    {
        _calls ??= [];
        var key = new CallKey(parts);
        if (!isShared || !_calls.TryGetValue(key, out var column))
            _calls[key] = column = add();
        return column.Reference;
    }

    private readonly record struct CallKey(ImmutableArray<object?> Parts)
    {
        public bool Equals(CallKey other) => Parts.SequenceEqual(other.Parts);

        public override int GetHashCode() => Parts.Aggregate(0, HashCode.Combine);
    }
}
