namespace OrleansGeo.Sql;

/// <summary>The state of a transaction on another node, as far as its connection needs it to read global tables.</summary>
/// <param name="ReadAt">See <see cref="SqlStepAnswer.ReadAt"/>.</param>
/// <param name="WrittenTables">See <see cref="SqlStepAnswer.WrittenTables"/>.</param>
/// <param name="AnsweredAt">The monotonic time of the connection's node when the last step was answered.</param>
internal sealed record SqlRemoteState(HlcTimestamp ReadAt, ImmutableArray<long> WrittenTables, long AnsweredAt);

/// <summary>Reads that one node has made for the transaction of another.</summary>
/// <param name="At">The timestamp at which they are valid.</param>
/// <param name="Tables">Their tables.</param>
/// <param name="Rows">The keys that were read, with or without a row.</param>
/// <param name="Spans">The spans of which every row was read.</param>
[Encoded]
internal sealed record SqlReadSet(
    HlcTimestamp At, ImmutableArray<SqlReadTable> Tables, ImmutableArray<SqlReadRow> Rows, ImmutableArray<SqlReadSpan> Spans);

[Encoded]
internal sealed record SqlReadTable(long Id, int SchemaVersion);

/// <summary>A stored key that was read.</summary>
/// <param name="Stored">The key.</param>
/// <param name="Table">The name of its table.</param>
/// <param name="Version">The version found; zero if there was no row.</param>
[Encoded]
internal sealed record SqlReadRow(ImmutableArray<byte> Stored, string Table, HlcTimestamp Version);

[Encoded]
internal sealed record SqlReadSpan(ImmutableArray<byte> Start, ImmutableArray<byte> End);
