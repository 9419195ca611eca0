using OrleansGeo.Requests;

namespace OrleansGeo.Sql;

/// <summary>The properties of a connection that a statement needs on any node.</summary>
/// <param name="User">See <see cref="SqlSession.User"/>.</param>
/// <param name="Settings">The settings that differ from their defaults.</param>
/// <param name="NowUnixMs">The whole milliseconds of now().</param>
/// <param name="ParameterTypes">See <see cref="SqlCommand.ParameterTypes"/>.</param>
/// <param name="BinaryColumns">See <see cref="SqlCommand.BinaryColumns"/>.</param>
[Encoded]
internal sealed record SqlConnection(
    string User, ImmutableSortedDictionary<string, string> Settings, long NowUnixMs, ImmutableArray<int> ParameterTypes,
    ImmutableArray<bool> BinaryColumns)
{
    /// <summary>See <see cref="SqlCommand.ResultTypes"/>.</summary>
    public ImmutableArray<int> ResultTypes { get; init; } = [];

    /// <summary>The data of the statement if it is a COPY FROM STDIN; else null.</summary>
    public SqlCopyData? CopyData { get; init; }

    /// <summary>The values that the session has got from sequences; null unless the statement reads them.</summary>
    [NotEncoded]
    public SqlSequenceValues? CurrentValues { get; init; }

    /// <summary>Null unless the session has advisory locks, or the statement calls their functions.</summary>
    [NotEncoded]
    public SqlAdvisoryClaim? Advisory { get; init; }

    /// <summary>True if the session has sent the statement as a write because its code writes, although its text shows no call.</summary>
    [NotEncoded]
    public bool MayWrite { get; init; }

    /// <summary>
    /// The oids of the values that were computed for an EXECUTE, which the binder converts to the types of the parameters; else empty.
    /// Zero stands for the type of the parameter.
    /// </summary>
    [NotEncoded]
    public ImmutableArray<int> ArgumentTypes { get; init; } = [];

    /// <summary>The microseconds of now() after <see cref="NowUnixMs"/>. From cluster version 4.</summary>
    [NotEncoded]
    public int NowMicros { get; init; }

    /// <summary>The result of now(), in microseconds since 1970.</summary>
    public long NowUnixMicros => (NowUnixMs * 1_000) + NowMicros;
}

/// <summary>Identifies the open transaction of a block.</summary>
/// <param name="Node">The id of the node that has it in memory.</param>
/// <param name="Id">16 random bytes.</param>
[Encoded]
internal sealed record SqlBlockHandle(int Node, ImmutableArray<byte> Id);

/// <summary>The action after the statements of a step.</summary>
internal enum SqlStepEnd : byte
{
    None = 1,

    /// <summary>Commits if all statements succeed.</summary>
    Commit,

    /// <summary>Ends the transaction without a commit if all statements succeed.</summary>
    Discard,

    /// <summary>Ends a transaction without writes if all statements succeed, and checks that its locked rows are unchanged.</summary>
    Confirm,
}

/// <summary>Makes the only statement of a step a write that need not fit into memory.</summary>
/// <param name="IsOptional">It fits, and is only faster this way.</param>
/// <param name="CopyPiece">See <see cref="SqlCopyData.Piece"/>.</param>
/// <param name="HasMore">See <see cref="SqlCopyData.HasMore"/>.</param>
[Encoded]
internal sealed record SqlLargeWrite(bool IsOptional, int CopyPiece, bool HasMore)
{
    /// <summary>The values that an earlier run of the statement has taken from sequences, in the form that its node has chosen.</summary>
    public string Unused { get; init; } = "";

    /// <summary>True if the step has only a piece of the data of a COPY.</summary>
    public bool IsOfCopy => CopyPiece > 0 || HasMore;
}

/// <summary>One request to the open transaction of a block.</summary>
/// <param name="Id">See <see cref="SqlBlockHandle.Id"/>.</param>
/// <param name="Number">The number of steps that were sent before. The first one begins the transaction.</param>
/// <param name="From">The id of the node of the connection. The transaction ends if that node is lost.</param>
/// <param name="End">The action after the statements.</param>
[Encoded]
internal sealed record SqlStep(ImmutableArray<byte> Id, int Number, int From, SqlStepEnd End)
{
    /// <summary>See <see cref="SqlBlock.RollBackTo"/>.</summary>
    public int? RollBackTo { get; init; }

    /// <summary>The <see cref="SqlSavepoint.Steps"/> of all savepoints.</summary>
    public ImmutableArray<int> Savepoints { get; init; } = [];

    /// <summary>See <see cref="SqlSession.CatalogIndex"/>.</summary>
    public long CatalogIndex { get; init; }

    /// <summary>See <see cref="SqlBatch.Caller"/>.</summary>
    public string? Caller { get; init; }

    public int? CallerOpenMax { get; init; }

    /// <summary>See <see cref="SqlBlock.GlobalReads"/>.</summary>
    [NotEncoded]
    public SqlReadSet? GlobalReads { get; init; }

    /// <summary>True if the result of the last statement may be returned in pieces.</summary>
    [NotEncoded]
    public bool MayStream { get; init; }

    /// <summary>
    /// True if any result may be returned in pieces. The step then stops after it, without its later statements and its end. It also stops
    /// before a statement for whose result the answer has no room.
    /// </summary>
    [NotEncoded]
    public bool MayPause { get; init; }

    /// <summary>
    /// True for a change of the schema or a large write, which may outlast the call. The same step is then sent again, until it has ended.
    /// </summary>
    [NotEncoded]
    public bool MayOutlastCall { get; init; }

    /// <summary>True for queries that may take longer than the call. They then get <see cref="MayOutlastCall"/>.</summary>
    [NotEncoded]
    public bool MayRunLong { get; init; }

    /// <summary>Null for an ordinary step.</summary>
    [NotEncoded]
    public SqlLargeWrite? Large { get; init; }
}

/// <summary>The answer to a step.</summary>
/// <param name="Results">The results of the statements that have succeeded.</param>
/// <param name="Error">The error of the next statement, or after all of them that of the commit.</param>
/// <param name="IsOpen">False if the transaction has ended, or has not begun because the statements needed none.</param>
[Encoded]
internal sealed record SqlStepAnswer(ImmutableArray<SqlResult> Results, GeoError? Error, bool IsOpen)
{
    /// <summary>True if the transaction has no writes and no locks, so that its commit would have nothing to check.</summary>
    [Since(3)]
    public bool HasOnlyRead { get; init; }

    /// <summary>The timestamp at which the reads of the transaction are valid; zero if it is not known.</summary>
    [Since(3)]
    public HlcTimestamp ReadAt { get; init; }

    /// <summary>The timestamp of its commit of writes, or of the newest kept commit that it has seen; else zero.</summary>
    [Since(3)]
    public HlcTimestamp CommittedAt { get; init; }

    /// <summary>The ids of the tables that the open transaction writes. Only another node is told.</summary>
    [Since(3)]
    public ImmutableArray<long> WrittenTables { get; init; } = [];

    /// <summary>True if the transaction has executed a change of the schema, so that only its node can bind its statements.</summary>
    [Since(3)]
    public bool HasDraft { get; init; }

    /// <summary>True if the transaction must rewrite a table before its next write or its commit, which may take long.</summary>
    [Since(3)]
    public bool HasDroppedKeys { get; init; }

    /// <summary>The changes of the schema that the step has made or tried. The node of the connection adds them to its audit log.</summary>
    [Since(3)]
    public ImmutableArray<AuditName> Changes { get; init; } = [];

    /// <summary>True if a step with <see cref="SqlStep.MayOutlastCall"/> has not ended yet.</summary>
    [Since(3)]
    public bool IsRunning { get; init; }

    /// <summary>After a commit, the encoded records of the temporary objects that it has created, changed or dropped.</summary>
    [Since(4)]
    public ImmutableArray<ImmutableArray<byte>> TemporaryRecords { get; init; } = [];
}
