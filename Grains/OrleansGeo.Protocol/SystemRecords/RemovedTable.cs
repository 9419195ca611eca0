namespace OrleansGeo.Protocol;

/// <summary>
/// The trace of a table that is being removed or is gone, by which a change feed knows that it has missed changes. It stays until a later
/// trace of its database tells such a reader the same.
/// </summary>
/// <param name="Database">The name of its database.</param>
/// <param name="DroppedAt">When the table was dropped.</param>
public sealed record RemovedTable(string Database, HlcTimestamp DroppedAt)
{
    /// <summary>Writes that were in flight when their table was dropped may have versions this far above that of the drop.</summary>
    public const long DropDelayMs = 2_000;

    /// <summary>The ranges of a purged table stay this long after its drop, so that current feeds read its last changes.</summary>
    public const long GraceMs = DropDelayMs + 5_000;

    private const byte Format = 1;

    /// <summary>Returns the trace of a dropped table. The record of the table has the time of the drop only until it is purged.</summary>
    public static RemovedTable Of(SystemView view, TableRecord dropped) =>
        view.Removed.GetValueOrDefault(dropped.Info.Id) ?? new(dropped.Info.Database, dropped.Version);

    /// <summary>Reads a record.</summary>
    public static RemovedTable Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new CodecReader(bytes);
        reader.ReadVersion("the trace of a removed table", Format);
        var table = new RemovedTable(reader.ReadString(), reader.ReadTimestamp());
        reader.ExpectEnd("the trace of a removed table");
        return table;
    }

    /// <summary>Writes the record after a version byte.</summary>
    public byte[] Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(Format);
        writer.WriteString(Database);
        writer.WriteTimestamp(DroppedAt);
        return writer.ToArray();
    }
}
