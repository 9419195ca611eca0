namespace OrleansGeo.Sql.Running;

/// <summary>A COPY FROM whose data arrives in several steps.</summary>
/// <param name="began">The monotonic time of its first step.</param>
internal sealed class OpenCopy(long began)
{
    private readonly long _began = began;
    private int _nextPiece;
    private long _rows;

    /// <summary>The data of the running step.</summary>
    public CopyInput Input { get; private set; } = new(default);

    public LargeWriteProgress Progress { get; } = new();

    /// <summary>Returns the COPY with the data of a step. The setting statement_timeout counts for all its steps together.</summary>
    /// <exception cref="SqlException">The step does not continue that COPY.</exception>
    public static OpenCopy Continue(OpenCopy? earlier, SqlLargeWrite step, PartRequest request, TimeProvider time)
    {
        var (copy, connection) = (step.CopyPiece == 0 ? new(time.GetTimestamp()) : earlier, request.Whole.Sql.Connection!);
        if (copy is null || copy._nextPiece++ != step.CopyPiece || connection.CopyData is not { } data)
        {
            throw new SqlException(SqlStates.ProtocolViolation, "the data does not continue a COPY");
        }

        if (SessionSettings.StatementTimeoutOf(connection.Settings) - time.GetElapsedTime(copy._began) is { } left
            && left < request.Scope.Remaining)
        {
            request.Scope.Deadline.SetRemaining(left);
        }

        copy.Input = copy.Input.Next(data.Bytes.AsMemory(), step.HasMore);
        return copy;
    }

    /// <summary>Returns the result of a step. That of the last one counts all rows.</summary>
    public SqlResult Finish(SqlResult result)
    {
        _rows += result.RowCount ?? 0;
        return result with { RowCount = Input.HasMore ? null : _rows };
    }
}
