using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Plans;

/// <summary>Appends the functions that have one partition and order. A query with several windows has a node for each.</summary>
internal sealed record WindowNode(
    PlanNode Input, ImmutableArray<Expression> Partition, ImmutableArray<SortKey> Order, ImmutableArray<WindowColumn> Functions)
    : UnaryNode(Input)
{
    /// <summary>Keys of the partition by which the input is sorted. The result has that order too, and comes as these change.</summary>
    public ImmutableArray<SortKey> InputOrder { get; init; } = [];

    /// <summary>The number of the first keys of the order by which each partition of the input is sorted too.</summary>
    public int Presorted { get; init; }

    /// <summary>If not null, the result lacks the later rows of each partition.</summary>
    public LastNumber? Last { get; init; }

    /// <summary>All keys by which the input is sorted.</summary>
    public ImmutableArray<SortKey> SortedBy => [.. InputOrder, .. Order[..Presorted]];

    /// <summary>The order in which it computes and returns its rows: the keys of the partition, and then its own.</summary>
    public ImmutableArray<SortKey> Keys =>
    [
        .. InputOrder,
        .. Partition.Where(value => !InputOrder.Any(key => key.Value == value)).Select(static value => new SortKey(value, false, false)),
        .. Order,
    ];

    /// <summary>True if the first result of a partition needs its last row.</summary>
    public bool NeedsWholePartitions => (Order.IsEmpty && ReadsPeers) || Functions.Any(static function => function.NeedsWholePartition);

    /// <summary>True if the frame of a row can depend on its later peers.</summary>
    public bool ReadsPeers => Functions.Any(static function => function.Kind.HasFrame() && function.Frame.Frame.Unit != FrameUnit.Rows);

    public override ImmutableArray<PlanColumn> Columns => [.. Input.Columns, .. Functions.Select(call => call.Column)];

    public override PlanNode Map(Func<PlanNode, PlanNode> input, Func<Expression, Expression> expression) =>
        new WindowNode(input(Input), MapAll(Partition, expression), MapKeys(Order, expression), [
            .. Functions.Select(call => call with
            {
                Arguments = MapAll(call.Arguments, expression),
                Frame = new(call.Frame.Frame, MapOptional(call.Frame.Start, expression), MapOptional(call.Frame.End, expression)),
                Filter = MapOptional(call.Filter, expression),
            }),
        ])
        {
            InputOrder = MapKeys(InputOrder, expression),
            Presorted = Presorted,
            Last = Last is null ? null : Last with { Value = expression(Last.Value) },
        };
}

/// <summary>The highest result of row_number, rank or dense_rank that is needed. A null value sets no bound.</summary>
internal sealed record LastNumber(WindowKind Kind, Expression Value);

internal enum WindowKind
{
    Aggregate,
    RowNumber,
    Rank,
    DenseRank,
    Lag,
    Lead,
    PercentRank,
    CumeDist,
    Ntile,
    FirstValue,
    LastValue,
    NthValue,
}

internal static class WindowKinds
{
    /// <summary>In the order of <see cref="WindowKind"/>.</summary>
    private static readonly string[] s_names =
    [
        "", "row_number", "rank", "dense_rank", "lag", "lead", "percent_rank", "cume_dist", "ntile", "first_value", "last_value",
        "nth_value",
    ];

    /// <summary>Returns the window function with a name, or else <see cref="WindowKind.Aggregate"/>.</summary>
    public static WindowKind Of(string name) => (WindowKind)Math.Max(0, Array.IndexOf(s_names, name));

    public static string Name(this WindowKind kind) => s_names[(int)kind];

    /// <summary>True if the results never fall within a partition, and depend on no later row.</summary>
    public static bool NumbersRows(this WindowKind kind) => kind is WindowKind.RowNumber or WindowKind.Rank or WindowKind.DenseRank;

    public static bool HasFrame(this WindowKind kind) =>
        kind is WindowKind.Aggregate or WindowKind.FirstValue or WindowKind.LastValue or WindowKind.NthValue;
}

/// <summary>A frame with the offsets that its bounds have. They do not depend on the rows of the window.</summary>
internal sealed record BoundFrame(WindowFrame Frame, Expression? Start, Expression? End)
{
    public static BoundFrame Default { get; } = new(WindowFrame.Default, null, null);
}

/// <summary>A window function and the column of its result.</summary>
/// <param name="Arguments">For lag and lead: the value, and optionally an integer offset and a default of the value's type.</param>
/// <param name="Aggregate">The call of <see cref="WindowKind.Aggregate"/> as it was resolved, before any rewrite of its arguments.</param>
internal sealed record WindowColumn(
    PlanColumn Column,
    WindowKind Kind,
    ImmutableArray<Expression> Arguments,
    AggregateCall? Aggregate = null,
    Expression? Filter = null)
{
    public BoundFrame Frame { get; init; } = BoundFrame.Default;

    /// <summary>True if it has no result before the partition has ended. A RANGE with an offset at its end counts as such.</summary>
    public bool NeedsWholePartition => Kind is WindowKind.PercentRank or WindowKind.CumeDist or WindowKind.Ntile
        || (Kind.HasFrame()
            && Frame.Frame is { End: FrameBound.UnboundedFollowing } or { Unit: FrameUnit.Range, End: not FrameBound.CurrentRow });
}
