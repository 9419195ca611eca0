namespace OrleansGeo.Sql;

/// <summary>A simple query or an executed portal of PostgreSQL's protocol.</summary>
/// <param name="Text">The statements.</param>
/// <param name="Parameters">Null, a string for the text format, or bytes for the binary format.</param>
/// <param name="ParameterTypes">The oid of each parameter. Zero lets a text get its type from its place.</param>
[Encoded]
internal sealed record SqlCommand(string Text, ImmutableArray<Datum> Parameters, ImmutableArray<int> ParameterTypes)
{
    /// <summary>Whether columns are returned in the binary format: none for text, one flag for all columns, or one for each.</summary>
    public ImmutableArray<bool> BinaryColumns { get; init; } = [];

    /// <summary>The oids of the columns as they were described to the client; empty if they were not. Others are refused.</summary>
    public ImmutableArray<int> ResultTypes { get; init; } = [];

    /// <inheritdoc cref="SqlConnection.ArgumentTypes"/>
    [NotEncoded]
    public ImmutableArray<int> ArgumentTypes { get; init; } = [];

    /// <summary>True for a simple query. Other commands must not have several statements.</summary>
    public bool IsSimple { get; init; }

    /// <summary>The number of its statements that earlier batches have executed, before a pause or the data of a COPY.</summary>
    public int Skipped { get; init; }

    /// <summary>The data of the COPY FROM STDIN that is its first statement after <see cref="Skipped"/>; else null.</summary>
    public SqlCopyData? CopyData { get; init; }
}

/// <summary>The bytes that a client has sent for a COPY.</summary>
[Encoded]
internal sealed record SqlCopyData(ImmutableArray<byte> Bytes)
{
    /// <summary>The maximum length.</summary>
    public const int BytesMax = 32 << 20;

    /// <summary>The fact of an error that has the position of its row in <see cref="Rows"/>.</summary>
    public const string RowFact = "row";

    /// <summary>The inserts of an import, which a piece has instead of bytes; else null.</summary>
    [NotEncoded]
    public ImmutableArray<RowWrite>? Rows { get; init; }

    /// <summary>The number of earlier pieces.</summary>
    [NotEncoded]
    public int Piece { get; init; }

    /// <summary>True if another piece follows. The batch then pauses after this one.</summary>
    [NotEncoded]
    public bool HasMore { get; init; }

    public bool IsPiece => Piece > 0 || HasMore;
}

/// <summary>Commands of a connection. They are executed in their order until one fails.</summary>
[Encoded]
internal sealed record SqlBatch(SqlSession Session, ImmutableArray<SqlCommand> Commands)
{
    /// <summary>True if the batch ends with Sync or with a simple query, which commits the statements that have no BEGIN.</summary>
    public bool EndsImplicitBlock { get; init; } = true;

    /// <summary>True for the first batch of a connection. It has no commands, and checks the database and the settings.</summary>
    public bool IsStart { get; init; }

    /// <summary>True if the connection has reported an error of its own after these commands. It counts like a failed statement.</summary>
    public bool EndsWithError { get; init; }

    public SqlRights Rights { get; init; } = SqlRights.All;

    /// <summary>The caller whose quota an open transaction uses, and its own limit of open transactions.</summary>
    public string? Caller { get; init; }

    public int? CallerOpenMax { get; init; }

    /// <summary>True if the connection follows <see cref="SqlBatchAnswer.IsPaused"/>.</summary>
    [NotEncoded]
    public bool MayPause { get; init; }

    /// <summary>True if the connection waits beyond the timeout of the request while a statement makes progress.</summary>
    [NotEncoded]
    public bool MayRunLong { get; init; }

    /// <summary>True for one simple query that has only the statements with which a pool resets its connections.</summary>
    [NotEncoded]
    public bool IsReset { get; init; }

    /// <summary>True if the answer must have a session token. A connection has no use for one.</summary>
    [NotEncoded]
    public bool NeedsToken { get; init; }
}

/// <summary>The answer to a batch.</summary>
/// <param name="Session">The state for the next batch.</param>
/// <param name="Commands">The results of the statements of each command, up to the one that has failed or waits for data.</param>
[Encoded]
internal sealed record SqlBatchAnswer(SqlSession Session, ImmutableArray<SqlResults> Commands)
{
    /// <summary>
    /// The error after these results. It belongs to the last of <see cref="Commands"/>, in whose text its position counts. An error of the
    /// commit at the end of the batch belongs to the last statement.
    /// </summary>
    public GeoError? Error { get; init; }

    /// <summary>The next statement of the last of <see cref="Commands"/> is a COPY that needs its data; else null.</summary>
    public SqlCopyRequest? Copy { get; init; }

    /// <summary>
    /// True if the batch has stopped after a large result, and its block is still open. The connection writes that result, and then sends
    /// the rest of the batch. It does so even if no statement is left, because the end of the batch may commit.
    /// </summary>
    [NotEncoded]
    public bool IsPaused { get; init; }

    /// <summary>The id of the node that has executed the batch.</summary>
    public int Node { get; init; }

    /// <summary>The settings that the protocol reports: all for the first batch of a connection, else those that have changed.</summary>
    public ImmutableSortedDictionary<string, string> Reported { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
}

/// <summary>The answer to a cancel request.</summary>
[Encoded]
internal sealed record SqlCancelAnswer(bool WasRunning);

/// <summary>The form of the data of a COPY.</summary>
[Encoded]
internal sealed record SqlCopyRequest(int Columns, bool IsBinary);

/// <summary>The parameters and the result of a statement that is not executed.</summary>
/// <param name="ParameterTypes">The oid of each parameter, as given or inferred.</param>
/// <param name="Columns">The columns of the result.</param>
/// <param name="ReturnsRows">False for a statement whose answer has no description of rows.</param>
[Encoded]
internal sealed record SqlDescription(ImmutableArray<int> ParameterTypes, ImmutableArray<SqlResultColumn> Columns, bool ReturnsRows)
{
    /// <summary>The form of the data if the statement is a COPY; else null.</summary>
    [Since(3)]
    public SqlCopyRequest? Copy { get; init; }

    /// <summary>True for a FETCH. Each of its portals has the columns of the cursor that has the name then.</summary>
    [NotEncoded]
    public bool IsFetch { get; init; }
}
