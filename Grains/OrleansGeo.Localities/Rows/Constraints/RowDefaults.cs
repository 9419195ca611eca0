using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Binding;

namespace OrleansGeo.Localities;

/// <summary>The inputs of the expressions of defaults.</summary>
/// <param name="Now">The result of now(); see <see cref="WallTimes"/>.</param>
/// <param name="Region">The result of gateway_region().</param>
/// <param name="Seed">The seed of random values.</param>
internal readonly record struct DefaultInputs(HlcTimestamp Now, string Region, ulong Seed)
{
    /// <summary>The secret of the cluster. With it, a client that knows the seed cannot compute the result of gen_random_bytes.</summary>
    public ReadOnlyMemory<byte> Secret { get; init; }
}

/// <summary>
/// The defaults of a table that do not follow from the request alone: sequences, and all expressions but a random UUID. A gateway adds
/// their values to a write before it maps it. Pure, and any thread may use it.
/// </summary>
internal sealed class RowDefaults
{
    // A retry of a request must generate the same key on every node, also on one of the previous release. There, a default that only
    // formats gen_random_uuid() with these functions does not use the secret of the cluster.
    private static readonly string[] s_callsWithoutSecret =
    [
        "btrim", "concat", "concat_ws", "current_timestamp", "date_part", "decode", "encode", "extract", "floor", "gen_random_uuid",
        "jsonb_build_object", "left", "lower", "lpad", "md5", "now", "random", "regexp_replace", "replace", "reverse", "right", "round",
        "rpad", "sha256", "split_part", "substr", "substring", "to_char", "to_hex", "to_jsonb", "translate", "upper",
    ];

    private readonly RowLayout _layout;
    private readonly int[] _positions;
    private readonly Expression?[] _expressions;

    internal RowDefaults(RowLayout layout)
    {
        var columns = layout.Table.Spec.Columns;
        _layout = layout;
        _positions = [.. Enumerable.Range(0, columns.Length).Where(position => IsGenerated(columns[position]))];
        _expressions =
            [.. columns.Select(static column => IsGenerated(column) && !SequenceObjects.IsNumbered(column) ? Bind(column) : null)];
    }

    /// <summary>True if the table has no such default.</summary>
    public bool IsEmpty => _positions.Length == 0;

    /// <summary>True if a gateway has to generate the default of a column.</summary>
    public static bool IsGenerated(ColumnSpec column) =>
        column is { Sequence: not null } or { DefaultFunction: not null, HasRandomUuid: false }
        || DomainColumns.DefaultOf(column) is not null;

    /// <summary>True if only the runner of SQL can compute the default of a column.</summary>
    public static bool NeedsSql(ColumnSpec column) => column is { DefaultFunction: not null, Tree.NeedsSql: true };

    /// <summary>Returns the expression of a default of a column or of its domain, without the cast to its type; else null.</summary>
    /// <exception cref="SqlException">It is not valid.</exception>
    public static Expression? TreeOf(ColumnSpec column)
    {
        if (SequenceObjects.NameIn(column) is { } name)
        {
            return new NextValue(new(LinkKind.Sequence, column.UsedSequence ?? SequenceObjects.Lost, Part: 0, name));
        }

        return column is { GeneratedAs: not null } or { DefaultFunction: null, Tree: null } ? DomainColumns.DefaultOf(column)?.Bound
            : new TableExpression(PlaceKind.Default, column.DefaultFunction ?? "", column.Tree, column).Bind(table: null);
    }

    /// <summary>Does the same with that cast, for a column that has such an expression.</summary>
    /// <exception cref="SqlException">It is not valid.</exception>
    public static Expression Bind(ColumnSpec column) => SchemaExpressions.Assign(TreeOf(column)!, RowLayout.TypeOf(column).Sql);

    /// <summary>Returns the value of a bound default.</summary>
    /// <exception cref="SqlException">The expression fails, or its value does not fit.</exception>
    public static Datum Evaluate(Expression expression, StoredType type, DefaultInputs inputs) =>
        type.Store(ExpressionCompiler.Evaluate(expression, new()
        {
            NowUnixMicroseconds = WallTimes.UnixMicrosOf(inputs.Now),
            GatewayRegion = inputs.Region,
            Random = new(inputs.Seed),
            UuidSecret = expression.Contains(NeedsSecret) ? [.. inputs.Secret.Span] : [],
            EvaluationBytesMax = CompiledCheck.WorkBytesMax,
        }));

    /// <summary>Returns the value of the column at a position, whose default is an expression.</summary>
    /// <exception cref="SqlException">The expression fails, or its value does not fit.</exception>
    public Datum Evaluate(int position, DefaultInputs inputs) => Evaluate(_expressions[position]!, _layout.Types[position], inputs);

    /// <summary>Returns the default of the column at a position with the cast to its type, if that is an expression; else null.</summary>
    public Expression? ExpressionAt(int position) => _expressions[position];

    /// <summary>Returns the positions of the columns whose values must be generated for a write.</summary>
    public int[] MissingIn(RowWrite write) =>
        IsEmpty || write.Kind is not (WriteKind.Put or WriteKind.Insert or WriteKind.Upsert)
            || write.Key.Length != _layout.KeyPositions.Length ? [] : Find(write);

    /// <summary>
    /// True if every attempt of a request must generate the same value for a column: the value decides where the outcome of the request is
    /// recorded, or whether the request is refused before that record is read.
    /// </summary>
    public bool MustRepeat(int position) => DecidesPlace(position) || _layout.Constraints.IsChecked(position);

    /// <summary>True if the stored key of a row depends on a column.</summary>
    public bool DecidesPlace(int position) => _layout.KeyPositions.Contains(position) || _layout.Regions?.DependsOn(position) == true;

    /// <summary>Returns a write with a generated value.</summary>
    public RowWrite With(RowWrite write, int position, Datum value) => Array.IndexOf(_layout.KeyPositions, position) is >= 0 and var inKey
        ? write with { Key = write.Key.SetItem(inKey, value), Sent = write.Sent ?? write }
        : write with { Values = write.Values.Add(new(_layout.Column(position).Name, value)), Sent = write.Sent ?? write };

    /// <summary>
    /// Returns a write that can be mapped, for callers that do not execute it. Missing values are examples. Values that were generated for
    /// columns of a later version of the table are left out.
    /// </summary>
    public RowWrite WithExamples(RowWrite write, HlcTimestamp now)
    {
        if (write.Sent is { Values.Length: var sent })
        {
            write = write with { Values = [.. write.Values.Where((value, i) => i < sent || _layout.PositionOf(value.Key) >= 0)] };
        }

        foreach (var position in MissingIn(write))
        {
            try
            {
                write = With(write, position, SequenceObjects.IsNumbered(_layout.Column(position))
                    ? Datum.FromInt64(_layout.Column(position).Sequence?.Start ?? 1)
                    : Evaluate(position, new(now, _layout.Table.HomeRegion, 0)));
            }
            catch (SqlException)
            {
                // The mapping then reports that the column has no value.
            }
        }

        return write;
    }

    private int[] Find(RowWrite write) => Array.FindAll(_positions, position =>
        Array.IndexOf(_layout.KeyPositions, position) is >= 0 and var inKey
            ? write.Kind == WriteKind.Insert && write.Key[inKey].IsNull
            : write.Values.All(value => _layout.PositionOf(value.Key) != position));

    private static bool NeedsSecret(Expression node) => node is Call { Function: { IsOperator: false } function }
        && (function == UuidFunctions.Alias || !s_callsWithoutSecret.Contains(function.Name));
}
