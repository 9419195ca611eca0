namespace OrleansGeo.Schema;

/// <summary>
/// The state of an operation that makes a column not nullable, in <see cref="JobState.Data"/>. All rows below <c>Next</c> have a value at
/// the timestamp <c>At</c>, which is zero until it is chosen.
/// </summary>
internal sealed record NullCheckState(long Table, int Column, HlcTimestamp At, Key? Next)
{
    public const string Kind = VersionRetention.NullCheckKind;

    private const byte Format = 1;

    /// <summary>Returns the first state of the job for a column.</summary>
    public static JobState Begin(TableInfo table, int position) => new(
        Kind,
        $"make the column {table.Spec.Columns[position].Name} not nullable",
        new NullCheckState(table.Id, table.ColumnIds[position], HlcTimestamp.Zero, null).Encode())
    {
        Waits = "waiting until every range rejects writes of nulls",
    };

    public ImmutableArray<byte> Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(Format);
        writer.WriteInt64(Table);
        writer.WriteInt32(Column);
        writer.WriteTimestamp(At);
        writer.WriteOptional(Next?.Array);
        return [.. writer.Written];
    }

    public static NullCheckState Decode(ImmutableArray<byte> bytes)
    {
        var reader = new CodecReader(bytes.AsSpan());
        reader.ReadVersion("the state of a check for nulls", Format);
        return new(
            reader.ReadInt64(), reader.ReadInt32(), reader.ReadTimestamp(),
            reader.ReadOptionalBytes() is { } next ? new Key(next) : null);
    }
}
