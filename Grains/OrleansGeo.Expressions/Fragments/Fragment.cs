namespace OrleansGeo.Expressions;

/// <summary>
/// The part of a query that can run where the rows are. It drops rows that the query would drop, and it can replace rows by partial
/// aggregates. It may leave any row as it is, because the query still has its own filter, sort and aggregates.
/// </summary>
/// <param name="Inputs">The types of the columns. The id of a column is its position here.</param>
internal sealed record Fragment(ImmutableArray<SqlType> Inputs)
{
    public const int BytesMax = 64 << 10;

    /// <summary>A replica keeps at most so many rows for <see cref="Order"/>.</summary>
    public const int TopRowsMax = 4_096;

    private const byte Version = 1;

    /// <summary>Counts all rows.</summary>
    public static Fragment Count { get; } =
        new([]) { Grouping = new([], [new(new(ScalarAggregates.CountAll, [], SqlType.BigInt), Filter: null)]) };

    public Expression? Filter { get; init; }

    /// <summary>If there are keys, only the first <see cref="TopRows"/> rows in this order are needed.</summary>
    public ImmutableArray<SortKey> Order { get; init; } = [];

    public int TopRows { get; init; }

    public FragmentGrouping? Grouping { get; init; }

    /// <summary>True if many rows give a small answer.</summary>
    public bool Reduces => Grouping is not null || !Order.IsEmpty;

    /// <summary>True if the work for a row is proportional to its size and the size of the fragment, and needs no function.</summary>
    public bool IsCheap => Order.IsEmpty && Grouping?.Aggregates.All(static one => one.Call.Arguments.IsEmpty) != false
        && !Expressions().Exists(static root => root.Contains(static node => node switch
        {
            ColumnRef => node.Type.Kind is TypeKind.Jsonb or TypeKind.Json or TypeKind.Array or TypeKind.Time or TypeKind.Interval,
            _ => node is not (Constant or Comparison or IsDistinct or InList or Quantified or Junction or Not or IsNull),
        }));

    /// <summary>Reads the result of <see cref="Encode"/>.</summary>
    /// <exception cref="CodecException">The bytes are not a fragment that this build knows.</exception>
    public static Fragment Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > BytesMax)
        {
            throw new CodecException($"a fragment has {bytes.Length} bytes");
        }

        var reader = new CodecReader(bytes);
        reader.ReadVersion("a fragment", Version);
        var inputs = reader.ReadList(static (ref r) => r.ReadType());
        ItemReader<Expression> read = (ref r) => r.ReadExpression(inputs.Length);
        var fragment = new Fragment(inputs)
        {
            Filter = reader.ReadOptional(read),
            Order = reader.ReadList((ref r) => new SortKey(read(ref r), r.ReadBool(), r.ReadBool())),
            TopRows = reader.ReadInt32(),
            Grouping = reader.ReadOptional((ref r) => new FragmentGrouping(
                r.ReadList(read), r.ReadList((ref a) => new FragmentAggregate(a.ReadAggregate(inputs.Length), a.ReadOptional(read))))),
        };
        reader.ExpectEnd("a fragment");
        if ((!fragment.Order.IsEmpty && fragment is not { TopRows: > 0 and <= TopRowsMax, Grouping: null })
            || fragment.Grouping?.Aggregates.All(static one => one.Call.CanMerge) == false)
        {
            throw new CodecException("a fragment has an invalid limit, or an aggregate without a partial state");
        }

        return fragment;
    }

    /// <summary>Returns null if the fragment cannot be sent. Each node must pass <see cref="ExpressionCodec.CanWrite"/>.</summary>
    public byte[]? Encode()
    {
        // The estimate spares the copy of a huge constant. The format has no bounds of arrays.
        if (Expressions().Exists(static root => root.Contains(static node =>
            node is Constant { Value: { Bytes: > 16 * BytesMax } or { Reference: SqlValue[], LowerBound: 0 } })))
        {
            return null;
        }

        var writer = new CodecWriter();
        writer.WriteByte(Version);
        writer.WriteList(Inputs, ValueCodec.WriteType);
        writer.WriteOptional(Filter, ExpressionCodec.WriteExpression);
        writer.WriteList(Order, static (w, key) =>
        {
            w.WriteExpression(key.Value);
            w.WriteBool(key.Descending);
            w.WriteBool(key.NullsFirst);
        });
        writer.WriteInt32(TopRows);
        writer.WriteOptional(Grouping, static (w, grouping) =>
        {
            w.WriteList(grouping.Keys, ExpressionCodec.WriteExpression);
            w.WriteList(grouping.Aggregates, static (a, aggregate) =>
            {
                a.WriteAggregate(aggregate.Call);
                a.WriteOptional(aggregate.Filter, ExpressionCodec.WriteExpression);
            });
        });
        return writer.Length <= BytesMax ? writer.ToArray() : null;
    }

    /// <summary>Returns the fragment with each of its expressions replaced.</summary>
    public Fragment Map(Func<Expression, Expression> map) => this with
    {
        Filter = Filter is null ? null : map(Filter),
        Order = [.. Order.Select(key => key with { Value = map(key.Value) })],
        Grouping = Grouping is null ? null : new(
            [.. Grouping.Keys.Select(map)],
            [
                .. Grouping.Aggregates.Select(one => new FragmentAggregate(
                    one.Call with { Arguments = [.. one.Call.Arguments.Select(map)] }, one.Filter is null ? null : map(one.Filter))),
            ]),
    };

    public List<Expression> Expressions()
    {
        var all = new List<Expression>();
        Map(expression =>
        {
            all.Add(expression);
            return expression;
        });
        return all;
    }
}

/// <summary>An aggregate that takes the rows for which its filter is true.</summary>
internal sealed record FragmentAggregate(AggregateCall Call, Expression? Filter);

/// <summary>The keys of a group, and the state of each aggregate for some of its rows.</summary>
internal sealed record PartialGroup(SqlValue[] Key, PartialState[] States);

/// <summary>The groups and aggregates of a <see cref="Fragment"/>.</summary>
internal sealed record FragmentGrouping(ImmutableArray<Expression> Keys, ImmutableArray<FragmentAggregate> Aggregates)
{
    public byte[] Encode(IReadOnlyCollection<PartialGroup> groups)
    {
        var writer = new CodecWriter(64);
        writer.WriteList(groups, (w, group) =>
        {
            // A count needs at least one byte for each item, also for a group without keys and aggregates.
            w.WriteBool(true);
            for (var i = 0; i < Keys.Length; i++)
            {
                w.WriteValue(Keys[i].Type, group.Key[i]);
            }

            for (var i = 0; i < Aggregates.Length; i++)
            {
                w.WriteValue(Aggregates[i].Call.Type, group.States[i].Value);
                w.WriteInt64(group.States[i].Count);
            }
        });
        return writer.ToArray();
    }

    /// <summary>Reads the result of <see cref="Encode"/>.</summary>
    /// <exception cref="CodecException">The bytes are not groups of these keys and aggregates.</exception>
    public PartialGroup[] Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        var groups = reader.ReadArray(ReadGroup);
        reader.ExpectEnd("a list of groups");
        return groups;
    }

    private PartialGroup ReadGroup(ref CodecReader reader)
    {
        reader.ReadBool();
        var group = new PartialGroup(new SqlValue[Keys.Length], new PartialState[Aggregates.Length]);
        for (var i = 0; i < Keys.Length; i++)
        {
            group.Key[i] = reader.ReadValue(Keys[i].Type);
        }

        for (var i = 0; i < Aggregates.Length; i++)
        {
            group.States[i] = new(reader.ReadValue(Aggregates[i].Call.Type), reader.ReadInt64());
        }

        return group;
    }
}
