namespace OrleansGeo.Protocol;

/// <summary>
/// The state of an operation that tests the rows of a table for a new constraint, in <see cref="JobState.Data"/>. All rows below
/// <c>Next</c> meet it at the timestamp <c>At</c>, which is zero until it is chosen. The record of the table has the constraint.
/// </summary>
/// <param name="Table">The id of the table.</param>
/// <param name="Column">The id of the column; zero for a check.</param>
/// <param name="At">The timestamp.</param>
/// <param name="Next">The next key to read.</param>
internal sealed record ValidationState(long Table, int Column, HlcTimestamp At = default, Key? Next = null)
{
    private const byte Format = 1;

    // Only an operation that has ended has this format.
    private const byte WithSqlState = 2;

    private const byte WithWait = 3;

    /// <summary>The time until which it waits for open transactions that use the parents of a new table; zero if it does not.</summary>
    public HlcTimestamp WaitsUntil { get; init; }

    /// <summary>The SQLSTATE of the failure; null unless a row violates the constraint.</summary>
    public string? SqlState { get; init; }

    public TimeSpan PatienceAt(HlcTimestamp now) => TimeSpan.FromMilliseconds(Math.Max(0, WaitsUntil.WallMillis - now.WallMillis));

    public ImmutableArray<byte> Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(SqlState is not null ? WithSqlState : WaitsUntil == HlcTimestamp.Zero ? Format : WithWait);
        writer.WriteInt64(Table);
        writer.WriteInt32(Column);
        writer.WriteTimestamp(At);
        writer.WriteOptional(Next?.Array);
        if (SqlState is not null)
        {
            writer.WriteString(SqlState);
        }
        else if (WaitsUntil != HlcTimestamp.Zero)
        {
            writer.WriteTimestamp(WaitsUntil);
        }

        return [.. writer.Written];
    }

    public static ValidationState Decode(ImmutableArray<byte> bytes)
    {
        var reader = new CodecReader(bytes.AsSpan());
        var format = reader.ReadVersion("the state of a validation", WithWait);
        return new(
            reader.ReadInt64(), reader.ReadInt32(), reader.ReadTimestamp(), reader.ReadOptionalBytes() is { } next ? new Key(next) : null)
        {
            SqlState = format == WithSqlState ? reader.ReadString() : null,
            WaitsUntil = format == WithWait ? reader.ReadTimestamp() : HlcTimestamp.Zero,
        };
    }
}
