using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>
/// The stored counter of the sequence of a column: a row with the next value, which is missing until the first one is taken. It lies in
/// the partition with the id of the table, which every locality has, and under an index id of its own, which no scan, count, change feed
/// or backup reads. The value is a decimal, so that it can pass the end of the column's type.
/// </summary>
internal sealed class SequenceCounter(GatewayServices core, TableInfo table, int position)
{
    /// <summary>The index of counters, and of keys that only have a record beside them. Indexes of users have higher ids.</summary>
    public const long Index = 0;

    private const int ValueId = 1;

    // Otherwise every insert into a table that is regional by row would ask one region.
    private const int RegionalBlock = 256;
    private const int BlockMax = 10_000;
    private const int ExactAdvancesMax = 3;

    public TableInfo Table => table;

    public ColumnSequence Sequence { get; } = table.Spec.Columns[position].Sequence!;

    public Key Key { get; } = TableKeys.Row(
        table.Id, Index, Datum.FromInt64(table.ColumnIds[position]), Datum.FromInt64(table.Spec.Columns[position].SequenceGeneration));

    /// <summary>The least number of values that a node takes at once.</summary>
    public int Block => Math.Min(Sequence.Cache ?? (table.Spec.Locality is TableLocality.RegionalByRow ? RegionalBlock : 1), BlockMax);

    /// <summary>The greatest value of the column's type.</summary>
    public long Max { get; } = MaxOf(RowLayout.Of(table).Types[position].Sql);

    private long First => table.Spec.Columns[position].SequenceRestart ?? Sequence.Start;

    private string Column => table.Spec.Columns[position].Name;

    /// <summary>Returns the greatest value of a type of whole numbers.</summary>
    public static long MaxOf(SqlType type) =>
        type.Kind switch { TypeKind.SmallInt => short.MaxValue, TypeKind.Integer => int.MaxValue, _ => long.MaxValue };

    /// <summary>Returns the least and the greatest value to which the sequence of a column can be set.</summary>
    public static (long Min, long Max) BoundsOf(ColumnSpec column)
    {
        var (sequence, max) = (column.Sequence!, MaxOf(RowLayout.TypeOf(column).Sql));
        return sequence.Increment > 0 ? (Math.Min(1, sequence.Start), max) : (~max, Math.Max(-1, sequence.Start));
    }

    /// <summary>Returns the error for a value that the sequence cannot be set to; null for other values.</summary>
    public GeoError? CheckBounds(long value)
    {
        var (min, max) = BoundsOf(table.Spec.Columns[position]);
        return value >= min && value <= max ? null : new GeoError(
            GeoErrorKind.Unprocessable, "out-of-range",
            FormattableString.Invariant($"{value} is out of the bounds of the sequence of {Column}, which are {min} and {max}"), Column)
            .WithState(SqlStates.NumericOutOfRange, table, Column);
    }

    /// <summary>Returns up to so many values from a first one. They end with the type of the column.</summary>
    public IEnumerable<long> ValuesFrom(decimal first, int count) => Enumerable.Range(0, count)
        .Select(step => first + ((decimal)step * Sequence.Increment)).TakeWhile(value => value >= ~Max && value <= Max)
        .Select(static value => (long)value);

    /// <summary>Returns the next value after a setval.</summary>
    public decimal NextAfter(long value, bool isCalled) => value + (isCalled ? (decimal)Sequence.Increment : 0);

    public GeoError Exhausted() => new GeoError(
        GeoErrorKind.Unprocessable, "sequence-exhausted",
        $"the sequence of {Column} in {table.Spec.Name} has reached the end of its type; give the column a wider type", Column)
        .WithState(SqlStates.SequenceExhausted, table, Column);

    /// <summary>Takes values with one write, and returns the first. After an error, the values may be lost.</summary>
    public async Task<(decimal First, GeoError? Error)> TakeAsync(RequestState scope, decimal count)
    {
        var distance = count * Sequence.Increment;
        var sum = RowPatch.Encode([new(ValueId, PatchAction.Add, Datum.FromDecimal(distance), Datum.FromDecimal(0))]);
        while (true)
        {
            var end = await WriteAsync(scope, WriteKind.Increment, sum);
            if (end.Outcome is RangeOutcome.Written { Keys: [{ Value: { } row }] })
            {
                return (Decode(row) - distance, null);
            }

            if (end.Outcome is RangeOutcome.Refused { Reason: RefusalReason.OutOfRange })
            {
                return (0, Exhausted());
            }

            if (end.Outcome is not RangeOutcome.Refused { Reason: RefusalReason.Missing })
            {
                return (0, ErrorOf(end));
            }

            end = await WriteAsync(scope, WriteKind.Insert, Encode(First + distance));
            if (end.Outcome is not RangeOutcome.Refused { Reason: RefusalReason.Exists })
            {
                return end.Outcome is RangeOutcome.Written ? (First, null) : (0, ErrorOf(end));
            }
        }
    }

    /// <summary>
    /// Skips all values up to a number, and returns whether there were any. The counter never moves back. It is replaced if it has not
    /// changed, because two calls that both added the distance could exhaust it. Only a counter that keeps changing gets an addition.
    /// </summary>
    public async Task<(bool WasMoved, GeoError? Error)> AdvanceAsync(RequestState scope, long past)
    {
        for (var attempt = 0; ; attempt++)
        {
            var end = await core.AskAsync(scope, Key, new RangeOperation.Get([Key], null));
            if (end.Outcome is not RangeOutcome.Found { Values: [var found] })
            {
                return (false, ErrorOf(end));
            }

            var next = found.Value is { } row ? Decode(row) : First;
            var skipped = Math.Floor((past - next) / Sequence.Increment) + 1;
            if (skipped <= 0)
            {
                return (false, null);
            }

            if (CheckBounds(past) is { } invalid)
            {
                return (false, invalid);
            }

            if (attempt == ExactAdvancesMax)
            {
                return (true, (await TakeAsync(scope, skipped)).Error);
            }

            var unchanged = Precondition.None with { IfAbsent = found.Value is null, IfMatch = found.Value is null ? [] : [found.Version] };
            end = await WriteAsync(scope, WriteKind.Put, Encode(next + (skipped * Sequence.Increment)), unchanged);
            if (end.Outcome is not RangeOutcome.Refused)
            {
                return (true, end.Outcome is RangeOutcome.Written ? null : ErrorOf(end));
            }
        }
    }

    /// <summary>Sets the next value. With <paramref name="onlyIfUnused"/>, a counter that exists stays as it is.</summary>
    public async Task<GeoError?> SetAsync(RequestState scope, decimal next, bool onlyIfUnused = false) =>
        await WriteAsync(scope, onlyIfUnused ? WriteKind.Insert : WriteKind.Put, Encode(next)) is var end
        && end.Outcome is RangeOutcome.Written or RangeOutcome.Refused { Reason: RefusalReason.Exists } ? null : ErrorOf(end);

    /// <summary>Returns the next value now, or at a timestamp.</summary>
    public async Task<(decimal Next, GeoError? Error)> ReadAsync(RequestState scope, HlcTimestamp? at) =>
        await core.AskAsync(scope, Key, new RangeOperation.Get([Key], at)) is var end && end.Outcome is RangeOutcome.Found found
            ? (found.Values[0].Value is { } row ? Decode(row) : First, null)
            : (0, ErrorOf(end));

    public static byte[] Encode(decimal next) => RowCodec.Encode([new ColumnValue(ValueId, Datum.FromDecimal(next))]);

    public static decimal Decode(byte[] row) => RowCodec.Decode(row)[0].Value.AsDecimal();

    private static GeoError ErrorOf(CallEnd end) => end.Error ?? CatalogReader.Unexpected(end.Outcome);

    private Task<CallEnd> WriteAsync(RequestState scope, WriteKind kind, byte[] value, Precondition? condition = null)
    {
        var (name, write) = (RowWrites.Unnamed(core), new KeyWrite(kind, Key, value, condition ?? Precondition.None));
        return core.AskAsync(scope, Key, new RangeOperation.Write([write], name.Id, name.BodyHash, name.RetainMs, false));
    }
}
