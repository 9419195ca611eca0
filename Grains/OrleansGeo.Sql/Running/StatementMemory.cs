namespace OrleansGeo.Sql.Running;

/// <summary>Estimates the memory that a query holds besides what its operators report, and for how long. Pure.</summary>
internal struct StatementMemory
{
    private const int BatchRows = 1_024;

    // A query that has done more work than this is not expected to end soon.
    private const long BriefWorkBytesMax = NodeMemory.BriefBytesMax;

    private (long Rows, long Bytes) _beforeRead;
    private long _readBytes;
    private long _parameterBytes;

    /// <summary>The memory of the largest read so far, and of the parameters.</summary>
    public readonly long Bytes => _readBytes + _parameterBytes;

    /// <inheritdoc cref="Execution.PreparedQuery.MayWait"/>
    public bool MayWait { get; set; }

    public readonly bool IsLasting(EvaluationContext context) => MayWait || context.WorkBytes > BriefWorkBytesMax;

    /// <summary>Counts parsed parameters, such as arrays. Strings and bytes were counted with their message.</summary>
    public void CountParameters(IReadOnlyList<SqlValue> parameters)
    {
        for (var i = 0; i < parameters.Count; i++)
        {
            _parameterBytes += parameters[i].Reference is (string or byte[]) ? 0 : parameters[i].Bytes;
        }
    }

    public void BeginRead(WholeRequest request) => _beforeRead = request.Answers.Received;

    /// <summary>Counts the stored rows of a read, and one batch of them as strings with two bytes for each character.</summary>
    /// <returns>True if it is the largest read so far.</returns>
    public bool EndRead(WholeRequest request)
    {
        var (rows, stored) = (request.Answers.Received.Rows - _beforeRead.Rows, request.Answers.Received.Bytes - _beforeRead.Bytes);
        var bytes = stored + Math.Min(2 * stored * BatchRows / Math.Max(rows, BatchRows), ReplicaAnswers.DecodedBytesMax);
        var isLargest = bytes > _readBytes;
        _readBytes = Math.Max(_readBytes, bytes);
        return isLargest;
    }
}
