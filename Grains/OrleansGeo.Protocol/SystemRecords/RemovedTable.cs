namespace OrleansGeo.Protocol;

/// <summary>
/// The trace of a table that is being removed or is gone, by which a change feed knows that it has missed changes. It stays until a later
/// trace of its database tells such a reader the same.
/// </summary>
/// <param name="Database">The name of its database.</param>
/// <param name="DroppedAt">When the table was dropped.</param>
[Encoded]
internal sealed record RemovedTable(string Database, HlcTimestamp DroppedAt)
{
    /// <summary>Writes that were in flight when their table was dropped may have versions this far above that of the drop.</summary>
    public const long DropDelayMs = 2_000;

    /// <summary>The ranges of a purged table stay this long after its drop, so that current feeds read its last changes.</summary>
    public const long GraceMs = DropDelayMs + 5_000;

    private static readonly RecordFormat<RemovedTable> s_format =
        new("the trace of a removed table", ProtocolCodec.Write, ProtocolCodec.ReadRemovedTable);

    /// <summary>Returns the trace of a dropped table. The record of the table has the time of the drop only until it is purged.</summary>
    public static RemovedTable Of(SystemView view, TableRecord dropped) =>
        view.Removed.GetValueOrDefault(dropped.Info.Id) ?? new(dropped.Info.Database, DroppedTables.DroppedAt(dropped));

    /// <summary>Reads a record.</summary>
    public static RemovedTable Decode(ReadOnlySpan<byte> bytes) => s_format.Decode(bytes);

    /// <summary>Writes the record after a version byte.</summary>
    public byte[] Encode() => s_format.Encode(this);
}
