using OrleansGeo.Wire;

namespace OrleansGeo.Protocol;

/// <summary>
/// An operation in the system range, written together with the records that it changes. It does not contain how far the data has followed.
/// Every node can compute that from the records and the range directory, so no node has to stay alive to track it.
/// </summary>
/// <param name="Id">Its id.</param>
/// <param name="Database">The database.</param>
/// <param name="Table">The table; null when the operation is about the whole database.</param>
/// <param name="State">The state of the operation.</param>
/// <param name="Begun">When its records were changed.</param>
/// <param name="Ended">When everything was in place; null before.</param>
internal sealed record OperationRecord(
    string Id, string Database, string? Table, OperationState State, HlcTimestamp Begun, HlcTimestamp? Ended)
{
    private const byte Plain = 1;
    private const byte WithIndex = 2;
    private const byte WithJob = 3;

    // The version of the fields and the obstacle, followed by a record of another format.
    private const byte WithNewerFields = 4;

    private const byte IndexJobFormat = 1;

    /// <summary>The change of the database; null when a table was changed.</summary>
    public DatabaseChange? Change { get; init; }

    /// <summary>The change that reverts it; null when it cannot be reverted.</summary>
    public DatabaseChange? Undo { get; init; }

    /// <summary>The change of the table; null when a database was changed.</summary>
    public TableMove? Move { get; init; }

    /// <summary>The change of the table that reverts it.</summary>
    public TableMove? UndoMove { get; init; }

    /// <summary>The progress of the job on an index; null for other operations.</summary>
    public IndexJobState? Index { get; init; }

    /// <summary>The state of the job that executes the operation; null for changes of placement and work on indexes.</summary>
    public JobState? Job { get; init; }

    /// <summary>The error that ended its last step; null if there was none.</summary>
    public string? Obstacle { get; init; }

    /// <summary>The SQLSTATE of the failure if rows violate a new constraint or index; otherwise null.</summary>
    public string? FailureSqlState =>
        Index is { Failure: not null, Work: IndexWork.Add } ? Index.FailureState()
        : Job is { Failure: not null } && ValidationKinds.Contains(Job) ? ValidationState.Decode(Job.Data).SqlState
        : null;

    /// <summary>True when the operation changes the placement of data, which the leaders of the ranges then move.</summary>
    public bool MovesData => Index is null && Job is null;

    /// <summary>The number of ranges that it affected, once it has ended.</summary>
    public int Ranges { get; init; }

    /// <summary>The version of the record, for conditional changes.</summary>
    public HlcTimestamp Version { get; init; }

    /// <summary>True when the operation has ended.</summary>
    public bool HasEnded => State is OperationState.Done or OperationState.Cancelled or OperationState.Failed;

    /// <summary>True unless the operation has ended or is paused.</summary>
    public bool NeedsSteps => !HasEnded && State != OperationState.Paused;

    /// <summary>Writes the record after a version byte.</summary>
    public byte[] Encode()
    {
        var writer = new CodecWriter();
        writer.WriteByte(WithNewerFields);
        writer.WriteFieldVersion((byte)ClusterVersions.Minimum);
        writer.WriteOptional(HasEnded ? null : Obstacle);
        writer.WriteByte(Job is not null ? WithJob : Index is not null ? WithIndex : Plain);
        writer.WriteString(Id);
        writer.WriteString(Database);
        writer.WriteOptional(Table);
        writer.WriteByte((byte)State);
        writer.WriteTimestamp(Begun);
        writer.WriteOptional(Ended);
        writer.WriteOptional(Change, StoreCodec.Write);
        writer.WriteOptional(Undo, StoreCodec.Write);
        writer.WriteOptional(Move, StoreCodec.Write);
        writer.WriteOptional(UndoMove, StoreCodec.Write);
        writer.WriteInt32(Ranges);
        if (Job is not null)
        {
            ProtocolCodec.Write(writer, Job);
        }
        else if (Index is not null)
        {
            writer.WriteByte(IndexJobFormat);
            ProtocolCodec.Write(writer, Index);
        }

        return writer.ToArray();
    }

    /// <summary>Reads a record; the version is that of the value.</summary>
    public static OperationRecord Decode(ReadOnlySpan<byte> bytes, HlcTimestamp version)
    {
        var reader = new CodecReader(bytes);
        var (format, obstacle) = (reader.ReadVersion("an operation record", WithNewerFields), (string?)null);
        if (format == WithNewerFields)
        {
            reader.ReadFieldVersion("an operation record");
            (obstacle, format) = (reader.ReadOptionalString(), reader.ReadVersion("an operation record", WithJob));
        }

        var (id, database, table) = (reader.ReadString(), reader.ReadString(), reader.ReadOptionalString());
        var state = reader.ReadEnum<OperationState>("operation state");
        var operation = new OperationRecord(id, database, table, state, reader.ReadTimestamp(), reader.ReadOptionalTimestamp())
        {
            Change = reader.ReadOptional(StoreCodec.ReadDatabaseChange),
            Undo = reader.ReadOptional(StoreCodec.ReadDatabaseChange),
            Move = reader.ReadOptional(StoreCodec.ReadTableMove),
            UndoMove = reader.ReadOptional(StoreCodec.ReadTableMove),
            Ranges = reader.ReadInt32(),
            Index = format == WithIndex ? ReadIndexJob(ref reader) : null,
            Job = format == WithJob ? ProtocolCodec.ReadJobState(ref reader) : null,
            Obstacle = obstacle,
            Version = version,
        };
        reader.ExpectEnd("an operation record");
        return operation;
    }

    private static IndexJobState ReadIndexJob(ref CodecReader reader)
    {
        reader.ReadVersion("the state of an index job", IndexJobFormat);
        return ProtocolCodec.ReadIndexJobState(ref reader);
    }
}
