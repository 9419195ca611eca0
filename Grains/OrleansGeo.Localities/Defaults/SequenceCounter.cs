using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>One version of a <see cref="SequenceCounter"/>.</summary>
/// <param name="Next">The first value that no node has taken or reserved.</param>
/// <param name="Version">Zero if the row is missing.</param>
/// <param name="Holder">The node that has reserved values with this version, and may not have handed out all; or none.</param>
internal readonly record struct StoredCounter(decimal Next, HlcTimestamp Version, NodeId Holder)
{
    /// <summary>True if the sequence has handed out no value since it began, or was set to begin, at the next.</summary>
    public bool IsUncalled { get; init; }
}

/// <summary>
/// The stored counter of the sequence of a column: a row with the next value, which is missing until the first one is taken. It lies in
/// the partition with the id of the table, which every locality has, and under an index id of its own, which no scan, count, change feed
/// or backup reads. The value is a decimal, so that it can pass the end of the column's type.
/// </summary>
internal sealed class SequenceCounter(GatewayServices core, TableDescriptor table, int position)
{
    /// <summary>The index of counters, and of keys that only have a record beside them. Indexes of users have higher ids.</summary>
    public const long Index = 0;

    /// <summary>Test builds only: a sequence is not moved past a number that a node has reserved.</summary>
    public const string BugIgnoresReserved = "sequences.advance-ignores-reserved";

    private const int ValueId = 1;
    private const int HolderId = 2;

    // The next value when it was set without counting as taken. An addition keeps it, and so makes it differ from the next value.
    private const int UncalledId = 3;

    // Otherwise every insert into a table that is regional by row would ask one region.
    public const int RegionalBlock = KeyBlock.Size;

    private const int BlockMax = 10_000;
    private const int ExactAdvancesMax = 3;

    public TableDescriptor Table => table;

    /// <summary>The position of its column.</summary>
    public int Position => position;

    public ColumnSequence Sequence { get; } = table.Spec.Columns[position].Sequence!;

    public Key Key { get; } = TableKeys.Row(
        table.Id, Index, Datum.FromInt64(table.ColumnIds[position]), Datum.FromInt64(table.Spec.Columns[position].SequenceGeneration));

    /// <summary>The least number of values that a node takes at once.</summary>
    public int Block => TemporaryTables.HasId(table.Id) ? 1
        : Math.Min(Sequence.Cache ?? (table.Spec.Locality is TableLocality.RegionalByRow ? RegionalBlock : 1), BlockMax);

    /// <summary>True if a node takes its next block before it needs it, because the counter is far from most regions of the rows.</summary>
    public bool IsTakenAhead => Block > 1 && table.Spec.Locality is TableLocality.RegionalByRow;

    /// <summary>The greatest value of its type.</summary>
    public long Max { get; } = MaxOf(OwnTypeOf(table.Spec.Columns[position]) ?? RowLayout.Of(table).Types[position].Sql);

    private long First => table.Spec.Columns[position].SequenceRestart ?? Sequence.Start;

    private SequenceLimits? Limits { get; } = GivenLimitsOf(table.Spec.Columns[position]);

    private bool IsOfColumn => table.Spec.Columns[position].SequenceLimits is null;

    private string Column => table.Spec.Columns[position].Name;

    private string Label => IsOfColumn ? $"of {Column}" : table.Spec.Name;

    /// <summary>Returns the greatest value of a type of whole numbers.</summary>
    public static long MaxOf(SqlType type) =>
        type.Kind switch { TypeKind.SmallInt => short.MaxValue, TypeKind.Integer => int.MaxValue, _ => long.MaxValue };

    /// <summary>Returns the type of the sequence of a column.</summary>
    public static SqlType TypeOf(ColumnSpec column) => OwnTypeOf(column) ?? RowLayout.TypeOf(column).Sql;

    /// <summary>Returns the values to which the sequence of a column can be set.</summary>
    public static SequenceLimits LimitsOf(ColumnSpec column)
    {
        var (sequence, max) = (column.Sequence!, MaxOf(TypeOf(column)));
        return GivenLimitsOf(column) ?? (sequence.Increment > 0
            ? new(Math.Min(1, sequence.Start), max, Cycles: false)
            : new(~max, Math.Max(-1, sequence.Start), Cycles: false));
    }

    /// <summary>Returns the error for a value that the sequence cannot be set to; null for other values.</summary>
    public GeoError? CheckBounds(long value)
    {
        var (min, max, _) = LimitsOf(table.Spec.Columns[position]);
        return value >= min && value <= max ? null : new GeoError(
            GeoErrorKind.Unprocessable, "out-of-range",
            FormattableString.Invariant($"{value} is out of the bounds of the sequence {Label}, which are {min} and {max}"), Column)
            .WithState(SqlStates.NumericOutOfRange, table, Column);
    }

    /// <summary>Returns up to so many values from a first one. They end with its type, or with its limits.</summary>
    public IEnumerable<long> ValuesFrom(decimal first, int count) => Enumerable.Range(0, count)
        .Select(step => first + ((decimal)step * Sequence.Increment)).TakeWhile(Holds).Select(ValueAt);

    /// <summary>True if the sequence has not ended at a position of its counter.</summary>
    public bool Holds(decimal value) => Limits is { } limits ? limits.Cycles || limits.Contain(value) : value >= ~Max && value <= Max;

    /// <summary>Returns the next value after a setval.</summary>
    public decimal NextAfter(long value, bool isCalled) => value + (isCalled ? (decimal)Sequence.Increment : 0);

    public GeoError Exhausted() => new GeoError(
        GeoErrorKind.Unprocessable, "sequence-exhausted",
        Limits is null ? $"the sequence of {Column} in {table.Spec.Name} has reached the end of its type; give the column a wider type"
            : $"the sequence {Label} has reached its limit; change that with ALTER SEQUENCE",
        Column)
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
    /// Skips all values up to a number, and returns whether there were any. The sequence never moves back. Its counter is replaced if it
    /// has not changed, because two calls that both added the distance could exhaust it. Only one that keeps changing gets an addition.
    /// </summary>
    public async Task<(bool WasMoved, GeoError? Error)> AdvanceAsync(RequestState scope, long past)
    {
        for (var attempt = 0; ; attempt++)
        {
            var (stored, error) = await ReadAsync(scope, at: null);
            if (error is not null)
            {
                return (false, error);
            }

            // A node hands out reserved values until the counter changes, also if it has not answered.
            var isReserved = stored.Holder.IsSome && !PlantedBug.Is(BugIgnoresReserved);
            var next = stored.Next;
            if (isReserved)
            {
                next = await core.Reservations.TakeBackAsync(scope, Key, stored);
            }

            var skipped = Math.Max(0, Math.Floor((past - next) / Sequence.Increment) + 1);
            if (skipped == 0 && !isReserved)
            {
                return (false, null);
            }

            if (skipped > 0 && CheckBounds(past) is { } invalid)
            {
                return (false, invalid);
            }

            (var hasPassed, error) = await SkipAsync(scope, stored, next, skipped, isExact: attempt < ExactAdvancesMax);
            if (hasPassed || error is not null)
            {
                return (skipped > 0, error);
            }
        }
    }

    /// <summary>Replaces a version of the counter. Returns the new version, or neither that nor an error if it has changed.</summary>
    public async Task<(HlcTimestamp? Version, GeoError? Error)> ReplaceAsync(
        RequestState scope, StoredCounter stored, decimal next, NodeId holder)
    {
        var isMissing = stored.Version == HlcTimestamp.Zero;
        var unchanged = Precondition.None with { IfAbsent = isMissing, IfMatch = isMissing ? [] : [stored.Version] };
        var row = holder.IsSome
            ? RowCodec.Encode([new ColumnValue(ValueId, Datum.FromDecimal(next)), new ColumnValue(HolderId, Datum.FromInt64(holder.Value))])
            : Encode(next);
        var end = await WriteAsync(scope, WriteKind.Put, row, unchanged);
        return end.Outcome is RangeOutcome.Written written ? (written.Version, null)
            : (null, end.Outcome is RangeOutcome.Refused ? null : ErrorOf(end));
    }

    /// <summary>Sets the next value. With <paramref name="onlyIfUnused"/>, a counter that exists stays as it is.</summary>
    public async Task<GeoError?> SetAsync(RequestState scope, decimal next, bool onlyIfUnused = false, bool isUncalled = false)
    {
        var end = await WriteAsync(scope, onlyIfUnused ? WriteKind.Insert : WriteKind.Put, Encode(next, isUncalled));
        return end.Outcome is RangeOutcome.Written or RangeOutcome.Refused { Reason: RefusalReason.Exists } ? null : ErrorOf(end);
    }

    /// <summary>Returns the counter now, or at a timestamp.</summary>
    public async Task<(StoredCounter Stored, GeoError? Error)> ReadAsync(RequestState scope, HlcTimestamp? at)
    {
        var end = await core.AskAsync(scope, Key, new RangeOperation.Get([Key], at));
        if (end.Outcome is not RangeOutcome.Found { Values: [var found] })
        {
            return (default, ErrorOf(end));
        }

        var columns = found.Value is null ? null : RowCodec.DecodeColumns(found.Value, [ValueId, HolderId, UncalledId]);
        return columns is [var next, var holder, var uncalled]
            ? (new(next.AsDecimal(), found.Version, holder.IsNull ? NodeId.None : new((int)holder.AsInt64()))
            {
                IsUncalled = !uncalled.IsNull && uncalled.AsDecimal() == next.AsDecimal(),
            }, null)
            : (new(First, HlcTimestamp.Zero, NodeId.None) { IsUncalled = !IsOfColumn }, null);
    }

    /// <summary>Returns last_value and is_called. It ends the reservation of its values.</summary>
    public async Task<(long Last, bool IsCalled, GeoError? Error)> ReadLastAsync(RequestState scope)
    {
        var (stored, error) = await ReadAsync(scope, at: null);
        if (error is not null || stored.IsUncalled || stored.Version == HlcTimestamp.Zero)
        {
            return ((long)stored.Next, false, error);
        }

        // Released builds do not record that the sequence of a column was set to begin at its first value.
        var next = await core.Reservations.TakeBackAsync(scope, Key, stored);
        var (last, isCalled) = LastBefore(next, IsOfColumn ? First : null);
        return (last, isCalled, null);
    }

    /// <summary>Returns the same for the pending write of a transaction that has restarted the sequence.</summary>
    public (long Last, bool IsCalled) LastOfRestarted(byte[] row) =>
        IsUncalledIn(row) ? ((long)Decode(row), false) : LastBefore(Decode(row), Sequence.Start);

    public static byte[] Encode(decimal next, bool isUncalled = false) =>
        !isUncalled ? RowCodec.Encode([new ColumnValue(ValueId, Datum.FromDecimal(next))])
        : RowCodec.Encode([new ColumnValue(ValueId, Datum.FromDecimal(next)), new ColumnValue(UncalledId, Datum.FromDecimal(next))]);

    public static decimal Decode(byte[] row) => RowCodec.Decode(row)[0].Value.AsDecimal();

    /// <summary>Returns the second argument of <see cref="Encode"/>.</summary>
    public static bool IsUncalledIn(byte[] row) => !RowCodec.DecodeColumns(row, [UncalledId])[0].IsNull;

    private static SequenceLimits? GivenLimitsOf(ColumnSpec column) =>
        column.IdentityLimits is { } own && MaxOf(TypeOf(column)) is var max
            ? new(Math.Max(own.Min, ~max), Math.Min(own.Max, max), own.Cycles)
            : column.SequenceLimits;

    private static SqlType? OwnTypeOf(ColumnSpec column) => column.SequenceType is { } name ? SqlType.Named(name) : null;

    private static GeoError ErrorOf(CallEnd end) => end.Error ?? CatalogReader.Unexpected(end.Outcome);

    private long ValueAt(decimal next) => Limits?.ValueAt(next, Sequence.Increment) ?? (long)next;

    // The first value is null if the counter is known to have handed out a value.
    private (long Last, bool IsCalled) LastBefore(decimal next, long? first)
    {
        var (last, (min, max, _)) = (next - Sequence.Increment, LimitsOf(table.Spec.Columns[position]));
        return first is not null && (next == first || (Sequence.Increment > 0 ? last < min : last > max)) ? ((long)next, false)
            : (Limits is null ? (long)Math.Clamp(last, min, max) : ValueAt(last), true);
    }

    // Returns true if the counter has reached the value after the skipped ones. It may have fallen since it was read.
    private async Task<(bool HasPassed, GeoError? Error)> SkipAsync(
        RequestState scope, StoredCounter stored, decimal next, decimal skipped, bool isExact)
    {
        if (isExact)
        {
            var (version, refusal) = await ReplaceAsync(scope, stored, next + (skipped * Sequence.Increment), NodeId.None);
            return (version is not null, refusal);
        }

        var (first, error) = await TakeAsync(scope, skipped);
        return ((first - next) / Sequence.Increment >= 0, error);
    }

    private Task<CallEnd> WriteAsync(RequestState scope, WriteKind kind, byte[] value, Precondition? condition = null) =>
        RowWrites.WriteUnnamedAsync(core, scope, new(kind, Key, value, condition ?? Precondition.None));
}
